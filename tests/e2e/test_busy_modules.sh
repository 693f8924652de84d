#!/usr/bin/env bash
# Module children that are in a handler, have a backlog, or hold what they were only given.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

cat >"$DIR/worker.c" <<'END'
#include <poll.h>
#include <prochub.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static int init(struct ph_context *context, const char *args, void **state) { return !(*state = calloc(1, sizeof(long))); }
static void end(struct ph_context *context, void *state) { free(state); }
static int save(struct ph_context *context, void *state) { ph_save(context, state, sizeof(long)); return 0; }
static int load(struct ph_context *context, void *state, const void *data, size_t length) { memcpy(state, data, length); return 0; }
static int handle(struct ph_context *context, void *state, const struct ph_message *message)
{
    static char large[(1 << 20) + 1];
    const char *text = message->data;
    if (*text == '/') { /* ends when that pipe is closed */
        FILE *pipe = fopen(text, "r");
        fgetc(pipe);
        fclose(pipe);
        return PH_HANDLER_STOP;
    }
    if (strcmp(text, "large") == 0)
        ph_reply(context, large, sizeof large);
    if (strcmp(text, "work") == 0)
        *(long *)state += 1 + poll(NULL, 0, 100);
    ph_replyf(context, "%ld", *(long *)state);
    return 0;
}
const struct ph_module prochub_module = {.abi = PH_MODULE_ABI, .size = sizeof prochub_module, .name = "worker",
    .init = init, .handle = handle, .terminate = end, .save = save, .load = load};
END
cc -shared -fPIC -I "$PH_SOURCE_DIR/engine" -o "$DIR/worker.so" "$DIR/worker.c" || fail cc
endpoint() { on "$1" config | awk -F'\t' '$2 == "advertise" { print $3 }'; }
node n1 --listen 'tcp://127.0.0.1:*'
node n2 --listen 'tcp://127.0.0.1:*' --join "$(endpoint n1)"
for node in n1 n2; do on "$node" "module load $DIR/worker.so" 'wait nodes = 2' 'wait settled = true' >/dev/null; done

# The save comes after the present message, and the others follow the state.
backlog=()
for _ in {1..50}; do backlog+=('send busy work'); done
expect_code 0 on n1 'start busy module=worker shutdown=3s' 'migrate busy to n1' "${backlog[@]}" 'migrate busy to n2 mode=cold'
expect 50 on n1 'call busy get timeout=1m'

# A reply that no link takes is an error, and only for its caller.
expect_code 4 on n1 'call busy large'
has 'too large for another node' "$DIR/err"
expect 50 on n1 'call busy get'

# A job that ends while it is asked for its state is done.
mkfifo "$DIR/pipe"
expect_code 0 on n1 'start job module=worker restart=transient' 'migrate job to n1' "send job $DIR/pipe"
exec {PIPE}>"$DIR/pipe"
expect_code 0 on n1 'migrate job to n2 mode=cold wait=no' 'wait child job state = moving'
exec {PIPE}>&-
expect_code 0 on n1 'wait child job state = done' 'wait settled = true' 'assert count(job) = 0'

# A state that a node only keeps is not for another program.
expect_code 0 on n1 'start kept module=counter on=n2' 'call kept inc 5' 'stop busy'
expect_code 0 on n2 leave
expect_code 0 on n1 'wait child kept state = backoff' 'start kept module=kv on=n1 if_exists=replace'
expect_code 0 on n1 'history kept'
has 'state_lost.*another program' "$DIR/out"

# What an idle instance has merged goes into a later merge.
for node in a b c; do
    node "$node" --listen 'tcp://127.0.0.1:*'
    expect_code 0 on "$node" 'start store module=kv'
done
expect_code 0 on c 'call store set key 3' "join $(endpoint b)" 'wait nodes = 2' 'wait settled = true'
expect_code 0 on b 'wait settled = true' "join $(endpoint a)" 'wait nodes = 3' 'wait settled = true'
has_key() { [ "$(on b 'call store get key')" = 3 ]; }
eventually has_key
