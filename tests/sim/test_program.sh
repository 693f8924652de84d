#!/usr/bin/env bash
# prochub-sim as its users see it: what it prints, what it returns, that a seed is a whole history,
# and that its checks see a planted bug.
set -euo pipefail

sim=$PH_BUILD_DIR/prochub-sim
fail()
{
    echo "FAIL: $*"
    exit 1
}

# The same seed gives the same line, another one gives another.
first=$("$sim" --seed 7 --steps 4000)
again=$("$sim" --seed 7 --steps 4000)
other=$("$sim" --seed 8 --steps 4000)
[ "$first" = "$again" ] || fail "two histories of one seed: $first, $again"
[ "$first" != "$other" ] || fail "one history of two seeds: $first"
[[ $first =~ ^seed=7\ steps=4000\ faults=[0-9]+\ trace=[0-9a-f]{16}\ result=ok$ ]] ||
    fail "the last line is '$first'"
"$sim" --seed 18446744073709551615 --steps 500 | grep -q '^seed=18446744073709551615 steps=500 ' ||
    fail "the largest seed"

# Several seeds end with a sum.
"$sim" --seed 1 --seeds 3 --steps 500 | tail -n 1 | grep -q '^3 seeds, 0 failed' || fail "a sum"

# Seeds beyond the fixed range that reach rare cases.
for seed in 3103710 "720282 --nodes 9" 8002010 9002035 9002137 9004672 9100766 9201648 \
    77002338 77003099 78106764 78203819 78210737 78304856 79106073 93002058 93107471 98004021 99005709 \
    93003058 93005372 93006317 93102662 93103508 95007478 95102080 99103728 102102788 109001966 112007474 \
    96000287 96004354 96011080 96014297 97004522 98006869 98008959 104000326 105002846 106001138 106002629 \
    "81 --world balancer" "2189 --world strategies" "5837 --world strategies" \
    "6303 --world strategies" "113001597 --world strategies" "113002038 --world strategies" \
    "113002619 --world strategies" "113003412 --world strategies" "113005463 --world strategies" \
    "113005483 --world strategies" "114000478 --world strategies" \
    "121001699 --world strategies" "60670 --world leaves,grows,operators" \
    "101056 --world placed,consent,operators,alter" "605955 --world unable,balancer,strategies" \
    "1464 --world quiet,uneven" "960822 --world quiet,strategies,alter,uneven" \
    "2005262 --world options,leaves,recovery" "3003615 --world grows,alter,clogs" \
    "3105245 --world lines,jobs,grows" "21487 --world quiet,placed,unable" \
    "96484938 --world grows,leaves,dynamic,replicas,clogs" \
    "488 --world quiet,consent,clogs,busy,operators,slices" \
    "7000578 --world quiet,consent,clogs,busy,operators,slices" \
    "405 --world quiet,placed,alter,slices" "5829298 --world discards,leaves,placed,needs,clogs" \
    "59382428 --world unable,grows,slices" "43089460 --world quiet,jobs,unable,grows,alter" \
    "60599274 --world shrinks,replicas,placed,clogs,looks" "632 --world grows,leaves,operators" \
    "20991610 --world quiet,balancer,placed,uneven,looks" "53647623 --world quiet,leaves,operators" \
    "33952672 --world quiet,leaves,recovery,alter,clogs" "52 --world quiet,placed" \
    "76768939 --world jobs,static,alter,clogs" "910134 --world second,grows,breaks" \
    "7100120 --world shrinks,leaves,clogs" "66546798 --world replicas,busy,breaks" \
    "56472621 --world shrinks,grows,balancer,alter,breaks" \
    "73121245 --world replicas,recovery,slices,looks" "41341589 --world options,grows,balancer,consent" \
    "49001712 --world services,busy,clogs,uneven,slices" \
    "83688591 --world consent,needs,alter,uneven,breaks" "2413 --world unable,services" \
    "50327321 --world quiet,jobs,options,static,replicas" \
    "1194808 --world grows,replicas,balancer,busy" \
    "15583288 --world quiet,lines,balancer,busy,slices" \
    "55209707 --world quiet,shrinks,second,gossip,operators" \
    "78401994 --world quiet,leaves,placed,uneven,breaks" \
    "33219942 --world quiet,lines,operators,slices,breaks" \
    "8984582 --world jobs,options,leaves,replicas,strategies" \
    "29678191 --world quiet,leaves,needs,looks,breaks" "634963 --world grows,balancer,looks,times"; do
    read -ra words <<<"--seed $seed --quiet"
    "$sim" "${words[@]}" || fail "seed $seed"
done

# The narrative: time, node, what happened, what about it.
"$sim" --seed 7 --steps 4000 --narrative >narrative
grep -qE '^\[[0-9]+\.[0-9]{6}\] n0 > boot' narrative || fail "a narrative without a beginning"
grep -qE '^\[[0-9]+\.[0-9]{6}\] world > heal' narrative || fail "a narrative without an end"
[ "$(tail -n 1 narrative)" = "$first" ] || fail "the narrative has another ending"

# Worlds that are asked for, and rules: a failure is replayed with them.
"$sim" --seed 7 --steps 4000 --world quiet,lines --narrative >narrative
grep -qE 'config -> worlds: .*quiet,lines' narrative || fail "a world that was not asked for"
[ "$(tail -n 1 narrative)" != "$first" ] || fail "one history of two worlds"

# The canary is caught, told, and can be replayed by the command that is printed.
rc=0
"$sim" --canary >canary || rc=$?
[ $rc = 1 ] || fail "the canary gave $rc"
grep -q ' result=FAIL$' canary || fail "the canary's last line"
grep -qE '^FAIL: c[0-9]+ acts on n[0-9]' canary || fail "the canary's reason"
replay=$(sed -n 's/^replay: prochub-sim //p' canary)
[ -n "$replay" ] || fail "no command that replays it"
rc=0
read -ra words <<<"$replay"
"$sim" "${words[@]}" >replayed || rc=$?
[ $rc = 1 ] || fail "the replay gave $rc"
[ "$(tail -n 1 canary)" = "$(tail -n 1 replayed)" ] || fail "the replay is another run"

# Handovers: a sum, the same every time, with a table of what is owed before it.
"$sim" --handovers --share 5000 >handovers || fail "the handovers failed"
tail -n 1 handovers | grep -qE '^[0-9]+ cases at [0-9]+ points of 15 worlds, 0 failed, trace=[0-9a-f]{16}$' ||
    fail "the handovers' last line is '$(tail -n 1 handovers)'"
grep -qE '^source +anew ' handovers || fail "no table of what is owed"
"$sim" --handovers --share 5000 | cmp - handovers || fail "two runs of the handovers differ"
# About every sixth seed has a world whose states share no batch by themselves.
"$sim" --handovers --seed 2 --seeds 12 --share 100000 >handovers || fail "$(grep FAIL handovers)"

# A case alone: it strikes where its name says, and is a whole history.
first=$("$sim" --handovers --case hot.strict/target.crash/40)
[[ $first =~ ^case=hot.strict/target.crash/40\ seed=1\ trace=[0-9a-f]{16}\ result=ok$ ]] ||
    fail "a case's line is '$first'"
[ "$("$sim" --handovers --case hot.strict/target.crash/40)" = "$first" ] || fail "two histories of one case"
[ "$("$sim" --handovers --case hot.strict/target.crash/45)" != "$first" ] || fail "one history of two cases"
[ "$("$sim" --handovers --case hot.strict/target.crash/40 --seed 2)" != "$first" ] ||
    fail "one history of two wires"
"$sim" --handovers --case hot.strict/target.crash/40 --narrative >narrative
grep -qE '^\[[0-9.]+\] world > handover -> from n[0-2] to n[0-2]' narrative || fail "a case without a handover"
grep -qE '^\[[0-9.]+\] world > strike -> target.crash' narrative || fail "a case without its fault"

# The canary's second instance is seen there, too, and replayed by the command that is printed.
rc=0
"$sim" --handovers --canary --stop >canary || rc=$?
[ $rc = 1 ] || fail "the handovers' canary gave $rc"
grep -q '^FAIL: ' canary || fail "the handovers' canary has no reason"
replay=$(sed -n 's/^replay: prochub-sim //p' canary)
rc=0
read -ra words <<<"$replay"
"$sim" "${words[@]}" >replayed || rc=$?
[ $rc = 1 ] || fail "the replay of the handovers' canary gave $rc"
[ "$(grep '^case=' canary)" = "$(tail -n 1 replayed)" ] || fail "the replay is another case"

# What it does not understand.
for words in "--world" "--world x" "--world quiet,x" "--rule x" "--seed" "--seed x" "--seed -1" "--steps 1x" "--nodes 1" "--nodes 201" "--wrong" "--case" \
    "--share 0" "--handovers --case x" "--handovers --case hot.strict/target.crash/" \
    "--handovers --case hot.strict/link.crash/1" "--handovers --case hot.strict/none/1x"; do
    rc=0
    # shellcheck disable=SC2086
    "$sim" $words >said 2>&1 || rc=$?
    [ $rc = 2 ] || fail "'$words' gave $rc"
    grep -q usage: said || fail "'$words' without a usage"
done
