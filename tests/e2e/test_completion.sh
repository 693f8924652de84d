#!/usr/bin/env bash
# What the program offers to the completion of shells.
source "$PH_SOURCE_DIR/tests/lib/e2e.sh"

offers() { "$PROCHUB" --complete --control "ipc://$DIR/control" "$@" | cut -f1 | paste -sd' '; }

expect 'migrate migrations' offers mig
expect 'hubs hub' offers hu
expect 'create set stop' offers hub ''
expect '--log-format --log-level' offers node --log
expect 'json jsonl' offers -o js
expect ':files' offers node -c ''
expect 'restart=transient restart=temporary' offers start web restart=t
expect 'partition=' offers hub set part
expect ':files' offers start web -- ''
expect '' offers stop web

# Names come from the node, but none that a shell would read as more than a word.
node n1 --control "ipc://$DIR/control" -e "start web-[1..3] 'web\$(x)' 'web;x' module=echo" -e 'stop web-3'
SOON=60 eventually eval '[ "$(offers stop web)" = "web-1 web-2" ]'
eventually eval '[ "$(offers start web)" = web-3 ]'
eventually eval '[ "$(offers migrate web-1 to "")" = n1 ]'
expect '' offers stop 'x ; stop all ; children '
expect 4 "$PROCHUB" count --control "ipc://$DIR/control"

# An id that would mean something else without quotes is left out: `stop all` stops every child.
control() { "$PROCHUB" attach --control "ipc://$DIR/control" "$@"; }
expect_code 0 control -e "start 'all' 'where' '-k' 'follow' module=echo"
expect '' offers stop al
expect '' offers stop wh
expect 'wait= timeout= request= follow web-1 web-2' offers stop ''
expect follow offers logs fo
expect all offers child al
expect where offers call wh

# Names come from the node and the hub that the command will speak to.
expect_code 0 control -e 'hub create b' -e 'use b' -e 'start web-b module=echo'
expect web-b offers --hub b stop web
expect web-b offers stop --hub=b --hub default web
expect '' offers --hub "b' ; stop all ; use 'b" stop web
expect '' offers --control="ipc://$DIR/nobody" stop web
expect --hub=b offers --hub=b
expect b offers --hub no --hub b
expect '--output=json --output=jsonl' offers --output=js
expect :files offers --config=pl

# The fixed words of a command, and its keys, are offered where they belong.
expect_code 0 control -e 'start pump module=echo'
expect pause offers migrations p
expect pump offers migrations retry p
expect '' offers migrations pause p
expect 'timeout=' offers migrate t
expect 'timeout= to' offers migrate web-1 t
expect 'timeout=' offers migrate web-1 to n1 t
expect n1 offers drain ''
expect 'deadline=' offers drain n1 ''
expect n1 offers undrain timeout=1s ''
expect 'timeout=' offers undrain n1 ''
expect drain offers plan d
expect n1 offers plan drain ''
expect reset offers quorum r

# A shell inserts what all offers begin with, so a list that is cut shares no more than the whole.
expect_code 0 control -e 'start n+[10000..11999] n+20000 worker-[1..1200] module=echo'
begins_of() { offers child "$1" | tr ' ' '\n' | cut -c "1-$2" | sort -u | paste -sd' '; }
eventually eval '[ "$(begins_of n 3)" = "n+1 n+2" ]'
eventually eval '[ "$(begins_of wo 7)" = worker- ]'
# Ids that are not offered do not count for that.
expect_code 0 control -e "start 'n+0;x' module=echo"
eventually eval '[ "$(begins_of n 3)" = "n+1 n+2" ]'

# The script of each shell finds a program that is written with a tilde.
scripts=$PH_SOURCE_DIR/script/install/completion
ln -s "$PH_BUILD_DIR" "$HOME/bin"
expect migrations bash -c 'source "$0"; COMP_LINE="~/bin/prochub migrati" COMP_POINT=99
    _prochub "~/bin/prochub" migrati; echo "$COMPREPLY"' "$scripts/prochub.bash"
if command -v zsh >/dev/null; then
    expect migrations zsh -fc '_describe() { print ${whole%%:*} }
        words=("~/bin/prochub" migrati) CURRENT=2; source $0' "$scripts/prochub.zsh"
fi
if command -v fish >/dev/null; then
    expect migrations fish -Nc 'source $argv; complete -C "~/bin/prochub migrati" | cut -f1' "$scripts/prochub.fish"
fi

freeze "$LAST"
expect 'wait=' offers stop w
kill -CONT "$LAST"
