/* Runs hook handlers. Each request is a task, which refers to its host until it has answered, so
 * that the hub still exists then. */
#include "engine/node/hook_runner.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/waiter.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "engine/spec/spec.h"

/* A batch gets no further call after this time. So the last one has nearly all of its time limit,
 * and a slow handler keeps neither a worker nor its results for long. */
enum { BATCH_NS = 1000000 };

struct call {
    size_t fields; /* position in the task's `texts` */
    uint64_t now_ms;
    struct ph_spec *alter; /* before the call the hub's spec, then the handler's copy */
};

/* Calls in progress. */
struct ph_hook_task {
    struct ph_actor actor; /* for a C function: the actor that runs it */
    /* The host to answer, which the task refers to; NULL: the hub does not wait for the executable
     * any more. */
    _Atomic(struct ph_host *) host;
    /* One reference of the call; for an executable also one of the hub, which ends with
     * `unhook`. */
    atomic_uint refs;
    uint64_t handler;
    char name[PH_NAME_MAX + 1];
    ph_hook_fn function;
    void *arg;
    uint64_t started_ms;
    int code; /* result of the last call of the C function */
    struct ph_text texts;
    struct ph_text json, head; /* of the last call that has begun; its members up to the time */
    uint32_t begun, count;
    struct call calls[];
};

/* The time is costly to write, and most calls of a batch share it. */
static void write_head(struct ph_hook_task *task, uint64_t now_ms)
{
    struct ph_text *head = &task->head;
    ph_text_clear(head);
    ph_text_put(head, "{\"t\":\"hook\",\"hook\":");
    ph_text_json(head, task->name, strlen(task->name));
    ph_text_put(head, ",\"time\":\"");
    ph_text_time(head, ph_wall_of(now_ms));
    ph_text_put(head, "\"");
}

/* Describes the event as a JSON object: the members that every call has, then those of the hook.
 * A hook whose members begin with `node` means another node by it, and this one is not named. */
static void write_json(struct ph_hook_task *task, const struct ph_host *host,
                       const struct call *call)
{
    struct ph_text *json = &task->json;
    const char *fields = task->texts.data + call->fields;
    if (call == task->calls || call->now_ms != call[-1].now_ms)
        write_head(task, call->now_ms);
    ph_text_clear(json);
    ph_text_append(json, task->head.data, task->head.length);
    if (strncmp(fields, "\"node\":", strlen("\"node\":")) != 0) {
        ph_text_put(json, ",\"node\":");
        ph_text_json(json, host->node->name, strlen(host->node->name));
    }
    ph_text_put(json, ",\"hub\":");
    ph_text_json(json, host->hub.name, strlen(host->hub.name));
    ph_text_put(json, fields[0] ? "," : "");
    ph_text_put(json, fields);
    ph_text_put(json, "}");
}

/* Prepares what the handler gets for the next call. */
static struct ph_hook_call begin_call(struct ph_hook_task *task, const struct ph_host *host)
{
    struct call *call = &task->calls[task->begun++];
    struct ph_spec *shared = call->alter;
    write_json(task, host, call);
    call->alter = shared ? ph_spec_copy(shared) : NULL;
    ph_spec_put(shared);
    return (struct ph_hook_call){.hook = task->name, .json = task->json.data, .alter = call->alter};
}

static void put(struct ph_hook_task *task)
{
    /* acq_rel: the thread that frees the task must see everything that the other one did with
     * it. */
    if (atomic_fetch_sub_explicit(&task->refs, 1, memory_order_acq_rel) == 1)
        ph_free(task);
}

/* Takes the task's reference to the host. Both the end of the call and `unhook` try that, and only
 * one gets it. Relaxed: the field does not change otherwise. */
static struct ph_host *take_host(struct ph_hook_task *task)
{
    return atomic_exchange_explicit(&task->host, NULL, memory_order_relaxed);
}

/* Moves the altered specs into the answer. */
static void hand_specs(struct ph_hook_task *task, struct ph_event *answer)
{
    uint32_t earlier = task->begun - 1;
    if (earlier)
        answer->hook_done.earlier_specs = ph_alloc(earlier * sizeof(struct ph_spec *));
    for (uint32_t i = 0; i <= earlier; i++) {
        *(i < earlier ? &answer->hook_done.earlier_specs[i] : &answer->hook_done.spec) =
            task->calls[i].alter;
        task->calls[i].alter = NULL;
    }
}

/* Ends the task with the result of its last call, and answers the hub if it waits. */
static void finish(struct ph_hook_task *task, int code, const char *why)
{
    struct ph_host *host = take_host(task);
    if (host) {
        struct ph_event *event = ph_event_create(PH_EVENT_HOOK_DONE);
        event->hook_done.handler = task->handler;
        event->hook_done.code = code;
        event->hook_done.text = why ? ph_copy_text(why, strlen(why)) : NULL;
        event->hook_done.earlier = task->begun - 1;
        event->hook_done.elapsed_ms = ph_now_ms() - task->started_ms;
        if (task->calls[0].alter)
            hand_specs(task, event);
        ph_host_post_system(host, event);
        ph_host_put(host);
    }
    for (uint32_t i = 0; i < task->count; i++)
        ph_spec_put(task->calls[i].alter);
    ph_text_fini(&task->texts);
    ph_text_fini(&task->json);
    ph_text_fini(&task->head);
    put(task);
}

void ph_hookrun_let_go(void *context, struct ph_hook_task *task)
{
    struct ph_host *host = take_host(task);
    (void)context;
    if (host)
        ph_host_put(host);
    put(task);
}

/* ---- C functions --------------------------------------------------------------------------- */

static bool run_function(struct ph_actor *actor)
{
    struct ph_hook_task *task = ph_container_of(actor, struct ph_hook_task, actor);
    /* Relaxed: `unhook` is never called for a C function. */
    struct ph_host *host = atomic_load_explicit(&task->host, memory_order_relaxed);
    uint64_t until_ns = ph_now_ns() + BATCH_NS;
    do {
        const struct ph_hook_call call = begin_call(task, host);
        task->code = task->function(task->arg, &call);
    } while (task->code == 0 && task->begun < task->count && ph_now_ns() < until_ns);
    ph_sched_kill(host->node->sched, actor); /* it runs only once; finish_function follows */
    return false;
}

static void finish_function(struct ph_actor *actor)
{
    struct ph_hook_task *task = ph_container_of(actor, struct ph_hook_task, actor);
    int rc = task->code;
    char why[128];
    snprintf(why, sizeof why, "returned %d (%s)", rc, rc < 0 ? ph_error_text(rc) : "not a code");
    finish(task, rc > 0 ? PH_EFAILED : rc, rc ? why : NULL);
}

static const struct ph_actor_class function_class = {
    .lane = PH_LANE_USER,
    .run = run_function,
    .dead = finish_function,
};

/* ---- Executables --------------------------------------------------------------------------- */

/* Applies the lines KEY=VALUE that the executable of an alter hook has printed. */
static int apply_lines(struct ph_spec *spec, const char *output, size_t length,
                       struct ph_error *error)
{
    char *text = ph_copy_text(output, length);
    int rc = 0;
    char *rest = text;
    for (char *line = strsep(&rest, "\n"); line && rc == 0; line = strsep(&rest, "\n")) {
        char *equals = strchr(line, '=');
        if (!line[0])
            continue;
        if (equals)
            *equals = 0;
        rc = equals ? ph_spec_set(spec, line, equals + 1, error)
                    : ph_error_set(error, PH_EUSAGE, "printed '%.80s': use KEY=VALUE lines", line);
    }
    ph_free(text);
    return rc;
}

static void executable_done(void *arg, const struct ph_run_result *result)
{
    struct ph_hook_task *task = arg;
    struct ph_spec *alter = task->calls[0].alter;
    struct ph_error error = {0};
    struct ph_text why = PH_TEXT_INIT;
    bool good = result->exit.how == PH_EXIT_CODE && result->exit.value == 0;
    if (result->timed_out)
        ph_text_put(&why, "killed: its time limit passed");
    else if (!good)
        ph_exit_describe(&result->exit, &why);
    else if (alter && apply_lines(alter, result->output, result->output_length, &error))
        ph_text_put(&why, error.text);
    finish(task, why.length ? PH_EFAILED : 0, why.length ? ph_text_str(&why) : NULL);
    ph_text_fini(&why);
}

static struct ph_hook_task *create_task(struct ph_host *host, const struct ph_hook_request *request)
{
    struct ph_hook_task *task = ph_alloc(sizeof *task + request->count * sizeof *task->calls);
    ph_host_get(host);
    atomic_init(&task->host, host);
    atomic_init(&task->refs, request->function ? 1 : 2);
    task->handler = request->handler;
    task->function = request->function;
    task->arg = request->arg;
    task->started_ms = ph_now_ms();
    memcpy(task->name, request->hook, strnlen(request->hook, PH_NAME_MAX));
    for (const struct ph_hook_item *item = request->items; task->count < request->count; item++) {
        task->calls[task->count++] = (struct call){
            .fields = task->texts.length,
            .now_ms = item->now_ms,
            .alter = item->alter ? ph_spec_get(item->alter) : NULL,
        };
        ph_text_append(&task->texts, item->fields, strlen(item->fields) + 1);
    }
    return task;
}

void ph_hookrun(void *context, const struct ph_hook_request *request)
{
    struct ph_host *host = context;
    struct ph_hook_task *task = create_task(host, request);
    if (request->function) {
        ph_actor_init(&task->actor, &function_class);
        ph_sched_wake(host->node->sched, &task->actor);
    } else {
        const char *json = begin_call(task, host).json;
        *request->task = task;
        ph_monitor_run_any(host->node->monitor,
                           &(struct ph_run_request){.path = request->exec,
                                                    .input = json,
                                                    .length = strlen(json),
                                                    .timeout_ms = request->timeout_ms,
                                                    .done = executable_done,
                                                    .arg = task});
    }
}
