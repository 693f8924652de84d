/* Each list is in the table, and in one of two queues. See awaited.h. */
#include "engine/hub/awaited.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/table.h"

struct list {
    struct cds_list_head children, link;
    uint8_t id_length;
    char id[];
};

struct ph_awaited {
    struct ph_table table;
    struct cds_list_head this_round, next_round;
};

struct ph_awaited *ph_awaited_create(uint64_t secret)
{
    struct ph_awaited *awaited = ph_alloc(sizeof *awaited);
    ph_table_init(&awaited->table, secret);
    CDS_INIT_LIST_HEAD(&awaited->this_round);
    CDS_INIT_LIST_HEAD(&awaited->next_round);
    return awaited;
}

void ph_awaited_destroy(struct ph_awaited *awaited)
{
    if (!awaited)
        return;
    ph_awaited_begin_round(awaited);
    for (struct cds_list_head *at = awaited->this_round.next, *next; at != &awaited->this_round;
         at = next) {
        next = at->next;
        ph_free(ph_container_of(at, struct list, link));
    }
    ph_table_fini(&awaited->table);
    ph_free(awaited);
}

bool ph_awaited_is_in_round(const struct ph_awaited *awaited)
{
    return awaited->this_round.next != &awaited->this_round;
}

bool ph_awaited_is_empty(const struct ph_awaited *awaited)
{
    return !ph_awaited_is_in_round(awaited) && awaited->next_round.next == &awaited->next_round;
}

struct cds_list_head *ph_awaited_open(struct ph_awaited *awaited, const char *id, size_t length)
{
    struct ph_table_place place = ph_table_seek(&awaited->table, id, length);
    if (place.key)
        return &ph_container_of(place.key, struct list, id)->children;
    struct list *list = ph_alloc(sizeof *list + length);
    CDS_INIT_LIST_HEAD(&list->children);
    cds_list_add_tail(&list->link, &awaited->next_round);
    list->id_length = (uint8_t)length;
    memcpy(list->id, id, length);
    ph_table_put(&awaited->table, place, list->id);
    return &list->children;
}

/* No other thread reads the table, so the list needs no grace period. */
void ph_awaited_take(struct ph_awaited *awaited, const char *id, size_t length,
                     struct cds_list_head *into)
{
    struct ph_table_place place = ph_table_seek(&awaited->table, id, length);
    if (!place.key)
        return;
    struct list *list = ph_container_of(place.key, struct list, id);
    cds_list_splice(&list->children, into->prev);
    cds_list_del(&list->link);
    ph_table_put(&awaited->table, place, NULL);
    ph_free(list);
}

void ph_awaited_begin_round(struct ph_awaited *awaited)
{
    cds_list_splice(&awaited->next_round, awaited->this_round.prev);
    CDS_INIT_LIST_HEAD(&awaited->next_round);
}

void ph_awaited_take_next(struct ph_awaited *awaited, struct cds_list_head *into)
{
    const struct list *list = cds_list_first_entry(&awaited->this_round, struct list, link);
    ph_awaited_take(awaited, list->id, list->id_length, into);
}
