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

static bool has_key(struct line line, struct line like)
{
    return strncmp(line.text, like.text, strcspn(like.text, "=\n") + 1) == 0;
}

static struct line find_key(const char *lines, struct line like)
{
    struct line line = line_at(lines, 0);
    while (line.length && !has_key(line, like))
        line = next_line(line);
    return line;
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

static int read_lines(const char *lines, struct ph_hub_options *options, struct ph_error *error)
{
    int rc = ph_hub_options_parse(options, NULL, 0, error);
    if (rc == 0)
        rc = ph_hub_options_merge(options, lines, error);
    return rc ? rc : ph_hub_options_check(options, error);
}

int ph_option_record_read(const struct ph_option_record *record, struct ph_hub_options *options,
                          struct ph_error *error)
{
    return read_lines(record->said, options, error);
}

uint64_t ph_option_record_latest(const struct ph_option_record *record)
{
    uint64_t latest = higher(record->version.clock, record->floor);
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

static bool begins(struct line line, const char *start)
{
    return strncmp(line.text, start, strlen(start)) == 0;
}

static bool is_of_strategy(struct line line)
{
    return begins(line, "majority.") || begins(line, "static.") || begins(line, "dynamic.");
}

enum { UNSAID, CONFIGURED };
_Static_assert((int)CONFIGURED < (int)PH_CLOCK_OF_FIRST_SET, "any change has more weight");

/* What a record says of the key: the clock of its last change, or one of the values above. With
 * `covers` its `partition` speaks for the key, too. */
static uint64_t weight_of(const struct ph_option_record *record, struct line like, bool covers)
{
    uint64_t weight = UNSAID;
    for (struct line line = line_at(record->said, 0); line.length; line = next_line(line))
        if (has_key(line, like) || (covers && begins(line, "partition=")))
            weight = higher(weight, higher(CONFIGURED, clock_at(record, line)));
    return weight;
}

struct sides {
    const struct ph_option_record *base, *other, *later;
    bool alike; /* they differ in no line and no clock, as at nearly every hello */
};

/* The record that gives the key its value. The configuration of a later record fills the gaps of
 * the base, since a hub that has grown from it must not lose that to two empty newcomers. */
static const struct ph_option_record *giver_of(const struct sides *sides, struct line like)
{
    if (sides->alike)
        return sides->base;
    /* The size that a lone node has set earlier could stop all children under a hub's strategy. */
    bool covers = sides->base->of_several != sides->other->of_several && is_of_strategy(like);
    uint64_t weight = weight_of(sides->other, like, covers);
    bool counts = weight > CONFIGURED || sides->other == sides->later;
    uint64_t held = weight_of(sides->base, like, covers);
    if (weight > CONFIGURED)
        held = higher(held, sides->base->floor);
    return counts && weight > held ? sides->other : sides->base;
}

static void put_given(const struct sides *sides, const struct ph_option_record *record,
                      struct ph_text *out)
{
    for (struct line line = line_at(record->said, 0); line.length; line = next_line(line))
        if (giver_of(sides, line) == record)
            ph_text_printf(out, "%.*s\n", (int)strcspn(line.text, "\n"), line.text);
}

static struct sides find_sides(const struct ph_option_record *ours,
                               const struct ph_option_record *theirs)
{
    struct sides sides = {
        .later = ph_option_version_is_later(&theirs->version, &ours->version) ? theirs : ours};
    sides.base = ours->of_several == theirs->of_several ? sides.later
                 : ours->of_several                     ? ours
                                                        : theirs;
    sides.other = sides.base == ours ? theirs : ours;
    sides.alike = strcmp(ours->said, theirs->said) == 0 &&
                  memcmp(ours->clocks, theirs->clocks, sizeof ours->clocks) == 0;
    return sides;
}

bool ph_option_record_join(const struct ph_option_record *ours,
                           const struct ph_option_record *theirs, struct ph_option_version maker,
                           struct ph_option_record *joined)
{
    const struct sides sides = find_sides(ours, theirs);
    struct ph_text lines = PH_TEXT_INIT;
    struct ph_hub_options options;
    struct ph_error error = {0};
    put_given(&sides, ours, &lines);
    put_given(&sides, theirs, &lines);
    int rc = read_lines(ph_text_str(&lines), &options, &error);
    ph_text_fini(&lines);
    if (rc)
        return false;
    *joined = (struct ph_option_record){.version = sides.later->version,
                                        .of_several = sides.base->of_several,
                                        .floor = sides.base->floor};
    memcpy(joined->said, options.said, sizeof joined->said);
    for (struct line line = line_at(joined->said, 0); line.length; line = next_line(line))
        set_clock(joined, line, clock_of_key(giver_of(&sides, line), line));
    uint64_t latest = ph_option_record_latest(joined);
    if (strcmp(joined->said, sides.later->said) != 0 || latest > joined->version.clock) {
        maker.clock = higher(latest, PH_CLOCK_OF_SEVERAL) + 1;
        joined->version = maker;
    }
    return true;
}

/* ---- Encoding -------------------------------------------------------------------------------- */

enum { WITHOUT_CLOCKS, OF_ONE, OF_SEVERAL };
enum { FIRST_CLOCK = 2 };

void ph_option_record_pack_clocks(const struct ph_option_record *record, struct ph_text *out)
{
    uint64_t extras[PH_EXTRAS_MAX] = {record->of_several ? OF_SEVERAL : OF_ONE, record->floor};
    memcpy(extras + FIRST_CLOCK, record->clocks, sizeof record->clocks);
    ph_pack_extras(out, extras, PH_EXTRAS_MAX);
}

void ph_option_record_unpack_clocks(struct ph_option_record *record, struct ph_unpack *in)
{
    uint64_t extras[PH_EXTRAS_MAX];
    ph_unpack_extras(in, extras, PH_EXTRAS_MAX);
    bool plain = extras[0] == WITHOUT_CLOCKS;
    record->of_several =
        plain ? record->version.clock >= PH_CLOCK_OF_SEVERAL : extras[0] >= OF_SEVERAL;
    record->floor = plain ? record->version.clock : extras[1];
    memset(record->clocks, 0, sizeof record->clocks);
    for (struct line line = line_at(record->said, 0);
         line.length && line.index < PH_COUNT_OF(record->clocks); line = next_line(line))
        record->clocks[line.index] = extras[FIRST_CLOCK + line.index];
    if (ph_option_record_latest(record) > UINT64_MAX / 2)
        ph_unpack_fail(in);
}
