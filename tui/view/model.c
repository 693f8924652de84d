/* Stores the data for the pages (model.h). */
#include "tui/view/model.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/limits.h"

enum { JITTER = 512 }; /* of the count of a large `migrate`, which pins more as others arrive */

void ph_model_init(struct ph_model *model)
{
    *model = (struct ph_model){.link = PH_LINK_OPENING};
}

void ph_model_drop(struct ph_model *model, enum ph_slot slot)
{
    ph_data_destroy(model->data[slot]);
    model->data[slot] = NULL;
}

void ph_model_fini(struct ph_model *model)
{
    for (enum ph_slot slot = 0; slot < PH_SLOTS; slot++)
        ph_model_drop(model, slot);
    ph_text_fini(&model->problem);
    ph_text_fini(&model->log_target);
    ph_tags_clear(&model->tags);
}

const struct ph_json *ph_model_status(const struct ph_model *model)
{
    return ph_data_row(model->data[model->at_ms ? PH_SLOT_THEN : PH_SLOT_STATUS], 0);
}

uint64_t ph_model_uint(const struct ph_model *model, const char *key)
{
    return ph_json_uint(ph_model_status(model), key, 0);
}

const char *ph_model_text(const struct ph_model *model, const char *key)
{
    return ph_json_str(ph_model_status(model), key);
}

bool ph_model_flag(const struct ph_model *model, const char *key)
{
    return ph_json_bool(ph_model_status(model), key);
}

const char *ph_model_hub(const struct ph_model *model)
{
    return ph_json_str(ph_data_row(model->data[PH_SLOT_STATUS], 0), "hub");
}

int64_t ph_model_wall_ms(const struct ph_model *model)
{
    return model->at_ms ? model->at_ms : model->zero_ms + (int64_t)model->now_ms;
}

static uint64_t present_migrating(const struct ph_model *model)
{
    return ph_json_uint(ph_data_row(model->data[PH_SLOT_STATUS], 0), "migrating", 0);
}

bool ph_model_moves_may_be_more(const struct ph_model *model)
{
    uint64_t left = ph_model_uint(model, "migrating");
    return left >= PH_JOB_MOVES - JITTER && left <= PH_JOB_MOVES + JITTER;
}

/* The pace counts only while the count falls. A hub that is looking its children over adds one. */
static void note_moves(struct ph_model *model, uint64_t before)
{
    uint64_t migrating = present_migrating(model);
    bool anew = !migrating || migrating > model->most_migrating;
    if (anew)
        model->most_migrating = migrating;
    if (anew || migrating > before + 1 || ph_model_moves_may_be_more(model)) {
        model->paced_from = migrating;
        model->paced_from_ms = model->now_ms;
    }
}

static uint64_t longest_copy_ms(const struct ph_data *moves)
{
    uint64_t longest = 0;
    for (size_t i = 0; i < ph_data_count(moves); i++) {
        uint64_t left_ms = ph_json_uint(&moves->rows[i], "left_ms", 0);
        longest = left_ms > longest ? left_ms : longest;
    }
    return longest;
}

uint64_t ph_model_moves_left(const struct ph_model *model)
{
    uint64_t left = ph_model_uint(model, "migrating");
    if (left >= model->paced_from || ph_model_flag(model, "paused"))
        return UINT64_MAX;
    uint64_t paced_ms =
        (model->status_ms - model->paced_from_ms) * left / (model->paced_from - left);
    uint64_t copy_ms = longest_copy_ms(model->data[PH_SLOT_MOVES]);
    return paced_ms > copy_ms ? paced_ms : copy_ms;
}

static void note_lock(struct ph_model *model)
{
    const char *holder = ph_model_text(model, "holder");
    uint64_t left = ph_model_uint(model, "lock_left_ms");
    if (strcmp(holder, model->lock_holder)) {
        snprintf(model->lock_holder, sizeof model->lock_holder, "%s", holder);
        model->lock_whole_ms = 0;
    }
    if (left > model->lock_whole_ms)
        model->lock_whole_ms = left;
}

uint64_t ph_model_lock_left(const struct ph_model *model)
{
    uint64_t left = ph_json_uint(ph_model_status(model), "lock_left_ms", UINT64_MAX);
    uint64_t age = model->now_ms > model->status_ms ? model->now_ms - model->status_ms : 0;
    if (left == UINT64_MAX)
        return left;
    return left > age ? left - age : 0;
}

/* Stores a snapshot. After a failure, the last good one stays on the screen, and the title bar
 * shows the reason. */
static void take_status(struct ph_model *model, struct ph_data *data)
{
    if (data->code || !data->count) {
        model->link = PH_LINK_LOST;
        ph_text_clear(&model->problem);
        ph_text_put(&model->problem, data->code ? ph_text_str(&data->error) : "no status");
        ph_data_destroy(data);
        return;
    }
    model->link = PH_LINK_LIVE;
    uint64_t migrating = present_migrating(model);
    ph_data_destroy(model->data[PH_SLOT_STATUS]);
    model->data[PH_SLOT_STATUS] = data;
    model->status_ms = model->now_ms;
    note_lock(model);
    note_moves(model, migrating);
}

void ph_model_take(struct ph_model *model, enum ph_slot slot, struct ph_data *data)
{
    if (slot == PH_SLOT_STATUS) {
        take_status(model, data);
        return;
    }
    ph_data_destroy(model->data[slot]);
    model->data[slot] = data;
}
