/* Both forms of a row. docs/wire.md lists their fields. */
#include "engine/cluster/rows.h"

#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/base/series.h"
#include "engine/cluster/wire_numbers.h"
#include "engine/spec/spec.h"

enum { EXTRA_OBEYS, EXTRA_BORN, EXTRA_LABELED, EXTRA_UNFIT, EXTRAS };

/* The numbers between the id and the reason of a row in full. */
static const uint8_t leading[] = {
    PH_ROW_STATE, PH_ROW_EPOCH, PH_ROW_PID, PH_ROW_INSTANCE, PH_ROW_RESTARTS, PH_ROW_AGE_MS,
};

static void pack_in_full(uint32_t protocol, const struct ph_placement_row *row, struct ph_text *out)
{
    const uint64_t *numbers = row->numbers;
    bool gone = numbers[PH_ROW_STATE] == ph_state_number(PH_STATES);
    const uint64_t extras[EXTRAS] = {
        [EXTRA_OBEYS] = numbers[PH_ROW_OBEYS],
        [EXTRA_BORN] = gone ? 0 : numbers[PH_ROW_EPOCH] - numbers[PH_ROW_LINE],
        [EXTRA_LABELED] = numbers[PH_ROW_LABELED],
        [EXTRA_UNFIT] = numbers[PH_ROW_UNFIT],
    };
    for (size_t i = 0; i < PH_COUNT_OF(leading); i++)
        ph_pack_uint(out, numbers[leading[i]]);
    ph_pack_str(out, row->reason, numbers[PH_ROW_REASON]);
    ph_pack_uint(out, numbers[PH_ROW_MOVED_TO]);
    ph_pack_uint(out, numbers[PH_ROW_MOVED_GENERATION]);
    if (protocol >= PH_PROTOCOL_EXTRAS)
        ph_pack_extras(out, extras, EXTRAS);
}

void ph_row_pack(struct ph_row_codec *codec, const struct ph_placement_row *row,
                 struct ph_text *out)
{
    ph_pack_str(out, row->id, row->id_length);
    if (codec->protocol < PH_PROTOCOL_BATCHES) {
        pack_in_full(codec->protocol, row, out);
        return;
    }
    ph_pack_changes(out, codec->before, row->numbers, PH_ROW_NUMBERS);
    if (row->numbers[PH_ROW_REASON])
        ph_pack_str(out, row->reason, row->numbers[PH_ROW_REASON]);
}

static void unpack_in_full(uint32_t protocol, struct ph_unpack *in, struct ph_placement_row *row)
{
    uint64_t *numbers = row->numbers, extras[EXTRAS] = {0};
    size_t length;
    for (size_t i = 0; i < PH_COUNT_OF(leading); i++)
        numbers[leading[i]] = ph_unpack_uint(in, UINT64_MAX);
    row->reason = ph_unpack_str(in, PH_ROW_REASON_MAX, &length);
    numbers[PH_ROW_REASON] = length;
    numbers[PH_ROW_MOVED_TO] = ph_unpack_uint(in, UINT64_MAX);
    numbers[PH_ROW_MOVED_GENERATION] = ph_unpack_uint(in, UINT64_MAX);
    if (protocol >= PH_PROTOCOL_EXTRAS)
        ph_unpack_extras(in, extras, EXTRAS);
    numbers[PH_ROW_OBEYS] = extras[EXTRA_OBEYS];
    numbers[PH_ROW_LINE] = numbers[PH_ROW_EPOCH] - extras[EXTRA_BORN];
    numbers[PH_ROW_LABELED] = extras[EXTRA_LABELED];
    numbers[PH_ROW_UNFIT] = extras[EXTRA_UNFIT];
    numbers[PH_ROW_REPLICA] = 0;
}

static void unpack_changes(uint64_t *before, struct ph_unpack *in, struct ph_placement_row *row)
{
    size_t length = 0;
    ph_unpack_changes(in, before, PH_ROW_NUMBERS);
    memcpy(row->numbers, before, sizeof row->numbers);
    row->reason = before[PH_ROW_REASON] ? ph_unpack_str(in, PH_ROW_REASON_MAX, &length) : "";
    if (length != before[PH_ROW_REASON])
        ph_unpack_fail(in);
}

void ph_row_unpack(struct ph_row_codec *codec, struct ph_unpack *in, struct ph_placement_row *row)
{
    const uint64_t *numbers = row->numbers;
    row->id = ph_unpack_str(in, PH_ID_MAX, &row->id_length);
    if (codec->protocol < PH_PROTOCOL_BATCHES)
        unpack_in_full(codec->protocol, in, row);
    else
        unpack_changes(codec->before, in, row);
    if (numbers[PH_ROW_STATE] > PH_STATE_NUMBER_MAX || numbers[PH_ROW_EPOCH] > UINT64_MAX / 2 ||
        (numbers[PH_ROW_PID] | numbers[PH_ROW_INSTANCE] | numbers[PH_ROW_RESTARTS]) > UINT32_MAX ||
        numbers[PH_ROW_REPLICA] >> PH_ROW_REPLICA_BITS >= PH_STATE_NUMBER_GONE ||
        !ph_id_is_valid(row->id, row->id_length))
        ph_unpack_fail(in);
}
