/*
 * Anything at all as what comes over a control socket: frames, and statements in them.
 *
 * By its first byte an input is the bytes of frames, or a script. Each statement of a script goes
 * through a run frame, which has to give back the same words, and each statement that comes out of
 * a frame runs on a node with some children. The session only reads, and is cancelled before: so
 * nothing is started, changed or waited for, and in the end the children are the same.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/op.h"
#include "ipc/command/client.h"
#include "ipc/command/session.h"
#include "ipc/control/frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { CHILDREN = 20 };

static struct ph_node *node; /* made for the first input */

static int on_bytes(struct ph_sink *sink, const char *bytes, size_t length)
{
    unsigned sum = 0; /* every byte is there */
    (void)sink;
    for (size_t i = 0; i < length; i++)
        sum += (unsigned char)bytes[i];
    ph_assert(sum < UINT32_MAX);
    return 0;
}

static int on_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes, size_t length)
{
    (void)kind;
    return on_bytes(sink, bytes, length);
}

static struct ph_sink sink = {.data = on_bytes, .note = on_note};

static void check_children(void)
{
    struct ph_status status;
    struct ph_hub *hub = ph_hub_get(node, "default");
    ph_assert(hub);
    ph_status(hub, &status);
    ph_assert(status.children == CHILDREN && status.locks == 0 && !status.stopping);
    ph_hub_put(hub);
}

static void end_node(void)
{
    check_children();
    ph_node_destroy(node);
}

static void run_text(struct ph_session *session, const char *text)
{
    struct ph_script *script;
    struct ph_script_error error = {0};
    ph_assert(ph_script_parse("-", text, strlen(text), &script, &error) == 0);
    ph_assert(ph_session_run(session, "-", ph_script_at(script, 0), PH_FORM_TSV, &sink) == 0);
    ph_script_destroy(script);
}

static void begin_node(void)
{
    const struct ph_node_config config = {.name = "fuzzed", .workers = 1, .seed = 1};
    struct ph_session session;
    struct ph_hub *hub;
    struct ph_error error = {0};
    ph_assert(ph_node_create(&config, &node, &error) == 0);
    ph_assert(ph_hub_create(node, "default", NULL, 0, &hub, &error) == 0);
    ph_hub_put(hub);
    ph_session_init(&session, node, NULL);
    run_text(&session, "start w-[1..20] module=counter tags=a,b meta.k=v");
    ph_session_fini(&session);
    ph_assert(atexit(end_node) == 0);
}

static void run(const struct ph_frame_run *request)
{
    struct ph_session session;
    ph_session_init(&session, node, NULL);
    session.place.reads = true;
    ph_waiter_cancel(&session.waiter);
    int rc = ph_session_run(&session, request->script, &request->statement, request->form, &sink);
    ph_assert(rc <= 0);
    ph_session_fini(&session);
}

static void take_frames(const char *bytes, size_t size)
{
    size_t length;
    while ((length = ph_frame_length(bytes, size)) && length != SIZE_MAX && length <= size) {
        struct ph_frame_run request;
        int code;
        if (ph_frame_read_run(bytes + PH_FRAME_HEADER, length - PH_FRAME_HEADER, &request) == 0) {
            run(&request);
            ph_frame_run_fini(&request);
        } else if (ph_frame_read_exit(bytes + PH_FRAME_HEADER, length - PH_FRAME_HEADER, &code)) {
            ph_assert(length != PH_FRAME_HEADER + PH_FRAME_EXIT_BYTES);
        }
        bytes += length;
        size -= length;
    }
}

static void take_statement(const struct ph_statement *statement)
{
    struct ph_text frame = PH_TEXT_INIT;
    struct ph_frame_run request;
    for (size_t i = 0; i < statement->count; i++)
        if (statement->words[i].variable)
            return; /* the client replaces them */
    ph_frame_put_run(&frame, "-", statement, PH_FORM_JSON);
    ph_assert(ph_frame_length(frame.data, frame.length) == frame.length);
    ph_assert(ph_frame_read_run(frame.data + PH_FRAME_HEADER, frame.length - PH_FRAME_HEADER,
                                &request) == 0);
    ph_assert(request.statement.count == statement->count);
    for (size_t i = 0; i < statement->count; i++) {
        const struct ph_word *was = &statement->words[i], *is = &request.statement.words[i];
        ph_assert(was->length == is->length && memcmp(was->text, is->text, was->length) == 0);
    }
    run(&request);
    ph_frame_run_fini(&request);
    ph_text_fini(&frame);
}

static void take_script(const char *text, size_t size)
{
    struct ph_script *script;
    struct ph_script_error error = {0};
    if (ph_script_parse("-", text, size, &script, &error) != 0) {
        ph_assert(error.error.text[0]);
        return;
    }
    for (size_t i = 0; i < ph_script_count(script); i++)
        take_statement(ph_script_at(script, i));
    ph_script_destroy(script);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!node)
        begin_node();
    if (size < 1)
        return 0;
    if (data[0] & 1)
        take_script((const char *)data + 1, size - 1);
    else
        take_frames((const char *)data + 1, size - 1);
    check_children();
    return 0;
}
