#!/usr/bin/env bash
# The metrics of links, moves and the journal; the page and the dashboard name those that exist.
source "$PH_SOURCE_DIR/tests/lib/e2e.sh"
source "$PH_SOURCE_DIR/tests/lib/metrics.sh"

node n1 --metrics '*' --listen 'tcp://127.0.0.1:*' --state "$DIR/state" \
    -e 'start w-[1..20] module=counter' -e 'hook add news exec=/bin/true' -e 'migrate all to n1'
node n2 --listen 'tcp://127.0.0.1:*' --join "$(grep -om1 'tcp://[0-9.:]*' "$DIR/n1.log")"
expect_code 0 "$PROCHUB" attach --name n1 -e 'wait nodes = 2' -e 'migrate w-[1..7] to n2'
while read -r sample; do
    eventually shows n1 "prochub_$sample"
done <<'END'
moves_total{hub="default",direction="out"} 7
move_duration_seconds_bucket{hub="default",le="32.768"} 7
move_duration_seconds_count{hub="default"} 7
children_local{hub="default"} 13
directory_entries{hub="default"} 20
peer_up{hub="default",peer="n2"} 1
journal_failed{hub="default"} 0
links 1
END
eventually eval 'scrape n1; grep -q "^prochub_peer_round_trip_seconds.*n2" "$DIR/metrics"'
expect_code 0 promtool check metrics <"$DIR/metrics"

for name in $(awk '$2 == "TYPE" { print $3 }' "$DIR/metrics"); do
    has "\`${name#prochub_}[\`{]" "$PH_SOURCE_DIR/docs/metrics.md"
done
dashboard=$PH_SOURCE_DIR/docs/examples/grafana.json
for name in $(grep -oE '(prochub|process)_\w+' "$dashboard"); do
    has "^$name[ {]" "$DIR/metrics"
done
python3 - "$dashboard" >"$DIR/rules.yml" <<'END' || fail "the dashboard cannot be read"
import json, sys
queries = [target["expr"] for panel in json.load(open(sys.argv[1]))["panels"] for target in panel["targets"]]
rules = [{"record": f"q{i}", "expr": q.replace("$__rate_interval", "1m")} for i, q in enumerate(queries)]
print(json.dumps({"groups": [{"name": "dashboard", "rules": rules}]}))
END
expect_code 0 promtool check rules "$DIR/rules.yml"

kill -KILL "$LAST"
eventually shows n1 'prochub_peer_up{hub="default",peer="n2"} 0'
eventually shows n1 'prochub_takeovers_total{hub="default"} 7'
