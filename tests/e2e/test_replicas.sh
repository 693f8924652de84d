#!/usr/bin/env bash
# Replicas of a module, of a process with a socket and of a plain process, on three real nodes with
# the balancer and gossip.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

cat >"$dir/plain.sh" <<END
tail -f /dev/null &
trap 'echo promoted >>$dir/roles' USR1
trap 'kill \$!; exit' TERM
echo "\$PROCHUB_ROLE" >>$dir/roles
while wait; [ \$? -gt 128 ]; do :; done
END

cat >"$dir/ready.py" <<'END'
import os, signal, socket, sys
roles = {signal.SIGUSR1, signal.SIGUSR2}
signal.pthread_sigmask(signal.SIG_BLOCK, roles)
address = os.environ["NOTIFY_SOCKET"].replace("@", "\0", 1)
socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"READY=1", address)
while got := signal.sigwait(roles):
    with open(sys.argv[1], "a") as file:
        file.write(os.environ["PROCHUB_ROLE"] + ":" + got.name + "\n")
END

# instances NODE ID: "NODE:MODE" of each, the primary first.
instances()
{
    ask "$1" "pids $2" '" ".join(i["node"] + ":" + i["mode"] for i in v)'
}

pid_on()
{
    ask n3 "pids $2" "[i['pid'] for i in v if i['node'] == '$1'][0]"
}

has_roles()
{
    [ -e "$dir/roles" ] && [ "$(sort "$dir/roles" | xargs)" = "$1" ]
}

replica_has_restarted()
{
    [ "$(ask n2 'children s scope=local' '"%s %d" % (v[0]["state"], v[0]["restarts"])')" = 'running 1' ]
}

# ids NODE COMMAND: those of its rows.
ids()
{
    ask "$1" "$2" '" ".join(row["id"] for row in v if "id" in row)'
}

is_listed()
{
    [ "$(ids n3 "$2")" = "$1" ]
}

# start_where_owner_says COUNT: new ids get that many nodes, and start on just those.
start_where_owner_says()
{
    local places='[(c["id"], c["nodes"][0], sorted(c["nodes"])) for c in v]' said
    same "{$1}" "$(ask n2 'owner new-[1..30]' '{len(set(o["nodes"])) for o in v}')"
    said=$(ask n2 'owner new-[1..30]' '[o["nodes"] for o in v]')
    on n1 'start new-[1..30] module=echo'
    settled n1 n2 n3
    same "$said" "$(ask n3 'owner new-[1..30]' '[o["nodes"] for o in v]')"
    same "$(ask n3 'owner new-[1..30]' "$places")" "$(ask n3 children "$places")"
    on n1 'stop all'
}

replica_ends()
{
    [ "$(ask n3 'children e scope=local' 'v[0]["state"]')" = stopping ]
}

options=redundancy=replica,replica.model=active_passive,replica.signal=active,replica.stream=50ms
options+=,balancer.push_interval=1h # new scores would change what `owner` has said
start_nodes n1 n2 n3 -- --hub "default:$options,distribution=balancer,sync=gossip,gossip.recipients=1"
settled n1 n2 n3

rule "one node leads the balancer, and each has a load"
same '1 3' "$(ask n3 nodes 'f"""{sum(n["leader"] for n in v)} {sum(0 <= n["load_percent"] <= 100 for n in v)}"""')"

rule "start, child and plan say when there are too few nodes for the replicas"
on n1 'start two module=kv on=n1,n2'
silent
on n1 'start one module=kv on=n3,n9'
says 'one: only 1 of its 2 instances has a node; it has on=n3,n9: add or undrain a node'
settled n1 n2 n3
same True "$(ask n2 'child one' '"only 1 of its 2 instances has a node" in v["why"]')"
same False "$(ask n2 'child two' '"instances" in v["why"]')"
same '0 1' "$(ask n1 'plan drain n2' '"%d %d" % (v["new_replicas"], v["fewer_replicas"])')"
same '1 0' "$(ask n1 'plan join n9' '"%d %d" % (v["new_replicas"], v["fewer_replicas"])')"
on n1 'stop all'

rule "owner names the nodes of the primary and the replicas, also for a new id"
start_where_owner_says 2
on n1 'hub set redundancy=single'
start_where_owner_says 1
on n1 'hub set redundancy=replica distribution=hash replica.factor=all'
start_where_owner_says 3
on n1 'hub set distribution=balancer replica.factor=2' 'start job restart=transient module=echo'
same 1 "$(ask n2 'owner job' 'len(v[0]["nodes"])')"
same '1/1' "$(ask n2 'top job' '"%(ready)d/%(wanted)d" % v[0]')"
on n1 'stop all'
settled n1 n2 n3

rule "a wait ends when nothing but a replica has changed"
# Only one of two replicas gets ready, so the status of n1 stays the same.
echo "[ \$PROCHUB_ROLE = active ] || rmdir $dir/ticket" >"$dir/is_ready.sh"
on n1 'hub set replica.factor=3' 'drain n2' 'drain n3' \
    "start slow check='exec:sh $dir/is_ready.sh' check.every=50ms check.failures=100 -- tail -f /dev/null" \
    'undrain n2' 'undrain n3' 'wait count(where node = n2) = 1 and count(where node = n3) = 1'
"$prochub" attach "ipc://$dir/n1.d/c.sock" -e 'echo open' \
    -e 'wait count(where not primary and state = running) = 1 timeout=1h' >"$dir/waited" &
waiter=$!
own $waiter
eventually "$patience" grep -q open "$dir/waited"
mkdir "$dir/ticket"
eventually "$patience" gone $waiter
wait $waiter
on n1 'stop all' 'hub set replica.factor=2'

rule "any node lists the active instance and the passive one"
on n3 'drain n2' 'drain n3' 'start m module=counter' "start p -- sh $dir/plain.sh" \
    "start s socket=yes -- sh $PH_SOURCE_DIR/docs/examples/counter_child.sh" \
    'call m inc 7' 'call s inc 5'
on n3 'undrain n2'
settled n1 n2 n3
for id in m p s; do
    same 'n1:active n2:passive' "$(instances n3 "$id")"
done
same "['n1', 'n2']" "$(ask n2 'child m' 'v["nodes"]')"
same passive "$(ask n2 'children m scope=local' 'v[0]["mode"]')"
same '7 5' "$(at n2 -e 'call m get' -e 'call s get' | xargs)"
eventually "$patience" has_roles 'active passive'

rule "a condition holds for the primary or a replica, from any node"
for name in n1 n2 n3; do
    on $name 'assert count(where node = n2 and mode = passive) = 3' \
        'assert count(where node = n1 and mode = passive) = 0' 'assert count(node:n2) = 0'
done
same 'm p s' "$(ids n3 'children where mode = passive')"
same 'm p s' "$(ids n3 'top where node = n2 and primary = false')"
same 'm p s' "$(ids n2 'children scope=local where not primary and uptime >= 0')"
for name in n2 n3; do # only n2 knows that uptime, but all nodes have to say the same
    same '' "$(ids $name 'children where not primary and not uptime < 0')"
done
same '' "$(ids n1 'children scope=local where mode = passive')"
same "{'2/2'}" "$(ask n3 top '{"%(ready)d/%(wanted)d" % c for c in v}')"
same 0 "$(ask n3 'stop node:n2' 'v["changed"]')"

rule "a look back shows the primary, whatever has happened to its replica"
kill -KILL "$(pid_on n2 s)"
eventually "$patience" replica_has_restarted
same 'n1 running' "$(ask n3 'top at=-1ms' '" ".join({c["node"] + " " + c["state"] for c in v})')"
settled n1 n2 n3

rule "after a crash of the node the passive instances go on, with the streamed state"
before="$(pid_on n2 p) $(pid_on n2 s)"
node_kill n1
# A replica that n3 began before the promotions could be chosen instead.
on n3 "wait count(where primary and node = n2 and state = running) = 3 timeout=${patience}s" 'undrain n3'
settled n2 n3
same 'n2:active n3:passive' "$(instances n3 s)"
same "$before" "$(pid_on n2 p) $(pid_on n2 s)"
same '7 5' "$(at n3 -e 'call m get' -e 'call s get' | xargs)"
eventually "$patience" has_roles 'active passive passive promoted'

rule "a plain process that gets no signal is restarted to be promoted"
on n3 'hub set replica.signal=none' 'migrate p to n3'
eventually "$patience" has_roles 'active active passive passive passive promoted'

rule "a process that says when it is ready gets the signal of its role"
rm "$dir/roles"
on n3 'hub set replica.signal=all'
settled n2 n3
on n3 "start r ready=notify -- python3 $dir/ready.py $dir/roles"
eventually "$patience" has_roles 'active:SIGUSR1 passive:SIGUSR2'

rule "a process that would die of the signal, or ignore it, is restarted to be promoted"
cat >"$dir/deaf.sh" <<END
trap "\$1" USR1
echo "\$PROCHUB_ROLE" >>$dir/roles
exec tail -f /dev/null
END
on n3 'stop all' 'hub set replica.signal=active' 'drain n3'
rm "$dir/roles"
on n3 "start d1 -- sh $dir/deaf.sh -" "start d2 -- sh $dir/deaf.sh ''" 'migrate all to n2' 'undrain n3'
eventually "$patience" has_roles 'active active passive passive'
on n3 'migrate all to n3'
eventually "$patience" has_roles 'active active active active passive passive passive passive'
same 0 "$(ask n3 children 'sum(c["restarts"] for c in v)')"

rule "a process that is in sigwait goes on, and its check knows the role before and after"
cat >"$dir/waits.py" <<'END'
import os, signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGUSR1})
open(sys.argv[1] + "/blocks." + os.environ["PROCHUB_ROLE"], "w").close()
while signal.sigwait({signal.SIGUSR1}):
    pass
END
echo "touch $dir/checked.\$PROCHUB_ROLE" >"$dir/check.sh"
on n3 'stop all' 'drain n3' \
    "start c check='exec:sh $dir/check.sh' check.every=100ms -- python3 $dir/waits.py $dir" \
    'migrate c to n2' 'undrain n3'
eventually "$patience" test -e "$dir/checked.active" -a -e "$dir/checked.passive" \
    -a -e "$dir/blocks.passive"
before=$(pid_on n3 c)
on n3 'migrate c to n3'
same "$before" "$(pid_on n3 c)"
rm "$dir/checked.active"
eventually "$patience" test -e "$dir/checked.active"

rule "messages wait while a promotion restarts an active replica"
cat >"$dir/slow_end.sh" <<END
trap : TERM
mkdir $dir/first 2>/dev/null && exec sh $PH_SOURCE_DIR/docs/examples/counter_child.sh
sh $PH_SOURCE_DIR/docs/examples/counter_child.sh
read -r _ <$dir/may_end
END
mkfifo "$dir/may_end"
exec 9<>"$dir/may_end"
on n3 'stop all' 'hub set replica.model=active_active' 'drain n3' \
    "start e socket=yes shutdown=1m -- sh $dir/slow_end.sh" 'call e inc 5' 'undrain n3'
settled n2 n3
on n3 'migrate e to n3 wait=no'
eventually "$patience" replica_ends
on n3 'send e inc 1'
seq 9 >&9 # for this instance, and for those after it
same 6 "$(at n3 -e 'call e get' | xargs)"

rule "top tells of a replica that fails; logs and stop find the child by it"
cat >"$dir/fails.sh" <<'END'
echo "$PROCHUB_ROLE"
[ "$PROCHUB_ROLE" = active ] && exec tail -f /dev/null
END
on n3 'stop all' 'hub set replica.model=active_passive' 'drain n3' \
    "start f max_restarts=0 -- sh $dir/fails.sh" 'start g module=echo' 'undrain n3'
on n2 'wait count(where state = failed) = 1' 'assert child f state = running'
same 'f 1/2 replica failed on n3' \
    "$(ask n2 'top where unwell and primary' '",".join("%(id)s %(ready)d/%(wanted)d %(reason)s" % c for c in v)')"
same f "$(ids n2 'top where ready < wanted and id = f')"
same '' "$(ids n2 'top where ready = wanted and id = f')"
epoch=$(ask n2 'children f' 'v[0]["epoch"]')
same f "$(ids n2 "children f where epoch = $epoch and epoch = ${epoch%.*} and epoch != ${epoch%.*}.n3")"
same 'f g' "$(ids n2 'top first=failures sort=-id')"
has_spoken()
{
    [ -n "$(at n3 -e 'logs f')" ]
}
eventually "$patience" has_spoken
same 'f | active' "$(at n3 -e 'logs where state = failed')"
same 'active passive' "$(at n3 -e 'logs f' -e 'logs f scope=local' | xargs)"
same 'f | passive' "$(at n3 -e 'logs all scope=local')"
same 1 "$(ask n2 'stop where state = failed' 'v["changed"]')"

rule "top has the memory of each instance"
cat >"$dir/big.py" <<'END'
import os, signal
held = b"x" * (80_000_000 if os.environ["PROCHUB_ROLE"] == "active" else 1)
signal.pause()
END
on n3 "start big -- python3 $dir/big.py"
eventually "$patience" is_listed big 'top where primary and memory > 60M'
eventually "$patience" is_listed big 'top where not primary and memory < 60M'

rule "stop ends all instances"
on n3 'stop all'
same 0 "$(local_sum n2 n3)"
