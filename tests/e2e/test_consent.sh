#!/usr/bin/env bash
# A module and a process put their moves off, until the deadline of a drain forces them, or they
# say that they are ready.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

cat >"$dir/stubborn.sh" <<'END'
saves=0 committed=no
while read -r verb text <&3; do
    case "$verb $text/$committed" in
    'cast commit'*) committed=yes; printf 'consent\nok\n' ;;
    'save /no') echo 'later in a transaction' ;;
    save*) printf 'state %s\nok\n' $((saves + 1)) ;;
    state*) saves=$text ;;
    *) echo "ok $saves" ;;
    esac >&3
done
END

have_refused()
{
    [ "$(ask "$1" 'events where type = move_deferred' 'len(v)')" = 2 ]
}

start_nodes n1 -- --modules "$PH_BUILD_DIR/tests/modules" --hub default:consent.interval=100ms
on n1 'start m module=stubborn' "start p socket=yes -- sh $dir/stubborn.sh"
on n1 'migrate all to n1'
start_nodes n2 -- --modules "$PH_BUILD_DIR/tests/modules"
settled n1 n2

rule "both refuse, say why, and go on where they are"
on n2 'migrate all to n2 wait=no'
eventually "$patience" have_refused n1
same 'in a transaction' "$(ask n1 'events where type = move_deferred' '"".join({e["text"] for e in v})')"
same 'it is pinned to n2, where it is not yet: it puts its move off' "$(ask n2 'child m' 'v["why"]')"
same deferred "$(ask n1 migrations '"".join({m["phase"] for m in v if m["error"]})')"
same '0 0' "$(at n2 -e 'call m x' -e 'call p x' | xargs)"

rule "the deadline of a drain forces them, with their states, and counts them"
on n2 'drain n1 deadline=200ms'
json 'v[0] == {"t": "drained", "changed": 2, "failed": [], "forced": 2}'
same 'n2 n2' "$(ask n2 children '" ".join(c["nodes"][0] for c in v)')"
same '1 1' "$(at n2 -e 'call m x' -e 'call p x' | xargs)"

rule "those that say that they are ready move long before they would be asked again"
on n2 'hub set consent.interval=1h consent.limit=2h' 'migrate all to n2' 'undrain n1'
settled n1 n2
on n2 'migrate all to n1 wait=no'
eventually "$patience" have_refused n2
on n2 'send m commit' 'send p commit'
settled n1 n2
same 'n1 n1' "$(ask n2 children '" ".join(c["nodes"][0] for c in v)')"
same '2 2' "$(at n2 -e 'call m x' -e 'call p x' | xargs)"

rule "a program that is forced has its time anew for 'save now'"
sed 's/save\*) printf/save*) sleep 3; printf/' "$dir/stubborn.sh" >"$dir/slow.sh"
on n1 'stop all' 'hub set migration=hot hot.state_timeout=2s'
on n1 "start q socket=yes shutdown=1m -- sh $dir/slow.sh"
from=$(ask n1 'children q' 'v[0]["nodes"][0]')
on n1 "drain $from deadline=1ms"
same 1 "$(at n1 -e 'call q x')"
same 0 "$(ask "$from" 'events where type = move_late' 'len(v)')"
