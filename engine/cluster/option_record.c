/* See option_record.h. */
#include "engine/cluster/option_record.h"

#include <string.h>

#include "engine/base/base.h"

bool ph_option_version_is_later(const struct ph_option_version *a,
                                const struct ph_option_version *b)
{
    if (a->clock != b->clock)
        return a->clock > b->clock;
    if (a->began != b->began)
        return a->began < b->began;
    return a->author < b->author;
}

/* ---- Lines ----------------------------------------------------------------------------------- */

/* A place in lines KEY=VALUE. Behind the last one `length` is 0. */
struct line {
    const char *text;
    size_t length; /* with its line end */
    size_t index;
};

static struct line line_at(const char *text, size_t index)
{
    size_t length = strcspn(text, "\n");
    return (struct line){text, length + (text[length] == '\n'), index};
}

static struct line next_line(struct line line)
{
    return line_at(line.text + line.length, line.index + 1);
}

static struct line find_key(const char *lines, struct line like)
{
    size_t key_length = strcspn(like.text, "=\n");
    struct line line = line_at(lines, 0);
    while (line.length && strncmp(line.text, like.text, key_length + 1) != 0)
        line = next_line(line);
    return line;
}

static int compare_lines(struct line a, struct line b)
{
    return strncmp(a.text, b.text, a.length);
}

static uint64_t clock_at(const struct ph_option_record *record, struct line line)
{
    return line.length && line.index < PH_COUNT_OF(record->clocks) ? record->clocks[line.index] : 0;
}

static uint64_t clock_of_key(const struct ph_option_record *record, struct line like)
{
    return clock_at(record, find_key(record->said, like));
}

static void set_clock(struct ph_option_record *record, struct line line, uint64_t clock)
{
    if (line.index < PH_COUNT_OF(record->clocks))
        record->clocks[line.index] = clock;
}

static uint64_t higher(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* ---- Records --------------------------------------------------------------------------------- */

static int read_lines(const char *lines, const char *over, struct ph_hub_options *options,
                      struct ph_error *error)
{
    int rc = ph_hub_options_parse(options, NULL, 0, error);
    if (rc == 0)
        rc = ph_hub_options_merge(options, lines, error);
    if (rc == 0)
        rc = ph_hub_options_merge(options, over, error);
    return rc ? rc : ph_hub_options_check(options, error);
}

int ph_option_record_read(const struct ph_option_record *record, struct ph_hub_options *options,
                          struct ph_error *error)
{
    return read_lines(record->said, "", options, error);
}

uint64_t ph_option_record_latest(const struct ph_option_record *record)
{
    uint64_t latest = record->version.clock;
    for (size_t i = 0; i < PH_COUNT_OF(record->clocks); i++)
        latest = higher(latest, record->clocks[i]);
    return latest;
}

void ph_option_record_set(struct ph_option_record *record, const struct ph_hub_options *next,
                          const char *set, uint64_t clock)
{
    const struct ph_option_record before = *record;
    memcpy(record->said, next->said, sizeof record->said);
    for (struct line line = line_at(record->said, 0); line.length; line = next_line(line))
        set_clock(record, line, find_key(set, line).length ? clock : clock_of_key(&before, line));
}

/* Appends the lines of `other` that replace those of `base`. Between equal clocks the text decides,
 * so that all nodes choose the same. */
static void put_later_lines(const struct ph_option_record *other,
                            const struct ph_option_record *base, struct ph_text *out)
{
    for (struct line line = line_at(other->said, 0); line.length; line = next_line(line)) {
        struct line rival = find_key(base->said, line);
        uint64_t clock = clock_at(other, line), rivals = clock_at(base, rival);
        if (clock > rivals || (clock && clock == rivals && compare_lines(line, rival) > 0))
            ph_text_append(out, line.text, line.length);
    }
}

bool ph_option_record_join(const struct ph_option_record *ours,
                           const struct ph_option_record *theirs, struct ph_option_version maker,
                           struct ph_option_record *joined)
{
    const struct ph_option_record *later =
        ph_option_version_is_later(&theirs->version, &ours->version) ? theirs : ours;
    const struct ph_option_record *base = later;
    if (ours->of_several != theirs->of_several)
        base = ours->of_several ? ours : theirs;
    struct ph_text over = PH_TEXT_INIT;
    struct ph_hub_options options;
    struct ph_error error = {0};
    put_later_lines(base == ours ? theirs : ours, base, &over);
    int rc = read_lines(base->said, ph_text_str(&over), &options, &error);
    ph_text_fini(&over);
    if (rc)
        return false;
    *joined = (struct ph_option_record){.version = later->version, .of_several = base->of_several};
    memcpy(joined->said, options.said, sizeof joined->said);
    for (struct line line = line_at(joined->said, 0); line.length; line = next_line(line))
        set_clock(joined, line, higher(clock_of_key(ours, line), clock_of_key(theirs, line)));
    if (strcmp(joined->said, later->said) != 0) {
        maker.clock = ph_option_record_latest(joined) + 1;
        joined->version = maker;
    }
    return true;
}

/* ---- Encoding -------------------------------------------------------------------------------- */

enum { WITHOUT_CLOCKS, OF_ONE, OF_SEVERAL };

void ph_option_record_pack_clocks(const struct ph_option_record *record, struct ph_text *out)
{
    uint64_t extras[PH_EXTRAS_MAX] = {record->of_several ? OF_SEVERAL : OF_ONE};
    memcpy(extras + 1, record->clocks, sizeof record->clocks);
    ph_pack_extras(out, extras, PH_EXTRAS_MAX);
}

static void guess_clocks(struct ph_option_record *record, const struct ph_option_record *ours)
{
    uint64_t clock = record->version.clock;
    record->of_several = clock >= PH_CLOCK_OF_SEVERAL;
    if (clock < PH_CLOCK_OF_FIRST_SET)
        return;
    for (struct line line = line_at(record->said, 0); line.length; line = next_line(line)) {
        struct line known = find_key(ours->said, line);
        set_clock(record, line, compare_lines(line, known) == 0 ? clock_at(ours, known) : clock);
    }
}

void ph_option_record_unpack_clocks(struct ph_option_record *record, struct ph_unpack *in,
                                    const struct ph_option_record *ours)
{
    uint64_t extras[PH_EXTRAS_MAX];
    ph_unpack_extras(in, extras, PH_EXTRAS_MAX);
    record->of_several = extras[0] >= OF_SEVERAL;
    memset(record->clocks, 0, sizeof record->clocks);
    for (struct line line = line_at(record->said, 0); line.length; line = next_line(line))
        set_clock(record, line, line.index + 1 < PH_EXTRAS_MAX ? extras[line.index + 1] : 0);
    if (ph_option_record_latest(record) > UINT64_MAX / 2)
        ph_unpack_fail(in);
    /* An earlier record may be the echo of our own. Its lines would undo a join, and the echo of
     * that the next one, without end. */
    if (extras[0] == WITHOUT_CLOCKS && ph_option_version_is_later(&record->version, &ours->version))
        guess_clocks(record, ours);
}
