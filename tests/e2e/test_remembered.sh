#!/usr/bin/env bash
# What a node knows of children that have ended, when it ends, restarts or gets company.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

echo "start setup restart=temporary alive=0 -- sh -c 'exit 3'" >"$DIR/prochub.conf"
mkfifo "$DIR/go"
exec {GO}<>"$DIR/go"
printf '%s\n' 'sleep 1000 &' "trap 'read -r _ <$DIR/go; exit' TERM" "echo ready" wait >"$DIR/slow"
node n1 --state "$DIR/n1" -c "$DIR/prochub.conf"
expect_code 0 on n1 'hub set remember=1500' 'start m-[1..1400] module=counter' 'stop m-*' \
    "start slow shutdown=1m -- sh $DIR/slow" 'wait child setup state = done'
is_ready() { on n1 'logs slow' | grep -q ready; }
eventually is_ready
expect_code 0 on n1 'stop slow wait=no' 'wait count(slow) = 0'
kill -TERM "$LAST"
eventually grep -q 'node n1 ends' "$DIR/n1.log"
echo >&"$GO"
wait "$LAST"

node n1 --state "$DIR/n1" -c "$DIR/prochub.conf"
expect 1401 on n1 'count where state = stopped'
expect_code 0 on n1 'wait child setup state = done' 'ended setup'
has '^setup.[0-9]+.false' "$DIR/out"

# The last run of a repeated job outlasts `listen` and a move.
node n2
expect_code 0 on n2 "start often every=1h -- sh -c 'echo ran >>$DIR/runs'" 'wait child often state = backoff' \
    'start once restart=temporary -- sleep 1000' 'stop once' "listen 'tcp://127.0.0.1:*'"
node n3 --listen 'tcp://127.0.0.1:*' --join "$(tail -n 1 "$DIR/out" | grep -o 'tcp://[0-9.:]*')"
expect_code 0 on n2 'wait nodes = 2' 'drain n2' 'wait child often node = n3 and child often state = backoff'
expect ran cat "$DIR/runs"

# A job that was stopped here and is done elsewhere is not for `start all`.
expect_code 0 on n2 'start once' 'wait child once state = running' 'signal once KILL' 'wait count(once) = 0'
expect 0 on n2 'count where state = stopped'

# A child that is still ending on another node is not unknown.
expect_code 0 on n2 "start slow shutdown=1m -- sh $DIR/slow"
is_ready_on_n3() { on n3 'logs slow' | grep -q ready; }
eventually is_ready_on_n3
expect_code 0 on n2 'stop slow wait=no' 'wait count(slow) = 0'
expect_code 4 on n2 'start slow'
has 'is being stopped on n3' "$DIR/err"
expect_code 4 on n2 'restart slow'
echo >&"$GO"
expect_code 0 on n3 'wait child slow state = stopped'
expect_code 0 on n2 'start slow'
echo >&"$GO" # for its end with the node

# A line with restart=transient that a command has stopped stays `stopped` over a restart, and one that has ended `done`.
printf '%s\n' 'start service restart=transient alive=0 -- sleep 1000' 'start task restart=transient -- true' >"$DIR/n4.conf"
node n4 --state "$DIR/n4" -c "$DIR/n4.conf"
expect_code 0 on n4 'wait child task state = done and child service state = running' 'stop service' shutdown
wait "$LAST"
node n4 --state "$DIR/n4" -c "$DIR/n4.conf"
has 'stopped earlier by a command, and not started: service$' "$DIR/n4.log"
expect_code 0 on n4 'start all' 'wait child service state = running and child task state = done'

# A new line starts a child that commands have tried and ended before. Its own stop then holds.
tried=('start web -- sleep 1000' 'start actor module=echo' "start job restart=temporary -- sh -c 'echo ran >>$DIR/jobs'")
for links in '' '--listen=tcp://127.0.0.1:*'; do
    name=t${#links}
    : >"$DIR/tried.conf"
    : >"$DIR/jobs"
    node "$name" -c "$DIR/tried.conf" ${links:+"$links"}
    expect_code 0 on "$name" "${tried[@]}" 'stop web actor' 'wait child job state = done'
    printf '%s\n' "${tried[@]}" >"$DIR/tried.conf"
    expect 3 grep -c ^new <(on "$name" diff)
    expect_code 0 on "$name" reload 'wait count = 2 and running = 2' 'stop web' reload 'assert count = 1'
    expect 2 grep -c ran "$DIR/jobs"
done

# A child that runs once, and was stopped after one node had its line, stays stopped on the others.
: >"$DIR/first.conf"
: >"$DIR/second.conf"
node first -c "$DIR/first.conf"
address=$(on first "listen 'tcp://127.0.0.1:*'" | grep -o 'tcp://[0-9.:]*')
node second -c "$DIR/second.conf" --listen 'tcp://127.0.0.1:*' --join "$address"
line='start once restart=transient on=second -- sleep 1000'
expect_code 0 on first 'wait nodes = 2' "$line"
echo "$line" | tee "$DIR/first.conf" >"$DIR/second.conf"
expect_code 0 on first reload 'stop once'
expect_code 0 on second 'wait count = 0' reload 'assert count = 0'

# A child that ends between its selection and its turn is no failure of `stop`. An unknown id is one.
mkfifo "$DIR/end"
exec {END}<>"$DIR/end"
node alone
node linked --listen 'tcp://127.0.0.1:*'
for name in alone linked; do
    expect_code 0 on $name 'start stays module=counter' "start ends restart=temporary -- sh -c 'read -r _ <$DIR/end'" \
        'lock priority=11' 'stop all wait=no request=all' 'stop ends never wait=no request=named'
    echo >&"$END"
    expect_code 0 on $name 'wait count(ends) = 0 and child ends state = done' 'unlock name=all' 'result all'
    has '^ends.same' "$DIR/out"
    has '^stays.changed' "$DIR/out"
    expect_code 7 on $name 'result named'
    has '^ends.same' "$DIR/out"
    has '^never.failed.*no such child' "$DIR/out"
done
