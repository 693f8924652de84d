#include "engine/child/process/child_protocol.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/base/waiter.h"
#include "engine/base/wheel.h"

enum {
    PIECE_BYTES = 32 * 1024, /* bytes of a state in one line */
    SENDS_PER_TURN = 8,
    READ_BYTES = 64 * 1024,
    LAST_READS = 64,
    KEPT_BYTES = 64 * 1024, /* memory that an empty buffer may keep */
    WHY_BYTES = 200,
    SHOWN_BYTES = 40, /* of an invalid line */
    HUNG_MS = 1000,   /* time for the exit after the socket was closed */
    MARGIN_MS = 1000, /* a save is taken back so long before the program would be killed */
    UNASKED_MAX = 64, /* after so many `consent` lines in a row … */
    PAUSE_MS = 20,    /* … the socket is not read for this time */
};

/* ---- Failures -------------------------------------------------------------------------------- */

static void fail(struct ph_child_protocol *protocol, enum ph_exit_how how, const char *why)
{
    ph_loop_remove(protocol->loop, &protocol->source);
    ph_alarm_cancel(&protocol->hung);
    protocol->state = PH_CHILD_PROTOCOL_FAILED;
    protocol->calls->failed(protocol, how, why);
}

/* The program has broken the protocol. */
static void fail_invalid(struct ph_child_protocol *protocol, const char *why)
{
    char text[160];
    snprintf(text, sizeof text, "PROCHUB_SOCKET: %s", why);
    fail(protocol, PH_EXIT_FAILED, text);
}

static void fail_line(struct ph_child_protocol *protocol, const char *why, const char *line,
                      size_t length)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printf(&text, "%s: '", why);
    ph_text_printable(&text, line, length);
    ph_text_put(&text, "'");
    fail_invalid(protocol, text.data);
    ph_text_fini(&text);
}

static void hung(struct ph_alarm *alarm)
{
    fail_invalid(ph_container_of(alarm, struct ph_child_protocol, hung),
                 "it closed it and goes on");
}

/* The program has closed its end, or one direction of it. Unless it is ending already, it must exit
 * soon. */
static void await_exit(struct ph_child_protocol *protocol)
{
    if (!protocol->ending && !protocol->dismissed)
        ph_alarm_limit(protocol->loop, &protocol->hung, HUNG_MS, HUNG_MS);
}

void ph_child_protocol_expect_end(struct ph_child_protocol *protocol)
{
    protocol->dismissed = protocol->state != PH_CHILD_PROTOCOL_CLOSED;
    ph_alarm_cancel(&protocol->hung);
}

/* ---- Sending --------------------------------------------------------------------------------- */

static bool has_more(const struct ph_child_protocol *protocol)
{
    return protocol->out_at < protocol->out.length || protocol->state_verb;
}

static void empty(struct ph_text *buffer)
{
    if (buffer->capacity > KEPT_BYTES)
        ph_text_fini(buffer);
    else
        ph_text_clear(buffer);
}

/* Adds the next piece of a state to `out`, when everything before it was sent. */
static void fill(struct ph_child_protocol *protocol)
{
    size_t piece = protocol->state_left < PIECE_BYTES ? protocol->state_left : PIECE_BYTES;
    if (!protocol->state_verb || protocol->out.length)
        return;
    if (piece)
        ph_line_put(&protocol->out, "state", protocol->state_at, piece);
    protocol->state_at += piece;
    protocol->state_left -= piece;
    if (protocol->state_left)
        return;
    ph_line_put(&protocol->out, protocol->state_verb, "", 0);
    protocol->state_verb = NULL;
}

/* Sends what the socket takes. Returns 0 or -errno. */
static int send_some(struct ph_child_protocol *protocol)
{
    ssize_t sent = send(protocol->source.fd, protocol->out.data + protocol->out_at,
                        protocol->out.length - protocol->out_at, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0)
        return errno == EINTR ? 0 : -errno;
    protocol->box_begun = true;
    protocol->out_at += (size_t)sent;
    if (protocol->out_at == protocol->out.length) {
        empty(&protocol->out);
        protocol->out_at = 0;
    }
    return 0;
}

static uint32_t events_of(const struct ph_child_protocol *protocol)
{
    return EPOLLIN | (protocol->blocked ? EPOLLOUT : 0u);
}

static void flush(struct ph_child_protocol *protocol)
{
    int rc = 0;
    if (protocol->source.fd < 0)
        return;
    for (int i = 0; i < SENDS_PER_TURN && rc == 0 && has_more(protocol); i++) {
        fill(protocol);
        rc = send_some(protocol);
    }
    if (rc == -EPIPE) /* such a socket is always writable, so EPOLLOUT would come without end */
        await_exit(protocol);
    if (protocol->blocked != (has_more(protocol) && rc != -EPIPE)) {
        protocol->blocked = !protocol->blocked;
        if (!protocol->pause.link)
            ph_loop_modify(protocol->loop, &protocol->source, events_of(protocol));
    }
}

static void ask(struct ph_child_protocol *protocol, enum ph_child_protocol_state state,
                const char *verb, const char *text, size_t length)
{
    protocol->state = state;
    protocol->just_asked = true;
    protocol->unread = false;
    ph_line_put(&protocol->out, verb, text, length);
    flush(protocol);
}

static void ask_with_state(struct ph_child_protocol *protocol, enum ph_child_protocol_state state,
                           const char *verb, const char *bytes, size_t length)
{
    protocol->state = state;
    protocol->just_asked = true;
    protocol->unread = false;
    protocol->state_verb = verb;
    protocol->state_at = bytes;
    protocol->state_left = length;
    flush(protocol);
}

void ph_child_protocol_stand_by(struct ph_child_protocol *protocol)
{
    static const char passive[] = "passive";
    ask(protocol, PH_CHILD_PROTOCOL_STANDBY_ASKED, "role", passive, sizeof passive - 1);
}

static void ask_active(struct ph_child_protocol *protocol, enum ph_child_protocol_state state)
{
    char text[32];
    int length = snprintf(text, sizeof text, "active %" PRIu64, protocol->epoch);
    protocol->told = protocol->epoch;
    ask(protocol, state, "role", text, (size_t)length);
}

void ph_child_protocol_work(struct ph_child_protocol *protocol, struct ph_text *state,
                            uint64_t epoch)
{
    protocol->epoch = epoch;
    protocol->load = ph_text_take(state);
    if (protocol->load.length)
        ask_with_state(protocol, PH_CHILD_PROTOCOL_LOAD_ASKED, "load", protocol->load.data,
                       protocol->load.length);
    else
        ask_active(protocol, PH_CHILD_PROTOCOL_WORK_ASKED);
}

static void ask_message(struct ph_child_protocol *protocol)
{
    struct ph_message_box *box = protocol->calls->next(protocol);
    if (!box)
        return;
    protocol->box = box;
    protocol->box_begun = protocol->box_extended = false;
    ask(protocol, PH_CHILD_PROTOCOL_MESSAGE_ASKED, box->op ? "call" : "cast", box->data,
        box->length);
}

void ph_child_protocol_pump(struct ph_child_protocol *protocol)
{
    if (protocol->state != PH_CHILD_PROTOCOL_WORKS || protocol->ending || protocol->source.fd < 0)
        return;
    if (protocol->told != protocol->epoch) {
        ask_active(protocol, PH_CHILD_PROTOCOL_EPOCH_ASKED);
    } else if (protocol->merge) {
        ask_with_state(protocol, PH_CHILD_PROTOCOL_MERGE_ASKED, "merge", protocol->merge,
                       protocol->merge_length);
        protocol->merge = NULL;
    } else if (protocol->wants_copy) {
        protocol->wants_copy = false;
        ask(protocol, PH_CHILD_PROTOCOL_COPY_ASKED, "copy", "", 0);
    } else if (protocol->wants_save) {
        protocol->wants_save = false;
        ask(protocol, PH_CHILD_PROTOCOL_SAVE_ASKED, "save", "", 0);
    } else {
        ask_message(protocol);
    }
}

void ph_child_protocol_renew(struct ph_child_protocol *protocol, uint64_t epoch)
{
    protocol->epoch = epoch;
    ph_child_protocol_pump(protocol);
}

void ph_child_protocol_copy(struct ph_child_protocol *protocol)
{
    protocol->wants_copy = true;
    ph_child_protocol_pump(protocol);
}

void ph_child_protocol_merge(struct ph_child_protocol *protocol, const void *state, size_t length)
{
    protocol->merge = state;
    protocol->merge_length = length;
    ph_child_protocol_pump(protocol);
}

static bool is_at_work(const struct ph_child_protocol *protocol)
{
    return protocol->state >= PH_CHILD_PROTOCOL_WORKS &&
           protocol->state < PH_CHILD_PROTOCOL_SAVE_ASKED;
}

bool ph_child_protocol_save(struct ph_child_protocol *protocol, bool forced, uint64_t limit_ms)
{
    uint64_t wait_ms = limit_ms - (limit_ms / 4 < MARGIN_MS ? limit_ms / 4 : MARGIN_MS);
    if (!is_at_work(protocol))
        return false;
    if (protocol->defers)
        ph_alarm_set(protocol->loop, &protocol->busy, ph_deadline(ph_now_ms(), wait_ms));
    protocol->wants_save = true;
    protocol->forced = protocol->began_forced = forced;
    protocol->insists = false;
    ph_child_protocol_pump(protocol);
    return true;
}

/* Also if the save was forced meanwhile: the next one has its whole time. */
static bool may_put_off(const struct ph_child_protocol *protocol)
{
    return protocol->defers && !protocol->began_forced;
}

void ph_child_protocol_cancel_save(struct ph_child_protocol *protocol)
{
    static const char why[] = "it is busy with a message";
    if (!protocol->wants_save || !is_at_work(protocol))
        return;
    protocol->wants_save = false;
    if (may_put_off(protocol))
        protocol->calls->deferred(protocol, why);
    else
        protocol->calls->not_saved(protocol, why);
}

void ph_child_protocol_force_save(struct ph_child_protocol *protocol)
{
    protocol->forced = true;
}

static void stays_busy(struct ph_alarm *alarm)
{
    struct ph_child_protocol *protocol = ph_container_of(alarm, struct ph_child_protocol, busy);
    if (may_put_off(protocol))
        ph_child_protocol_cancel_save(protocol);
}

/* ---- Receiving: the table of answers --------------------------------------------------------- */

static void standby(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    (void)line;
    protocol->state = PH_CHILD_PROTOCOL_STANDBY;
    protocol->calls->standby(protocol);
}

static void works(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    (void)line;
    if (!protocol->dismissed) /* otherwise it will not be asked for its state */
        ph_text_fini(&protocol->load);
    protocol->state = PH_CHILD_PROTOCOL_WORKS;
    protocol->calls->works(protocol);
    ph_child_protocol_pump(protocol);
}

/* The answer to a new epoch. After an error the program continues without it. */
static void goes_on(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    (void)line;
    protocol->state = PH_CHILD_PROTOCOL_WORKS;
    ph_child_protocol_pump(protocol);
}

static void refuses_role(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    char why[160];
    snprintf(why, sizeof why, "it refused its role: %.120s", line->text);
    fail(protocol, PH_EXIT_FAILED, why);
}

static void loaded(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    (void)line;
    protocol->loaded = true;
    ask_active(protocol, PH_CHILD_PROTOCOL_WORK_ASKED);
}

static void cannot_load(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    char why[160];
    snprintf(why, sizeof why, "it cannot load its state: %.120s", line->text);
    ph_text_fini(&protocol->load);
    fail(protocol, PH_EXIT_EXEC, why);
}

static void answered(struct ph_child_protocol *protocol, int code, const char *why,
                     const char *reply, size_t length)
{
    struct ph_message_box *box = protocol->box;
    protocol->box = NULL;
    protocol->box_returned = false;
    if (box->op)
        ph_op_set_reply(box->op, reply, length);
    ph_message_box_destroy(box, code, why);
    protocol->state = PH_CHILD_PROTOCOL_WORKS;
    ph_child_protocol_pump(protocol);
}

static void handled(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    answered(protocol, 0, NULL, line->text, line->length);
}

static void refused(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    char why[WHY_BYTES];
    const char *text = line->length ? line->text : "it gave no reason";
    size_t length = strnlen(text, sizeof why);
    length = length < sizeof why ? length : ph_utf8_cut(text, sizeof why - 1);
    snprintf(why, sizeof why, "%.*s", (int)length, text);
    if (!protocol->box->op)
        protocol->calls->refused(protocol, why);
    answered(protocol, PH_EFAILED, why, "", 0);
}

static void take_state(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    if (line->length > PH_STATE_BYTES_MAX - protocol->saved.length)
        fail_invalid(protocol, "it saves more than 256 MiB");
    else
        ph_text_append(&protocol->saved, line->text, line->length);
}

static void saved(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    ph_text_append(&protocol->saved, line->text, 0); /* an empty state has data, too */
    ph_loop_remove(protocol->loop, &protocol->source);
    protocol->state = PH_CHILD_PROTOCOL_SAVED;
    protocol->calls->saved(protocol);
}

static void not_saved(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    ph_text_fini(&protocol->saved);
    protocol->state = PH_CHILD_PROTOCOL_WORKS;
    protocol->calls->not_saved(protocol,
                               line->length ? line->text : "it answers `save` with `error`");
    ph_child_protocol_pump(protocol);
}

/* Only a program that has answered `later` knows `save now`. */
static void puts_off(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    static const char now[] = "now";
    ph_text_fini(&protocol->saved);
    if (protocol->insists) {
        fail_invalid(protocol, "it answers `save now` with `later`");
    } else if (protocol->forced) {
        protocol->insists = true;
        protocol->calls->insists(protocol);
        ask(protocol, PH_CHILD_PROTOCOL_SAVE_ASKED, "save", now, sizeof now - 1);
    } else {
        protocol->state = PH_CHILD_PROTOCOL_WORKS;
        protocol->defers = true;
        protocol->calls->deferred(protocol, line->length ? line->text : "it gave no reason");
        ph_child_protocol_pump(protocol);
    }
}

static void copied(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    const char *why = line->length ? line->text : "it gave no reason";
    protocol->state = PH_CHILD_PROTOCOL_WORKS;
    protocol->calls->copied(protocol, line->verb == PH_LINE_OK ? NULL : why);
    ph_text_fini(&protocol->saved);
    ph_child_protocol_pump(protocol);
}

static void end_merge(struct ph_child_protocol *protocol, int code, const char *why)
{
    protocol->state = PH_CHILD_PROTOCOL_WORKS;
    protocol->calls->merged(protocol, code, why);
    ph_child_protocol_pump(protocol);
}

static void merged(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    (void)line;
    end_merge(protocol, 0, "");
}

static void not_merged(struct ph_child_protocol *protocol, const struct ph_line *line)
{
    end_merge(protocol, PH_EFAILED, line->length ? line->text : "it gave no reason");
}

typedef void (*answer)(struct ph_child_protocol *, const struct ph_line *);

/* An answer without an entry here breaks the protocol. */
static const answer table[PH_CHILD_PROTOCOL_STATES][PH_LINE_VERBS] = {
    [PH_CHILD_PROTOCOL_STANDBY_ASKED] = {[PH_LINE_OK] = standby, [PH_LINE_ERROR] = refuses_role},
    [PH_CHILD_PROTOCOL_LOAD_ASKED] = {[PH_LINE_OK] = loaded, [PH_LINE_ERROR] = cannot_load},
    [PH_CHILD_PROTOCOL_WORK_ASKED] = {[PH_LINE_OK] = works, [PH_LINE_ERROR] = refuses_role},
    [PH_CHILD_PROTOCOL_MESSAGE_ASKED] = {[PH_LINE_OK] = handled, [PH_LINE_ERROR] = refused},
    [PH_CHILD_PROTOCOL_EPOCH_ASKED] = {[PH_LINE_OK] = goes_on, [PH_LINE_ERROR] = goes_on},
    [PH_CHILD_PROTOCOL_MERGE_ASKED] = {[PH_LINE_OK] = merged, [PH_LINE_ERROR] = not_merged},
    [PH_CHILD_PROTOCOL_COPY_ASKED] = {[PH_LINE_OK] = copied,
                                      [PH_LINE_ERROR] = copied,
                                      [PH_LINE_LATER] = copied,
                                      [PH_LINE_STATE] = take_state},
    [PH_CHILD_PROTOCOL_SAVE_ASKED] = {[PH_LINE_OK] = saved,
                                      [PH_LINE_ERROR] = not_saved,
                                      [PH_LINE_LATER] = puts_off,
                                      [PH_LINE_STATE] = take_state},
};

/* The line may cross any request, so it changes no state. */
static void consents(struct ph_child_protocol *protocol)
{
    if (protocol->defers)
        protocol->calls->consents(protocol);
    protocol->defers = false;
}

static void take_line(struct ph_child_protocol *protocol, char *bytes, size_t length)
{
    struct ph_line line;
    char begin[SHOWN_BYTES]; /* as it was written: the line is decoded in place */
    size_t shown = length < sizeof begin ? length : sizeof begin;
    memcpy(begin, bytes, shown);
    const char *why = ph_line_parse(bytes, length, &line);
    answer act = why ? NULL : table[protocol->state][line.verb];
    bool unasked = !why && line.verb == PH_LINE_CONSENT;
    protocol->unasked = unasked ? protocol->unasked + 1 : 0;
    if (unasked)
        consents(protocol);
    else if (act && !protocol->just_asked && !has_more(protocol)) /* it follows the whole request */
        act(protocol, &line);
    else
        fail_line(protocol, why ? why : "it answers what it was not asked", begin, shown);
}

/* ---- Receiving: bytes ------------------------------------------------------------------------ */

/* Handles the complete lines, until the socket is closed. */
static void take_lines(struct ph_child_protocol *protocol)
{
    size_t at = 0;
    while (protocol->source.fd >= 0) {
        char *from = protocol->in.data + protocol->in_seen;
        char *end = memchr(from, '\n', protocol->in.length - protocol->in_seen);
        if (!end)
            break;
        take_line(protocol, protocol->in.data + at, (size_t)(end - (protocol->in.data + at)));
        at = protocol->in_seen = (size_t)(end + 1 - protocol->in.data);
    }
    protocol->in.length -= at;
    if (protocol->in.length == 0)
        empty(&protocol->in);
    else if (at)
        memmove(protocol->in.data, protocol->in.data + at, protocol->in.length);
    protocol->in_seen = protocol->in.length;
    if (protocol->in.length > PH_LINE_BYTES_MAX && protocol->source.fd >= 0)
        fail_invalid(protocol, "a line is longer than 5 MiB");
}

/* Reads once. Returns false if there is nothing to read or the stream has ended. */
static bool hear(struct ph_child_protocol *protocol)
{
    char bytes[READ_BYTES];
    ssize_t got = recv(protocol->source.fd, bytes, sizeof bytes, MSG_DONTWAIT);
    if (got > 0) {
        protocol->just_asked = false;
        ph_text_append(&protocol->in, bytes, (size_t)got);
        take_lines(protocol);
        return true;
    }
    protocol->unread |= got < 0 && errno == ECONNRESET; /* see note_unread */
    if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
        ph_loop_remove(protocol->loop, &protocol->source);
        await_exit(protocol);
    }
    return false;
}

/* Requests limit all other lines. A program that floods `consent` waits at its full socket. */
static void begin_pause(struct ph_child_protocol *protocol)
{
    protocol->unasked = 0;
    ph_loop_pause(protocol->loop, &protocol->source);
    ph_alarm_set(protocol->loop, &protocol->pause, ph_now_ms() + PAUSE_MS);
}

static void end_pause(struct ph_alarm *alarm)
{
    struct ph_child_protocol *protocol = ph_container_of(alarm, struct ph_child_protocol, pause);
    ph_loop_resume(protocol->loop, &protocol->source, events_of(protocol));
}

static void source_ready(struct ph_source *source, uint32_t events)
{
    struct ph_child_protocol *protocol = ph_container_of(source, struct ph_child_protocol, source);
    if (events & EPOLLOUT)
        flush(protocol);
    if (events & ~(uint32_t)EPOLLOUT)
        hear(protocol);
    if (protocol->unasked >= UNASKED_MAX)
        begin_pause(protocol);
}

/* ---- Life ------------------------------------------------------------------------------------ */

void ph_child_protocol_init(struct ph_child_protocol *protocol, struct ph_loop *loop,
                            const struct ph_child_protocol_calls *calls)
{
    *protocol = (struct ph_child_protocol){
        .calls = calls,
        .loop = loop,
        .source = {.fd = -1, .ready = source_ready},
        .hung = {.ring = hung},
        .busy = {.ring = stays_busy},
        .pause = {.ring = end_pause},
    };
}

int ph_child_protocol_open(struct ph_child_protocol *protocol, int fd)
{
    ph_assert(protocol->state == PH_CHILD_PROTOCOL_CLOSED);
    protocol->wants_save = protocol->wants_copy = protocol->defers = false;
    protocol->ending = protocol->dismissed = protocol->blocked = protocol->loaded = false;
    protocol->unasked = 0;
    ph_text_fini(&protocol->saved);
    return ph_loop_add(protocol->loop, &protocol->source, fd, EPOLLIN);
}

void ph_child_protocol_hear_out(struct ph_child_protocol *protocol)
{
    protocol->ending = true;
    for (int i = 0; i < LAST_READS && protocol->source.fd >= 0 && hear(protocol); i++) {
        /* Answers that it sent before its end are valid. */
    }
}

/* The kernel reports ECONNRESET, once, if the program has left bytes unread, and with them the end
 * of the line. */
static void note_unread(struct ph_child_protocol *protocol)
{
    int error = 0;
    if (protocol->source.fd >= 0 && getsockopt(protocol->source.fd, SOL_SOCKET, SO_ERROR, &error,
                                               &(socklen_t){sizeof error}) == 0)
        protocol->unread |= error == ECONNRESET;
}

bool ph_child_protocol_missed_save(struct ph_child_protocol *protocol)
{
    if (protocol->state != PH_CHILD_PROTOCOL_SAVE_ASKED)
        return protocol->wants_save;
    note_unread(protocol);
    return protocol->unread || has_more(protocol);
}

bool ph_child_protocol_missed_load(struct ph_child_protocol *protocol)
{
    note_unread(protocol);
    return protocol->state == PH_CHILD_PROTOCOL_LOAD_ASKED &&
           (protocol->unread || has_more(protocol));
}

bool ph_child_protocol_was_at_work(struct ph_child_protocol *protocol)
{
    if (protocol->state == PH_CHILD_PROTOCOL_SAVE_ASKED)
        return ph_child_protocol_missed_save(protocol);
    return is_at_work(protocol);
}

/* Only once, because reading that very message may be what ends the program. */
static bool may_repeat(struct ph_child_protocol *protocol)
{
    protocol->box_returned = protocol->unread && !protocol->box_returned;
    return protocol->box_returned;
}

struct ph_message_box *ph_child_protocol_close(struct ph_child_protocol *protocol)
{
    struct ph_message_box *back = protocol->box;
    note_unread(protocol);
    ph_loop_remove(protocol->loop, &protocol->source);
    ph_alarm_cancel(&protocol->hung);
    ph_alarm_cancel(&protocol->busy);
    ph_alarm_cancel(&protocol->pause);
    if (back && protocol->box_begun && !may_repeat(protocol)) {
        ph_message_box_destroy(back, PH_EFAILED, "the child ended before it answered");
        back = NULL;
    }
    if (protocol->state != PH_CHILD_PROTOCOL_SAVED)
        ph_text_fini(&protocol->saved); /* an incomplete state is useless */
    protocol->box = NULL;
    protocol->state = PH_CHILD_PROTOCOL_CLOSED;
    ph_text_fini(&protocol->out);
    ph_text_fini(&protocol->load);
    ph_text_fini(&protocol->in);
    protocol->out_at = protocol->in_seen = 0;
    protocol->state_verb = NULL;
    protocol->merge = NULL;
    return back;
}
