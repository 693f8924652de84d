/* The load of the machine, from files like the kernel's. */
#include "engine/node/load.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

/* NULL removes the file. */
static void put_file(const char *dir, const char *name, const char *text)
{
    char path[64];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    if (!text) {
        assert_int_equal(unlink(path), 0);
        return;
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

/* Idle time, waits for disks and the time of guests are not busy; the reader does not count. */
static void figures_are_read_from_both_files(void **state)
{
    (void)state;
    char dir[] = "load-XXXXXX";
    struct ph_machine_load load;
    assert_non_null(mkdtemp(dir));
    put_file(dir, "stat",
             "cpu  1 2 4 100 200 8 16 32 1000 1000\ncpu0 1 2\ncpu1 3 4\nctxt 5\nprocs_running 4\n");
    put_file(dir, "meminfo", "MemTotal:   800 kB\nMemFree: 1 kB\nMemAvailable:   600 kB\n");
    ph_load_measure(dir, &load);
    const struct ph_machine_load wanted = {63, 363, 3, 2, 600, 800};
    assert_memory_equal(&load, &wanted, sizeof load);
    put_file(dir, "stat", NULL);
    put_file(dir, "meminfo", NULL);
    ph_load_measure(dir, &load);
    assert_int_equal(load.all_ticks + load.runnable + load.memory_kib, 0);
    assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(figures_are_read_from_both_files)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
