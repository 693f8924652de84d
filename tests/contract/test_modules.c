#include <link.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/child/modules.h"
#include "engine/spec/spec.h"
#include "tests/lib/realnode.h"

static const char *path_of(const char *name)
{
    static _Thread_local char path[512];
    snprintf(path, sizeof path, "%s/%s.so", PH_TEST_MODULES_DIR, name);
    return path;
}

static struct ph_node *node_without_directory(void)
{
    struct ph_node *node = NULL;
    const struct ph_node_config config = {
        .name = "test", .keeper_path = PH_KEEPER_PATH, .workers = 1};
    assert_int_equal(ph_node_create(&config, &node, NULL), 0);
    return node;
}

/* A request for a child of that module; its code, and the error. */
static int try_start(struct ph_hub *hub, const char *module, struct ph_error *error)
{
    char words[128];
    struct ph_op *op;
    snprintf(words, sizeof words, "module=%s", module);
    struct ph_spec *spec = real_spec(words);
    struct ph_ids ids = real_ids("child");
    int rc = ph_start(hub, &ids, spec, NULL, &op, error);
    ph_spec_put(spec);
    if (rc)
        ph_ids_fini(&ids);
    else
        rc = real_finish(op);
    return rc;
}

/* A module from a shared object works like a built-in one; unknown before it is loaded. */
static void loaded_module_makes_children(void **state)
{
    (void)state;
    struct ph_node *node = node_without_directory();
    struct ph_hub *hub = real_hub(node, "h", "");
    struct ph_error error = {0};
    char answer[16];
    assert_int_equal(try_start(hub, "good", &error), PH_ENOTFOUND);
    assert_string_equal(error.text,
                        "no module named 'good': there are counter, kv, echo, crash, blob");
    assert_int_equal(ph_module_load(node, path_of("good"), &error), 0);
    real_start(hub, "c", real_spec("module=good args=41"));
    assert_int_equal(ph_send(hub, "c", "more", 4), 0);
    assert_int_equal(real_call(hub, "c", "get", answer, sizeof answer), 0);
    assert_string_equal(answer, "42");
    real_end(hub, node);
}

/* A module of the modules' directory is found by its name. */
static void module_of_the_directory_is_found_by_name(void **state)
{
    (void)state;
    struct ph_node *node = real_node(1);
    struct ph_hub *hub = real_hub(node, "h", "");
    struct ph_error error = {0};
    assert_int_equal(try_start(hub, "good", &error), 0);
    assert_int_equal(ph_module_load(node, path_of("good"), &error), PH_EEXISTS);
    real_end(hub, node);
}

/* A name is taken once; the name of a built-in module, too. */
static void taken_names_are_refused(void **state)
{
    (void)state;
    struct ph_node *node = node_without_directory();
    struct ph_error error = {0};
    assert_int_equal(ph_module_load(node, path_of("good"), &error), 0);
    assert_int_equal(ph_module_load(node, path_of("good"), &error), PH_EEXISTS);
    assert_non_null(strstr(error.text, "a module named good is known already"));
    assert_int_equal(ph_module_load(node, path_of("named_counter"), &error), PH_EEXISTS);
    ph_node_destroy(node);
}

/* A node that cannot load one more module says so before a child is stopped to move there. */
static void full_table_is_found_without_loading(void **state)
{
    (void)state;
    static struct ph_module copies[256];
    static char names[256][8];
    struct ph_modules *modules = ph_modules_create(NULL);
    struct ph_error error = {0};
    assert_int_equal(ph_modules_have(modules, "good", &error), 0);
    int rc = 0;
    for (size_t i = 0; i < PH_COUNT_OF(copies) && rc == 0; i++) {
        snprintf(names[i], sizeof names[i], "m%zu", i);
        copies[i] = ph_module_echo;
        copies[i].name = names[i];
        rc = ph_modules_add(modules, &copies[i], NULL);
    }
    assert_int_equal(rc, PH_ELIMIT);
    assert_int_equal(ph_modules_have(modules, "m0", &error), 1);
    assert_int_equal(ph_modules_have(modules, "good", &error), PH_ELIMIT);
    assert_string_equal(error.text, "good: 256 modules are loaded already");
    ph_modules_destroy(modules);
}

struct fault {
    const char *file;
    int code;
    const char *said;
};

static void load_faulty(struct ph_node *node, const struct fault *fault)
{
    struct ph_error error = {0};
    int rc = ph_module_load(node, path_of(fault->file), &error);
    if (rc != fault->code || !strstr(error.text, fault->said))
        fail_msg("%s: %d '%s'", fault->file, rc, error.text);
    if (!strstr(error.text, fault->file))
        fail_msg("%s: the error does not name the file: '%s'", fault->file, error.text);
}

/* A shared object that is no module of ours is refused with an error that names it and says what is
 * wrong; the node goes on. */
static void faulty_modules_are_refused(void **state)
{
    (void)state;
    static const struct fault faults[] = {
        {"wrong_abi", PH_EABI, "built for module ABI 99 of"},
        {"wrong_size", PH_EABI, "of 8 bytes, this prochub has ABI 2 of"},
        {"no_symbol", PH_EABI, "exports no `prochub_module`"},
        {"slash_name", PH_EREFUSED, "its name is not 1 to 64 characters"},
        {"no_name", PH_EREFUSED, "its name is not 1 to 64 characters"},
        {"no_init", PH_EREFUSED, "module variant lacks init or handle"},
        {"no_handle", PH_EREFUSED, "module variant lacks init or handle"},
        {"not_there", PH_ENOTFOUND, "no such module file"},
        {"../../engine/libph_engine.a", PH_ENOTFOUND, "no such module file"},
    };
    struct ph_node *node = node_without_directory();
    for (size_t i = 0; i < PH_COUNT_OF(faults); i++)
        load_faulty(node, &faults[i]);
    struct ph_hub *hub = real_hub(node, "h", "");
    real_start(hub, "c", real_spec("module=counter"));
    real_end(hub, node);
}

/* A file that is no shared object at all is an error, not a crash; neither is a directory. */
static void files_that_are_no_objects_are_refused(void **state)
{
    (void)state;
    struct ph_node *node = node_without_directory();
    struct ph_error error = {0};
    FILE *file = fopen("noise.so", "wb");
    assert_non_null(file);
    for (int i = 0; i < 10000; i++)
        fputc(i * 7 % 251, file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(ph_module_load(node, "noise.so", &error), PH_EFAILED);
    assert_non_null(strstr(error.text, "noise.so: not a shared object"));
    assert_int_equal(ph_module_load(node, "./noise.so", &error), PH_EFAILED);
    assert_int_equal(ph_module_load(node, ".", &error), PH_EFAILED);
    assert_int_not_equal(ph_module_load(node, "", &error), 0);
    ph_node_destroy(node);
}

/* The error of a faulty module in the directory reaches who starts a child of it. */
static void start_tells_why_a_module_is_refused(void **state)
{
    (void)state;
    struct ph_node *node = real_node(1);
    struct ph_hub *hub = real_hub(node, "h", "");
    struct ph_error error = {0};
    assert_int_equal(try_start(hub, "wrong_abi", &error), PH_EABI);
    assert_non_null(strstr(error.text, "compile it again"));
    assert_int_equal(ph_count(hub), 0);
    real_end(hub, node);
}

/* A module's file must hold the module of its name: what is found by name is not something else. */
static void file_with_a_module_of_another_name_is_not_found(void **state)
{
    (void)state;
    struct ph_node *node = real_node(1);
    struct ph_hub *hub = real_hub(node, "h", "");
    struct ph_error error = {0};
    assert_int_equal(try_start(hub, "other_name", &error), PH_ENOTFOUND);
    assert_non_null(strstr(error.text, "no module named 'other_name'"));
    assert_int_equal(try_start(hub, "absent", &error), PH_ENOTFOUND);
    assert_non_null(strstr(error.text, "no absent.so with that module in "));
    real_end(hub, node);
}

struct census {
    const char *name;
    unsigned count;
};

static int count_object(struct dl_phdr_info *object, size_t size, void *arg)
{
    struct census *census = arg;
    (void)size;
    census->count += strstr(object->dlpi_name, census->name) != NULL;
    return 0;
}

/* How many objects of this process have that in their path? */
static unsigned mapped(const char *name)
{
    struct census census = {.name = name};
    dl_iterate_phdr(count_object, &census);
    return census.count;
}

/* As `cp` does: a file that exists is written into. */
static void copy_module(const char *name, const char *to)
{
    FILE *in = fopen(path_of(name), "rb"), *out = fopen(to, "wb");
    assert_non_null(in);
    assert_non_null(out);
    for (int byte; (byte = fgetc(in)) != EOF;)
        fputc(byte, out);
    assert_int_equal(fclose(in), 0);
    assert_int_equal(fclose(out), 0);
}

static int look_at(const char *module, const char *directory)
{
    char words[128];
    snprintf(words, sizeof words, "module=%s", module);
    struct ph_spec *spec = real_spec(words);
    int rc = ph_module_look(spec, directory, NULL);
    ph_spec_put(spec);
    return rc;
}

/* A thread runs in the code of these objects, whether they were looked at or refused. The node
 * opens them on threads of its own, whose names the new one must not inherit. */
static void object_with_a_thread_stays_mapped(void **state)
{
    (void)state;
    prctl(PR_SET_NAME, "ph-test");
    struct ph_node *node = node_without_directory();
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(look_at("threaded", PH_TEST_MODULES_DIR), 0);
        assert_int_equal(mapped("/threaded.so"), 1);
        assert_int_equal(ph_module_load(node, path_of("threaded_abi"), NULL), PH_EABI);
        assert_int_equal(mapped("/threaded_abi.so"), 1);
    }
    assert_int_equal(look_at("linked", PH_TEST_MODULES_DIR), 0);
    assert_int_equal(mapped("/threaded_library.so"), 1);
    assert_int_equal(ph_module_load(node, path_of("threaded"), NULL), 0);
    assert_int_equal(mapped("/threaded.so"), 1);
    ph_node_destroy(node);
}

/* It is unmapped, although it has a constructor, so that `cp` may write into it. */
static void refused_file_without_a_thread_can_be_overwritten(void **state)
{
    (void)state;
    struct ph_node *node = node_without_directory();
    copy_module("wrong_abi", "plain.so");
    assert_int_equal(ph_module_load(node, "plain.so", NULL), PH_EABI);
    assert_int_equal(mapped("/plain.so"), 0);
    copy_module("good", "plain.so");
    assert_int_equal(ph_module_load(node, "plain.so", NULL), 0);
    ph_node_destroy(node);
}

/* Otherwise a copy such as NAME-old.so would take the name from NAME.so for good. */
static void file_of_another_name_adds_no_module(void **state)
{
    (void)state;
    struct ph_modules *modules = ph_modules_create(PH_TEST_MODULES_DIR);
    const struct ph_module *module;
    assert_int_equal(ph_modules_find(modules, "other_name", &module, NULL), PH_ENOTFOUND);
    assert_int_equal(ph_modules_have(modules, "variant", NULL), 0);
    ph_modules_destroy(modules);
}

static void *look_often(void *failures)
{
    for (unsigned i = 0; i < 100; i++)
        *(unsigned *)failures += look_at("note", PH_TEST_MODULES_DIR) != 0;
    return NULL;
}

/* As the workers do that start the first children of a module. One gets the object that another
 * has opened, and ThreadSanitizer must see that they are ordered. */
static void threads_open_one_file_at_once(void **state)
{
    (void)state;
    pthread_t threads[4];
    unsigned failures[PH_COUNT_OF(threads)] = {0};
    for (size_t i = 0; i < PH_COUNT_OF(threads); i++)
        assert_int_equal(pthread_create(&threads[i], NULL, look_often, &failures[i]), 0);
    for (size_t i = 0; i < PH_COUNT_OF(threads); i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    for (size_t i = 0; i < PH_COUNT_OF(threads); i++)
        assert_int_equal(failures[i], 0);
    assert_int_equal(mapped("/note.so"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(loaded_module_makes_children),
        cmocka_unit_test(module_of_the_directory_is_found_by_name),
        cmocka_unit_test(taken_names_are_refused),
        cmocka_unit_test(full_table_is_found_without_loading),
        cmocka_unit_test(faulty_modules_are_refused),
        cmocka_unit_test(files_that_are_no_objects_are_refused),
        cmocka_unit_test(start_tells_why_a_module_is_refused),
        cmocka_unit_test(file_with_a_module_of_another_name_is_not_found),
        cmocka_unit_test(object_with_a_thread_stays_mapped),
        cmocka_unit_test(refused_file_without_a_thread_can_be_overwritten),
        cmocka_unit_test(file_of_another_name_adds_no_module),
        cmocka_unit_test(threads_open_one_file_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
