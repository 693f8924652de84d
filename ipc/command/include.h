/*
 * Finds and checks the files of `source`.
 *
 * PATH is searched in the directory of the script first, then in the working directory, because a
 * service starts in / while its configuration is elsewhere. PATH can be a glob, whose files run in
 * the order of their names. Before a script runs, the files that it sources are checked like the
 * script itself, and so are their own. `try source`, paths with variables and files that do not
 * exist yet are only checked when they run. At most PH_INCLUDES_MAX files. For any thread.
 */
#ifndef PH_IPC_COMMAND_INCLUDE_H
#define PH_IPC_COMMAND_INCLUDE_H

#include <stdatomic.h>

#include "engine/base/text.h"
#include "ipc/language/script.h"

enum { PH_INCLUDES_MAX = 1000 };

struct ph_matched_files;

struct ph_includes {
    char **paths;
    size_t count;
    struct ph_matched_files *matched; /* those of the configuration, or NULL */
};

/* Adds the files that `path` stands for in the given script. A path that is not a glob is always
 * one file, even if it does not exist. PH_ELIMIT if there are more than PH_INCLUDES_MAX, -errno if
 * a directory cannot be read. */
PH_MUST_CHECK int ph_includes_find(struct ph_includes *, const char *script,
                                   const struct ph_word *path, struct ph_script_error *);
void ph_includes_fini(struct ph_includes *);

/* Is it a pipe, a terminal or the like, whose text is gone once it was read? Not /dev/null. */
bool ph_include_is_stream(const char *path);

/* Appends the bytes of the file. 0, -errno, or PH_ECANCELED once `canceled` is set, which may be
 * NULL. */
PH_MUST_CHECK int ph_include_read(const char *path, const atomic_bool *canceled,
                                  struct ph_text *text);

typedef int (*ph_script_check_fn)(const struct ph_script *, struct ph_script_error *);

/* Checks all files that the script sources, with `check`. After an error, `file` is the name of the
 * file to which its position belongs. */
PH_MUST_CHECK int ph_includes_check(const struct ph_script *, ph_script_check_fn check,
                                    struct ph_text *file, struct ph_script_error *);

/* The number of statements before the first one that may end the script: `exit`, or a `source` that
 * leads to one, or to a file whose text is not known yet. */
size_t ph_script_before_exit(const struct ph_script *);

#endif
