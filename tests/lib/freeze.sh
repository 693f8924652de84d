# freeze.sh: part of accept.sh and e2e.sh.
# shellcheck shell=bash

# freeze PID…: SIGSTOP; returns when all their threads stand still. The kernel gives the signal to one
# thread, and the others work on until that one gets a processor: milliseconds on a busy machine.
freeze()
{
    local pid end=$((SECONDS + 20))
    kill -STOP "$@" || return
    for pid in "$@"; do
        while grep -qs '^State:.[^TtZX]' "/proc/$pid"/task/*/status; do
            [ $SECONDS -lt $end ] || fail "process $pid does not stand still"
        done
    done
}
