/*
 * Builds the packet that asks the keeper to start a program: path, arguments, environment, user and
 * descriptors.
 *
 * The user (identity.h) and the program's place in PATH are found before, since that may wait. So
 * the monitor's thread only copies, and the new process needs only plain system calls.
 * Its environment consists of some variables of the node (environ.h), those of the spec, and
 * prochub's own.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_PROGRAM_H
#define PH_ENGINE_CHILD_KEEPER_PROGRAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "engine/child/keeper/environ.h"
#include "engine/child/keeper/exec_failure.h"
#include "engine/child/keeper/identity.h"
#include "engine/child/keeper/keeper_wire.h"
#include "engine/child/kind.h"
#include "engine/spec/spec.h"

/* What to start. All fields are borrowed. */
struct ph_program {
    char *const *argv;
    size_t argc;
    const char *path;               /* where ph_program_find has found it; NULL: it is looked for */
    const char *cwd, *user, *group; /* or NULL */
    struct ph_identity identity;    /* of `user` and `group` */
    const struct ph_pair *env;
    size_t env_count;
    const struct ph_environ *base;
    const char *id; /* NULL: a hook's executable, which gets no PROCHUB_ID and PROCHUB_EPOCH */
    uint64_t epoch;
    bool passive;               /* its role at the start */
    const char *notify_address; /* NULL: none */
    uint64_t watchdog_ms;       /* 0: none */
    uint32_t listen_fds;        /* number of extra descriptors for LISTEN_FDS … */
    const char *listen_names;   /* … and their names, joined by colons */
    bool socket;                /* another extra descriptor is for PROCHUB_SOCKET */
    uint32_t lease;             /* 0: none */
    bool ignore_pipe;           /* start the program with SIGPIPE ignored */
    struct ph_keeper_bounds bounds;
};

/* A packet for the keeper. ph_packet_empty closes its descriptors. */
struct ph_packet {
    char *bytes; /* PH_KEEPER_PACKET_MAX */
    size_t length;
    int fds[PH_KEEPER_FDS_MAX];
    size_t fd_count;
};

void ph_packet_init(struct ph_packet *);
void ph_packet_empty(struct ph_packet *);
void ph_packet_fini(struct ph_packet *);

/* Adds a standard descriptor, which the packet takes over. The order is PH_KEEPER_STDIN,
 * PH_KEEPER_STDOUT, PH_KEEPER_STDERR, PH_KEEPER_GROUP. */
void ph_packet_add_fd(struct ph_packet *, int flag, int fd);
/* Adds another descriptor after these. They become 3, 4, … of the program. */
void ph_packet_add_extra(struct ph_packet *, int fd);

/* Fills a packet that is empty but for its descriptors. Returns 0, or a negative code and a
 * `failure` of type PH_EXIT_EXEC with a text for operators. */
PH_MUST_CHECK int ph_packet_build(struct ph_packet *, const struct ph_program *, uint64_t mark,
                                  struct ph_exit *failure);

/* Finds the file to execute: a name without '/' is looked for in PATH. A relative result starts
 * at `cwd`. Any thread; may wait for files, and for ever on a mount that does not answer. Errors as
 * above. */
PH_MUST_CHECK int ph_program_find(const struct ph_program *, char *found, size_t size,
                                  struct ph_exit *failure);

/* Checks bounds, identity, directory and program without starting it. Fails only if a start
 * certainly would, or a stop. Bounds and modes count only if the settings are `final`. Any thread;
 * may wait for files. Errors as above. */
PH_MUST_CHECK int ph_program_look(const struct ph_program *, bool final, struct ph_exit *failure);

/* The user as which the program of a packet will run. */
uid_t ph_packet_uid(const struct ph_packet *);
/* Makes that user the owner of the program's standard pipes, so that it can open them by name, as
 * /dev/stdin, /dev/stdout and /dev/stderr. */
void ph_packet_own_pipes(const struct ph_packet *);

/* Fills `failure` from the keeper's report of a failed start. */
void ph_program_explain(const struct ph_program *, enum ph_keeper_stage stage, int error,
                        struct ph_exit *failure);

#endif
