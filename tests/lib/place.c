#include "tests/lib/place.h"

#include <dirent.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "tests/lib/eventually.h"

static void told_down(struct place *place, struct ph_child_report *report)
{
    static const struct ph_exit fine = {.how = PH_EXIT_CODE};
    struct ph_text *state = report->state.data && !report->exit ? &place->saved : &place->unused;
    place->downs++;
    place->down_instance = report->instance;
    place->exit = report->exit ? *report->exit : fine;
    place->saves += state == &place->saved;
    ph_text_fini(state);
    *state = ph_text_take(&report->state);
    if (place->destroy_when_down)
        ph_process_destroy_any(place->process);
}

static void told(struct ph_child *child, struct ph_child_report *report)
{
    struct place *place = ph_container_of(child->host, struct place, host);
    pthread_mutex_lock(&place->lock);
    switch (report->type) {
    case PH_REPORT_UP:
        place->ups++;
        place->up_instance = report->instance;
        break;
    case PH_REPORT_DOWN:
        told_down(place, report);
        break;
    case PH_REPORT_SAVE_FAILED:
        place->not_saved++;
        snprintf(place->why_not_saved, sizeof place->why_not_saved, "%s", report->exit->text);
        break;
    case PH_REPORT_STANDBY:
        place->stood_by++;
        break;
    case PH_REPORT_NOTE:
        place->notes++;
        snprintf(place->note_type, sizeof place->note_type, "%s", report->note);
        snprintf(place->note_text, sizeof place->note_text, "%s", report->text);
        break;
    case PH_REPORT_ASKS_TIME:
        place->more_ms = report->more_ms;
        break;
    case PH_REPORT_ENDING:
    case PH_REPORT_CONSENTS:
    case PH_REPORT_COPIED:
    case PH_REPORT_SNAPSHOT:
    case PH_REPORT_MERGED:
        break;
    }
    pthread_mutex_unlock(&place->lock);
}

/* ---- Helpers --------------------------------------------------------------------------------- */

void place_init_leased(struct place *place, struct fixture *fixture, uint32_t lease)
{
    *place = (struct place){0};
    pthread_mutex_init(&place->lock, NULL);
    place->host =
        (struct ph_child_host){.monitor = fixture->monitor, .lease_number = lease, .report = told};
    place->child.host = &place->host;
    atomic_init(&place->child.epoch, 7);
    memcpy(place->child.id, "it", 3);
    place->process = ph_process_create(&place->child);
}

void place_init(struct place *place, struct fixture *fixture)
{
    place_init_leased(place, fixture, 0);
}

struct place place_snapshot(struct place *place)
{
    pthread_mutex_lock(&place->lock);
    struct place copy = *place;
    pthread_mutex_unlock(&place->lock);
    return copy;
}

/* "KEY=VALUE" words, then "--" and the program's. */
void place_launch(struct place *place, const char *const *words)
{
    struct ph_error error = {0};
    struct ph_spec *spec = ph_spec_create();
    spec->configured = place->configured;
    for (; strcmp(*words, "--") != 0; words++) {
        char key[64];
        const char *equals = strchr(*words, '=');
        snprintf(key, sizeof key, "%.*s", (int)(equals - *words), *words);
        if (ph_spec_set(spec, key, equals + 1, &error) != 0)
            fail_msg("%s", error.text);
    }
    for (words++; *words; words++) {
        if (ph_spec_add_arg(spec, *words, &error) != 0)
            fail_msg("%s", error.text);
    }
    place->instance++;
    atomic_store(&place->child.spec, spec);
    ph_process_order_any(place->process,
                         &(struct ph_order){.type = PH_ORDER_START, .instance = place->instance});
    ph_spec_put(spec);
}

void place_order(struct place *place, enum ph_order_type type)
{
    ph_process_order_any(place->process, &(struct ph_order){.type = type});
}

void place_signal(struct place *place, int signal_number)
{
    ph_process_order_any(place->process, &(struct ph_order){.type = PH_ORDER_SIGNAL,
                                                            .signal_number = signal_number});
}

void place_load(struct place *place, struct ph_text *state)
{
    ph_process_order_any(place->process,
                         &(struct ph_order){.type = PH_ORDER_LOAD, .text = ph_text_take(state)});
}

bool place_is_up(void *arg)
{
    struct place now = place_snapshot(arg);
    return now.up_instance == now.instance;
}

bool place_is_down(void *arg)
{
    struct place now = place_snapshot(arg);
    return now.down_instance == now.instance;
}

bool place_has_note(void *arg)
{
    return place_snapshot(arg).notes > 0;
}

struct place place_await_down(struct place *place)
{
    assert_true(eventually(place_is_down, place, SOON_MS));
    struct place now = place_snapshot(place);
    assert_int_equal(now.downs, now.instance); /* never more than one for an instance */
    return now;
}

void place_await_up(struct place *place)
{
    assert_true(eventually(place_is_up, place, SOON_MS));
}

int place_pid(const struct place *place)
{
    struct ph_process_info info;
    ph_process_inspect_any(place->process, &info);
    return info.pid;
}

void place_destroy(struct place *place)
{
    ph_process_destroy_any(place->process);
    ph_text_fini(&place->saved);
    ph_text_fini(&place->unused);
}

struct place place_end(struct place *place)
{
    place_order(place, PH_ORDER_KILL);
    struct place now = place_await_down(place);
    place_destroy(place);
    return now;
}

/* Not there, or only waiting to be reaped by someone else. */
bool pid_is_gone(void *arg)
{
    char path[64], text[256] = "";
    int pid = *(int *)arg;
    snprintf(path, sizeof path, "/proc/%d/stat", pid);
    FILE *file = fopen(path, "re");
    if (!file)
        return true;
    size_t got = fread(text, 1, sizeof text - 1, file);
    fclose(file);
    const char *name_end = strrchr(text, ')');
    return got == 0 || !name_end || name_end[2] == 'Z' || name_end[2] == 'X';
}

/* The pids that victims wrote into the fixture's file. */
size_t fixture_read_pids(const struct fixture *fixture, int *pids, size_t max)
{
    size_t count = 0;
    FILE *file = fopen(fixture->file, "re");
    while (file && count < max && fscanf(file, "%d", &pids[count]) == 1)
        count++;
    if (file)
        fclose(file);
    return count;
}

struct wanted {
    const struct fixture *fixture;
    size_t count;
};

static bool pids_are_written(void *arg)
{
    const struct wanted *wanted = arg;
    int pids[64];
    return fixture_read_pids(wanted->fixture, pids, PH_COUNT_OF(pids)) >= wanted->count;
}

void fixture_await_pids(const struct fixture *fixture, int *pids, size_t count)
{
    struct wanted wanted = {.fixture = fixture, .count = count};
    assert_true(eventually(pids_are_written, &wanted, SOON_MS));
    assert_int_equal(fixture_read_pids(fixture, pids, count), count);
}

void lines_add(void *arg, const struct ph_log_line *line)
{
    struct lines *lines = arg;
    size_t used = strlen(lines->text);
    snprintf(lines->text + used, sizeof lines->text - used, "%.*s\n", (int)line->length,
             line->text);
    lines->count++;
    lines->errors += line->error;
}

struct lines place_output(const struct place *place)
{
    struct lines lines = {0};
    ph_process_log_any(place->process, 0, 0, lines_add, &lines);
    return lines;
}

struct lines place_news(struct place *place)
{
    struct lines lines = {0};
    place->news_from = ph_process_log_any(place->process, place->news_from, 0, lines_add, &lines);
    return lines;
}

size_t count_fds(void)
{
    size_t count = 0;
    DIR *dir = opendir("/proc/self/fd");
    while (readdir(dir))
        count++;
    closedir(dir);
    return count;
}

int keeper_pid(void)
{
    char path[96], name[64];
    int keeper = 0;
    snprintf(path, sizeof path, "/proc/%d/task", (int)getpid());
    DIR *tasks = opendir(path);
    for (struct dirent *task = readdir(tasks); task; task = readdir(tasks)) {
        snprintf(path, sizeof path, "/proc/self/task/%.20s/children", task->d_name);
        FILE *file = fopen(path, "re");
        int pid;
        while (file && fscanf(file, "%d", &pid) == 1) {
            snprintf(path, sizeof path, "/proc/%d/comm", pid);
            FILE *comm = fopen(path, "re");
            if (comm && fgets(name, sizeof name, comm) && !strcmp(name, "prochub-keeper\n"))
                keeper = pid;
            if (comm)
                fclose(comm);
        }
        if (file)
            fclose(file);
    }
    closedir(tasks);
    return keeper;
}

int fixture_set_up(void **state)
{
    struct ph_error error = {0};
    struct fixture *fixture = ph_alloc(sizeof *fixture);
    snprintf(fixture->dir, sizeof fixture->dir, "/tmp/ph-monitor-XXXXXX");
    if (!mkdtemp(fixture->dir))
        return -1;
    snprintf(fixture->file, sizeof fixture->file, "%s/pids", fixture->dir);
    ssize_t length = readlink("/proc/self/exe", fixture->self, sizeof fixture->self - 1);
    *state = fixture;
    return length < 0 ? -1 : ph_monitor_create(PH_KEEPER_PATH, false, &fixture->monitor, &error);
}

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *where)
{
    (void)status;
    (void)kind;
    (void)where;
    return remove(path);
}

int fixture_tear_down(void **state)
{
    struct fixture *fixture = *state;
    ph_monitor_destroy(fixture->monitor);
    (void)nftw(fixture->dir, remove_one, 8, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
    ph_free(fixture);
    return 0;
}
