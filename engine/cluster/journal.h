/*
 * The journal: what a hub needs on disk to continue after its node has died. Part of a hub's
 * cluster half (cluster.h); the hub's actor only. The file itself belongs to the journal port.
 *
 * It contains intents with tombstones, the known members, the hub's clock, the quorum size, and the
 * children that do not run any more and are remembered. It has no placements, because nothing runs
 * after a restart, and no states of children. All of it is merged by versions, so a record may be
 * read twice, late, or in any order.
 *
 *   noted      an intent has changed; its entry waits in a list, once
 *   written    a record with it was handed to the port
 *   persisted  the disk has it: requests that need it are answered (ph_cluster_is_durable)
 *
 * Renewal. When the journal has become much longer than its contents, all entries are copied into a
 * new one in slices. Changes go to both meanwhile; then the new one replaces the old. After a disk
 * fault nothing is refused: requests that no other member holds are answered with the fault, and a
 * renewal is tried every second.
 *
 * Versions. A later version may add kinds of records, and fields to the end of the HUB record. A
 * version keeps what it does not know (salvage.h). Records of intents never change.
 *
 * Damage. A flaw costs only the records that it touches. Other nodes may know what they said, so a
 * node with links waits for them, even if it seems to have been alone.
 *
 * Restart. Other nodes may run the children that the journal wants. So a node starts none of them
 * before as many nodes are in its view as before, or PH_JOURNAL_AWAIT times dead-after has passed.
 *
 * Tombstones are removed when no member can still want the child. A member with a journal counts as
 * confirmed only while its disk has all that it knows. A node that leaves empties its journal,
 * after its children were handed over (heirs.h); without a node to take them, or to store them, it
 * keeps the journal, and its goodbye says so.
 */
#ifndef PH_ENGINE_CLUSTER_JOURNAL_H
#define PH_ENGINE_CLUSTER_JOURNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/cluster/directory.h"
#include "engine/cluster/salvage.h"
#include "engine/hub/hub.h"

struct ph_member;

enum { PH_JOURNAL_AWAIT = 2 };

/* How far this hub's journal has got. */
struct ph_journal {
    bool on;          /* the node has a journal */
    bool restoring;   /* it is being read */
    bool failed;      /* a write has failed; ends with a renewal */
    bool idle;        /* failed: writes wait for the renewal */
    bool refilling;   /* failed, but only since it was emptied for a leave that is called off */
    bool copy_failed; /* the copy outside of the state directory is behind */
    bool renewing;
    bool walked;      /* renewal: all entries were copied */
    bool emptied;     /* the hub leaves and has emptied it */
    bool flawed;      /* it has damage, or an outdated record: renew it */
    bool has_records; /* some were read */
    bool lost;        /* some records could not be read */
    struct ph_cursor walk;
    struct ph_fifo changed;             /* entries with changed intents */
    uint64_t noted, written, persisted; /* changes noted, written, persisted */
    uint64_t
        past_noted; /* changes of remembered children among those that are noted, not written */
    uint64_t calls, done;          /* calls of the port, and their answers */
    uint64_t voided;               /* answers up to this call are ignored, since one has failed */
    uint64_t replaced_call;        /* number of the last REPLACE */
    uint64_t bytes, renewed_bytes; /* present length, and length after the renewal */
    uint64_t renew_bytes;          /* renewed at twice its renewed length plus this */
    uint64_t renewed_entries;      /* entries at the last renewal */
    uint64_t intents_read;         /* when the hub began; an entry may have had several */
    uint64_t renewed_ms;           /* time of the last renewal */
    uint64_t restored_clock;       /* clock of the newest intent that was read */
    uint64_t reserved_clock;       /* limit of the hub's clock until the next HUB record */
    uint64_t told;                 /* digest of the last HUB record */
    uint64_t size_told, size_call; /* digest of the quorum in it; the call that first wrote that */
    uint64_t await_nodes, await_until_ms;
    struct ph_ids heirs; /* names: see heirs.h */
    bool heirs_missed;
    bool probed_at_end,
        retried_at_end;        /* the hub ends: its last look, and last renewal, have begun */
    uint64_t heirs_until_ms;   /* the hub leaves: end of its wait for their disks; 0: not begun */
    struct ph_salvage salvage; /* records that this version cannot read */
    size_t salvage_at;         /* renewal: how many of them were copied */
    struct ph_text hub_rest;   /* unknown fields at the end of the HUB record */
    struct ph_hub_timer retry;
};

/* Called before anything else happens to the hub. `on` comes from its setup. */
void ph_journal_begin(struct ph_hub *, bool on);
void ph_journal_fini(struct ph_journal *);

/* Does the record say what is wanted of children? Any thread. */
bool ph_journal_is_of_intents(const struct ph_text *record);

/* The intent of that entry has changed. */
void ph_journal_note(struct ph_hub *, struct ph_entry *);
/* An intent is lifted (withdraw.h). If that is amid the reading, no record has its new version. */
void ph_journal_note_lift(struct ph_journal *);
/* Are all changes up to that number on the disk? Also true if waiting is pointless, because the
 * disk fails. */
bool ph_journal_has(const struct ph_journal *, uint64_t noted);
/* Does the member leave, and wait for this disk before it empties its own journal? */
bool ph_journal_owes(const struct ph_cluster *, const struct ph_member *);
/* Like ph_journal_has, for the quorum size and its voters. */
bool ph_journal_has_size(const struct ph_cluster *);
/* Must the start of the child wait, because nodes that may run it have not been met yet? */
bool ph_journal_holds(struct ph_hub *, const struct ph_entry *);

bool ph_journal_has_work(const struct ph_hub *);
void ph_journal_work(struct ph_hub *); /* does one slice */

/* For a hub that ends or leaves. Empties the journal if other members hold its intents, otherwise
 * keeps it. Returns true when that is on the disk. */
bool ph_journal_has_ended(struct ph_hub *);
/* May the node return from it? Also if a failing disk has not confirmed that it is empty. */
bool ph_journal_stays(const struct ph_hub *);
/* Does it lack changes because the disk has failed? Also for a hub without a cluster half. */
bool ph_journal_disk_fails(const struct ph_hub *);
/* The leave is called off: a journal that was emptied for it is written again. */
void ph_journal_refill(struct ph_hub *);
/* The hub has left its cluster and forgotten the intents: new ones belong to another cluster. */
void ph_journal_begin_anew(struct ph_hub *);

/* ---- journal_past.c -------------------------------------------------------------------------- */

void ph_journal_past_changed(struct ph_hub *); /* see struct ph_child_watch.remembers */
bool ph_journal_past_is_due(const struct ph_hub *);
/* Appends a part of what the disk lacks. / It lacks everything. */
void ph_journal_past_pack(struct ph_hub *, struct ph_text *record);
void ph_journal_past_again(struct ph_hub *);
void ph_journal_past_read(struct ph_hub *, struct ph_unpack *record);
/* The journal was read. Records what a command has stopped, and does not start now. */
void ph_journal_past_end(struct ph_hub *);

/* For `stats`. */
void ph_journal_inspect(const struct ph_journal *, struct ph_text *);

/* Are changes written at once? Not while the journal is being read, nor after a fault until the
 * renewal. */
static inline bool ph_journal_is_written(const struct ph_journal *journal)
{
    return journal->on && !journal->restoring && !journal->idle;
}

#endif
