#include "engine/cluster/directory.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/asan.h"
#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/base/slab.h"
#include "engine/cluster/directory_ahead.h"
#include "engine/cluster/directory_inside.h"
#include "engine/cluster/directory_log.h"
#include "engine/spec/spec.h"
#include "tests/lib/lone_directory.h"

/* A directory and the specs that its intents share. */
struct fixture {
    struct ph_directory *directory;
    struct ph_spec *spec;
};

static struct ph_spec *make_spec(const char *args)
{
    struct ph_spec *spec = ph_spec_create();
    assert_int_equal(ph_spec_set(spec, "module", "counter", NULL), 0);
    assert_int_equal(ph_spec_set(spec, "args", args, NULL), 0);
    return spec;
}

static int set_up(void **state)
{
    struct fixture *fixture = ph_alloc(sizeof *fixture);
    fixture->directory = lone_directory_create(7);
    fixture->spec = make_spec("a");
    ph_rcu_enter();
    *state = fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    ph_rcu_exit();
    lone_directory_destroy(fixture->directory);
    ph_spec_put(fixture->spec);
    ph_free(fixture);
    return 0;
}

static struct ph_entry *make(struct ph_directory *directory, const char *id)
{
    struct ph_entry *entry = ph_directory_make(directory, id, strlen(id));
    assert_non_null(entry);
    return entry;
}

static struct ph_entry *find(const struct ph_directory *directory, const char *id)
{
    return ph_directory_find_rcu(directory, id, strlen(id));
}

static bool want(struct ph_directory *directory, const char *id, uint64_t clock, uint64_t author,
                 struct ph_spec *spec)
{
    const struct ph_intent intent = {.version = {clock, author}, .spec = spec};
    return ph_directory_want(directory, make(directory, id), &intent, clock);
}

static bool place(struct ph_directory *directory, const char *id, uint16_t member,
                  enum ph_state state, const char *reason)
{
    const struct ph_placed placed = {.state = state, .epoch = 5, .instance = 1};
    return ph_directory_place(directory, make(directory, id), member, &placed, reason);
}

static bool take_away(struct ph_directory *directory, const char *id, uint16_t member)
{
    return ph_directory_place(directory, make(directory, id), member, NULL, NULL);
}

/* ---- The shared table, and memory ------------------------------------------------------------ */

static void init_nothing(struct ph_child *child)
{
    (void)child;
}

static struct ph_child *create_child(const struct fixture *f, const char *id)
{
    static const struct ph_kind kind = {.init = init_nothing, .fini = ph_child_free};
    static struct ph_child_host host;
    host.slabs = ph_registry_slabs(f->directory->registry);
    return ph_child_create(&host, &kind, id, strlen(id), f->spec);
}

static void pass_grace_period(struct ph_directory *directory)
{
    ph_registry_reclaim(directory->registry);
    ph_directory_reclaim(directory);
    ph_rcu_exit();
    ph_rcu_barrier();
    ph_rcu_enter();
}

/* Child and entry of one id come and go in any order, and neither hides the other. */
static void child_and_entry_share_an_id(void **state)
{
    struct fixture *f = *state;
    struct ph_registry *registry = f->directory->registry;
    struct ph_child *child = NULL;
    struct ph_entry *entry = NULL;
    struct ph_prng prng;
    ph_prng_init(&prng, 1);
    for (unsigned i = 0; i < 200; i++) {
        bool of_child = ph_prng_below(&prng, 2);
        if (of_child && child) {
            ph_registry_retract(registry, child);
            child = NULL;
        } else if (of_child) {
            child = create_child(f, "a");
            assert_int_equal(ph_registry_publish(registry, child), 0);
            assert_int_equal(ph_registry_publish(registry, child), PH_EEXISTS);
        } else if (entry) {
            want(f->directory, "a", 1, 1, NULL);
            ph_directory_purge(f->directory, 2, 1);
            entry = NULL;
        } else {
            entry = make(f->directory, "a");
        }
        assert_ptr_equal(ph_registry_find_rcu(registry, "a", 1), child);
        assert_ptr_equal(find(f->directory, "a"), entry);
    }
}

/* Short ids are looked up by other code than long ones. */
static void ids_of_every_length_are_found(void **state)
{
    struct fixture *f = *state;
    struct ph_registry *registry = f->directory->registry;
    char id[PH_ID_MAX + 1] = "";
    for (size_t length = 1; length <= PH_ID_MAX; length++) {
        struct ph_entries_ahead ahead = {.ids = {.count = 1, .ids = {id}, .lengths = {length}}};
        id[length - 1] = 'a';
        assert_null(ph_registry_find_rcu(registry, id, length));
        struct ph_child *child = create_child(f, id);
        assert_int_equal(ph_registry_publish(registry, child), 0);
        assert_ptr_equal(ph_registry_find_rcu(registry, id, length), child);
        ph_directory_find_many(f->directory, &ahead);
        struct ph_entry *entry = ph_entries_make_next(f->directory, &ahead, 0);
        assert_ptr_equal(find(f->directory, id), entry);
        ph_directory_find_many(f->directory, &ahead);
        assert_ptr_equal(ph_entries_next(f->directory, &ahead, 0), entry);
        assert_ptr_equal(ph_registry_find_rcu(registry, id, length), child);
        atomic_store(&child->state, PH_CHILD_STOPPED);
        assert_null(ph_registry_find_rcu(registry, id, length));
        assert_ptr_equal(ph_registry_find_past_rcu(registry, id, length), child);
    }
}

enum { NEIGHBOURS = 200, NEIGHBOUR_BYTES = 40 };

/* Ids of each range of lengths, which differ from their neighbours only in the middle. */
static size_t name_neighbour(char *id, unsigned number, unsigned pad)
{
    return (size_t)snprintf(id, NEIGHBOUR_BYTES, "%.*s%03u%.*s", (int)pad, "aaaaaaaaaaaa", number,
                            (int)pad, "zzzzzzzzzzzz");
}

/* The ids mostly follow each other, in either direction and beyond both ends. */
static void list_neighbours(struct ph_prng *prng, unsigned pad, char (*names)[NEIGHBOUR_BYTES],
                            struct ph_ahead *ids)
{
    unsigned number = 0, step = 0, jumps = 2 + (unsigned)ph_prng_below(prng, 60);
    ids->count = ph_prng_below(prng, PH_AHEAD_MAX + 1);
    for (size_t i = 0; i < ids->count; i++, number += step) {
        if (!i || !ph_prng_below(prng, jumps)) {
            number = (unsigned)ph_prng_below(prng, NEIGHBOURS + 20);
            step = 999 + (unsigned)ph_prng_below(prng, 4);
        }
        ids->ids[i] = names[i];
        ids->lengths[i] = name_neighbour(names[i], number % 1000, pad);
    }
}

/* Entries are sought beside each other before the table is asked, which must not show. */
static void many_are_found_as_one_by_one(void **state)
{
    struct fixture *f = *state;
    char names[PH_AHEAD_MAX][NEIGHBOUR_BYTES];
    struct ph_entries_ahead ahead;
    struct ph_prng prng;
    ph_prng_init(&prng, 1);
    for (unsigned pad = 0; pad <= 12; pad += 2) {
        for (unsigned number = 0; number < NEIGHBOURS; number++)
            ph_directory_make(f->directory, names[0], name_neighbour(names[0], number, pad));
        for (unsigned round = 0; round < 300; round++) {
            list_neighbours(&prng, pad, names, &ahead.ids);
            ph_directory_find_many(f->directory, &ahead);
            for (size_t i = 0; i < ahead.ids.count; i++)
                assert_ptr_equal(ph_entries_next(f->directory, &ahead, i),
                                 find(f->directory, names[i]));
        }
    }
}

/* A new id that is listed twice gets one entry. */
static void repeated_id_is_made_once(void **state)
{
    struct fixture *f = *state;
    struct ph_entries_ahead ahead = {.ids = {.count = 2, .ids = {"a", "a"}, .lengths = {1, 1}}};
    ph_directory_find_many(f->directory, &ahead);
    const struct ph_entry *first = ph_entries_make_next(f->directory, &ahead, 0);
    assert_ptr_equal(ph_entries_make_next(f->directory, &ahead, 1), first);
    assert_int_equal(ph_directory_entries(f->directory), 1);
}

/* A reader keeps its placement, and the room of the entry is used again when the reader has left.
 */
static void room_is_used_again_after_its_readers(void **state)
{
    struct fixture *f = *state;
    const struct ph_entry *entry = make(f->directory, "a");
    place(f->directory, "a", 1, PH_STATE_RUNNING, NULL);
    const struct ph_placement *held = ph_entry_first_rcu(entry);
    assert_ptr_equal(held, &entry->room);
    take_away(f->directory, "a", 1);
    ph_directory_reclaim(f->directory);
    place(f->directory, "a", 2, PH_STATE_RUNNING, NULL);
    assert_int_equal(held->member, 1);
    pass_grace_period(f->directory);
    place(f->directory, "a", 3, PH_STATE_RUNNING, NULL);
    assert_ptr_equal(ph_directory_placement(f->directory, entry, 3), &entry->room);
    assert_non_null(ph_directory_placement(f->directory, entry, 2));
}

/* An entry has a rare record only as long as that says something. */
static void rare_record_goes_when_the_move_is_over(void **state)
{
    struct fixture *f = *state;
    struct ph_entry *entry = make(f->directory, "a");
    want(f->directory, "a", 1, 1, f->spec);
    assert_ptr_equal(ph_entry_rare(entry), &ph_nothing_rare);
    ph_entry_edit(entry)->moved_to = 77;
    ph_entry_edit(entry)->moved_epoch = 4;
    take_away(f->directory, "a", 1);
    assert_int_equal(ph_entry_rare(entry)->moved_to, 77);
    place(f->directory, "a", 2, PH_STATE_RUNNING, NULL);
    assert_ptr_equal(ph_entry_rare(entry), &ph_nothing_rare);
    assert_ptr_equal(ph_entry_more(entry), &ph_nothing_more);
}

/* Terms are shared, but a change of one entry is no change of another one. */
static void entries_of_one_request_share_their_terms(void **state)
{
    struct fixture *f = *state;
    want(f->directory, "a", 1, 7, f->spec);
    want(f->directory, "b", 2, 7, f->spec);
    want(f->directory, "c", 3, 8, f->spec);
    const struct ph_entry *a = find(f->directory, "a"), *b = find(f->directory, "b");
    assert_ptr_equal(a->terms, b->terms);
    assert_int_equal(ph_entry_version(find(f->directory, "c")).author, 8);
    want(f->directory, "a", 4, 7, NULL);
    pass_grace_period(f->directory);
    assert_null(ph_entry_spec_rcu(a));
    assert_ptr_equal(ph_entry_spec_rcu(b), f->spec);
    assert_int_equal(ph_entry_version(b).clock, 2);
    assert_int_equal(ph_entry_version(b).author, 7);
}

/* The figure of `bench memory` rests on these sizes, for ids of up to 8 bytes. */
static void child_at_rest_takes_280_bytes(void **state)
{
    (void)state;
    assert_in_range(offsetof(struct ph_entry, id) + 9, 1, 120);
    assert_in_range(offsetof(struct ph_child, id) + 9, 1, 88);
    assert_in_range(ph_kind_module.child_bytes, 1, 72);
}

/* A child that runs needs nothing of the directory but its entry, and leaves nothing behind. */
static void memory_goes_back_after_a_mass_stop(void **state)
{
    enum { MANY = 10000, ENTRY_BYTES_MAX = 120 + PH_ASAN_GAP };
    struct fixture *f = *state;
    struct ph_registry *registry = f->directory->registry;
    struct ph_child *children[MANY];
    for (unsigned i = 0; i < MANY; i++) {
        char id[16];
        snprintf(id, sizeof id, "w-%06u", i);
        want(f->directory, id, 1, 1, f->spec);
        place(f->directory, id, 0, PH_STATE_RUNNING, NULL);
        children[i] = create_child(f, id);
        children[i]->entry = ph_ref_of(find(f->directory, id));
        assert_int_equal(ph_registry_publish(registry, children[i]), 0);
    }
    assert_in_range(ph_slabs_count(f->directory->slabs), 10,
                    MANY / (PH_SLAB_BYTES / ENTRY_BYTES_MAX) +
                        3); /* with the heads of slabs, and terms */
    for (unsigned i = 0; i < MANY; i++) {
        want(f->directory, children[i]->id, 2, 1, NULL);
        take_away(f->directory, children[i]->id, 0);
        ph_registry_retract(registry, children[i]);
    }
    ph_directory_log_purge(f->directory, MANY);
    ph_directory_purge(f->directory, 3, MANY);
    pass_grace_period(f->directory);
    assert_in_range(ph_slabs_count(f->directory->slabs), 0, 4); /* one of each size */
    assert_in_range(ph_slabs_count(ph_registry_slabs(registry)), 0, 2);
}

#define DIRECTORY_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        DIRECTORY_TEST(child_and_entry_share_an_id),
        DIRECTORY_TEST(ids_of_every_length_are_found),
        DIRECTORY_TEST(many_are_found_as_one_by_one),
        DIRECTORY_TEST(repeated_id_is_made_once),
        DIRECTORY_TEST(room_is_used_again_after_its_readers),
        DIRECTORY_TEST(rare_record_goes_when_the_move_is_over),
        DIRECTORY_TEST(entries_of_one_request_share_their_terms),
        cmocka_unit_test(child_at_rest_takes_280_bytes),
        DIRECTORY_TEST(memory_goes_back_after_a_mass_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
