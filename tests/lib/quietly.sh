# quietly.sh: part of accept.sh and e2e.sh. A try of `eventually` says nothing, unless it fails the test.
# shellcheck shell=bash

heard_at=2 # the descriptor that leads to the test's messages

# quietly COMMAND…: without its messages.
quietly()
{
    local heard_before=$heard_at heard_at=7
    "$@" 7>&"$heard_before" 2>/dev/null
}

# be_heard: for a test that fails. Otherwise the report of a sanitizer would be lost, too.
be_heard()
{
    exec 2>&"$heard_at"
}
