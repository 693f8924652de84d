/*
 * Fixed numbers: other versions read them from the wire or from a disk.
 *
 * Each is listed with the value of the first version (protocol 1). If one of these lines does not
 * compile, an enumeration has grown in its middle, or a limit has grown. Move the new name to the
 * end, or map it (wire_numbers.h). Send larger values only to members whose protocol allows them.
 * Never change a number here.
 */
#include "engine/cluster/wire_numbers.h"

#include "engine/base/base.h"
#include "engine/base/block_hashes.h"
#include "engine/cluster/frames.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/move.h"

#define SAME(name, number) _Static_assert((int)(name) == (number), #name " is fixed for good")
#define MOST(name, number) _Static_assert((name) <= (number), #name ": protocol 1 takes no more")

/* Frames of hubs. Members with protocol 1 must not receive any later ones. */
SAME(PH_FRAME_HELLO, 0);
SAME(PH_FRAME_HEARTBEAT, 1);
SAME(PH_FRAME_BYE, 2);
SAME(PH_FRAME_INTENTS, 3);
SAME(PH_FRAME_ACKED, 4);
SAME(PH_FRAME_REPAIRED, 5);
SAME(PH_FRAME_PLACEMENTS, 6);
SAME(PH_FRAME_OUTCOMES, 7);
SAME(PH_FRAME_REQUEST, 8);
SAME(PH_FRAME_MOVE_REQUESTS, 9);
SAME(PH_FRAME_MOVE_REPLIES, 10);
SAME(PH_FRAME_MAIL, 11);
SAME(PH_FRAME_ANSWER, 12);
SAME(PH_FRAME_DISPATCH, 13);
SAME(PH_FRAME_MERGE_REQUESTS, 14);
SAME(PH_FRAME_MERGE_REPLIES, 15);
SAME(PH_FRAME_STATE, 17);
SAME(PH_FRAME_LOADS, 18);
SAME(PH_FRAME_GOSSIP, 19);
SAME(PH_FRAME_DEPARTURE, 20);

/* States of placements in PLACEMENTS, see ph_state_number. Members with protocol 1 accept no later
 * ones: a new state has to be sent to them as one of these. */
SAME(PH_STATE_STARTING, 0);
SAME(PH_STATE_RUNNING, 1);
SAME(PH_STATE_BACKOFF, 2);
SAME(PH_STATE_STOPPING, 3);
SAME(PH_STATE_MOVING, 4);
SAME(PH_STATE_FAILED, 5);
SAME(PH_STATE_UNKNOWN, 6);

/* Results in OUTCOMES. */
SAME(PH_OUTCOME_CHANGED, 0);
SAME(PH_OUTCOME_SAME, 1);
SAME(PH_OUTCOME_FAILED, 2);

/* Error codes in OUTCOMES, MOVE_REPLIES, ANSWER and in exit frames of the control socket. */
SAME(PH_EFAILED, -4096);
SAME(PH_EUSAGE, -4097);
SAME(PH_ENOTFOUND, -4098);
SAME(PH_EEXISTS, -4099);
SAME(PH_EREFUSED, -4100);
SAME(PH_ELIMIT, -4101);
SAME(PH_ETIMEOUT, -4102);
SAME(PH_ESTOPPING, -4103);
SAME(PH_EGONE, -4104);
SAME(PH_EGAVEUP, -4105);
SAME(PH_ECANCELED, -4106);
SAME(PH_EPARTIAL, -4107);
SAME(PH_ECONNECTION, -4108);
SAME(PH_EABI, -4109);
SAME(PH_EUNSUPPORTED, -4110);
SAME(PH_ESUPERSEDED, -4111);

/* Verbs in MOVE_REQUESTS and MOVE_REPLIES. */
SAME(PH_MOVE_PREPARE, 0);
SAME(PH_MOVE_TAKE, 1);
SAME(PH_MOVE_CANCEL, 2);
SAME(PH_MOVE_COPY, 3);
SAME(PH_MOVE_PATCH, 4);
SAME(PH_MOVE_BATCH, 6);

/* Modes of a move: a part of the pin, in INTENTS and in the journal. */
SAME(PH_MOVE_ANY, 0);
SAME(PH_MOVE_HOT, 1);
SAME(PH_MOVE_COLD, 2);
SAME(PH_MOVE_MODES, 3);

/* Values of the hub-wide intent about moves, also in INTENTS and in the journal. */
SAME(PH_MOVES_RESUME, 0);
SAME(PH_MOVES_PAUSE, 1);
SAME(PH_MOVES_CANCEL, 2);

/* Partition strategies, which are hashed into the options in HELLO. */
SAME(PH_PARTITION_DIVERGE, 0);
SAME(PH_PARTITION_MAJORITY, 1);
SAME(PH_PARTITION_STATIC, 2);
SAME(PH_PARTITION_DYNAMIC, 3);

/* Flags in HEARTBEAT. */
SAME(PH_HEARTBEAT_LEAVING, 1);
SAME(PH_HEARTBEAT_FENCED, 2);
SAME(PH_HEARTBEAT_IN_VIEW, 4);
SAME(PH_HEARTBEAT_KNOWS, 8);
SAME(PH_HEARTBEAT_OWNS, 16);
SAME(PH_HEARTBEAT_HOLDS, 32);
SAME(PH_HEARTBEAT_ASKS, 64);
SAME(PH_HEARTBEAT_BEHIND, 128);
SAME(PH_HEARTBEAT_PARTS, 256);
SAME(PH_HEARTBEAT_RESIGNED, 512);
SAME(PH_HEARTBEAT_GUEST, 1024);
SAME(PH_HEARTBEAT_KEEPS, 2048);
SAME(PH_HEARTBEAT_REST_FENCED, 4096);
SAME(PH_HEARTBEAT_LACKS, 8192);
SAME(PH_HEARTBEAT_SURE, 16384);
SAME(PH_HEARTBEAT_SAVED, 32768);
SAME(PH_HEARTBEAT_ABSENT, 65536);
SAME(PH_HEARTBEAT_HAS_LOG, 131072);
SAME(PH_HEARTBEAT_SAME_REACH, 262144);
SAME(PH_HEARTBEAT_LACKS_REACH, 524288);
SAME(PH_HEARTBEAT_MAY_STAY, 1048576);
SAME(PH_HEARTBEAT_CATCHES_UP, 2097152);
SAME(PH_HEARTBEAT_ALTERS, 4194304);
SAME(PH_HEARTBEAT_DISK_FAILS, 8388608);

/* Sizes of the units that both sides compare: blocks of a state, buckets of intents. */
SAME(PH_BLOCK_BYTES, 4096);
SAME(PH_BUCKETS, 256);

/* The limit of protocol 3 for a series. */
SAME(PH_SERIES_MAX, 1024);
MOST(PH_SERIES_SENT, 1024);

/* The limits of protocol 1 for a frame, a text or a state. Larger ones may only go to members with
 * a later protocol. */
MOST(PH_JOB_SLICE, 32);
MOST(PH_INTENTS_MAX, 32);
MOST(PH_JOB_WINDOW, 4096);
MOST(PH_MOVE_RECORDS_MAX, 65536);
MOST(PH_ID_MAX, 255);
MOST(PH_NAME_MAX, 64);
MOST(PH_ENDPOINT_MAX, 128);
#if !PH_LARGE
MOST(PH_MEMBERS_MAX, 256);
#endif
MOST(PH_MOVE_TEXT_MAX, 200);
MOST(PH_SPEC_BYTES_MAX, 65536);
MOST(PH_STATE_BYTES_MAX, 268435456);
MOST(PH_BLOCKS_MAX, 65536);
MOST(PH_MESSAGE_BYTES_MAX, 1048576);
MOST(PH_PRIORITY_USER_MAX, 100);

/* Verbs in REQUEST. */
static const struct {
    uint8_t verb, number;
} verbs[] = {
    {PH_EVENT_START, 0},     {PH_EVENT_RESTART, 2},     {PH_EVENT_SIGNAL, 3},
    {PH_EVENT_CHILD_UP, 10}, {PH_EVENT_RETRY_MOVE, 30},
};

uint64_t ph_verb_number(enum ph_event_type verb)
{
    size_t i = 0;
    while (i < PH_COUNT_OF(verbs) && verbs[i].verb != verb)
        i++;
    ph_assert(i < PH_COUNT_OF(verbs)); /* no other verb is sent */
    return verbs[i].number;
}

bool ph_verb_of_number(uint64_t number, enum ph_event_type *verb)
{
    for (size_t i = 0; i < PH_COUNT_OF(verbs); i++) {
        if (verbs[i].number != number)
            continue;
        *verb = (enum ph_event_type)verbs[i].verb;
        return true;
    }
    return false;
}
