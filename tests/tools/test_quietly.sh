#!/usr/bin/env bash
# A test that fails amid a try of `eventually` says why, and what the sanitizers have found.
set -uo pipefail

# check LIBRARY WAIT: WAIT is its `eventually`, with a deadline if it takes one.
check()
{
    bash -c '. "$PH_SOURCE_DIR/tests/lib/$0"
        try()
        {
            echo chatter >&2
            echo "runtime error: planted" | tee "${DIR:-$dir}"/n.{log,err} >/dev/null
            fail "the reason"
        }
        $1 $1 try' "$@" >said 2>&1
    [ $? = 1 ] && grep -q 'the reason' said && grep -q planted said && ! grep -q chatter said && return
    echo "FAIL: $1 has said: $(<said)"
    exit 1
}
check e2e.sh eventually
check accept.sh 'eventually 5'
