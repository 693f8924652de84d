# processes.sh: part of accept.sh and e2e.sh.
# shellcheck shell=bash

# state_of PID: its letter of ps(1) is in $state then; nothing if there is no such process. Tests poll
# this, so it starts no process.
state_of()
{
    state=
    read -rd '' state 2>/dev/null <"/proc/$1/stat" || true # fails at the end of the file, too
    state=${state##*) }
    state=${state:0:1}
}

# alive PID: neither gone, nor a zombie that somebody else has to reap.
alive()
{
    local state
    state_of "$1"
    [[ $state == [^Z] ]]
}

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
