/*
 * The spec of a child: what to run, and how to supervise it.
 *
 * One thread builds a spec with ph_spec_set and ph_spec_add_arg. From its first use on it does not
 * change, and is shared by reference between the children of a request, the registry and readers.
 * The table in spec_keys.c describes each key of docs/commands.md: its type, default, range and
 * kind of child. Checks and error messages are made from it.
 */
#ifndef PH_ENGINE_SPEC_SPEC_H
#define PH_ENGINE_SPEC_SPEC_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/prochub.h"

enum ph_restart { PH_RESTART_PERMANENT, PH_RESTART_TRANSIENT, PH_RESTART_TEMPORARY };

/* What a program finds at SIGPIPE. */
enum ph_sigpipe { PH_SIGPIPE_AUTO, PH_SIGPIPE_IGNORE, PH_SIGPIPE_DEFAULT };

struct ph_pair {
    char *key, *value;
    bool set; /* as `tags_set` of its spec */
};

struct ph_spec {
    /* What each start, move and look reads comes first, in PH_SPEC_HEAD_BYTES. */
    char *module; /* set if argv is not, and the reverse */
    char *args;
    char *on, *not_on, *spread; /* where it may run, see rules.h; or NULL */
    char *after;                /* ids joined by commas that have to be there first, or NULL */
    char *every;                /* when the job runs again (schedule.h), or NULL */
    /* The requested spec, if the alter hooks made this one from it; NULL: this is the requested
     * one. */
    struct ph_spec *asked;
    bool tags_set; /* by ph_spec_set, since it was made or copied from a requested spec */
    _Atomic(struct ph_packed_spec *) packed; /* see ph_spec_packed; NULL: not made yet */
    uint64_t shutdown_ms;
    uint64_t keys; /* which keys were set explicitly: a bit for each row of the key table */
    size_t bytes;  /* size of all texts, at most PH_SPEC_BYTES_MAX */
    char **argv;   /* argc words and a NULL */
    size_t argc;

    enum ph_restart restart;
    char *exit_ok; /* exit codes and signals of a normal end, joined by commas; NULL: code 0 */
    uint32_t max_restarts;
    uint64_t max_seconds_ms;
    uint64_t backoff_ms, backoff_max_ms;
    uint64_t retry_ms; /* after that time one that was given up is tried again; 0: never */
    int stop_signal;

    struct ph_pair *env; /* sorted by key */
    size_t env_count;
    char *cwd, *user, *log;
    uint64_t log_bytes;
    uint64_t log_max, log_keep; /* of the file, see engine/child/process/log_file.h */
    bool stderr_split;
    bool ready_notify;
    uint64_t alive_ms; /* a process counts as started after this time */
    char *check;       /* tcp://…, http://… or exec:…, or NULL */
    uint64_t check_every_ms, check_timeout_ms;
    uint32_t check_failures; /* failed checks in a row that end the instance */
    /* Several threads change this for each child that begins or ends. So it lies a cache line away
     * from the keys that are read for module children. */
    atomic_uint refs;
    uint64_t watchdog_ms; /* 0: none */
    uint32_t fdstore;     /* the most descriptors that the child may store */
    char *listen;         /* endpoint, or NULL */
    bool socket;          /* the process uses the child protocol on PROCHUB_SOCKET */
    enum ph_sigpipe sigpipe;
    bool stop_main;                        /* only the main process gets the stop signal */
    bool stdin_open;                       /* its standard input never ends */
    char *group, *umask, *nice, *env_file; /* or NULL */
    struct ph_pair *limits;                /* see rlimits.h; sorted by key */
    size_t limit_count;

    char **tags; /* sorted, no duplicates */
    size_t tag_count;
    struct ph_pair *meta; /* sorted by key */
    size_t meta_count;

    /* Where the spec comes from. Specs that differ only in this are equal (ph_spec_equal). */
    bool configured; /* it is a line of a configuration */
    char *replaced;  /* hashes of the specs that it has replaced, latest first, or NULL */

    struct ph_pair *foreign; /* keys of later versions, sorted (see ph_spec_keep) */
    size_t foreign_count;
};

enum { PH_SPEC_HEAD_BYTES = 128 };

/* The value of a duration that the spec does not set, and whose default is another one for children
 * of a configuration. */
#define PH_SPEC_AUTO UINT64_MAX

/* Is it fine when it ends by itself? */
static inline bool ph_spec_is_job(const struct ph_spec *spec)
{
    return spec->restart != PH_RESTART_PERMANENT || spec->every;
}

static inline bool ph_spec_runs_once(const struct ph_spec *spec)
{
    return ph_spec_is_job(spec) && !spec->every;
}

/* How long a process has to run until it counts as started. */
static inline uint64_t ph_spec_alive_ms(const struct ph_spec *spec)
{
    return spec->alive_ms != PH_SPEC_AUTO ? spec->alive_ms : spec->configured ? 1000 : 0;
}

/* The time until a child that was given up is tried again; 0: never. */
static inline uint64_t ph_spec_retry_ms(const struct ph_spec *spec)
{
    return spec->retry_ms != PH_SPEC_AUTO ? spec->retry_ms : spec->configured ? 60000 : 0;
}

/* Is a start of it a success also while it cannot run? */
static inline bool ph_spec_is_patient(const struct ph_spec *spec)
{
    return spec->configured || ph_spec_retry_ms(spec);
}

/* Does the program start with SIGPIPE ignored? */
static inline bool ph_spec_ignores_pipe(const struct ph_spec *spec)
{
    return spec->sigpipe == PH_SIGPIPE_IGNORE ||
           (spec->sigpipe == PH_SIGPIPE_AUTO && spec->configured);
}

/* Is it a normal end when the program exits with this code, or is killed by this signal? */
bool ph_spec_exit_is_ok(const struct ph_spec *, bool by_signal, int value);

/* The spec as it was requested, before the alter hooks. */
static inline struct ph_spec *ph_spec_asked(struct ph_spec *spec)
{
    return spec->asked ? spec->asked : spec;
}

/* Appends the effective value of a key, for operators. Returns false if the spec has no such value.
 * Keys: module args restart every exit_ok max_restarts max_seconds backoff backoff_max retry
 * shutdown stop_signal stop_mode cwd user group umask nice env_file stdin log log.max log.keep
 * log_bytes stderr ready alive check check.every check.timeout check.failures watchdog fdstore
 * listen socket sigpipe tags after on, env.NAME, limit.NAME, meta.KEY. */
bool ph_spec_text(const struct ph_spec *, const char *key, struct ph_text *out);

/* Appends the spec as the words of a `start` command ("module=counter restart=transient"), quoted
 * for the command language. Contains only what differs from the defaults. Without `secrets` the
 * values of `env.` variables are left out. */
void ph_spec_print(const struct ph_spec *, bool secrets, struct ph_text *out);

/* Appends the help text: a line per key with its form, its default and the kind of child that takes
 * it. */
void ph_spec_help(struct ph_text *out);

uint64_t ph_spec_hash(const struct ph_spec *); /* equal specs have the same one on every node */
/* Do the specs differ only in tags, metadata and restart rules, so that an instance may go on? */
bool ph_spec_runs_same(const struct ph_spec *, const struct ph_spec *);
uint64_t ph_spec_runs_hash(const struct ph_spec *); /* the same for such specs */
/* Does `next` need a new instance? If it differs, unless it is a line that runs the same. */
bool ph_spec_replaces(const struct ph_spec *next, const struct ph_spec *before);

struct ph_spec *ph_spec_copy(const struct ph_spec *); /* with one reference, and may be changed */
/* `next`, which is moved, with what alter hooks have changed in `has`, except tags and metadata. */
struct ph_spec *ph_spec_keep_altered(struct ph_spec *next, const struct ph_spec *has);

/* Stores a key or a value that this version does not know. It has no effect here, but is passed on
 * unchanged. Only for specs from other nodes and from the disk, not for input of operators. Bounded
 * by PH_FOREIGN_KEYS_MAX and the spec's bytes. PH_EUSAGE if the key cannot be one of a later
 * version, or is "module", because a child cannot run without knowing it. */
PH_MUST_CHECK int ph_spec_keep(struct ph_spec *, const char *key, const char *value,
                               struct ph_error *);

const char *ph_spec_meta(const struct ph_spec *, const char *key); /* NULL: it has no such key */
bool ph_spec_has_tag(const struct ph_spec *, const char *tag);
bool ph_spec_same_tags(const struct ph_spec *, const struct ph_spec *);

/* Is it a valid name of a node, a hub or a lock? */
bool ph_name_is_valid(const char *name);
/* The rules for names and ids, as errors state them. */
#define PH_NAME_RULE "1 to 64 characters of A-Z a-z 0-9 . _ -"
#define PH_ID_RULE "an id has 1 to 255 bytes of UTF-8 without spaces"

/* Converts "TERM", "SIGTERM", "term", "15" or "RTMIN+2" to a number (or PH_EUSAGE), and a number to
 * its name without SIG ("TERM", a constant text). */
PH_MUST_CHECK int ph_signal_parse(const char *text, int *signal_number);
const char *ph_signal_name(int signal_number);

#endif
