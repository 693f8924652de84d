#include "ipc/command/log_lines.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/limits.h"

enum { FLAG_ERROR = 1, FLAG_PARTIAL = 2 };

void ph_log_lines_add(struct ph_log_lines *lines, const char *id, size_t id_length,
                      const struct ph_log_line *line)
{
    if (lines->bytes.length + id_length + line->length > PH_LOG_LINES_BYTES) {
        lines->dropped++;
        return;
    }
    if (lines->count == lines->capacity) {
        lines->capacity = lines->capacity ? lines->capacity * 2 : 256;
        lines->entries = ph_realloc(lines->entries, lines->capacity * sizeof *lines->entries);
    }
    lines->entries[lines->count] = (struct ph_log_entry){
        .at = lines->bytes.length, .number = lines->count, .id_length = id_length, .line = *line};
    lines->count++;
    ph_text_append(&lines->bytes, id, id_length);
    ph_text_append(&lines->bytes, line->text, line->length);
}

static int compare(const void *a_void, const void *b_void)
{
    const struct ph_log_entry *a = a_void, *b = b_void;
    if (a->line.wall_ms != b->line.wall_ms)
        return a->line.wall_ms < b->line.wall_ms ? -1 : 1;
    return a->number < b->number ? -1 : 1;
}

void ph_log_lines_sort(struct ph_log_lines *lines)
{
    if (lines->count)
        qsort(lines->entries, lines->count, sizeof *lines->entries, compare);
}

void ph_log_lines_clear(struct ph_log_lines *lines)
{
    ph_text_clear(&lines->bytes);
    lines->count = 0;
    lines->dropped = 0;
}

void ph_log_lines_drop(struct ph_log_lines *lines, size_t count)
{
    struct ph_log_lines rest = {0};
    for (size_t i = count; i < lines->count; i++) {
        struct ph_log_line line;
        size_t length;
        const char *id = ph_log_lines_at(lines, i, &length, &line);
        ph_log_lines_add(&rest, id, length, &line);
    }
    ph_log_lines_fini(lines);
    *lines = rest;
}

void ph_log_lines_fini(struct ph_log_lines *lines)
{
    ph_text_fini(&lines->bytes);
    ph_free(lines->entries);
}

const char *ph_log_lines_at(const struct ph_log_lines *lines, size_t index, size_t *id_length,
                            struct ph_log_line *line)
{
    const struct ph_log_entry *entry = &lines->entries[index];
    const char *id = lines->bytes.data + entry->at;
    *id_length = entry->id_length;
    *line = entry->line;
    line->text = id + entry->id_length;
    return id;
}

void ph_log_line_pack(struct ph_text *out, const char *id, const struct ph_log_line *line)
{
    ph_text_printf(out, "%" PRId64 " %" PRIu64 " %d %s\t", line->wall_ms, line->seq,
                   (line->error ? FLAG_ERROR : 0) | (line->partial ? FLAG_PARTIAL : 0), id);
    ph_text_append(out, line->text, line->length);
    ph_text_put(out, "\n");
}

/* Adds an encoded line. `head` is the part before the tab, as a C string. */
static void unpack_one(struct ph_log_lines *lines, const char *head, const char *text,
                       size_t length)
{
    struct ph_log_line line = {.text = text, .length = length};
    int flags = 0, id_at = 0;
    if (sscanf(head, "%" SCNd64 " %" SCNu64 " %d %n", &line.wall_ms, &line.seq, &flags, &id_at) !=
            3 ||
        !id_at || !head[id_at])
        return;
    line.error = flags & FLAG_ERROR;
    line.partial = flags & FLAG_PARTIAL;
    ph_log_lines_add(lines, head + id_at, strlen(head + id_at), &line);
}

void ph_log_lines_unpack(struct ph_log_lines *lines, const char *bytes, size_t length)
{
    char head[PH_ID_MAX + 80];
    while (length > 0) {
        const char *end = memchr(bytes, '\n', length);
        size_t whole = end ? (size_t)(end - bytes) : length;
        const char *tab = memchr(bytes, '\t', whole);
        size_t head_length = tab ? (size_t)(tab - bytes) : 0;
        if (tab && head_length < sizeof head) {
            memcpy(head, bytes, head_length);
            head[head_length] = '\0';
            unpack_one(lines, head, tab + 1, whole - head_length - 1);
        }
        whole += end != NULL;
        bytes += whole;
        length -= whole;
    }
}

void ph_log_receipt_pack(struct ph_text *out, uint64_t probes)
{
    ph_text_printf(out, "sent %" PRIu64 "\n", probes);
}

bool ph_log_receipt_unpack(const char *bytes, size_t length, uint64_t *probes)
{
    char text[32] = "";
    if (length >= sizeof text)
        return false;
    memcpy(text, bytes, length);
    return sscanf(text, "sent %" SCNu64, probes) == 1;
}
