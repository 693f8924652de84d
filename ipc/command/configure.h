/*
 * Reads the file of a configuration, and runs its passes (configuration.h): at the start of a node,
 * for `reload`, and for `diff`. For the program around a node; commands ask it (session.h).
 */
#ifndef PH_IPC_COMMAND_CONFIGURE_H
#define PH_IPC_COMMAND_CONFIGURE_H

#include <stdatomic.h>

#include "ipc/command/config_sink.h"
#include "ipc/command/session.h"
#include "ipc/command/unchanged.h"

struct ph_run;
struct ph_script;

struct ph_configure {
    struct ph_node *node;
    struct ph_session_place place; /* `lines` is the configuration */
    struct ph_config_sink sink;    /* for output and errors */
    enum ph_form form;
    bool caret;                    /* as in struct ph_run */
    struct ph_unchanged unchanged; /* from the first pass for the second one */
    const atomic_bool *canceled;   /* ends the reading of a file, which may be a pipe */
    /* Gets the current run, so that others can cancel it, and NULL at its end. May be NULL. */
    void (*running)(void *arg, struct ph_run *);
    void *arg;
};

/* The hubs that the program creates, and not the file. */
struct ph_first_hubs {
    struct ph_ids names;
    /* Creates them by ph_configuration_create_hub. Returns an exit code. */
    int (*create)(void *arg);
    void *arg;
};

/* Checks the options of a `hub create` line before there is a node. A line after `try` may fail,
 * and one with variables is checked when it runs. */
PH_MUST_CHECK int ph_configure_check_hub(const struct ph_statement *, struct ph_script_error *);

/* For a node that gets no hub from its program: warns of the first line that needs a hub and stands
 * above the `hub create` of the first one. It works in a reload, but fails at a start. */
void ph_configure_warn_of_order(const struct ph_script *, struct ph_sink *);

/* At the start of a node that has no hub yet, with a file that was read. The hubs are created
 * after the first pass, which finds their handlers. A line that makes no sense only fails itself.
 * Returns an exit code if the node cannot go on: that of `create`, or of a cancellation. */
int ph_configure_first(struct ph_configure *, const struct ph_script *,
                       const struct ph_first_hubs *);

/* Applies a file again, or for the first time (`reload->file`). Fills in the result. */
void ph_configure_again(struct ph_configure *, const char *path, struct ph_reload *);

/* Asks again about the children of dropped lines, if ph_configuration_is_open. No file is read. */
void ph_configure_retry(struct ph_configure *);

/* ph_configure_again up to the first pass, on a copy of the configuration: nothing happens. */
void ph_configure_compare(struct ph_configure *, const char *path, struct ph_reload *);

#endif
