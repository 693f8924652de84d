# e2e.sh: what the end-to-end tests share. Each test sources it, and gets a directory and a runtime
# directory of its own; everything that it starts through `node` and `background` is ended by its pid.
#
# Programs come from PH_BUILD_DIR. A test waits only for conditions, with a deadline (`eventually`).
set -uo pipefail

PROCHUB=$PH_BUILD_DIR/prochub
DIR=$(mktemp -d "${TMPDIR:-/tmp}/ph-e2e.XXXXXX")
export XDG_RUNTIME_DIR=$DIR
export HOME=$DIR
SOON=${PH_SOON:-20} # seconds that a condition may take
PIDS=()
mkfifo "$DIR/tick"
exec {TICK}<>"$DIR/tick"
rm "$DIR/tick"

. "${BASH_SOURCE[0]%/*}/processes.sh"
. "${BASH_SOURCE[0]%/*}/quietly.sh"

fail()
{
    be_heard
    echo "FAIL: ${BASH_SOURCE[-1]##*/}:${BASH_LINENO[-2]:-0}: $*" >&2
    : >"$DIR/failed" # behind a pipe, `exit` ends only that part of it
    for log in "$DIR"/*.log; do
        [ ! -s "$log" ] || { echo "--- ${log##*/}" >&2; tail -n 20 "$log" >&2; }
    done
    exit 1
}

# tick [SECONDS]: a hundredth of a second, or so long.
tick()
{
    read -rt "${1:-0.01}" _ <&"$TICK"
    return 0
}

# eventually COMMAND...: until it succeeds. Most tries cost a process or more, so the pauses grow, up
# to PAUSE_MS_MAX.
eventually()
{
    local end=$((SECONDS + SOON)) pause_ms=10 pause
    until quietly "$@" >/dev/null; do
        [ $SECONDS -lt $end ] || fail "did not come true in $SOON s: $*"
        printf -v pause 0.%03d $pause_ms
        tick "$pause"
        pause_ms=$((pause_ms < ${PAUSE_MS_MAX:-200} ? pause_ms * 11 / 10 : pause_ms))
    done
}

is_gone()
{
    ! alive "$1"
}

finish()
{
    local status=$? pid
    trap - EXIT
    for pid in "${PIDS[@]}"; do
        kill -TERM "$pid" 2>/dev/null
    done
    for pid in "${PIDS[@]}"; do
        local end=$((SECONDS + 10))
        until is_gone "$pid" || [ $SECONDS -ge $end ]; do
            tick
        done
        kill -KILL "$pid" 2>/dev/null
    done
    wait
    [ ! -e "$DIR/failed" ] || status=1
    # A sanitizer's report of a program in the background fails the test, whatever the program did.
    # The report comes first and alone, since long outputs are cut.
    local report='ThreadSanitizer:|AddressSanitizer:|LeakSanitizer:|runtime error:'
    if grep -qsE "$report" "$DIR"/*.log; then
        grep -asHE -m 1 -A 80 "$report" "$DIR"/*.log >&2
        status=1
    fi
    rm -rf "$DIR"
    exit $status
}
trap finish EXIT

# background LOG COMMAND...: runs it in the background; its pid is in $LAST.
background()
{
    local log=$DIR/$1
    shift
    : >"$log.out" # here, not in the child: what stood there before is nobody's word
    : >"$log.log"
    "$@" </dev/null >"$log.out" 2>"$log.log" {TICK}>&- &
    LAST=$!
    PIDS+=("$LAST")
}

# node NAME OPTIONS...: a node, ready; its pid is in $LAST.
node()
{
    local name=$1
    shift
    background "$name" "$PROCHUB" node --name "$name" "$@"
    eventually grep -q "is ready" "$DIR/$name.log"
}

# attach COMMAND...: runs the commands on the only node, tab-separated.
attach()
{
    local words=()
    for command in "$@"; do
        words+=(-e "$command")
    done
    "$PROCHUB" attach "${words[@]}"
}

# expect_code N COMMAND...: its exit code.
expect_code()
{
    local wanted=$1 got
    shift
    "$@" >"$DIR/out" 2>"$DIR/err"
    got=$?
    [ "$got" = "$wanted" ] || fail "exit code $got, not $wanted: $* [$(head -c 300 "$DIR/err")]"
}

# expect TEXT COMMAND...: its standard output, exactly.
expect()
{
    local wanted=$1 got
    shift
    got=$("$@" 2>"$DIR/err")
    [ "$got" = "$wanted" ] ||
        fail "printed '$(head -c 300 <<<"$got")', not '$wanted': $* [$(head -c 300 "$DIR/err")]"
}

# has REGEX FILE: a line that matches, or a failure.
has()
{
    grep -qE -- "$1" "$2" || fail "no '$1' in: $(head -c 500 "$2")"
}

# on NODE COMMAND...: runs the commands on that node.
on()
{
    local name=$1 words=()
    shift
    for command in "$@"; do
        words+=(-e "$command")
    done
    "$PROCHUB" attach --name "$name" "${words[@]}"
}
