#!/usr/bin/env bash
# A node is killed while its keeper has no processor: nobody runs its OS processes before they are dead.
# PH_ROUNDS: how often for each strategy.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

COUNT=30
ulimit -i 0 # so a keeper gets no timer, and stays stopped for as long as the test wants

# The endpoint in a node's ready line.
endpoint_of()
{
    sed -n 's/.* is ready, listen \([^,]*\), control .*/\1/p' "$DIR/$1.log"
}

# What a child does: it holds a lock as long as it lives, and says so when another one has it.
cat >"$DIR/child" <<'END'
#!/bin/sh
cd "${0%/*}" || exit
exec 9>>"lock.$PROCHUB_ID"
flock -n 9 || echo "$PROCHUB_ID" >>clashes
exec sleep 1000
END
chmod +x "$DIR/child"

declare -A PID=() KEEPER=()
# A keeper that stays frozen after a failure would never end its processes.
trap 'status=$?; kill -CONT "${KEEPER[@]}" 2>/dev/null; (exit $status); finish' EXIT

# remember NODE: $LAST is that node; its keeper runs.
remember()
{
    PID[$1]=$LAST
    eventually pgrep -P "$LAST" prochub-keeper
    KEEPER[$1]=$(pgrep -P "$LAST" prochub-keeper)
}

# strike NODE: its keeper stands still, and it is killed.
strike()
{
    freeze "${KEEPER[$1]}"
    kill -KILL "${PID[$1]}"
    eventually is_gone "${PID[$1]}"
}

# waits NODE: it is not ready within a third of a second.
waits()
{
    for ((i = 0; i < 33; i++)); do
        grep -q "is ready" "$DIR/$1.log" && fail "$1 is back before its old processes are gone"
        tick
    done
}

no_clash()
{
    [ ! -e "$DIR/clashes" ] || fail "$1: $(sort "$DIR/clashes" | uniq -c | head -n 5)"
}

# all_run NODE...: they form one hub, and every child runs in it.
all_run()
{
    local name
    for name in "$@"; do
        on "$name" "wait nodes = $# timeout=60s" 'wait settled = true timeout=60s' \
            "wait running = $COUNT timeout=60s" >/dev/null || fail "$name does not settle"
    done
}

# A cluster: the others wait for the keeper, and so does the same node when it is started again at once.
for strategy in majority diverge; do
    SEEDS=()
    declare -A LISTEN=()
    for name in n1 n2 n3; do
        node "$name" --listen 'tcp://127.0.0.1:*' --dead-after 8s --hub "default:partition=$strategy" \
            ${SEEDS:+--join "$(IFS=, && echo "${SEEDS[*]}")"}
        PID[$name]=$LAST
        LISTEN[$name]=$(endpoint_of "$name")
        SEEDS+=("${LISTEN[$name]}")
    done
    on n1 'wait nodes = 3' 'wait settled = true' "start p-[1..$COUNT] -- $DIR/child" >/dev/null || fail "start"
    all_run n1 n2 n3
    for name in n1 n2 n3; do
        LAST=${PID[$name]}
        remember "$name"
    done
    for ((round = 0; round < ${PH_ROUNDS:-2}; round++)); do
        victim=n$((round % 3 + 1)) other=n$(((round + 1) % 3 + 1)) third=n$(((round + 2) % 3 + 1))
        strike "$victim"
        if [ $((round % 2)) = 0 ]; then
            on "$other" 'wait nodes = 2 timeout=300ms' >/dev/null 2>&1 &&
                fail "$strategy: $other takes $victim for dead although its processes live"
            kill -CONT "${KEEPER[$victim]}"
            all_run "$other" "$third"
            no_clash "$strategy, taken over"
        fi
        background "$victim" "$PROCHUB" node --name "$victim" --listen "${LISTEN[$victim]}" --dead-after 8s \
            --hub "default:partition=$strategy" --join "${LISTEN[$other]},${LISTEN[$third]}"
        if [ $((round % 2)) = 1 ]; then
            on "$other" 'wait nodes = 2 timeout=300ms' >/dev/null 2>&1 &&
                fail "$strategy: $other takes $victim for dead although its processes live"
            waits "$victim"
            kill -CONT "${KEEPER[$victim]}"
        fi
        eventually grep -q "is ready" "$DIR/$victim.log"
        all_run n1 n2 n3
        remember "$victim"
        no_clash "$strategy, started again"
    done
    for name in n1 n2 n3; do
        kill -TERM "${PID[$name]}"
    done
    for name in n1 n2 n3; do
        eventually is_gone "${PID[$name]}"
    done
done

# A node of its own: by its control socket, and by its state directory, from which its children come.
echo "start p-[1..$COUNT] -- $DIR/child" >"$DIR/start.hub"
for options in "-c $DIR/start.hub" "--state $DIR/state"; do
    # shellcheck disable=SC2086
    node alone $options
    [ "$options" = "-c $DIR/start.hub" ] || on alone "start p-[1..$COUNT] -- $DIR/child" >/dev/null || fail "start"
    all_run alone
    remember alone
    strike alone
    # shellcheck disable=SC2086
    background alone "$PROCHUB" node --name alone $options
    waits alone
    kill -CONT "${KEEPER[alone]}"
    eventually grep -q "is ready" "$DIR/alone.log"
    all_run alone
    no_clash "a node alone, $options"
    kill -TERM "$LAST"
    eventually is_gone "$LAST"
done
