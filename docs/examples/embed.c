/*
 * Joins a cluster, follows its events in a poll loop, and fetches a child with its state.
 *
 *     cc -o embed embed.c $(pkg-config --cflags --libs prochub)
 *     ./embed tcp://127.0.0.1:7601 visits
 */
#include <poll.h>
#include <prochub.h>
#include <stdio.h>

static bool print_event(void *arg, const struct ph_record *event)
{
    (void)arg;
    printf("event %llu (cause %llu): %s %s %s\n", (unsigned long long)event->seq,
           (unsigned long long)event->cause, event->type, event->id, event->text);
    return true;
}

static bool print_outcome(void *hub, const struct ph_op_outcome *outcome)
{
    struct ph_child_item *child = NULL;
    if (outcome->code == 0 && ph_find(hub, outcome->id, &child) == 0)
        printf("%s is %s on %s\n", outcome->id, ph_state_name(child->info.state), child->node);
    else
        printf("%s: %s\n", outcome->id, outcome->text);
    ph_child_item_destroy(child);
    return true;
}

static int begin_move(struct ph_hub *hub, const char *id, struct ph_op **op, struct ph_error *error)
{
    struct ph_ids ids = {0};
    int rc = ph_ids_add_range(&ids, id, error);
    if (rc == 0)
        rc = ph_migrate(hub, &ids, "embedder", PH_MOVE_HOT, op, error);
    ph_ids_fini(&ids);
    return rc;
}

/* The loop of the program. Its other descriptors would stand beside that of the watch. */
static int loop(struct ph_hub *hub, struct ph_watch *watch, const char *id, struct ph_error *error)
{
    struct pollfd ready = {.fd = ph_watch_fd(watch), .events = POLLIN};
    struct ph_op *move = NULL;
    struct ph_status status;
    uint64_t seq = 0;
    int rc = 0;
    while (rc == 0 && !(move && ph_op_is_done(move))) {
        if (poll(&ready, 1, 30000) == 0)
            rc = PH_ETIMEOUT;
        ph_watch_clear(watch); /* first clear, then look */
        ph_events(hub, &seq, print_event, NULL);
        ph_status(hub, &status);
        bool joined = status.nodes > 1 && status.settled;
        if (joined && !move && (rc = begin_move(hub, id, &move, error)) == 0)
            ph_watch_op(watch, move);
    }
    if (rc == 0) {
        ph_op_each(move, print_outcome, hub);
        rc = ph_op_result(move)->code;
    }
    ph_op_put(move);
    return rc;
}

int main(int argc, char **argv)
{
    struct ph_error error = {0};
    struct ph_node *node = NULL;
    struct ph_hub *hub = NULL;
    struct ph_watch *watch = NULL;
    if (argc != 3) {
        fputs("usage: embed ENDPOINT ID\n", stderr);
        return 2;
    }
    int rc = ph_node_create(&(struct ph_node_config){.name = "embedder"}, &node, &error);
    if (rc == 0)
        rc = ph_node_listen(node, &(struct ph_listen_options){.join = argv[1]}, &error);
    if (rc == 0)
        rc = ph_hub_create(node, "default", NULL, 0, &hub, &error);
    if (rc == 0)
        rc = ph_watch_create(hub, &watch);
    if (rc == 0)
        rc = loop(hub, watch, argv[2], &error);
    if (rc < 0)
        fprintf(stderr, "embed: %s\n", error.code ? error.text : ph_error_text(rc));
    ph_watch_destroy(watch);
    ph_hub_put(hub);
    ph_node_destroy(node); /* hands the children of this node back to the others */
    return rc < 0;
}
