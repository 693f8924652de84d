# host_faults.sh: loss, cuts and delay between the hosts of hosts.sh. Source it after that.
# shellcheck shell=bash
need nft

# filter HOST RULE: of nft, for the packets that arrive there.
filter()
{
    on_host "$1" nft "add table ip faults
        add chain ip faults input { type filter hook input priority 0; }
        add rule ip faults input $2"
}

# lose FROM TO PERCENT: of the packets in that direction. They are dropped on arrival, so that their
# sender is told nothing.
lose()
{
    filter "$2" "ip saddr 10.0.0.$1 numgen random mod 100 <= $(($3 - 1)) drop"
}

# lose_nothing HOST: all packets to it arrive again.
lose_nothing()
{
    on_host "$1" nft 'add table ip faults; delete table ip faults'
}

# delay_line HOST: puts a cable between it and the network that `delay` can slow down.
delay_line()
{
    ip link add "bridge$1" up type bridge
    ip tuntap add "near$1" mode tap
    ip tuntap add "far$1" mode tap
    ip link set "port$1" master "bridge$1"
    ip link set "near$1" master "bridge$1" up
    ip link set "far$1" master bridge0 up
    delay "$1" 0
    "$python" "$PH_SOURCE_DIR/tests/lib/delay_line.py" "near$1" "far$1" "/run/delay$1" 2>"$dir/delay$1.err" &
    own $!
}

# delay HOST MS: in each direction. The file is in memory, since a busy disk would stop the cable.
delay()
{
    echo "$2" >"/run/delay$1.new"
    mv "/run/delay$1.new" "/run/delay$1"
}
