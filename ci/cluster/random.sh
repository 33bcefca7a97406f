#!/usr/bin/env bash
# The random tests from more seeds than `cargo test` takes. What fails names its seed.
#
#   ci/cluster/random.sh walks        guided searches of the model (WALKS=500 from SEED=1), of which those with broken rules must fail
#   ci/cluster/random.sh seeds TEST   whole clusters under faults (SEEDS=1000 from SEED=0): random, wide, operations, merged, machines, fresh_reads, runs, settings, stability or scripted
#   ci/cluster/random.sh kit          correct state machines pass the test kit (KIT_SEEDS=200), and so does the manual's
#   ci/cluster/random.sh found        whole clusters whose servers have one thing wrong, which so many seeds must find
source "$(dirname "$0")/../env.sh"

walks() {
    need jq
    readonly VARIANTS=(quorum-half lowest-view grant-forgotten wiped-disk)
    readonly VIOLATED=10
    model=$(built model)
    saved=$(mktemp -d)
    trap 'rm -rf "$saved"' EXIT

    for servers in 3 5; do
        echo "$servers servers"
        "$model" simulate --servers "$servers" --seed "${SEED:-1}" --walks "${WALKS:-500}"
    done
    for variant in "${VARIANTS[@]}"; do
        code=0
        "$model" simulate --variant "$variant" --seed 1 --walks 500 --save "$saved/$variant.json" >/dev/null || code=$?
        ((code == VIOLATED)) || fail "walks of variant $variant ended with exit code $code, not $VIOLATED"
        code=0
        "$model" replay "$saved/$variant.json" >/dev/null || code=$?
        ((code == VIOLATED)) || fail "the walk of variant $variant does not fail when it is replayed: exit code $code"
        echo "walks find variant $variant"
    done
}

seeds() {
    local shard=${SHARD:-0/1} all=${SEEDS:-1000}
    local first=$((all * ${shard%/*} / ${shard#*/})) end=$((all * (${shard%/*} + 1) / ${shard#*/}))
    [[ -f impl/tests/sim/${1:-}.rs ]] || fail "name the test: random, wide, operations, merged, machines, fresh_reads, runs, settings, stability or scripted"
    SEED=$((${SEED:-0} + first)) SEEDS=$((end - first)) cargo test -p leasehold --release --locked --test all -- "sim::$1::"
}

kit() {
    SEEDS="${KIT_SEEDS:-200}" cargo test -p leasehold --release --locked --test all -- kit::correct
    cargo test -p leasehold --release --locked --example seats --example accounts
}

found() {
    # Each of them by another of the things that the simulation looks at.
    readonly FOUND_SOON=(thesis-quorum-half wiped-disk applied-across-gap no-retry transfer-keeps-lease)
    # The first three once kept a real cluster from having a leader.
    readonly FOUND_AT_LAST=(thesis-promise-in-one-piece copies-restart-timers silence-confirms one-view-field snapshot-without-epoch clock-stops
        votes-while-recovering)
    detection() { cargo run -p leasehold --release --locked --features variants --example detection -- "$@"; }
    detection --seeds 10 --must-fall "${FOUND_SOON[@]}"
    detection --seeds 200 --must-fall "${FOUND_AT_LAST[@]}"
}

case ${1:-} in
    walks | seeds | kit | found) "$@" ;;
    *) fail "usage: ci/cluster/random.sh walks | seeds TEST | kit | found" ;;
esac
