#include "tui/program/demo.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/thread.h"
#include "tui/program/setup.h"

enum { OTHERS = 2, BEAT_MS = 100, BEATS = 300, CARTS = 120, HOT_CARTS = 12 };

/* Moves are slowed down, so that one can watch a drain. */
static const char HUB[] = "shop:migration=hot,move.rate=10";

/* The catalog is just large enough to be copied while it runs (hot.precopy). */
static const char OPENING[] =
    "wait nodes = 3 ; wait settled = true\n"
    "start cart-[1..120] module=counter tags=shop\n"
    "start pay-[1..6] module=crash tags=shop max_restarts=100\n"
    "start catalog module=blob args=4M tags=store\n"
    "start api-[1..3] tags=front shutdown=1s -- sh -c 'n=$$; while :; do n=$((n * 75 % 65537)); "
    "echo \"GET /cart/$((n % 120)) 200 $((n % 40 + 3)) ms\"; sleep 0.$((n % 7 + 3)); done'\n"
    "start indexer tags=store shutdown=1s -- sh -c 'while :; do seq 200000 | sort -r | cksum | "
    "sed \"s/^/index written: /\"; sleep 1; done'\n"
    "start web tags=front shutdown=1s max_restarts=2 backoff=20ms wait=no -- sh -c 'test $1 -ge "
    "1024 || "
    "{ echo \"port $1 needs root, try 8080\"; exit 1; }; echo \"ready\"; exec sleep 1d' web 80\n";

/* What happens in each round of BEATS beats. */
static const struct {
    unsigned beat;
    const char *script;
} scenes[] = {
    {1, "migrate catalog cart-[1..9] to n2 wait=no"},
    {5, "send pay-1 crash"},
    {40, "lock name=deploy reason=rollout for=4s ; restart api-* at_a_time=1 wait=no"},
    {110, "send pay-4 crash"},
    {150, "migrate catalog to n3 wait=no ; unpin cart-[1..9] wait=no"},
    {230, "signal api-2 KILL"},
};

struct ph_demo {
    struct ph_node *others[OTHERS];
    struct ph_sink silence;
    struct ph_run run;
    struct ph_waiter *waiter;
    pthread_t thread;
    bool plays;
};

/* The operator may stop any child or drain any node, so the errors of the script mean nothing. */
static int ignore(struct ph_sink *sink, const char *bytes, size_t length)
{
    (void)sink, (void)bytes, (void)length;
    return 0;
}

/* The traffic swells and ebbs twice in a round. */
static void write_beat(unsigned beat, struct ph_prng *prng, struct ph_text *script)
{
    unsigned phase = beat % (BEATS / 2),
             load = 2 + (phase < BEATS / 4 ? phase : BEATS / 2 - phase) / 12;
    for (unsigned i = 0; i < 8 * load; i++)
        ph_text_printf(script, "send cart-%u inc\n",
                       1 + (unsigned)(ph_prng_next(prng) % (i % 2 ? CARTS : HOT_CARTS)));
    for (uint64_t i = ph_prng_next(prng) % load; i > 0; i--)
        ph_text_printf(script, "dispatch order_placed payload=cart-%u to=local\n",
                       1 + (unsigned)(ph_prng_next(prng) % CARTS));
    for (size_t i = 0; i < PH_COUNT_OF(scenes); i++)
        if (scenes[i].beat == beat)
            ph_text_printf(script, "%s\n", scenes[i].script);
}

static void *play(void *arg)
{
    struct ph_demo *demo = arg;
    struct ph_text script = PH_TEXT_INIT;
    struct ph_prng prng;
    unsigned beat = 0;
    ph_prng_init(&prng, 1);
    ph_text_put(&script, OPENING);
    do {
        ph_run_text(&demo->run, "demo", script.data, script.length);
        ph_text_clear(&script);
        write_beat(beat++ % BEATS, &prng, &script);
    } while (ph_waiter_sleep(demo->waiter, ph_now_ms() + BEAT_MS) != PH_ECANCELED);
    ph_text_fini(&script);
    return NULL;
}

static int start_other(struct ph_program *program, struct ph_node **other, const char *name,
                       struct ph_error *error)
{
    const struct ph_node_config config = {
        .name = name,
        .keeper_path = ph_settings_get(&program->options->settings, PH_SETTING_KEEPER),
        .workers = 1,
        .heartbeat_ms = program->node->heartbeat_ms,
    };
    const struct ph_listen_options links = {
        .listen = "tcp://127.0.0.1:*", .join = program->node->listen, .cluster = "demo"};
    int rc = ph_node_create(&config, other, error);
    rc = rc ? rc : ph_node_listen(*other, &links, error);
    return rc ? rc : ph_setup_hub(*other, NULL, HUB, error);
}

static int start_play(struct ph_program *program, struct ph_demo *demo, struct ph_error *error)
{
    int rc = ph_program_open_client(program, &demo->run.client, error);
    rc = rc ? rc : ph_thread_start(&demo->thread, "ph-demo", play, demo, 0);
    demo->plays = rc == 0;
    return rc;
}

/* Without children the nodes have nothing to hand over to each other, and end at once. */
static void stop_children(struct ph_program *program, struct ph_demo *demo)
{
    static const char script[] = "stop all timeout=5s";
    struct ph_error ignored;
    if (ph_program_open_client(program, &demo->run.client, &ignored) < 0)
        return;
    ph_run_reset(&demo->run);
    ph_run_text(&demo->run, "demo", script, strlen(script));
    demo->run.client->close(demo->run.client);
}

int ph_demo_prepare(struct ph_options *options, struct ph_error *error)
{
    static const struct {
        enum ph_setting_key key;
        const char *value;
    } settings[] = {
        {PH_SETTING_NAME, "n1"},      {PH_SETTING_LISTEN, "tcp://127.0.0.1:*"},
        {PH_SETTING_CLUSTER, "demo"}, {PH_SETTING_HEARTBEAT, "100ms"},
        {PH_SETTING_STATE, NULL},     {PH_SETTING_JOIN, NULL},
        {PH_SETTING_BEACON, NULL},    {PH_SETTING_KEYS, NULL},
        {PH_SETTING_ADVERTISE, NULL}, {PH_SETTING_STATE_COPY, NULL},
    };
    int rc = 0;
    if (options->mode == PH_MODE_ATTACH || options->config || options->hub_count)
        return ph_error_set(error, PH_EUSAGE,
                            "--demo has its own nodes and hub: not with attach, -c or --hub");
    for (size_t i = 0; i < PH_COUNT_OF(settings) && rc == 0; i++) {
        const char *name = ph_setting_name(settings[i].key);
        if (ph_settings_get(&options->settings, settings[i].key))
            rc = ph_error_set(error, PH_EUSAGE, "--demo sets its nodes up itself: not with --%s",
                              name);
        else if (settings[i].value)
            rc = ph_settings_set(&options->settings, name, settings[i].value, "option", error);
    }
    options->hubs[options->hub_count++] = HUB;
    return rc;
}

int ph_demo_start(struct ph_program *program, struct ph_error *error)
{
    static const char *const names[OTHERS] = {"n2", "n3"};
    struct ph_demo *demo = program->demo = ph_alloc(sizeof *demo);
    int rc = 0;
    demo->silence = ph_text_sink(NULL).sink; /* it drops the notes */
    demo->silence.data = ignore;
    demo->waiter = ph_waiter_create();
    ph_run_init(&demo->run, NULL, &demo->silence, PH_FORM_TSV, true);
    for (size_t i = 0; i < OTHERS && rc == 0; i++)
        rc = start_other(program, &demo->others[i], names[i], error);
    rc = rc ? rc : start_play(program, demo, error);
    return rc && !error->text[0] ? ph_error_set(error, rc, "--demo: %s", ph_error_text(rc)) : rc;
}

void ph_demo_stop(struct ph_program *program)
{
    struct ph_demo *demo = program->demo;
    if (!demo)
        return;
    if (demo->plays) {
        ph_waiter_cancel(demo->waiter);
        ph_run_cancel(&demo->run);
        pthread_join(demo->thread, NULL);
    }
    if (demo->run.client)
        demo->run.client->close(demo->run.client);
    stop_children(program, demo);
    for (size_t i = 0; i < OTHERS; i++)
        ph_node_destroy(demo->others[i]);
    ph_run_fini(&demo->run);
    ph_waiter_destroy(demo->waiter);
    ph_free(demo);
}
