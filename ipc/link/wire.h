/*
 * Encodes and decodes the frames between nodes: a fixed header, and the bodies that the mesh itself
 * reads. docs/wire.md has the tables.
 *
 * The bytes may come from anyone. Checksum, lengths and all fields are checked before the caller
 * gets them, and decoding allocates nothing. Texts are copied into the result, but the bytes of
 * records point into the frame. For any thread.
 */
#ifndef PH_IPC_LINK_WIRE_H
#define PH_IPC_LINK_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/extras.h"
#include "engine/base/limits.h"
#include "engine/base/pack.h"
#include "engine/base/text.h"
#include "engine/hub/peer.h"

enum {
    PH_WIRE_VERSION = 1, /* version of the header; hellos agree on the rest */
    PH_WIRE_PROTOCOL_MIN = PH_PROTOCOL_MIN,
    PH_WIRE_PROTOCOL_MAX = PH_PROTOCOL_MAX,
    PH_WIRE_HEADER = 64,
    /* Length of every hello, so that no answer is longer than the question. */
    PH_WIRE_HELLO_BYTES = 512,
    PH_WIRE_TEXT_MAX = 160, /* text of a refusal */
};

/* Higher session numbers are invalid: no node counts that far. */
#define PH_WIRE_SESSION_MAX (UINT64_C(1) << 62)

enum ph_wire_class {
    PH_WIRE_HELLO = 1,
    PH_WIRE_REFUSE = 2,
    PH_WIRE_STREAM = 3,
    PH_WIRE_ACK = 4,
    PH_WIRE_HEARTBEAT = 5,
    PH_WIRE_GOODBYE = 6,
};

/* Flags of a header: a later frame has arrived, but the next one is missing; the sender waits for
 * the acknowledgement of this frame. */
enum { PH_WIRE_GAP = 1, PH_WIRE_ACK_NOW = 2 };

struct ph_wire_header {
    uint8_t class, flags;
    uint64_t source, destination; /* nonces; destination 0: not known yet */
    uint64_t session;
    uint64_t sequence; /* for stream frames, else 0 */
    uint64_t ack;      /* the last stream frame before the first missing one */
    /* Bytes of stream frames that may be in flight to the sender of this frame. */
    uint32_t credit;
    uint32_t body_length;
};

enum ph_wire_fault {
    PH_WIRE_GOOD,
    PH_WIRE_MALFORMED,
    PH_WIRE_OTHER_VERSION,
    PH_WIRE_BAD_CHECKSUM,
};

/* Reads the header of a complete frame. The body follows it and has `body_length` bytes. */
enum ph_wire_fault ph_wire_read(const void *bytes, size_t length, struct ph_wire_header *);

/* Starts a frame with room for its header, which ph_wire_seal fills in. */
void ph_wire_begin(struct ph_text *);
/* Writes the header of a frame of `length` bytes, with its body length and checksum. May be
 * repeated with another header. */
void ph_wire_seal(void *frame, size_t length, struct ph_wire_header);

/* Says who the sender is, and asks for or gives an answer (mesh_hello.c). */
struct ph_wire_hello {
    uint64_t protocol_min, protocol_max;
    char cluster[PH_NAME_MAX + 1];
    char name[PH_NAME_MAX + 1];
    char endpoint[PH_ENDPOINT_MAX + 1];
    uint64_t incarnation;
    uint64_t token; /* random; the answer returns it as `echo` */
    uint64_t echo;  /* the token that this hello answers; 0: none */
    bool asks;      /* wants an answer */
    bool up;        /* the sender's session is open */
};

/* Appends the body to a frame that has its header, and fills it up to PH_WIRE_HELLO_BYTES. */
void ph_wire_put_hello(struct ph_text *, const struct ph_wire_hello *);
/* PH_EUSAGE: malformed, or a name or endpoint is invalid. Fields of later versions are skipped. */
PH_MUST_CHECK int ph_wire_read_hello(const void *body, size_t length, struct ph_wire_hello *);

struct ph_wire_refuse {
    uint64_t echo; /* token of the refused hello */
    bool name_conflict;
    /* In a name conflict: endpoint of the node that has the name. */
    char endpoint[PH_ENDPOINT_MAX + 1];
    char text[PH_WIRE_TEXT_MAX + 1]; /* for the operator; may hold control characters */
};

void ph_wire_put_refuse(struct ph_text *, const struct ph_wire_refuse *);
PH_MUST_CHECK int ph_wire_read_refuse(const void *body, size_t length, struct ph_wire_refuse *);

/* The body of a stream frame is one or more records. Each is a piece of a message. */
enum {
    PH_WIRE_FIRST = 1, /* first piece: hub and total length follow */
    PH_WIRE_LAST = 2,
    PH_WIRE_NODES = 4,      /* message of the mesh: the nodes that the sender knows */
    PH_WIRE_ATTACHMENT = 8, /* belongs to the next message; its last piece has a checksum */
    PH_WIRE_RECORD_FLAGS = 15,
    PH_WIRE_RECORD_OVERHEAD = 96, /* most bytes that a record needs in addition to its piece */
};

struct ph_wire_record {
    unsigned flags;
    const char *hub; /* only in the first piece */
    size_t hub_length;
    uint64_t total; /* only in the first piece: length of the whole message */
    const void *bytes;
    size_t length;
    uint64_t checksum; /* only in the last piece of an attachment */
};

/* The checksum of an attachment up to this piece, from that of the pieces before; at first 0. */
uint64_t ph_wire_add_piece(uint64_t checksum, const void *bytes, size_t length);

void ph_wire_put_record(struct ph_text *, const struct ph_wire_record *);
/* Reads the next record. False: there is none, or it is malformed, which sets `broken` in the
 * cursor. */
bool ph_wire_next_record(struct ph_unpack *, struct ph_wire_record *);

/* The body of a HEARTBEAT frame. */
void ph_wire_put_heartbeat(struct ph_text *, const char *hub, size_t hub_length, const void *bytes,
                           size_t length);
PH_MUST_CHECK int ph_wire_read_heartbeat(const void *body, size_t length, struct ph_wire_record *);

/* Printable ASCII without spaces, 1 to PH_ENDPOINT_MAX bytes. */
bool ph_wire_endpoint_is_valid(const char *endpoint);

#endif
