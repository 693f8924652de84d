/*
 * The frames of the control socket (control.h), for both sides. A frame is a u32 length of the
 * rest, a u8 type and a body. Numbers are little endian. A text is a u32 length and its bytes.
 *
 * The body of a run frame: u8 form, text script name, u32 argv, u8 tolerated, u32 count, and for
 * each word: text, u32 line, u32 column, u32 literal, u32 literal_end, u8 flags (1: quoted).
 *
 * The two sides may have different versions. Later versions may add fields at the end and new
 * flags, which older ones skip. The first version (commit e479e5d) refuses both, so they must not
 * be sent to it.
 */
#ifndef PH_IPC_CONTROL_FRAME_H
#define PH_IPC_CONTROL_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/prochub.h"
#include "ipc/language/script.h"
#include "ipc/output/row.h"

enum ph_frame_type {
    PH_FRAME_RUN = 'R',
    PH_FRAME_CANCEL = 'C',
    PH_FRAME_OUTPUT = 'O',
    PH_FRAME_ERROR = 'E',
    PH_FRAME_EXIT = 'X',
    /* Only between nodes, see remote.h: u32 number of output bytes that were handled.
     * 0 is a probe. */
    PH_FRAME_CREDIT = 'T',
};

enum { PH_FRAME_HEADER = 5, PH_FRAME_DATA_MAX = 64 * 1024 };

/* The length of the frame at `bytes`. 0: its header is incomplete. SIZE_MAX: it claims to be empty
 * or longer than PH_CONTROL_FRAME_MAX. */
size_t ph_frame_length(const char *bytes, size_t available);

/* Begins a frame. ph_frame_end needs the result to fill in the length. */
size_t ph_frame_begin(struct ph_text *, enum ph_frame_type);
void ph_frame_end(struct ph_text *, size_t start);

/* Appends a complete run frame. */
void ph_frame_put_run(struct ph_text *, const char *script, const struct ph_statement *,
                      enum ph_form);

/* A statement that was read from a run frame. The texts of its words are copies. */
struct ph_frame_run {
    enum ph_form form;
    char *script;
    struct ph_statement statement;
    char *texts; /* texts of the script name and of all words, each with a NUL */
};
/* PH_EUSAGE if the body is not that of a run frame. After an error there is nothing to free. */
PH_MUST_CHECK int ph_frame_read_run(const char *body, size_t length, struct ph_frame_run *);
void ph_frame_run_fini(struct ph_frame_run *);

/* The body of an exit frame: the result as an i32. */
enum { PH_FRAME_EXIT_BYTES = 4 };
void ph_frame_put_exit(unsigned char body[PH_FRAME_EXIT_BYTES], int code);
PH_MUST_CHECK int ph_frame_read_exit(const char *body, size_t length, int *code);

/* Writes all bytes to a socket, and waits while it is full. 0 or -errno; -EPIPE if the other side
 * is closed. */
PH_MUST_CHECK int ph_frame_write(int fd, const char *bytes, size_t length);

#endif
