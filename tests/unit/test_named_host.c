/* The order in which the addresses of a host are tried. */
#include "ipc/link/named_host.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/alloc.h"

static const char name[] = "tcp://db.test:7600";
static const struct ph_endpoint none;

static struct ph_endpoint address(char last)
{
    char text[32];
    struct ph_endpoint parsed = {0};
    snprintf(text, sizeof text, "tcp://10.0.0.%c:7600", last);
    assert_int_equal(ph_endpoint_parse(text, false, &parsed, NULL), 0);
    return parsed;
}

/* A lookup has found the addresses that end in these digits. */
static bool learn(struct ph_named_host *host, const char *digits, struct ph_endpoint present)
{
    struct ph_addresses answer = {0};
    for (; *digits; digits++)
        answer.list[answer.count++] = address(*digits);
    return ph_named_host_learn(host, &answer, &present);
}

static void assert_rest_of_round(struct ph_named_host *host, const char *digits)
{
    for (; *digits; digits++) {
        struct ph_endpoint next = ph_named_host_next(host), expected = address(*digits);
        assert_int_equal(next.length, expected.length);
        assert_memory_equal(&next.address, &expected.address, next.length);
    }
    assert_int_equal(ph_named_host_next(host).length, 0);
}

/* Also for the next channel, but only after its lookup; not if another node has answered there. */
static void address_that_has_worked_comes_first(void **state)
{
    (void)state;
    struct ph_known_hosts known = {0};
    struct ph_named_host *host = ph_named_host_create(&known, name);
    struct ph_endpoint third = address('3');
    assert_false(learn(host, "123", none));
    assert_rest_of_round(host, "123");
    ph_named_host_reached(host, &known, &third, true);
    assert_false(learn(host, "123", none));
    assert_rest_of_round(host, "312");
    assert_false(learn(host, "", none));
    assert_rest_of_round(host, "312");
    ph_free(host);
    host = ph_named_host_create(&known, name);
    assert_rest_of_round(host, "");
    assert_false(learn(host, "", none));
    assert_rest_of_round(host, "3");
    ph_named_host_reached(host, &known, &third, false);
    ph_free(host);
    host = ph_named_host_create(&known, name);
    assert_false(learn(host, "123", none));
    assert_rest_of_round(host, "123");
    ph_free(host);
    host = ph_named_host_create(&known, "tcp://other.test:7600");
    assert_false(learn(host, "", none));
    assert_rest_of_round(host, "");
    ph_free(host);
    ph_known_hosts_fini(&known);
}

/* A channel leaves its address only if the name has others now. */
static void present_address_stays_while_the_name_has_it(void **state)
{
    (void)state;
    struct ph_named_host *host = ph_named_host_create(&(struct ph_known_hosts){0}, name);
    assert_true(learn(host, "12", address('2')));
    assert_true(learn(host, "", address('2')));
    assert_rest_of_round(host, "1");
    assert_false(learn(host, "45", address('2')));
    assert_rest_of_round(host, "45");
    ph_free(host);
}

/* Silent addresses cost little at first, and a slow one gets its time in the second round. */
static void first_round_hurries(void **state)
{
    (void)state;
    struct ph_named_host *host = ph_named_host_create(&(struct ph_known_hosts){0}, name);
    assert_rest_of_round(host, "");
    for (unsigned round = 0; round < 2; round++) {
        learn(host, "12", none);
        ph_named_host_next(host);
        assert_int_equal(ph_named_host_connect_ms(host) < PH_CONNECT_MS, round == 0);
        ph_named_host_next(host);
        assert_int_equal(ph_named_host_connect_ms(host), PH_CONNECT_MS);
        assert_rest_of_round(host, "");
    }
    ph_free(host);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(address_that_has_worked_comes_first),
        cmocka_unit_test(present_address_stays_while_the_name_has_it),
        cmocka_unit_test(first_round_hurries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
