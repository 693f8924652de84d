#include "engine/spec/spec_pack.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/prng.h"
#include "engine/spec/replaced.h"
#include "engine/spec/spec_keys.h"

static void set(struct ph_spec *spec, const char *key, const char *value)
{
    struct ph_error error;
    if (ph_spec_set(spec, key, value, &error))
        fail_msg("%s=%s: %s", key, value, error.text);
}

static struct ph_spec *module_spec(void)
{
    struct ph_spec *spec = ph_spec_create();
    set(spec, "module", "counter");
    return spec;
}

/* Every key that a process can have, none at its default. */
static struct ph_spec *full_process(void)
{
    static const char *const pairs[][2] = {
        {"restart", "transient"},
        {"max_restarts", "3"},
        {"max_seconds", "7s"},
        {"backoff", "250ms"},
        {"backoff_max", "1h"},
        {"shutdown", "1ms"},
        {"stop_signal", "INT"},
        {"env.PATH", "/bin:/a b=c"},
        {"env.EMPTY", ""},
        {"cwd", "/tmp/a b"},
        {"user", "nobody"},
        {"log", "/tmp/x.log"},
        {"log_bytes", "8k"},
        {"stderr", "split"},
        {"ready", "notify"},
        {"watchdog", "90s"},
        {"tags", "web,blue"},
        {"meta.owner", "a \"team\"\n"},
        {"meta.x.y-z", "\xc3\xa4"},
        {"on", "n1,n2"},
        {"not_on", "label:spot"},
        {"spread", "label:zone"},
        {"fdstore", "7"},
        {"listen", "tcp://127.0.0.1:*"},
        {"socket", "yes"},
        {"alive", "1s"},
        {"retry", "1m"},
        {"exit_ok", "0,2"},
        {"every", "30 2 * * *"},
        {"after", "db,cache"},
        {"check", "exec:true && :"},
        {"check.every", "1s"},
        {"check.timeout", "1s"},
        {"check.failures", "1"},
        {"log.max", "1M"},
        {"log.keep", "0"},
        {"group", "nogroup"},
        {"umask", "027"},
        {"nice", "-5"},
        {"limit.core", "0"},
        {"limit.nofile", "2000:infinity"},
        {"env_file", "/tmp/env"},
        {"stdin", "open"},
        {"stop_mode", "main"},
        {"sigpipe", "default"},
    };
    struct ph_spec *spec = ph_spec_create();
    for (size_t i = 0; i < PH_COUNT_OF(pairs); i++)
        set(spec, pairs[i][0], pairs[i][1]);
    assert_int_equal(ph_spec_add_arg(spec, "/bin/echo", NULL), 0);
    assert_int_equal(ph_spec_add_arg(spec, "", NULL), 0);
    assert_int_equal(ph_spec_add_arg(spec, "a b\n\"c\"", NULL), 0);
    return spec;
}

static struct ph_spec *unpack(const void *bytes, size_t length)
{
    struct ph_unpack in;
    ph_unpack_init(&in, bytes, length);
    struct ph_spec *spec = ph_spec_unpack(&in);
    if (spec && ph_unpack_end(&in)) {
        ph_spec_put(spec);
        return NULL;
    }
    assert_true(spec || in.broken);
    return spec;
}

static void assert_survives(const struct ph_spec *spec)
{
    struct ph_text bytes = PH_TEXT_INIT, again = PH_TEXT_INIT;
    ph_spec_pack(spec, &bytes);
    assert_in_range(bytes.length, 1, PH_SPEC_PACKED_MAX);
    struct ph_spec *copy = unpack(bytes.data, bytes.length);
    assert_non_null(copy);
    assert_true(ph_spec_equal(spec, copy));
    ph_spec_pack(copy, &again);
    assert_int_equal(again.length, bytes.length);
    assert_memory_equal(again.data, bytes.data, bytes.length);
    ph_spec_put(copy);
    ph_text_fini(&bytes);
    ph_text_fini(&again);
}

/* ---- What survives ------------------------------------------------------------------------- */

/* A spec of nothing but defaults is its module alone. */
static void plain_spec_survives(void **state)
{
    (void)state;
    struct ph_spec *spec = module_spec();
    struct ph_text bytes = PH_TEXT_INIT;
    ph_spec_pack(spec, &bytes);
    assert_in_range(bytes.length, 1, 24);
    assert_survives(spec);
    ph_text_fini(&bytes);
    ph_spec_put(spec);
}

/* Every key and every word of argv comes out as it went in. */
static void every_key_survives(void **state)
{
    (void)state;
    struct ph_spec *spec = full_process(), *module = module_spec();
    for (size_t i = 0; i < ph_spec_key_count(); i++) {
        const struct ph_spec_key *row = ph_spec_key_at(i);
        bool of_module =
            row->kind == PH_KEY_MODULE || strcmp(row->name, "module") == 0 || row->aside;
        if (!of_module && !(spec->keys & UINT64_C(1) << i))
            fail_msg("the test does not set %s", row->name);
    }
    assert_survives(spec);
    set(module, "args", "--x 'y z' \x7f");
    assert_survives(module);
    ph_spec_put(spec);
    ph_spec_put(module);
}

/* State directories and other nodes hold hashes of lines, so they never change. */
static void hashes_keep_their_values(void **state)
{
    (void)state;
    struct ph_spec *spec = full_process();
    assert_int_equal(ph_spec_hash(spec), UINT64_C(0xedfbb36169c4d485));
    assert_int_equal(ph_spec_runs_hash(spec), UINT64_C(0x173d14195c230c12));
    ph_spec_put(spec);
}

/* Where a spec comes from is written into it without a key, and is copied and sent all the same. */
static void origin_of_a_spec_survives(void **state)
{
    (void)state;
    struct ph_spec *spec = module_spec(), *before = full_process();
    struct ph_text bytes = PH_TEXT_INIT;
    spec->configured = true;
    ph_spec_note_replaced(spec, before);
    struct ph_spec *copy = ph_spec_copy(spec);
    ph_spec_pack(copy, &bytes);
    struct ph_spec *sent = unpack(bytes.data, bytes.length);
    const struct ph_lineage lineage = ph_lineage_of(sent);
    assert_true(sent->configured && ph_lineage_has_replaced(&lineage, ph_spec_hash(before)));
    ph_text_fini(&bytes);
    ph_spec_put(sent);
    ph_spec_put(copy);
    ph_spec_put(before);
    ph_spec_put(spec);
}

/* What differs in one key differs in its bytes. */
static void specs_that_differ_give_other_bytes(void **state)
{
    (void)state;
    struct ph_spec *a = full_process(), *b = full_process();
    struct ph_text of_a = PH_TEXT_INIT, of_b = PH_TEXT_INIT;
    set(b, "watchdog", "91s");
    ph_spec_pack(a, &of_a);
    ph_spec_pack(b, &of_b);
    assert_false(of_a.length == of_b.length && memcmp(of_a.data, of_b.data, of_a.length) == 0);
    ph_text_fini(&of_a);
    ph_text_fini(&of_b);
    ph_spec_put(a);
    ph_spec_put(b);
}

/* The order in which keys were set, and defaults that were spelled out, leave no trace. */
static void equal_specs_give_equal_bytes(void **state)
{
    (void)state;
    struct ph_spec *a = module_spec(), *b = ph_spec_create();
    struct ph_text of_a = PH_TEXT_INIT, of_b = PH_TEXT_INIT;
    set(a, "meta.a", "1");
    set(a, "meta.b", "2");
    set(a, "tags", "x,y");
    set(a, "shutdown", "2000ms");
    set(b, "shutdown", "2s");
    set(b, "tags", "y,x,y");
    set(b, "meta.b", "9");
    set(b, "meta.b", "2");
    set(b, "meta.a", "1");
    set(b, "restart", "permanent");
    set(b, "args", "");
    set(b, "module", "counter");
    assert_true(ph_spec_equal(a, b));
    ph_spec_pack(a, &of_a);
    ph_spec_pack(b, &of_b);
    assert_int_equal(of_a.length, of_b.length);
    assert_memory_equal(of_a.data, of_b.data, of_a.length);
    ph_text_fini(&of_a);
    ph_text_fini(&of_b);
    ph_spec_put(a);
    ph_spec_put(b);
}

/* Whatever a person may write can be read back: as many pairs as the bound of bytes allows. */
static void spec_with_as_many_pairs_as_fit_survives(void **state)
{
    (void)state;
    static const char digits[] =
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ._-";
    struct ph_spec *spec = module_spec();
    const unsigned base = sizeof digits - 1;
    char *args = ph_alloc(40001);
    memset(args, 'x', 40000); /* more pairs take minutes under a sanitizer */
    set(spec, "args", args);
    ph_free(args);
    for (unsigned i = 0;; i++) {
        char key[] = "meta.\0\0\0";
        key[5] = digits[i % base];
        if (i >= base)
            key[6] = digits[i / base % base];
        if (i >= base * base)
            key[7] = digits[i / base / base % base];
        if (ph_spec_set(spec, key, "", NULL))
            break;
    }
    assert_in_range(spec->meta_count, 5000, PH_SPEC_BYTES_MAX);
    assert_survives(spec);
    ph_spec_put(spec);
}

/* The same for the words of a program. */
static void spec_with_as_many_words_as_fit_survives(void **state)
{
    (void)state;
    struct ph_spec *spec = ph_spec_create();
    char *first = ph_alloc(PH_SPEC_BYTES_MAX);
    memset(first, 'x', PH_SPEC_BYTES_MAX - 20000); /* more words take minutes under a sanitizer */
    assert_int_equal(ph_spec_add_arg(spec, first, NULL), 0);
    while (ph_spec_add_arg(spec, "", NULL) == 0)
        continue;
    assert_in_range(spec->argc, 19990, 20000);
    assert_survives(spec);
    ph_free(first);
    ph_spec_put(spec);
}

/* ---- What later versions say ---------------------------------------------------------------- */

static struct ph_spec *read_pairs(const char *const *pairs, uint32_t count)
{
    struct ph_text bytes = PH_TEXT_INIT;
    ph_pack_array(&bytes, count);
    for (uint32_t i = 0; i < count; i++)
        ph_pack_str(&bytes, pairs[i], strlen(pairs[i]));
    ph_pack_array(&bytes, 0);
    struct ph_spec *spec = unpack(bytes.data, bytes.length);
    ph_text_fini(&bytes);
    assert_non_null(spec);
    return spec;
}

/* Keys and values that this version does not know go on as they came, also in a copy that is
 * altered here; two specs that differ in them are different. */
static void what_is_not_known_survives(void **state)
{
    (void)state;
    static const char *const pairs[] = {"later.every", "10s",    "module", "counter",  "restart",
                                        "sometimes",   "colour", "red",    "shutdown", "2s"};
    struct ph_spec *spec = read_pairs(pairs, 10), *plain = module_spec();
    assert_int_equal(spec->foreign_count, 3);
    assert_int_equal(spec->restart, PH_RESTART_PERMANENT);
    assert_int_equal(spec->shutdown_ms, 2000);
    assert_survives(spec);
    set(plain, "shutdown", "2s");
    assert_false(ph_spec_equal(spec, plain));
    struct ph_spec *copy = ph_spec_copy(spec);
    assert_true(ph_spec_equal(spec, copy));
    set(copy, "restart", "transient"); /* takes the place of the value that is not known */
    assert_int_equal(copy->foreign_count, 2);
    assert_survives(copy);
    ph_spec_put(spec);
    ph_spec_put(copy);
    ph_spec_put(plain);
}

/* As many as there may be, and no more than a spec may hold. */
static void what_is_not_known_is_bounded(void **state)
{
    (void)state;
    struct ph_spec *spec = module_spec(), *large = module_spec();
    char key[16], *value = ph_alloc(PH_SPEC_BYTES_MAX);
    for (int i = 0; i < PH_FOREIGN_KEYS_MAX; i++) {
        snprintf(key, sizeof key, "key%d", i);
        assert_int_equal(ph_spec_keep(spec, key, "", NULL), 0);
    }
    assert_int_equal(ph_spec_keep(spec, "more", "", NULL), PH_ELIMIT);
    assert_int_equal(ph_spec_keep(spec, "key7", "other", NULL), 0);
    assert_survives(spec);
    memset(value, 'x', PH_SPEC_BYTES_MAX - 1);
    assert_int_equal(ph_spec_keep(large, "a", value, NULL), PH_ELIMIT);
    ph_free(value);
    ph_spec_put(spec);
    ph_spec_put(large);
}

/* Keys that came with protocol 2 are refused while a member speaks an older one, each by its name.
 */
static void later_keys_need_their_protocol(void **state)
{
    (void)state;
    static const char *const pairs[][2] = {
        {"retry", "1m"},       {"alive", "1s"},         {"check", "exec:true"},
        {"check.every", "1s"}, {"check.timeout", "1s"}, {"check.failures", "1"},
        {"after", "db"},       {"exit_ok", "0,2"},      {"every", "1h"},
    };
    for (size_t i = 0; i < PH_COUNT_OF(pairs); i++) {
        struct ph_spec *spec = ph_spec_create();
        const char *key = "";
        set(spec, pairs[i][0], pairs[i][1]);
        assert_int_equal(ph_spec_protocol(spec, &key), 2);
        assert_string_equal(key, pairs[i][0]);
        ph_spec_put(spec);
    }
}

/* What a member of protocol 1 is sent has none of it. */
static void first_protocol_gets_what_it_knows(void **state)
{
    (void)state;
    static const char *const pairs[] = {"module", "counter", "colour", "red"};
    struct ph_spec *spec = read_pairs(pairs, 4), *plain = module_spec();
    struct ph_text first = PH_TEXT_INIT, wanted = PH_TEXT_INIT;
    const char *key;
    assert_int_equal(ph_spec_protocol(plain, NULL), 1);
    assert_int_equal(ph_spec_protocol(spec, &key), 2);
    assert_string_equal(key, "colour");
    ph_spec_pack_for(1, spec, &first);
    ph_spec_pack(plain, &wanted);
    assert_int_equal(first.length, wanted.length);
    assert_memory_equal(first.data, wanted.data, wanted.length);
    ph_text_fini(&first);
    ph_text_fini(&wanted);
    ph_spec_put(spec);
    ph_spec_put(plain);
}

/* ---- What is refused ----------------------------------------------------------------------- */

/* Bytes that end too early are refused, wherever they end. */
static void truncated_bytes_are_refused_at_every_length(void **state)
{
    (void)state;
    struct ph_spec *spec = full_process();
    struct ph_text bytes = PH_TEXT_INIT;
    ph_spec_pack(spec, &bytes);
    for (size_t length = 0; length < bytes.length; length++) {
        char *copy = ph_copy_text(bytes.data, length); /* its end is the end of its memory */
        assert_null(unpack(copy, length));
        ph_free(copy);
    }
    ph_text_fini(&bytes);
    ph_spec_put(spec);
}

/* What comes out of flipped bits, if anything, is a valid spec. */
static void flipped_bits_give_a_valid_spec_or_none(void **state)
{
    (void)state;
    struct ph_spec *spec = full_process();
    struct ph_text bytes = PH_TEXT_INIT;
    unsigned refused = 0;
    ph_spec_pack(spec, &bytes);
    for (size_t bit = 0; bit < bytes.length * 8; bit++) {
        char *copy = ph_copy_text(bytes.data, bytes.length);
        copy[bit / 8] = (char)(copy[bit / 8] ^ 1 << bit % 8);
        struct ph_spec *read = unpack(copy, bytes.length);
        if (read)
            assert_int_equal(ph_spec_check(read, NULL), 0);
        refused += !read;
        ph_spec_put(read);
        ph_free(copy);
    }
    assert_in_range(refused, bytes.length, bytes.length * 8);
    ph_text_fini(&bytes);
    ph_spec_put(spec);
}

/* Nothing that comes in can do harm. */
static void random_bytes_are_refused(void **state)
{
    (void)state;
    struct ph_prng prng;
    unsigned char bytes[64];
    ph_prng_init(&prng, 5);
    for (unsigned round = 0; round < 50000; round++) {
        size_t length = ph_prng_below(&prng, sizeof bytes);
        for (size_t i = 0; i < length; i++)
            bytes[i] = (unsigned char)ph_prng_next(&prng);
        if (length)
            bytes[0] = (unsigned char)(0x90 | ph_prng_below(&prng, 16)); /* an array */
        ph_spec_put(unpack(bytes, length));
    }
}

static void assert_refused(const char *const *pairs, uint32_t pair_count, const char *word)
{
    struct ph_text bytes = PH_TEXT_INIT;
    ph_pack_array(&bytes, pair_count);
    for (uint32_t i = 0; i < pair_count; i++)
        ph_pack_str(&bytes, pairs[i], strlen(pairs[i]));
    ph_pack_array(&bytes, word != NULL);
    if (word)
        ph_pack_str(&bytes, word, strlen(word));
    assert_null(unpack(bytes.data, bytes.length));
    ph_text_fini(&bytes);
}

/* What makes no sense in any version is refused, and what does not say what to run. */
static void senseless_specs_are_refused(void **state)
{
    (void)state;
    static const char *const no_key[] = {"module", "counter", "col our", "red"};
    static const char *const empty[] = {"module", "counter", "", "red"};
    static const char *const what[] = {"module", "a/b", "restart", "transient"};
    static const char *const odd[] = {"module", "counter", "restart"};
    static const char *const both[] = {"module", "counter"};
    static const char *const of_process[] = {"module", "counter", "cwd", "/"};
    assert_refused(no_key, 4, NULL);
    assert_refused(empty, 4, NULL);
    assert_refused(what, 4, "/bin/true");
    assert_refused(odd, 3, NULL);
    assert_refused(both, 2, "/bin/true");
    assert_refused(of_process, 4, NULL);
    assert_refused(NULL, 0, NULL);
    assert_refused(NULL, 0, "");
}

/* A text with a NUL inside is not the text before it. */
static void text_with_a_nul_inside_is_refused(void **state)
{
    (void)state;
    struct ph_text bytes = PH_TEXT_INIT;
    ph_pack_array(&bytes, 2);
    ph_pack_str(&bytes, "module", 6);
    ph_pack_str(&bytes, "count\0er", 8);
    ph_pack_array(&bytes, 0);
    assert_null(unpack(bytes.data, bytes.length));
    ph_text_fini(&bytes);
}

/* The kept bytes are made once, and anew after a change. */
static void kept_bytes_follow_the_spec(void **state)
{
    (void)state;
    struct ph_spec *spec = ph_spec_create();
    for (int i = 0; i < 3; i++) {
        struct ph_text bytes = PH_TEXT_INIT;
        assert_int_equal(
            i % 2 ? ph_spec_set(spec, "tags", "a", NULL) : ph_spec_add_arg(spec, "x", NULL), 0);
        ph_spec_pack(spec, &bytes);
        const struct ph_packed_spec *packed = ph_spec_packed(spec);
        assert_ptr_equal(ph_spec_packed(spec), packed);
        assert_int_equal(packed->length, bytes.length);
        assert_memory_equal(packed->bytes, bytes.data, bytes.length);
        ph_text_fini(&bytes);
    }
    ph_spec_put(spec);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(kept_bytes_follow_the_spec),
        cmocka_unit_test(plain_spec_survives),
        cmocka_unit_test(every_key_survives),
        cmocka_unit_test(hashes_keep_their_values),
        cmocka_unit_test(origin_of_a_spec_survives),
        cmocka_unit_test(specs_that_differ_give_other_bytes),
        cmocka_unit_test(equal_specs_give_equal_bytes),
        cmocka_unit_test(spec_with_as_many_pairs_as_fit_survives),
        cmocka_unit_test(spec_with_as_many_words_as_fit_survives),
        cmocka_unit_test(what_is_not_known_survives),
        cmocka_unit_test(what_is_not_known_is_bounded),
        cmocka_unit_test(later_keys_need_their_protocol),
        cmocka_unit_test(first_protocol_gets_what_it_knows),
        cmocka_unit_test(truncated_bytes_are_refused_at_every_length),
        cmocka_unit_test(flipped_bits_give_a_valid_spec_or_none),
        cmocka_unit_test(random_bytes_are_refused),
        cmocka_unit_test(senseless_specs_are_refused),
        cmocka_unit_test(text_with_a_nul_inside_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
