#include "bench/machine.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "engine/prochub.h"

static void put_text(struct ph_text *out, const char *key, const char *line)
{
    ph_text_printf(out, "\"%s\":", key);
    ph_text_json(out, line, strcspn(line, "\n"));
    ph_text_put(out, ",");
}

static void put_processor(struct ph_text *out)
{
    char line[256];
    const char *colon = NULL;
    FILE *file = fopen("/proc/cpuinfo", "re");
    while (file && !colon && fgets(line, sizeof line, file))
        colon = strncmp(line, "model name", strlen("model name")) == 0 ? strstr(line, ": ") : NULL;
    if (file)
        fclose(file);
    put_text(out, "cpu", colon ? colon + 2 : "unknown");
}

void ph_bench_put_machine(struct ph_rows *rows)
{
    struct ph_text out = PH_TEXT_INIT;
    struct utsname kernel = {0};
    cpu_set_t cores = {0};
    double load = 0;
    uname(&kernel);
    sched_getaffinity(0, sizeof cores, &cores);
    getloadavg(&load, 1);
    ph_text_put(&out, "{");
    put_processor(&out);
    put_text(&out, "kernel", kernel.release);
    put_text(&out, "compiler", __VERSION__);
    put_text(&out, "prochub", PH_VERSION);
    ph_text_printf(&out, "\"cores\":%d,\"memory_bytes\":%lld,\"load\":%.2f}", CPU_COUNT(&cores),
                   (long long)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE), load);
    ph_rows_str(rows, out.data);
    ph_text_fini(&out);
}
