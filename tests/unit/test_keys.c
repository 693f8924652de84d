#include "ipc/link/keys.h"

#include <errno.h>
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"

/* A directory of the test's own, which is gone afterwards. */
struct place {
    char root[64];
};

static int set_up(void **state)
{
    struct place *place = ph_alloc(sizeof *place);
    snprintf(place->root, sizeof place->root, "/tmp/keys.XXXXXX");
    *state = place;
    return mkdtemp(place->root) ? 0 : -1;
}

static int remove_one(const char *path, const struct stat *is, int kind, struct FTW *where)
{
    (void)is;
    (void)kind;
    (void)where;
    return remove(path);
}

static int tear_down(void **state)
{
    struct place *place = *state;
    int rc = nftw(place->root, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    ph_free(place);
    return rc;
}

static const char *inside(const struct place *place, const char *name)
{
    static char path[128];
    snprintf(path, sizeof path, "%s/%s", place->root, name);
    return path;
}

static struct ph_keys *open_new(const struct place *place, const char *name)
{
    struct ph_error error = {0};
    struct ph_keys *keys = NULL;
    assert_int_equal(ph_keys_generate(inside(place, name), NULL, &error), 0);
    assert_int_equal(ph_keys_open(inside(place, name), name, &keys, &error), 0);
    return keys;
}

static struct ph_key some_key(unsigned char seed)
{
    struct ph_key key;
    memset(key.bytes, seed, sizeof key.bytes);
    return key;
}

static void put_line(const struct place *place, const char *name, const char *line)
{
    FILE *file = fopen(inside(place, name), "w");
    assert_non_null(file);
    assert_true(fputs(line, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

/* Writes a file that has the key behind a text. */
static void put_key(const struct place *place, const char *name, const char *before,
                    const struct ph_key *key)
{
    char text[PH_KEY_TEXT + 1], line[256];
    ph_key_write(key, text);
    snprintf(line, sizeof line, "%s%s\n", before, text);
    put_line(place, name, line);
}

struct allowed {
    char text[1024];
};

static void note_key(void *arg, const char *name, const struct ph_key *key, bool revoked)
{
    struct allowed *allowed = arg;
    size_t length = strlen(allowed->text);
    snprintf(allowed->text + length, sizeof allowed->text - length, "%s%s%02x ", name,
             revoked ? "-" : "+", key->bytes[0]);
}

/* What a list has of those names, as "a+01 b-02 ". */
static struct allowed list_of(struct ph_keys *keys)
{
    struct allowed allowed = {""};
    ph_keys_each(keys, note_key, &allowed);
    return allowed;
}

/* A key is 43 characters, and nothing else is read as one. */
static void key_is_text_and_back(void **state)
{
    (void)state;
    struct ph_key key = some_key(0xa7), back;
    char text[PH_KEY_TEXT + 1];
    ph_key_write(&key, text);
    assert_int_equal(strlen(text), PH_KEY_TEXT);
    assert_true(ph_key_read(text, PH_KEY_TEXT, &back));
    assert_memory_equal(&key, &back, sizeof key);
    assert_false(ph_key_read(text, PH_KEY_TEXT - 1, &back));
    text[3] = '!';
    assert_false(ph_key_read(text, PH_KEY_TEXT, &back));
}

/* Keys are never overwritten, since other nodes know them; the secret one is for its owner only. */
static void keys_are_made_once_and_kept_secret(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    struct stat is;
    assert_int_equal(stat(inside(*state, "n1/node.key"), &is), 0);
    assert_int_equal(is.st_mode & 0777, 0600);
    ph_keys_close(keys);
    assert_int_equal(ph_keys_generate(inside(*state, "n1"), NULL, &error), PH_EREFUSED);
    assert_int_equal(chmod(inside(*state, "n1/node.key"), 0644), 0);
    assert_int_equal(ph_keys_open(inside(*state, "n1"), "n1", &keys, &error), PH_EREFUSED);
    assert_non_null(strstr(error.text, "chmod 600"));
    assert_int_equal(ph_keys_open(inside(*state, "none"), "n1", &keys, &error), PH_ENOTFOUND);
    assert_non_null(strstr(error.text, "prochub keygen"));
}

/* An invitation makes a directory that links with the node that invites, and is known there. */
static void invitation_makes_two_nodes_known_to_each_other(void **state)
{
    struct ph_error error = {0};
    char invitation[PH_INVITATION_MAX + 1], name[PH_NAME_MAX + 1];
    struct ph_key secret, open, theirs;
    struct ph_keys *host = open_new(*state, "n1"), *guest;
    assert_int_equal(ph_keys_invite(host, "n2", "tcp://10.0.0.1:7600", invitation, &error), 0);
    assert_int_equal(ph_keys_generate(inside(*state, "n2"), invitation, &error), 0);
    assert_int_equal(ph_keys_open(inside(*state, "n2"), "n2", &guest, &error), 0);
    ph_keys_own(guest, &secret, &open);
    assert_true(ph_keys_name_of(host, &open, name));
    assert_string_equal(name, "n2");
    ph_keys_own(host, &secret, &open);
    assert_true(ph_keys_candidate(guest, "", 0, &theirs));
    assert_memory_equal(&open, &theirs, sizeof open);
    assert_false(ph_keys_candidate(guest, "", 1, &theirs));    /* never its own */
    assert_int_equal(mkdir(inside(*state, "again"), 0700), 0); /* a failure leaves no node.key */
    assert_int_equal(mkdir(inside(*state, "again/allowed"), 0700), 0);
    assert_int_equal(mkdir(inside(*state, "again/allowed/n1.pub"), 0700), 0);
    assert_int_not_equal(ph_keys_generate(inside(*state, "again"), invitation, &error), 0);
    assert_int_equal(rmdir(inside(*state, "again/allowed/n1.pub")), 0);
    assert_int_equal(ph_keys_generate(inside(*state, "again"), invitation, &error), 0);
    invitation[20] = '%';
    assert_int_equal(ph_keys_generate(inside(*state, "n3"), invitation, &error), PH_EUSAGE);
    ph_keys_close(guest);
    ph_keys_close(host);
}

/* Whatever order lists are merged in, all nodes end with the same one, and revoked wins. */
static void lists_agree_in_any_order(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *nodes[3];
    struct ph_text lists[3] = {PH_TEXT_INIT, PH_TEXT_INIT, PH_TEXT_INIT};
    struct ph_key shared = some_key(9);
    for (int i = 0; i < 3; i++) {
        const char name[] = {'a', (char)('0' + i), '\0'};
        struct ph_key own = some_key((unsigned char)(i + 1));
        nodes[i] = open_new(*state, name);
        assert_int_equal(ph_keys_set(nodes[i], "x", &shared, i == 1, &error), 1);
        assert_int_equal(ph_keys_set(nodes[i], name, &own, false, &error), 1);
        ph_keys_pack(nodes[i], &lists[i]);
    }
    for (int i = 0; i < 3; i++)
        for (int j = 1; j < 3; j++) {
            const struct ph_text *list = &lists[(i + (i == 1 ? 3 - j : j)) % 3];
            assert_int_equal(ph_keys_merge(nodes[i], list->data, list->length), 1);
            assert_int_equal(ph_keys_merge(nodes[i], list->data, list->length), 0);
        }
    char name[PH_NAME_MAX + 1];
    for (int i = 0; i < 3; i++) {
        assert_false(ph_keys_name_of(nodes[i], &shared, name));
        assert_int_equal(ph_keys_set(nodes[i], "x", &shared, false, &error), PH_EREFUSED);
        assert_non_null(strstr(list_of(nodes[i]).text, "x-09"));
        for (int j = 0; j < 3; j++) {
            struct ph_key own = some_key((unsigned char)(j + 1));
            assert_true(ph_keys_name_of(nodes[i], &own, name));
        }
    }
    assert_int_equal(ph_keys_merge(nodes[0], "\x91\x93", 2), PH_EUSAGE);
    for (int i = 0; i < 3; i++) {
        ph_text_fini(&lists[i]);
        ph_keys_close(nodes[i]);
    }
}

/* Nodes may have been given one key under different names before they linked. */
static void revocation_holds_under_another_name(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *first = open_new(*state, "n1"), *second = open_new(*state, "n2");
    struct ph_key key = some_key(3);
    struct ph_text list = PH_TEXT_INIT;
    char name[PH_NAME_MAX + 1];
    assert_int_equal(ph_keys_set(first, "n3", &key, true, &error), 1);
    assert_int_equal(ph_keys_set(second, "node3", &key, false, &error), 1);
    ph_keys_pack(first, &list);
    assert_int_equal(ph_keys_merge(second, list.data, list.length), 1);
    assert_int_equal(ph_keys_merge(second, list.data, list.length), 0);
    assert_int_equal(ph_keys_save(second, &error), 0);
    ph_keys_close(second);
    assert_int_equal(ph_keys_open(inside(*state, "n2"), "n2", &second, &error), 0);
    assert_false(ph_keys_name_of(second, &key, name));
    ph_text_fini(&list);
    ph_keys_close(first);
    ph_keys_close(second);
}

/* What was allowed and revoked is in the files, and a reload takes what somebody edited there; a
 * line that is wrong is named, and changes nothing. */
static void files_are_the_list(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    struct ph_key first = some_key(1), second = some_key(2);
    char name[PH_NAME_MAX + 1], line[PH_KEY_TEXT + 1];
    assert_int_equal(ph_keys_set(keys, "b", &first, false, &error), 1);
    assert_int_equal(ph_keys_set(keys, "b", &second, true, &error), 1);
    assert_int_equal(ph_keys_set(keys, "c", &second, false, &error), PH_EREFUSED);
    assert_int_equal(ph_keys_save(keys, &error), 0);
    assert_int_equal(ph_keys_reload(keys, &error), 0);
    assert_true(ph_keys_name_of(keys, &first, name));
    assert_false(ph_keys_name_of(keys, &second, name));
    put_line(*state, "n1/allowed/b.pub", "# moved\nnonsense\n");
    assert_int_equal(ph_keys_reload(keys, &error), PH_EUSAGE);
    assert_non_null(strstr(error.text, "allowed/b.pub:2"));
    assert_true(ph_keys_name_of(keys, &first, name));
    struct ph_key third = some_key(3);
    ph_key_write(&third, line);
    put_line(*state, "n1/allowed/b.pub", line);
    assert_int_equal(ph_keys_reload(keys, &error), 0);
    assert_false(ph_keys_name_of(keys, &first, name));
    assert_true(ph_keys_name_of(keys, &third, name));
    ph_keys_close(keys);
}

/* Any blanks and tabs may stand before the words of a line. */
static void blanks_in_a_line_do_not_count(void **state)
{
    static const char *const beginnings[] = {"revoked\t", "revoked  ", " # old\n revoked "};
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    for (unsigned i = 0; i < PH_COUNT_OF(beginnings); i++) {
        struct ph_key key = some_key((unsigned char)i);
        char wanted[] = {'b', '-', '0', (char)('0' + i), '\0'};
        put_key(*state, "n1/allowed/b.pub", beginnings[i], &key);
        assert_int_equal(ph_keys_reload(keys, &error), 0);
        assert_non_null(strstr(list_of(keys).text, wanted));
    }
    ph_keys_close(keys);
}

/* Lines may end with CR and begin with a byte order mark, and text behind a key is ignored. */
static void files_may_come_from_any_editor(void **state)
{
    static const char *const around[][3] = {
        {"# two\r", "\rrevoked ", "\r"},
        {"", "\rrevoked ", ""},
        {"\ufeff", "\r\n\ufeffrevoked ", "\r\n"},
        {"", " laptop\rof Ada\nrevoked ", " lost\n"},
    };
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    char one[PH_KEY_TEXT + 1], two[PH_KEY_TEXT + 1], text[256], wanted[16];
    for (unsigned char i = 0; i < PH_COUNT_OF(around); i++) {
        struct ph_key allowed = some_key(i), revoked = some_key(0x10 + i);
        ph_key_write(&allowed, one);
        ph_key_write(&revoked, two);
        snprintf(text, sizeof text, "%s%s%s%s%s", around[i][0], one, around[i][1], two,
                 around[i][2]);
        put_line(*state, "n1/allowed/b.pub", text);
        assert_int_equal(ph_keys_reload(keys, &error), 0);
        snprintf(wanted, sizeof wanted, "b+0%d b-1%d ", i, i);
        assert_non_null(strstr(list_of(keys).text, wanted));
    }
    put_line(*state, "n1/allowed/b.pub", "# one\rtypo");
    assert_int_equal(ph_keys_reload(keys, &error), PH_EUSAGE);
    assert_non_null(strstr(error.text, "b.pub:2: that is no key"));
    ph_keys_close(keys);
}

/* A byte order mark before the secret key and a blank behind it do not count. */
static void secret_may_come_from_any_editor(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    struct ph_key key = some_key(7), secret, open;
    char word[PH_KEY_TEXT + 1], text[64];
    ph_keys_close(keys);
    ph_key_write(&key, word);
    snprintf(text, sizeof text, "\ufeff%s \r", word);
    put_line(*state, "n1/node.key", text);
    assert_int_equal(ph_keys_open(inside(*state, "n1"), "n1", &keys, &error), 0);
    ph_keys_own(keys, &secret, &open);
    assert_memory_equal(&secret, &key, sizeof key);
    ph_keys_close(keys);
}

/* A revoked key stays so if an older file is put back, under whatever name, or the file is removed;
 * the next save mends the file. Of two lines for a key the one that revokes it counts. */
static void revocation_outlasts_any_file(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    struct ph_key key = some_key(1), other = some_key(2);
    char name[PH_NAME_MAX + 1], text[PH_KEY_TEXT + 1], before[64];
    assert_int_equal(ph_keys_set(keys, "b", &key, true, &error), 1);
    assert_int_equal(ph_keys_save(keys, &error), 0);
    assert_int_equal(unlink(inside(*state, "n1/allowed/b.pub")), 0);
    assert_int_equal(ph_keys_reload(keys, &error), 0);
    put_key(*state, "n1/allowed/a.pub", "", &key);
    put_key(*state, "n1/allowed/b.pub", "", &key);
    assert_int_equal(ph_keys_reload(keys, &error), 0);
    assert_false(ph_keys_name_of(keys, &key, name));
    assert_int_equal(ph_keys_save(keys, &error), 0);
    ph_keys_close(keys);
    ph_key_write(&other, text);
    snprintf(before, sizeof before, "%s\nrevoked ", text);
    put_key(*state, "n1/allowed/c.pub", before, &other);
    assert_int_equal(ph_keys_open(inside(*state, "n1"), "n1", &keys, &error), 0);
    assert_non_null(strstr(list_of(keys).text, "a-01 b-01 c-02 n1"));
    ph_keys_close(keys);
}

/* A reload keeps a key that is not written yet, and refuses a directory that has gone. */
static void reload_forgets_only_what_was_removed(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    struct ph_key key = some_key(1);
    char name[PH_NAME_MAX + 1];
    assert_int_equal(rmdir(inside(*state, "n1/allowed")), 0);
    assert_int_equal(ph_keys_reload(keys, &error), 0); /* there is nothing to lose */
    assert_int_equal(ph_keys_set(keys, "b", &key, false, &error), 1);
    assert_int_equal(ph_keys_reload(keys, &error), -ENOENT);
    assert_int_equal(mkdir(inside(*state, "n1/allowed"), 0755), 0);
    assert_int_equal(ph_keys_reload(keys, &error), 0);
    assert_true(ph_keys_name_of(keys, &key, name));
    assert_int_equal(ph_keys_save(keys, &error), 0);
    assert_int_equal(unlink(inside(*state, "n1/allowed/b.pub")), 0);
    assert_int_equal(ph_keys_reload(keys, &error), 0);
    assert_false(ph_keys_name_of(keys, &key, name));
    ph_keys_close(keys);
}

/* A save between an edit and its reload does not undo the edit. A file that is wrong is left alone,
 * holds up no other one, and gets its key once it is mended. */
static void saving_keeps_an_edit(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    struct ph_key old = some_key(1), fresh = some_key(2), other = some_key(3);
    assert_int_equal(ph_keys_set(keys, "b", &old, false, &error), 1);
    assert_int_equal(ph_keys_save(keys, &error), 0);
    put_key(*state, "n1/allowed/b.pub", "revoke ", &old);
    assert_int_equal(ph_keys_set(keys, "b", &fresh, false, &error), 1);
    assert_int_equal(ph_keys_set(keys, "c", &other, false, &error), 1);
    assert_int_equal(ph_keys_save(keys, &error), PH_EUSAGE);
    assert_int_equal(access(inside(*state, "n1/allowed/c.pub"), F_OK), 0);
    put_key(*state, "n1/allowed/b.pub", "revoked ", &old);
    assert_int_equal(ph_keys_save(keys, &error), 0);
    ph_keys_close(keys);
    assert_int_equal(ph_keys_open(inside(*state, "n1"), "n1", &keys, &error), 0);
    assert_non_null(strstr(list_of(keys).text, "b-01 b+02 c+03 "));
    ph_keys_close(keys);
}

/* No new key begins with a dash, as one of 64 random ones does. */
static void new_keys_do_not_begin_with_a_dash(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    char invitation[PH_INVITATION_MAX + 1], text[PH_KEY_TEXT + 1];
    for (unsigned i = 0; i < 300; i++) {
        struct ph_key key;
        assert_int_equal(ph_keys_invite(keys, "b", "tcp://127.0.0.1:1", invitation, &error), 0);
        assert_true(ph_keys_candidate(keys, "b", i, &key));
        ph_key_write(&key, text);
        assert_int_not_equal(text[0], '-');
    }
    ph_keys_close(keys);
}

/* The keys of the expected name are tried first, then all others, each once. */
static void expected_name_is_tried_first(void **state)
{
    struct ph_error error = {0};
    struct ph_keys *keys = open_new(*state, "n1");
    for (unsigned char i = 1; i <= 4; i++) {
        const char name[] = {(char)('a' + i), '\0'};
        struct ph_key key = some_key(i);
        assert_int_equal(ph_keys_set(keys, name, &key, false, &error), 1);
    }
    static const unsigned char order[] = {3, 1, 2, 4};
    struct ph_key key;
    for (unsigned i = 0; i < PH_COUNT_OF(order); i++) {
        assert_true(ph_keys_candidate(keys, "d", i, &key));
        assert_int_equal(key.bytes[0], order[i]);
    }
    assert_false(ph_keys_candidate(keys, "d", PH_COUNT_OF(order), &key));
    ph_keys_close(keys);
}

int main(void)
{
#define KEYS_TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(key_is_text_and_back),
        KEYS_TEST(keys_are_made_once_and_kept_secret),
        KEYS_TEST(invitation_makes_two_nodes_known_to_each_other),
        KEYS_TEST(lists_agree_in_any_order),
        KEYS_TEST(revocation_holds_under_another_name),
        KEYS_TEST(files_are_the_list),
        KEYS_TEST(blanks_in_a_line_do_not_count),
        KEYS_TEST(files_may_come_from_any_editor),
        KEYS_TEST(secret_may_come_from_any_editor),
        KEYS_TEST(revocation_outlasts_any_file),
        KEYS_TEST(reload_forgets_only_what_was_removed),
        KEYS_TEST(saving_keeps_an_edit),
        KEYS_TEST(new_keys_do_not_begin_with_a_dash),
        KEYS_TEST(expected_name_is_tried_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
