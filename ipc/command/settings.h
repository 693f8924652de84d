/*
 * The settings of a node from the command line, the configuration file and the defaults. `config`
 * shows them with unit and source, and a `node` line that runs again is compared with them.
 *
 * The first source that sets a key wins, so the program reads the command line first. One thread
 * fills the list; after that it does not change.
 */
#ifndef PH_IPC_COMMAND_SETTINGS_H
#define PH_IPC_COMMAND_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/prochub.h"

#define PH_CLUSTER_DEFAULT "default"

enum ph_setting_key {
    PH_SETTING_NAME,
    PH_SETTING_CONTROL,
    PH_SETTING_CONTROL_GROUP,
    PH_SETTING_READERS,
    PH_SETTING_MODULES,
    PH_SETTING_STATE,
    PH_SETTING_STATE_COPY,
    PH_SETTING_WORKERS,
    PH_SETTING_KEEPER,
    PH_SETTING_CONFIG,
    PH_SETTING_CLUSTER,
    PH_SETTING_LISTEN,
    PH_SETTING_ADVERTISE,
    PH_SETTING_JOIN,
    PH_SETTING_BEACON,
    PH_SETTING_KEYS,
    PH_SETTING_HEARTBEAT,
    PH_SETTING_DEAD_AFTER,
    PH_SETTING_LEASE,
    PH_SETTING_LOG_FORMAT,
    PH_SETTING_LOG_LEVEL,
    PH_SETTING_METRICS,
    PH_SETTING_LABEL,
    PH_SETTING_WEIGHT,
    PH_SETTINGS,
};

struct ph_setting {
    char *value;        /* NULL: not set */
    const char *source; /* "option", "config", "default" */
};

struct ph_settings {
    struct ph_setting list[PH_SETTINGS];
};

void ph_settings_fini(struct ph_settings *);

/* The name of a key ("dead-after"), and the unit of its value ("" for text). */
const char *ph_setting_name(enum ph_setting_key);
const char *ph_setting_unit(enum ph_setting_key);

/* Sets a key unless it is set already; labels and seeds of one source add up. Copies the value, and
 * stores durations as milliseconds. PH_EUSAGE with a message that says which values are valid. */
PH_MUST_CHECK int ph_settings_set(struct ph_settings *, const char *key, const char *value,
                                  const char *source, struct ph_error *);

void ph_settings_unset(struct ph_settings *, enum ph_setting_key);
/* Do the values of the key add up? */
bool ph_setting_adds_up(const char *key);

/* Checks that the settings fit together, after all sources were read. PH_EUSAGE says what is
 * missing. */
PH_MUST_CHECK int ph_settings_check(const struct ph_settings *, struct ph_error *);

/* The value or NULL, and the number of a duration or 0. */
const char *ph_settings_get(const struct ph_settings *, enum ph_setting_key);
uint64_t ph_settings_ms(const struct ph_settings *, enum ph_setting_key);

/* Would the value change the setting? Not if the command line has set the key, which has priority.
 * `*have` is the current value or NULL. Errors are those of ph_settings_set. */
PH_MUST_CHECK int ph_settings_differ(const struct ph_settings *, const char *key, const char *value,
                                     bool *differ, const char **have, struct ph_error *);

/* Is a setting of a `node` line one that no start of the node takes? Then `why` gets the reason and
 * the cure. `file` has the settings of the main file, at least up to that line; NULL: the line is
 * in a file that is sourced. The node's own settings may be NULL. */
bool ph_settings_pass_over(const struct ph_settings *, const struct ph_settings *file,
                           const char *key, const char *value, struct ph_error *why);

/* Would a start with the settings of `file`, which are those of a configuration, change the key? */
bool ph_settings_are_edited(const struct ph_settings *, const struct ph_settings *file,
                            enum ph_setting_key);

/* The TCP endpoint that a value of `metrics` stands for. PH_EUSAGE says which values are valid. */
PH_MUST_CHECK int ph_settings_metrics_endpoint(const char *value,
                                               char endpoint[PH_ENDPOINT_MAX + 1],
                                               struct ph_error *);

/* The names of all keys that a configuration file may set: "name, control, …". */
void ph_settings_names(struct ph_text *out);

#endif
