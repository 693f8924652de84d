/*
 * Applies the configuration of a node (-c), and the changes when its file is read again.
 *
 * A run has two passes over the file. The first one only looks which children the file names: then
 * those that it no longer names are stopped, unless the configuration of another live node still
 * names them (gone.h). If that cannot be told, it is asked again later. The second pass runs the
 * statements. Its `start` statements are handled here: they request their children and wait for
 * none of them, so one missing or slow program does not delay the others.
 *
 * The list of named children exists as long as the node. With a state directory it is also saved,
 * so that an edit is noticed that was made while the node was down. Only the thread that runs the
 * configuration changes the list; other sessions read it (`configured`), or compare a file with a
 * copy of it (`diff`).
 */
#ifndef PH_IPC_COMMAND_CONFIGURATION_H
#define PH_IPC_COMMAND_CONFIGURATION_H

#include <stdbool.h>

#include "ipc/command/session.h"

struct ph_changes;
struct ph_configuration;
struct ph_lasting_lines;
struct ph_matched_files;
struct ph_new_hub;

/* A node without a configuration file. `state_dir` has the saved list; it may be NULL. */
struct ph_configuration *ph_configuration_create(const char *state_dir);
void ph_configuration_destroy(struct ph_configuration *);
/* A copy of the list, for `diff`: a run of it ends with the first pass and stops nothing. For any
 * thread. */
struct ph_configuration *ph_configuration_copy(struct ph_configuration *);

/* The file of the configuration from now on; NULL: the node has none, and names no child. With the
 * first file the saved list is read, if there is one that can be read. */
void ph_configuration_set_file(struct ph_configuration *, const char *path);
/* Appends the path of the file. False: the node has none. For any thread. */
bool ph_configuration_file(struct ph_configuration *, struct ph_text *path);

/* Begins a run of the configuration. `compares`: the first pass collects what changes. */
void ph_configuration_begin(struct ph_configuration *, bool compares);
/* Before each pass: selects the hub with which the first run began, also if it does not run now. */
void ph_configuration_use_home(struct ph_configuration *, struct ph_session *);
struct ph_lasting_lines *ph_configuration_lasting(struct ph_configuration *);
struct ph_matched_files *ph_configuration_matched(struct ph_configuration *);
/* What was collected; it may be printed once. */
struct ph_changes *ph_configuration_changes(struct ph_configuration *);
/* First pass: the file creates this hub. / Does it, in the lines so far? */
void ph_configuration_see_hub(struct ph_configuration *, const char *name);
bool ph_configuration_creates_hub(const struct ph_configuration *, const char *name);
/* Second pass of a reload: the lines for hubs that the first one has met. They are moved from its
 * session by ph_configuration_stop_gone. */
const struct ph_hub_lines *ph_configuration_hub_lines(const struct ph_configuration *);
/* Before the first run of a node, and before other threads: its program creates these hubs. */
void ph_configuration_give_hubs(struct ph_configuration *, const struct ph_ids *names);
/* Was the node started with the file, and without a hub of its program? */
bool ph_configuration_makes_first_hub(const struct ph_configuration *);
/* First pass: would the node not have that hub at this line, if it started again? */
bool ph_configuration_lacks_hub(const struct ph_configuration *, const char *name);
/* First pass: the file sets these options of a hub, in place of those `before`. / It has that
 * command, which is no `start`. */
void ph_configuration_see_options(struct ph_configuration *, const char *hub,
                                  const struct ph_hub_options *,
                                  const struct ph_hub_options *before);
void ph_configuration_see_command(struct ph_configuration *, const struct ph_session *);
/* First pass: the file adds that handler (line_hooks.h). / It removes one. */
void ph_configuration_see_hook(struct ph_configuration *, const struct ph_session *,
                               const struct ph_hook_options *);
void ph_configuration_see_hook_removal(struct ph_configuration *, const struct ph_session *,
                                       const char *id);
/* After the first pass: lets the hub begin with the handlers of the file, and hold back the
 * children of its journal whose lines are edited or gone. */
void ph_configuration_prepare_hub(struct ph_configuration *, struct ph_new_hub *);
/* Creates such a hub for the program. The configuration may be NULL. */
PH_MUST_CHECK int ph_configuration_create_hub(struct ph_configuration *, struct ph_node *,
                                              const char *name, const char *const *options,
                                              size_t count, struct ph_error *);
/* Lets a hub that a command creates begin with the handlers of the file. For any thread. */
void ph_configuration_prepare_other_hub(struct ph_configuration *, struct ph_new_hub *);
/* First pass: a `node` line of the main file has that setting. If it is invalid, the second pass
 * says so. */
void ph_configuration_see_setting(struct ph_configuration *, const char *key, const char *value);
/* The settings that this pass has seen so far. */
const struct ph_settings *ph_configuration_settings(const struct ph_configuration *);
/* First pass: the file names these children. `line` is their spec, or NULL if the statement is not
 * applied by difference. Takes over `ids`. */
PH_MUST_CHECK int ph_configuration_see(struct ph_configuration *, struct ph_session *,
                                       struct ph_ids *, struct ph_spec *line);
/* After the first pass: changes the handlers, stops the children that were not seen, and waits for
 * their end. PH_ECANCELED if the session was cancelled. */
PH_MUST_CHECK int ph_configuration_stop_gone(struct ph_configuration *, struct ph_session *);
/* Second pass: handles a `start` statement with all its ids and their spec. Takes over `ids`. */
PH_MUST_CHECK int ph_configuration_start(struct ph_configuration *, struct ph_session *,
                                         struct ph_ids *ids, struct ph_spec *);
/* Second pass: the file is about to stop these children, so a later line starts them again. If an
 * earlier line has requested one, this waits a short time, since the stop would make that fail. */
void ph_configuration_prepare_stop(struct ph_configuration *, struct ph_session *,
                                   const struct ph_ids *);
/* Second pass: a hub was created, whose journal may start children that were not seen. */
void ph_configuration_hub_came(struct ph_configuration *, struct ph_session *);
/* Second pass: a `join` line has run. After the last one the others can be asked. */
void ph_configuration_joined(struct ph_configuration *, struct ph_session *);
/* Second pass: another command follows, which may need the children of the lines before it. */
void ph_configuration_release(struct ph_configuration *);
/* Ends the run: prints which children could not start so far, and saves the list. Returns 0, or
 * the error of the first line that a hub has refused. */
PH_MUST_CHECK int ph_configuration_end(struct ph_configuration *, struct ph_session *);
/* The hub is about to stop, and may empty its journal: notes which children of the list
 * were stopped or have ended. For any thread; the configuration may be NULL. */
void ph_configuration_note_ended(struct ph_configuration *, const struct ph_hub *);
/* The node is about to end: does that for all hubs, and saves it. 0 or -errno. */
PH_MUST_CHECK int ph_configuration_save_ended(struct ph_configuration *, struct ph_node *);
/* Between runs: may a dropped line be left whose child could not be asked about? / Asks again. */
bool ph_configuration_is_open(const struct ph_configuration *);
void ph_configuration_retry(struct ph_configuration *, struct ph_session *);

/* Does the configuration name that child of the hub? For any thread. */
bool ph_configuration_names(struct ph_configuration *, const char *hub, const char *id);

#endif
