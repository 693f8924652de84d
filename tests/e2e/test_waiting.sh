#!/usr/bin/env bash
# Commands that wait for children say what holds them up, and wait for the right ones.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

cp "$PH_SOURCE_DIR/docs/examples/counter_child.py" "$dir"
cat >"$dir/unsaved.py" <<'END'
from counter_child import Counter

class Unsaved(Counter):
    def save(self):
        raise ValueError("a bug in save")

Unsaved().run()
END

# behind NAME NODE COMMAND: runs it in the background, with its messages in $dir/NAME.said.
behind()
{
    "$prochub" attach "ipc://$dir/$2.d/c.sock" -e "$3" >/dev/null 2>"$dir/$1.said" </dev/null &
    own $!
}

start_nodes n1 n2
settled n1 n2

rule "stopped children start in their order, also from a node that does not remember them"
for asked in n1 n2; do
    on n1 'drain n2' 'start db ready=notify wait=no -- sleep 1000' 'wait child db state = starting' \
        'start app-[1..12] after=db module=echo' 'stop all' 'undrain n2'
    settled n1 n2
    on "$asked" 'start app-[1..12] db wait=no' 'wait count(where state = backoff) = 12 or running > 0' \
        'assert running = 0' 'stop all'
done

rule "a start with wait=exit says that it leaves the others alone if one fails"
exits 7 at n1 -e 'start good bad each=yes wait=exit -- %{sleep,/nowhere} 1000'
says 'the others go on'
on n1 'stop good'

rule "a migrate and a drain that get nowhere name the child, which names the failure"
on n1 'drain n2' "start stuck socket=yes -- python3 $dir/unsaved.py" 'undrain n2'
behind migrate n2 'migrate stuck to n2'
behind drain n2 'drain n1'
for command in migrate drain; do
    eventually "$patience" grep -q 'child stuck. says why that is on n1' "$dir/$command.said"
done
on n2 'child stuck'
json "'could not move to n2' in v[0]['why'] and 'a bug in save' in v[0]['why']"

rule "a child says that an abort holds it, also where it belongs"
eventually "$patience" at n1 -e 'migrations abort stuck' >/dev/null # refused during a save
on n1 'undrain n1' 'drain n2' 'child stuck'
json "'a move was aborted' in v[-1]['why']"
