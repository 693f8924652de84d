#!/usr/bin/env bash
# The packages, built from a clone, in a fresh Debian 12 with its own systemd. Needs root, Debian's
# archive (or PH_MIRROR), and the packages debootstrap, lintian and systemd-container.
source "$PH_SOURCE_DIR/tests/lib/e2e.sh"

SOON=90
root=$DIR/debian
cd "$DIR" || exit
ok() { "$@" >out 2>err || fail "$*: $(tail -n 20 out err)"; }
ok git clone -q "file://$PH_SOURCE_DIR" tree
ok debootstrap --variant=minbase --include=systemd,dbus,busybox,python3,gcc,libc6-dev,pkgconf,man-db,ninja-build \
    bookworm "$root" ${PH_MIRROR:+"$PH_MIRROR"}
ok tree/script/package "$root/mnt"
ok lintian --fail-on error "$root"/mnt/*.deb
cat out
cp /etc/hosts "$root/etc"
ok chroot "$root" sh -c 'apt-get install -y --download-only --no-install-recommends /mnt/*.deb'
cp -r tree "$root/mnt"

background machine systemd-nspawn --boot --private-network --register=no --keep-unit -D "$root"
eventually pgrep -P "$LAST" -x systemd
init=$(pgrep -P "$LAST" -x systemd)
inside() { nsenter -a -t "$init" env -i PATH=/usr/sbin:/usr/bin sh -ec "$1"; }
eventually inside 'systemctl is-active multi-user.target'
ok inside 'apt-get install -y --no-install-recommends /mnt/*.deb'
expect inactive inside 'systemctl is-active prochub'
ok inside 'ldd /usr/bin/prochub | grep libjemalloc' # a linker may drop it without a word
ok inside 'prochub --metrics "*" -e count'           # dpkg does not see what is loaded later

# The pages, with the installed program, and the library.
ok inside 'PH_BUILD_DIR=/usr/bin /mnt/tree/tests/accept/examples.py /mnt/tree README.md docs/tour.md'
ok inside 'man prochub prochub-module'
ok inside 'cc -o /mnt/embed /usr/share/doc/prochub/examples/embed.c $(pkg-config --cflags --libs prochub)'

# The service.
edit() { echo "$1" >>"$root/etc/prochub/node.conf"; }
edit 'node listen=tcp://127.0.0.1:7600'
ok inside 'systemctl enable --now prochub; prochub status'
edit 'start web check=tcp://127.0.0.1:8080 -- busybox httpd -f -p 127.0.0.1:8080'
ok inside 'systemctl reload prochub'
eventually inside 'systemctl status prochub | grep "1 child, 1 running"'
web=$(inside 'prochub pids web')
ok inside 'dpkg -i /mnt/prochub.deb'
edit nonsense
expect_code 1 inside 'systemctl reload prochub'
expect "$web" inside 'prochub pids web'
sed -i '$d' "$root/etc/prochub/node.conf"
ok inside '/mnt/embed tcp://127.0.0.1:7600 web'

# `systemctl stop` loses no state.
ok inside 'systemd-run -u other -p Type=notify prochub node --name other --listen "tcp://127.0.0.1:*" \
        --join tcp://127.0.0.1:7600
    prochub attach --name other -e "wait nodes = 2" \
        -e "start c socket=yes -- sh /usr/share/doc/prochub/examples/counter_child.sh" \
        -e "migrate c to $(hostname)" -e "call c inc 5"
    systemctl stop prochub'
expect 5 inside 'prochub call c get'
ok inside 'systemctl stop other; systemctl start prochub; prochub wait child web state = running'

# Removing leaves the configuration, and that the service was enabled; purging nothing.
left() { inside 'find /etc /usr /run /var -path /var/lib/dpkg -prune -o -path /var/lib/systemd -prune \
    -o -path /run/systemd -prune -o -path /var/cache/man -prune -o -path "*prochub*" -print | sort | xargs'; }
ok inside 'dpkg -r libprochub-dev libprochub0 prochub'
expect_code 1 inside 'pgrep "prochub|busybox"'
expect '/etc/prochub /etc/prochub/node.conf /etc/systemd/system/multi-user.target.wants/prochub.service' left
ok inside 'dpkg -P prochub'
expect '' left
