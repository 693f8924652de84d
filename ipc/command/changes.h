/*
 * What a configuration changes: the rows of `diff` and `reload`.
 *
 * They are collected while the file is read, before anything happens. A row is one child:
 *
 *   new      it starts
 *   changed  it goes on with other options
 *   restart  it restarts with its new line
 *   gone     it stops, because the file no longer names it
 *   stays    the same, but the configuration of another node names it, or may name it
 *   refused  the line is not applied: a second one, also for a hub, or for another kind of child
 *
 * or it is something else that the file says:
 *
 *   option   KEY=VALUE: an option of the hub gets that value, on all nodes
 *   node     KEY=VALUE: a setting of the node gets that value, or none, at its next start
 *   runs     a command that runs each time that the file is applied
 *
 * For one thread at a time.
 */
#ifndef PH_IPC_COMMAND_CHANGES_H
#define PH_IPC_COMMAND_CHANGES_H

#include "engine/base/text.h"
#include "ipc/command/session.h"

struct ph_changes {
    struct ph_text rows; /* fields of an inspection (command_run.h) */
    struct ph_text kept; /* the first children whose line is older than what the hub has … */
    size_t kept_count;   /* … and the number of all */
    bool explains;       /* print why a line is refused, since no second pass follows */
};

void ph_changes_fini(struct ph_changes *);

/* Adds what the line changes for the children of the hub in use. `ids` is emptied. Returns 0 or an
 * error, which is printed. `after_stop`: an earlier line may end them. */
PH_MUST_CHECK int ph_changes_add_line(struct ph_changes *, struct ph_session *, struct ph_ids *ids,
                                      struct ph_spec *line, uint64_t applied, bool after_stop);
/* Adds a child for which the session's statement will be refused. */
void ph_changes_add_refused(struct ph_changes *, struct ph_session *, const char *hub,
                            const char *id, const char *why);
/* Adds the children of a hub that the file creates. Empties `ids`. */
void ph_changes_add_new(struct ph_changes *, const char *hub, struct ph_ids *ids);
/* Adds a child that the file no longer names. `node`: for which it stays, or NULL. */
void ph_changes_add_gone(struct ph_changes *, const struct ph_hub *, const char *id, bool stays,
                         const char *node);

/* Adds the options that differ from those `before`. */
void ph_changes_add_options(struct ph_changes *, const char *hub, const struct ph_hub_options *,
                            const struct ph_hub_options *before);
/* Adds the settings of the node that the file changes or no longer has, and prints a remark about
 * each. */
void ph_changes_add_settings(struct ph_changes *, struct ph_session *,
                             const struct ph_settings *file);
/* Adds a command as it stands in the file. */
void ph_changes_add_command(struct ph_changes *, const char *hub, const struct ph_statement *);
/* Adds the command that removes a handler whose line is gone. */
void ph_changes_add_removal(struct ph_changes *, const struct ph_hub *, const char *handler);

/* Prints a remark about the children whose line is older than what the hub has. */
void ph_changes_say_kept(const struct ph_changes *, struct ph_session *);

/* Prints the rows, which are used up. */
PH_MUST_CHECK int ph_changes_print(struct ph_text *rows, struct ph_sink *, enum ph_form);
/* Appends them as a JSON array. */
void ph_changes_json(struct ph_text *rows, struct ph_text *out);

#endif
