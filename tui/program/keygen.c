#include "tui/program/keygen.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/error.h"
#include "ipc/prochub.h"

static const char help[] =
    "prochub keygen [DIR [INVITATION]]\n"
    "\n"
    "Makes the keys with which a node links with others: DIR/node.key (secret), DIR/node.pub and\n"
    "DIR/allowed/; DIR is `keys` if it is not said. `prochub node --keys DIR` uses them.\n"
    "An INVITATION is the line that `prochub invite NAME` prints on a node with keys.\n";

int ph_keygen_main(int argc, char **argv, struct ph_error *error)
{
    const char *directory = argc > 1 ? argv[1] : "keys";
    if (argc > 1 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0))
        return fputs(help, stdout) < 0 || fflush(stdout) != 0 ? PH_EFAILED : 0;
    if (argc > 3 || directory[0] == '-' || !directory[0])
        return ph_error_set(error, PH_EUSAGE, "prochub keygen [DIR [INVITATION]]");
    char key[PH_PUBLIC_KEY_SIZE];
    int rc = ph_keygen(directory, argc > 2 ? argv[2] : NULL, key, error);
    if (rc == 0 && (puts(key) < 0 || fflush(stdout) != 0))
        return ph_error_set(error, PH_EFAILED, "the key cannot be printed: it is in %s/node.pub",
                            directory);
    return rc;
}
