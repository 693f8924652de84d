# metrics.sh: what the tests of the metrics share. Source it after e2e.sh.

# scrape NODE: its metrics are in $DIR/metrics then, and their address in $url.
scrape()
{
    url=$(grep -o 'http://127\.0\.0\.1:[0-9]*/metrics' "$DIR/$1.log") || fail "$1 names no loopback port"
    curl -fsS --noproxy '*' "$url" >"$DIR/metrics" || fail "no metrics at $url"
}

# shows NODE SAMPLE: a fresh scrape has that line.
shows()
{
    scrape "$1"
    grep -qxF "$2" "$DIR/metrics"
}
