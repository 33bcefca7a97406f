#!/usr/bin/env bash
# A cluster with keys under attack: a key and a secret that it does not know, datagrams that are replayed, forged, moved or
# not sealed at all, a flood of handshakes, and 50,000 random datagrams a second. Honest clients work before and meanwhile. It must
# stay up and keep its leader, lose less than half of its throughput, let nothing in, and not grow.
#
# ci/hostile.sh [--seconds N | --minutes N] [--rate N] [--profile NAME]: how long the flood of random datagrams lasts (30
# seconds), how many there are a second (50,000) for all three servers together, and how the programs are compiled (dev).
source "$(dirname "$0")/env.sh"
need jq

readonly TIMEOUT_S=30 SERVERS=3 CLIENTS=64 RSS_GROWTH_KB_MAX=65536 RSS_KB_MAX=524288
seconds=30 rate=50000 profile=dev
while (($#)); do
    case $1 in
        --seconds) seconds=${2:?} ;;
        --minutes) seconds=$((${2:?} * 60)) ;;
        --rate) rate=${2:?} ;;
        --profile) profile=${2:?} ;;
        *) fail "usage: ci/hostile.sh [--seconds N | --minutes N] [--rate N] [--profile NAME]" ;;
    esac
    shift 2
done

cargo build --quiet --locked --profile "$profile" --package leasehold --bin leasehold --example hostile
target=$(realpath -m "${CARGO_TARGET_DIR:-target}/${profile/dev/debug}")
cluster=$target/leasehold enemy=$target/examples/hostile
directory=$(mktemp -d)
declare -a servers=()
cleanup() {
    ((${#servers[@]} == 0)) || kill "${servers[@]}" 2>/dev/null || true
    wait 2>/dev/null || true
    rm -rf "$directory"
}
trap cleanup EXIT
cd "$directory"

# Three servers, an honest client (ann), one that the enemy listens to (eve), and a key that nobody knows (mallory).
public() { "$cluster" keygen "$1.key" 2>/dev/null; }
"$cluster" keygen --secret cluster.secret 2>/dev/null
"$cluster" keygen --secret other.secret 2>/dev/null
keys=$(for id in $(seq 0 $((SERVERS - 1))); do public "$id"; done | jq -Rsc 'split("\n")[:-1]')
ann=$(public ann) eve=$(public eve)
public mallory >/dev/null
base=$((20000 + RANDOM % 30000))
addresses=$(seq $base $((base + SERVERS - 1)) | jq -Rsc 'split("\n")[:-1] | map("127.0.0.1:" + .)')
for id in $(seq 0 $((SERVERS - 1))); do
    cat >"$id.toml" <<TOML
server = $id
data = "$id"
servers = $addresses
key = "$id.key"
secret = "cluster.secret"
server_keys = $keys
[[clients]]
name = "ann"
key = "$ann"
role = "read-write"
[[clients]]
name = "eve"
key = "$eve"
role = "read-write"
TOML
    "$cluster" init --config "$id.toml" 2>/dev/null
    "$cluster" node --config "$id.toml" 2>"$id.err" &
    servers+=($!)
done
sed 's/cluster.secret/other.secret/' 0.toml >other.toml

as_ann() { "$cluster" "$1" --config 0.toml --key ann.key "${@:2}"; }
# told FILTER: what jq makes of the servers' states.
told() { as_ann status --json --timeout-ms 5000 2>/dev/null | jq -e "$1"; }
settled() { told '[.servers[].role] | sort == ["follower", "follower", "leading"]' >/dev/null; }
begun=$SECONDS
until settled 2>/dev/null; do
    ((SECONDS - begun < TIMEOUT_S)) || { cat ./*.err >&2; fail "the cluster does not start"; }
    sleep 0.2
done
as_ann kv put honest work
highest_view() { told '[.servers[].view | split(".")[0] | tonumber] | max'; }
rss() { for server in "${servers[@]}"; do sed -n 's/^VmRSS:[[:space:]]*\([0-9]*\) kB/\1/p' "/proc/$server/status"; done; }
alive() { for server in "${servers[@]}"; do kill -0 "$server" 2>/dev/null || { cat ./*.err >&2; fail "a server has ended"; }; done; }
bench() {
    as_ann bench --clients $CLIENTS --value-size 256 --warm-up 1 --seconds "$1" --json >bench.json 2>bench.err ||
        { cat bench.err >&2; fail "the honest clients are not served"; }
    jq '.ops_per_s | floor' bench.json
}

echo "a key and a secret that nobody knows"
# refused CONFIG KEY CODE WHY: how the client ends; one server or more says why, in one line each.
refused() {
    local code=0 lines
    "$cluster" kv --config "$1" --key "$2" --timeout-ms 1500 put honest lies 2>/dev/null || code=$?
    ((code == $3)) || fail "$2 with $1: exit code $code, not $3"
    for id in $(seq 0 $((SERVERS - 1))); do
        lines=$(grep -c "was not let in: it $4" "$id.err" || true)
        ((lines <= 1)) || fail "server $id complains $lines times of $2 with $1"
    done
    grep -hq "was not let in: it $4" ./*.err || fail "nobody says that $2 with $1 was turned away"
}
refused 0.toml mallory.key 1 'uses a key that is in no list'
refused other.toml ann.key 24 'does not know the cluster.s secret'

dropped() { told '[.servers[].counters.datagrams_dropped] | add'; }
taken() { told '[.servers[].counters.datagrams_in] | add'; }
# quiet ATTACK: without other clients every datagram of it must be dropped, and what is taken is what servers say to each other.
quiet() {
    local before after sent calm under slack=300
    before=$(taken); sleep 5; calm=$(($(taken) - before))
    "$enemy" --config 0.toml --key eve.key --kind "$1" --rate 100 --seconds 1 >/dev/null 2>&1 # the one update of eve
    as_ann kv put hostile 'thrown out'
    before=$(dropped) under=$(taken)
    "$enemy" --config 0.toml --key eve.key --kind "$1" --rate 2000 --seconds 5 >attack.json 2>/dev/null
    sent=$(jq .sent attack.json) after=$(dropped) under=$(($(taken) - under))
    ((after - before >= sent)) || fail "$1: $sent datagrams were sent, and $((after - before)) dropped"
    ((under < calm * 3 / 2 + slack)) || fail "$1: $under datagrams were taken in 5 seconds, $calm without an attack"
    printf '%-12s %8d sent, %8d dropped; %d taken, %d without it\n' "$1" "$sent" $((after - before)) "$under" "$calm"
}
for kind in replayed forged moved unsealed; do quiet $kind; done

# flood KIND SECONDS: honest clients work before it and meanwhile.
flood() {
    local kind=$1 seconds=$2 before during sent view leaderless=0 attack rss_before rss_after
    before=$(bench 8)
    view=$(highest_view)
    mapfile -t rss_before < <(rss)
    "$enemy" --config 0.toml --key eve.key --kind "$kind" --rate "$rate" --seconds "$seconds" >attack.json 2>attack.err &
    attack=$!
    sleep 1
    during=$(bench $((seconds > 12 ? seconds - 6 : 6)))
    for _ in 1 2 3; do
        settled 2>/dev/null || leaderless=$((leaderless + 1))
    done
    wait "$attack" || { cat attack.err >&2; fail "$kind: the attack failed"; }
    alive
    mapfile -t rss_after < <(rss)
    sent=$(jq '.sent / .seconds | floor' attack.json)
    printf '%-12s %8d datagrams a second; honest clients: %d operations a second, %d without it; views %d to %d; kB of memory %s to %s\n' \
        "$kind" "$sent" "$during" "$before" "$view" "$(highest_view)" "${rss_before[*]}" "${rss_after[*]}"
    ((sent * 10 >= rate * 9)) || fail "$kind: $sent datagrams a second were sent, not $rate"
    ((during * 2 > before)) || fail "$kind: the honest clients' throughput dropped by half or more"
    ((leaderless < 3)) || fail "$kind: nobody leads"
    for server in "${!rss_before[@]}"; do
        # Where a server lags and fetches a snapshot, its source keeps more of the log meanwhile; see ci/load.sh.
        ((rss_after[server] - rss_before[server] < RSS_GROWTH_KB_MAX || rss_after[server] < RSS_KB_MAX)) ||
            fail "$kind: server $server grows"
    done
}
bench 4 >/dev/null # caches and buffers have the size that they keep
flood handshakes 10
flood random "$seconds"

settled || fail "the cluster does not come to rest"
got=$(as_ann kv get honest)
[[ $got == work ]] || fail "'honest' holds '$got'"
strangers=$(as_ann kv list --json | jq -r '.key' | grep -cvE '^(honest|hostile|key.*|[0-9]+)$' || true)
((strangers == 0)) || fail "$strangers keys are in the store that no honest client put there"
echo "the cluster stays up, and nothing gets in"
