#!/usr/bin/env bash
# A request does not bring back a child that ran when it was selected, and is stopped at its turn.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

node n1 --listen 'tcp://127.0.0.1:*'
node n2 --listen 'tcp://127.0.0.1:*' --join "$(on n1 config | awk -F'\t' '$2 == "advertise" { print $3 }')"
for node in n1 n2; do on "$node" 'wait nodes = 2' 'wait settled = true' || fail "$node is alone"; done

start_job()
{
    : >"$DIR/runs"
    expect_code 0 on n1 "start job on=n1 restart=temporary stdin=open -- sh -c 'echo \$\$ >>$DIR/runs; exec cat'"
    eventually test -s "$DIR/runs"
}
end_job() { expect_code 0 on n1 'signal job KILL' 'wait count(job) = 0'; }

# `a` is ready only while its file exists, so it holds the restart up. What was stopped before is started,
# and so is what ends by itself.
: >"$DIR/ready"
expect_code 0 on n1 "start a on=n1 stdin=open check='exec:test -e $DIR/ready' check.every=20ms -- cat" \
    'start here old z module=counter on=n1' 'start far module=counter on=n2' 'stop old'
start_job
rm "$DIR/ready"
expect_code 0 on n1 'restart all at_a_time=1 wait=no request=roll' 'wait child a state = starting'
expect_code 0 on n2 'stop far here'
expect_code 0 on n1 'wait count(far here) = 0'
end_job
: >"$DIR/ready"
expect_code 7 on n1 'result roll'
has '^here\sfailed.*stopped by another request' "$DIR/out"
has '^far\sfailed.*or was stopped, meanwhile' "$DIR/out"
has '^job\schanged' "$DIR/out"
has '^z\schanged' "$DIR/out"
expect 4 on n1 'count a job old z'
expect 4 on n1 count

# Named children that are gone beforehand are started, on whichever node they were.
expect_code 0 on n1 'restart far here job at_a_time=1' 'stop job'
expect 5 on n1 count

# A lock holds the start up after it has selected its children.
start_job
expect_code 0 on n1 'lock name=hold priority=11' 'start all wait=no request=up'
kill -KILL "$(<"$DIR/runs")"
expect_code 0 on n1 'wait count(job) = 0' 'unlock name=hold' 'result up'
has '^job\ssame' "$DIR/out"
expect 0 on n1 'count job'
