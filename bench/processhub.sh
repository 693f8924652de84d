#!/usr/bin/env bash
# The move of `prochub bench migrate` through ProcessHub, the Elixir library. See docs/bench.md.
set -euo pipefail

usage()
{
    echo "usage: $0 DIR [--children N] [--state BYTES] [--mode cold|hot] [--rounds N]" >&2
    echo "DIR has the sources of process-hub, blockade and hash_ring, in folders of these names." >&2
    exit 2
}

sources=${1:-}
[[ -d $sources/process-hub/lib && -d $sources/blockade/src && -d $sources/hash_ring/src ]] || usage
if ! command -v elixirc >/dev/null; then
    echo "$0: Elixir is not installed" >&2
    exit 1
fi

built=$(mktemp -d)
trap 'rm -rf "$built"' EXIT

compile()
{
    erlc -o "$built" -I "$sources/blockade" -I "$sources/blockade/include" \
        -I "$sources/hash_ring/include" "$sources"/{blockade,hash_ring}/src/*.erl &&
        elixirc -pa "$built" -o "$built" "$sources/process-hub/lib" "$(dirname "$0")/processhub.ex"
}

if ! compile >"$built/log" 2>&1; then
    cat "$built/log" >&2
    exit 1
fi
elixir -pa "$built" -e 'Bench.main(System.argv())' -- "${@:2}"
