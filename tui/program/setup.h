/*
 * What a configuration says about the node itself, read before there is one.
 *
 * `node KEY=VALUE…` lines are settings; `hub create` lines mean that no default hub is made.
 * Everything else of the configuration runs later, on the node.
 */
#ifndef PH_TUI_PROGRAM_SETUP_H
#define PH_TUI_PROGRAM_SETUP_H

#include "ipc/command/configuration.h"
#include "ipc/command/settings.h"
#include "ipc/language/script.h"

/* PH_EUSAGE or PH_EREFUSED with the position of the word. */
PH_MUST_CHECK int ph_setup_read(const struct ph_script *, struct ph_settings *, bool *creates_hubs,
                                struct ph_script_error *);

/* For --check, after ph_setup_read: warns on standard error of the settings that no start takes,
 * also in the files that the script sources. */
void ph_setup_warn(const struct ph_script *, const struct ph_settings *);

/* Checks the options of the script's `hub create` lines, and returns the first error. */
PH_MUST_CHECK int ph_setup_check_hubs(const struct ph_script *, struct ph_script_error *);
/* The same, but there is no error if one of these lines may succeed, or a `source` may have one. */
PH_MUST_CHECK int ph_setup_check_some_hub(const struct ph_script *, struct ph_script_error *);

/* Creates the hub that --hub NAME[:KEY=VALUE,…] describes, with the handlers that a configuration
 * has for it. That may be NULL. */
PH_MUST_CHECK int ph_setup_hub(struct ph_node *, struct ph_configuration *, const char *text,
                               struct ph_error *);

/* Fills in what was neither an option nor configured, but for `control`: see ph_frontend_place. */
void ph_setup_defaults(struct ph_settings *, struct ph_node *);

#endif
