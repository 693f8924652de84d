/* What configuration.c, configuration_hubs.c, configuration_save.c and dropped_lines.c share. */
#ifndef PH_IPC_COMMAND_CONFIGURATION_INSIDE_H
#define PH_IPC_COMMAND_CONFIGURATION_INSIDE_H

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/node/configured.h"
#include "ipc/command/changes.h"
#include "ipc/command/configuration.h"
#include "ipc/command/line_hooks.h"
#include "ipc/command/line_starts.h"
#include "ipc/command/settings.h"

/* In place of the hash of a line: the file names the child, and nothing is applied yet. The second
 * one follows PH_APPLIED_GONE. */
enum { PH_ONLY_NAMED = PH_APPLIED_ENDED + 1, PH_NAMED_AGAIN };

/* A child that the configuration names. */
struct ph_named_line {
    char *key;             /* HUB/ID; the name of a hub has no slash */
    uint64_t hash;         /* ph_spec_hash of the spec that was applied; 0: none was */
    uint64_t saved;        /* … and what the list is to have: see is_unkept_edit */
    uint64_t first;        /* with `compared`: the hash of its first line in the file */
    unsigned stops_before; /* … and the number of `stop` lines before that one */
    bool seen;             /* the file names it */
    bool own;              /* … in a line that is applied by difference */
    bool edited;           /* … which is not the one that was applied */
    bool compared;         /* it is among the changes of this run, if it changes */
    bool started;          /* a line of this run has requested it */
    bool stopped; /* a `stop` line of this run has ended it, and no line has started it since */
    bool dropped; /* the file does not name it any more; `hash` stays until that is settled */
    bool ends;    /* … and no other node names it either */
    /* Its child had been stopped, or had ended, when the node or the hub ended last. Any thread. */
    atomic_bool ended;
};

struct ph_configuration {
    char *path; /* path of the saved list, or NULL */
    bool loaded;
    int unread; /* the error of loading it, until that is said */
    pthread_mutex_t lock;
    char *file;  /* the configuration itself, or NULL; `lock` guards it */
    void *lines; /* tree (tsearch) of the lines; `lock` guards it, and only the run changes it */
    char home[PH_NAME_MAX + 1]; /* the hub of lines before any `use`; `lock` guards it */
    bool compares, is_copy;
    bool has_past;      /* the list is that of an earlier run */
    unsigned stops;     /* `stop` lines that the first pass has seen so far */
    unsigned joins;     /* `join` lines to come in the first run, before which it asks nobody */
    bool unsaved;       /* some `ended` has changed; `lock` guards it */
    int refusal;        /* of a hub: to stop dropped lines, or of a line before a `stop` */
    bool open;          /* the child of a dropped line could not be asked about */
    bool retries;       /* it is asked about again, outside of a run */
    bool complete;      /* the first pass has seen all children that the file names */
    struct ph_ids hubs; /* that the file creates */
    struct ph_ids given_hubs;      /* that the program creates; a copy borrows them */
    bool began_node;               /* the node was started with the file */
    struct ph_settings settings;   /* of its `node` lines */
    struct ph_hub_lines hub_lines; /* all that the first pass has met */
    struct ph_changes changes;
    struct ph_line_starts starts;
    struct ph_lasting_lines *lasting; /* a copy borrows them */
    struct ph_matched_files *matched;
    struct ph_line_hooks hooks;      /* in force; `lock` guards it as it does `lines` */
    struct ph_line_hooks seen_hooks; /* of this run */
};

static inline int ph_named_line_compare(const void *a, const void *b)
{
    return strcmp(((const struct ph_named_line *)a)->key, ((const struct ph_named_line *)b)->key);
}

static inline void ph_named_line_free(void *line)
{
    ph_free(((struct ph_named_line *)line)->key);
    ph_free(line);
}

static inline bool ph_line_is_named(const struct ph_named_line *line)
{
    return line->hash != 0 && line->hash != PH_APPLIED_GONE;
}

static inline bool ph_line_is_in_hub(const struct ph_named_line *line, const char *hub)
{
    size_t length = strlen(hub);
    return strncmp(line->key, hub, length) == 0 && line->key[length] == '/';
}

/* 0 or -errno. Only if it has a `path`. */
PH_MUST_CHECK int ph_configuration_save(struct ph_configuration *, struct ph_node *);
/* The same at the end of a run, also without a `path`. A failure is a warning. */
void ph_configuration_save_or_say(struct ph_configuration *, struct ph_session *);

/* Stops the children of the lines that are `dropped`, unless another node names them, and waits for
 * their end. 0 or PH_ECANCELED. */
PH_MUST_CHECK int ph_dropped_lines_stop(struct ph_configuration *, struct ph_session *);
/* Removes such lines from the list, if there are many. */
void ph_dropped_lines_prune(struct ph_configuration *, struct ph_session *);

#endif
