#!/usr/bin/env bash
# The cluster across processes: a fail-over that loses nothing, and a second terminal that uses a running cluster.
source "$(dirname "$0")/env.sh"
need jq

readonly TIMEOUT_S=60
cluster=$(built leasehold)
directory=$(mktemp -d)
demo=
cleanup() {
    if [[ -n $demo ]]; then
        kill "$demo" 2>/dev/null || true
        wait "$demo" 2>/dev/null || true
    fi
    rm -rf "$directory"
}
trap cleanup EXIT

echo "a fail-over, a wiped disk and its recovery"
"$cluster" demo --once --json >"$directory/demo.json" 2>"$directory/demo.log" ||
    { cat "$directory/demo.log" >&2; fail "leasehold demo --once failed"; }
cat "$directory/demo.json"
jq -e '.schema == 1 and .lost == 0 and .acknowledged >= 200 and .new_leader != .old_leader and .failover_ms > 0
       and .authenticated and .recovery.refused_with == 22 and .recovery.incarnation > 0 and .recovery.snapshots_fetched > 0' \
    "$directory/demo.json" >/dev/null || fail "leasehold demo --once: not what was expected"

echo "money that moves between groups while keys do"
"$cluster" demo --groups 3 --once --json >"$directory/demo.json" 2>"$directory/demo.log" ||
    { cat "$directory/demo.log" >&2; fail "leasehold demo --groups 3 --once failed"; }
cat "$directory/demo.json"
jq -e '.schema == 1 and .lost == 0 and .payments > 100' "$directory/demo.json" >/dev/null ||
    fail "leasehold demo --groups 3 --once: not what was expected"

echo "a second terminal"
"$cluster" demo >"$directory/out" 2>"$directory/err" &
demo=$!
begun=$SECONDS
until grep -q 'leasehold status$' "$directory/err"; do
    kill -0 "$demo" 2>/dev/null || { cat "$directory/err" >&2; fail "the demo has ended"; }
    ((SECONDS - begun < TIMEOUT_S)) || { cat "$directory/err" >&2; fail "the demo does not serve"; }
    sleep 0.1
done
LEASEHOLD_CONFIG=$(sed -n 's/^  export LEASEHOLD_CONFIG=//p' "$directory/err")
# The demo's own directory ends with it, and a client is asked for longer.
cp "$(dirname "$LEASEHOLD_CONFIG")"/{client.toml,client.key,cluster.secret} "$directory"
export LEASEHOLD_CONFIG=$directory/client.toml

# expect WANTED COMMAND...: what the command prints on standard output.
expect() {
    local wanted=$1 got
    shift
    got=$("$cluster" "$@" 2>/dev/null) || fail "leasehold $*: exit code $?"
    [[ $got == "$wanted" ]] || fail "leasehold $*: '$got', not '$wanted'"
}
expect '' kv put colour blue
expect blue kv get colour
expect '' kv cas colour blue green
expect green kv get colour
expect '' kv delete colour
code=0
"$cluster" kv get colour >/dev/null 2>&1 || code=$?
((code == 1)) || fail "a key that is not there: exit code $code, not 1"
"$cluster" status --json >"$directory/status.json"
jq -e '.schema == 1 and (.servers | length) == 3 and all(.servers[]; .reachable)
       and ([.servers[] | select(.role == "leading")] | length) == 1' "$directory/status.json" >/dev/null ||
    { cat "$directory/status.json" >&2; fail "leasehold status: not what was expected"; }

kill -TERM "$demo"
code=0
wait "$demo" || code=$?
demo=
((code == 0)) || fail "the demo ended with exit code $code"
code=0
"$cluster" status --timeout-ms 500 >/dev/null 2>&1 || code=$?
((code == 1)) || fail "a server has outlived the demo"
echo "put, get, compare-and-swap, delete and status work, and nothing outlives the demo"
