/*
 * The command line of prochub, read into one struct.
 *
 * Read once at the start, before any thread; then constant. The texts are those of argv, which
 * lives as long as the program, except the settings, which are copies.
 */
#ifndef PH_TUI_PROGRAM_OPTIONS_H
#define PH_TUI_PROGRAM_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>

#include "ipc/command/settings.h"
#include "ipc/output/row.h"
#include "tui/console/console.h"

enum ph_mode {
    PH_MODE_EMBEDDED, /* a node in this process, with a script or the console */
    PH_MODE_NODE,     /* a node until a signal comes */
    PH_MODE_ATTACH,   /* somebody else's node */
    PH_MODE_HELP,
    PH_MODE_VERSION,
};

struct ph_options {
    enum ph_mode mode;
    struct ph_settings settings;
    const char *config;
    const char *script;    /* a file; NULL or "-": standard input */
    const char *endpoint;  /* of `attach` */
    bool language;         /* `help`, of the command language, not --help */
    char *topic;           /* of `help`, its words joined; NULL: everything */
    char *verb;            /* the command of `prochub VERB …`, then also one of `commands` */
    const char **commands; /* of -e */
    size_t command_count;
    const char **hubs; /* of --hub */
    size_t hub_count;
    enum ph_form form;
    bool form_given, keep_going, check, demo;
    struct ph_console_options console;
    struct ph_text warnings; /* about the command line; each ends with a NUL */
};

/* PH_EUSAGE with a text that names the option; PH_EREFUSED for what only clusters have. Fini in any
 * case. */
PH_MUST_CHECK int ph_options_read(struct ph_options *, int argc, char **argv, struct ph_error *);
void ph_options_fini(struct ph_options *);

/* An option, or a way to call the program, as help, manual and completion show it. */
struct ph_usage {
    const char *name;
    const char *value; /* what follows it, or NULL; words in lower case between '|' are choices */
    const char *summary;
    char letter; /* of a short option, or 0 */
};

/* The rows of both tables; NULL behind the last one. */
const struct ph_usage *ph_options_at(size_t index);
const struct ph_usage *ph_options_mode_at(size_t index);
/* May a `node` line set that option, too? */
bool ph_options_is_setting(size_t index);

#endif
