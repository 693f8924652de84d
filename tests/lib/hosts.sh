# hosts.sh: hosts with addresses 10.0.0.N on one network. Source it after accept.sh, in a network and
# mount namespace of the test's own: nothing of it is seen outside.
# shellcheck shell=bash
need ip unshare

# network N: hosts 1 to N. Each has a home for its files, which is the working directory there.
network()
{
    local host
    mount -t tmpfs tmpfs /run
    ip link set lo up
    ip link add bridge0 type bridge
    ip link set bridge0 up
    for ((host = 1; host <= $1; host++)); do
        mkdir "$dir/host$host"
        ip netns add "host$host"
        ip link add "port$host" type veth peer name eth0 netns "host$host"
        ip link set "port$host" master bridge0 up
        on_host "$host" ip addr add "10.0.0.$host/24" dev eth0
        on_host "$host" ip link set eth0 up
        on_host "$host" ip link set lo up
    done
}

# own_names SOURCES: the hosts look names up there, as in nsswitch.conf. Their name server never answers.
own_names()
{
    local file
    names
    echo "hosts: $1" >"$dir/nsswitch.conf"
    echo 'nameserver 10.0.0.99' >"$dir/resolv.conf"
    for file in hosts nsswitch.conf resolv.conf; do
        mount --bind "$dir/$file" "/etc/$file"
    done
    export RESOLV_MULTI=on # all lines of a name count
}

# names LINE…: what the names stand for from now on, for all hosts. The file stays the same one, because
# it is mounted.
names()
{
    printf '%s\n' '127.0.0.1 localhost' "$@" >"$dir/hosts"
}

# on_host N COMMAND…
on_host()
{
    local host=$1
    shift
    (run_on "$host" "$@")
}

# run_on N COMMAND…: in place of this shell, so that a signal to it reaches the command.
run_on()
{
    local host=$1
    shift
    cd "$dir/host$host"
    HOME=$PWD XDG_RUNTIME_DIR=$PWD exec ip netns exec "host$host" "$@"
}

# mtu BYTES: the largest packet of every host. IPv6 ends below 1280, and is back above.
mtu()
{
    local device
    for device in "$dir"/host*; do
        on_host "${device##*host}" ip link set eth0 mtu "$1"
    done
}

# host_node HOST NAME [OPTION…]: a node there, ready.
host_node()
{
    local host=$1 name=$2
    shift 2
    # Before the new one writes: what a node of that name said before is not this one's word.
    : >"$dir/$name.out"
    : >"$dir/$name.err"
    run_on "$host" "$prochub" node --name "$name" "$@" >"$dir/$name.out" 2>"$dir/$name.err" &
    node_pid[$name]=$!
    own $!
    await_node "$name"
}

# invited_node HOST [OPTION…]: the node nHOST, with keys. n1 invites the others, and they join it.
invited_node()
{
    local host=$1 line=()
    shift
    [ "$host" = 1 ] || line=("$(on_host 1 "$prochub" attach -e "invite n$host" 2>"$dir/err")")
    on_host "$host" "$prochub" keygen keys "${line[@]}" >/dev/null 2>"$dir/err"
    host_node "$host" "n$host" --keys keys --listen "tcp://10.0.0.$host:7600" --join tcp://10.0.0.1:7600 "$@"
}

# hosts_settled HUB HOST…: their nodes form that hub without others, and all runs where it belongs.
hosts_settled()
{
    local hub=$1 host
    shift
    for host in "$@"; do
        wait_on "$host" "use $hub" "wait nodes = $# timeout=${patience}s" "wait settled = true timeout=${patience}s"
    done
}

# start_holders HUB COUNT: processes p-1 …, which write to $dir/clashes if their child runs already.
start_holders()
{
    need flock
    program holder dash
    mkdir "$dir/locks"
    mkfifo "$dir/never"
    cat >"$dir/hold" <<END
exec 9>$dir/locks/\$PROCHUB_ID
flock -n 9 || echo "\$PROCHUB_ID \$PROCHUB_EPOCH" >>$dir/clashes
read -r forever <$dir/never
END
    wait_on 1 "use $1" "start p-[1..$2] -- $dir/bin/holder $dir/hold"
}

# holders HUB: "ID NODE PID" of each of them, sorted.
holders()
{
    on_host 1 "$prochub" attach -o json -e "use $1" -e 'children p-*' | value \
        '"\n".join(" ".join((c["id"], c["nodes"][0], str(c["pid"]))) for c in v[-1])' /dev/stdin | sort
}

# holders_kept HUB FILE: the processes in that list of `holders` still run, and no child ever ran twice.
holders_kept()
{
    same '' "$(holders "$1" | comm -23 "$2" -)"
    silent "$dir/clashes"
}

# wait_on HOST COMMAND…: the commands succeed at its first node.
wait_on()
{
    local host=$1 words=() command
    shift
    for command in "$@"; do
        words+=(-e "$command")
    done
    on_host "$host" "$prochub" attach --name "n$host" "${words[@]}" >"$dir/out" 2>"$dir/err" ||
        fail "on host $host: $* $(cat "$dir/err")"
}

# refusals HOST REASON: how often its links have refused something for that reason.
refusals()
{
    on_host "$1" "$prochub" attach --name "n$1" -o json -e stats | value "v[0]['links']['refused']['$2']" /dev/stdin
}

# refused HOST REASON [BEFORE]: that has happened, or more often than before.
refused()
{
    [ "$(refusals "$1" "$2")" -gt "${3:-0}" ]
}

# says_on HOST TEXT: its node says that about its links.
says_on()
{
    on_host "$1" "$prochub" attach --name "n$1" -e nodes 2>&1 | grep -qF -- "$2"
}

# readme_hosts: the commands of the README for two hosts, each on the host of the address in the comment
# before it. LINE stands for what the command before it has printed.
readme_hosts()
{
    local host='' line='' command name
    while IFS= read -r command; do
        case $command in
        '# on 10.0.0.'*) host=${command##*.} ;;
        '#'*) ;;
        'prochub node '*' &')
            name=${command#*--name }
            # shellcheck disable=SC2086
            host_node "$host" "${name%% *}" $(sed 's/^prochub node --name [^ ]* //; s/ &.*//' <<<"$command")
            ;;
        *)
            command=${command//LINE/"$line"}
            line=$(on_host "$host" bash -c "prochub() { '$prochub' \"\$@\"; }; $command") ||
                fail "on host $host: $command"
            ;;
        esac
    done < <(sed -n '/^# on 10\.0\.0\.1/,/^```/{/^```/d;p}' "$PH_SOURCE_DIR/README.md")
}
