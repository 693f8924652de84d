/* What a list of members remembers of rules is what matching them each time would say. */
#include "engine/cluster/allowed.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/strategy/strategy.h"

/* More rules than a memo has rows: each node as the first choice, the second, and the barred one.
 */
enum { NODES = 6, RULES = NODES * NODES * NODES, THREADS = 2 };

static struct ph_spec *specs[RULES];

static unsigned first_of(unsigned rule)
{
    return rule % NODES;
}

static unsigned second_of(unsigned rule)
{
    return rule / NODES % NODES;
}

static unsigned barred_by(unsigned rule)
{
    return rule / NODES / NODES;
}

static int make_specs(void **state)
{
    (void)state;
    for (unsigned rule = 0; rule < RULES; rule++) {
        struct ph_error error = {0};
        char on[32], not_on[32];
        snprintf(on, sizeof on, "n%u,label:rack=%u", first_of(rule), second_of(rule));
        snprintf(not_on, sizeof not_on, "n%u", barred_by(rule));
        specs[rule] = ph_spec_create();
        if (ph_spec_set(specs[rule], "on", on, &error) ||
            ph_spec_set(specs[rule], "not_on", not_on, &error))
            return -1;
    }
    return 0;
}

static int free_specs(void **state)
{
    (void)state;
    for (unsigned rule = 0; rule < RULES; rule++)
        ph_spec_put(specs[rule]);
    return 0;
}

/* All but one, which may be NODES. */
static void set_owners(struct ph_members *members, unsigned but)
{
    bool may_own[NODES];
    for (unsigned slot = 0; slot < NODES; slot++)
        may_own[slot] = slot != but;
    ph_members_list_owners(members, may_own);
}

/* Node nK has slot K and the label rack=K. Only the copy has a memo. */
static struct ph_members *make_members(void)
{
    struct ph_members *members = ph_alloc(sizeof *members + NODES * sizeof *members->list);
    members->count = NODES;
    members->placer = ph_placer_by_rules;
    for (unsigned slot = 0; slot < NODES; slot++) {
        struct ph_member_info *info = &members->list[slot];
        snprintf(info->name, sizeof info->name, "n%u", slot);
        snprintf(info->traits.labels, sizeof info->traits.labels, "rack=%u", slot);
        info->name_hash = ph_name_hash(info->name, strlen(info->name));
        info->traits.weight = 1;
    }
    set_owners(members, NODES);
    struct ph_members *copy = ph_members_copy(members);
    ph_free(members);
    return copy;
}

static unsigned slots_of(const struct ph_members *members, const bool *among)
{
    unsigned slots = 0;
    for (uint32_t i = 0; i < members->owners.count; i++)
        slots |= (unsigned)among[i] << members->owner_slot[i];
    return slots;
}

/* Asks about each rule twice, and returns the number of wrong answers. */
static unsigned count_wrong(const struct ph_members *members, unsigned no_owner)
{
    unsigned wrong = 0;
    for (unsigned turn = 0; turn < 2 * RULES; turn++) {
        unsigned rule = turn % RULES, able = ~(1u << barred_by(rule) | 1u << no_owner);
        unsigned first = 1u << first_of(rule) & able, second = 1u << second_of(rule) & able;
        bool among[PH_OWNERS_MAX];
        ph_members_allow(members, specs[rule], NULL, among);
        wrong += slots_of(members, among) != (first | second);
        ph_members_keep_preferred(members, "web", specs[rule], among);
        wrong += slots_of(members, among) != (first ? first : second);
    }
    return wrong;
}

/* Each of many rules gets its own answer, also when the memo is full. */
static void rules_are_not_mixed_up(void **state)
{
    (void)state;
    struct ph_members *members = make_members();
    assert_int_equal(count_wrong(members, NODES), 0);
    ph_free(members);
}

/* As in `plan`: the other owners change their places, and the original stays as it is. */
static void copy_with_other_owners_forgets(void **state)
{
    (void)state;
    struct ph_members *members = make_members(), *copy = ph_members_copy(members);
    for (unsigned but = 0; but < NODES; but++) {
        set_owners(copy, but);
        assert_int_equal(count_wrong(copy, but), 0);
        assert_int_equal(count_wrong(members, NODES), 0);
    }
    ph_free(members);
    ph_free(copy);
}

struct asker {
    pthread_t thread;
    pthread_barrier_t *start;
    const struct ph_members *members;
    unsigned wrong;
};

static void *ask(void *arg)
{
    struct asker *asker = arg;
    pthread_barrier_wait(asker->start);
    asker->wrong = count_wrong(asker->members, NODES);
    return NULL;
}

/* No thread reads a row that another one is still writing. */
static void threads_share_a_memo(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 50; round++) {
        struct ph_members *members = make_members();
        struct asker askers[THREADS];
        pthread_barrier_t start;
        pthread_barrier_init(&start, NULL, THREADS);
        for (unsigned i = 0; i < THREADS; i++) {
            askers[i] = (struct asker){.start = &start, .members = members};
            assert_int_equal(pthread_create(&askers[i].thread, NULL, ask, &askers[i]), 0);
        }
        for (unsigned i = 0; i < THREADS; i++) {
            pthread_join(askers[i].thread, NULL);
            assert_int_equal(askers[i].wrong, 0);
        }
        pthread_barrier_destroy(&start);
        ph_free(members);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rules_are_not_mixed_up),
        cmocka_unit_test(copy_with_other_owners_forgets),
        cmocka_unit_test(threads_share_a_memo),
    };
    return cmocka_run_group_tests(tests, make_specs, free_specs);
}
