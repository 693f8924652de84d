/* The lines of proc_stat(5) and proc_meminfo(5) that the balancer needs. */
#include "engine/node/load.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The places in the line `cpu`. Those behind them repeat the time of guests. */
enum { TICKS_IDLE = 3, TICKS_IOWAIT = 4, TICKS = 8 };

/* What follows the word at the start of the line, or NULL. */
static char *behind(char *line, const char *word)
{
    return strncmp(line, word, strlen(word)) == 0 ? line + strlen(word) : NULL;
}

static void take_ticks(char *at, struct ph_machine_load *load)
{
    for (unsigned place = 0; place < TICKS; place++) {
        uint64_t ticks = strtoull(at, &at, 10);
        load->all_ticks += ticks;
        load->busy_ticks += place == TICKS_IDLE || place == TICKS_IOWAIT ? 0 : ticks;
    }
}

static void take_line(char *line, struct ph_machine_load *load)
{
    char *at;
    if ((at = behind(line, "cpu ")))
        take_ticks(at, load);
    else if ((at = behind(line, "cpu")))
        load->processors += isdigit((unsigned char)*at) != 0;
    else if ((at = behind(line, "procs_running ")))
        load->runnable = strtoull(at, NULL, 10);
    else if ((at = behind(line, "MemTotal:")))
        load->memory_kib = strtoull(at, NULL, 10);
    else if ((at = behind(line, "MemAvailable:")))
        load->available_kib = strtoull(at, NULL, 10);
}

static void take_file(const char *proc, const char *name, struct ph_machine_load *load)
{
    char path[PATH_MAX], line[256]; /* the rest of a longer line has only digits */
    snprintf(path, sizeof path, "%s/%s", proc, name);
    FILE *file = fopen(path, "re");
    if (!file)
        return;
    while (fgets(line, sizeof line, file))
        take_line(line, load);
    fclose(file);
}

void ph_load_measure(const char *proc, struct ph_machine_load *load)
{
    *load = (struct ph_machine_load){0};
    take_file(proc, "stat", load);
    take_file(proc, "meminfo", load);
    load->runnable -= load->runnable > 0; /* the thread that reads */
}
