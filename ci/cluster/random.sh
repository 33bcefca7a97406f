#!/usr/bin/env bash
# The random tests from more seeds than `cargo test` takes. What fails names its seed. `ci/full.sh --minutes N` gives turns to the first three.
#
#   ci/cluster/random.sh seeds TESTS            whole clusters under faults (SEEDS=1000 from SEED=0). TESTS is a file of impl/tests/sim,
#                                               such as random, or the beginning of a test's name, such as random::payments
#   ci/cluster/random.sh simulate OPTION...     `model simulate` on one processor
#   ci/cluster/random.sh whole-servers SEED N   the model's samples of whole servers, from so many seeds
#   ci/cluster/random.sh build                  only builds what those three run
#   ci/cluster/random.sh walks                  guided searches with broken rules, which must fail
#   ci/cluster/random.sh found                  whole clusters whose servers have one thing wrong, which so many seeds must find
source "$(dirname "$0")/../env.sh"

tests() { cargo test --profile soak --quiet --locked -p leasehold --test all "$@"; }
model() { cargo run --quiet --locked -p model -- "$@"; }

build() {
    tests --no-run
    model --version >/dev/null
}

simulate() { model simulate --threads 1 "$@"; }

whole-servers() {
    for seed in $(seq "$1" $(($1 + $2 - 1))); do
        model decisions --seed "$seed" --only cluster,lineage,fencing || fail "to repeat it: ci/cluster/random.sh whole-servers $seed 1"
    done
}

walks() {
    readonly VARIANTS=(quorum-half lowest-view grant-forgotten wiped-disk)
    readonly VIOLATED=10
    saved=$(mktemp -d)
    trap 'rm -rf "$saved"' EXIT

    for variant in "${VARIANTS[@]}"; do
        code=0
        model simulate --variant "$variant" --seed 1 --walks 500 --save "$saved/$variant.json" >/dev/null || code=$?
        ((code == VIOLATED)) || fail "walks of variant $variant ended with exit code $code, not $VIOLATED"
        code=0
        model replay "$saved/$variant.json" >/dev/null || code=$?
        ((code == VIOLATED)) || fail "the walk of variant $variant does not fail when it is replayed: exit code $code"
        echo "walks find variant $variant"
    done
}

seeds() {
    local shard=${SHARD:-0/1} all=${SEEDS:-1000} names=${1:-}
    local first=$((all * ${shard%/*} / ${shard#*/})) end=$((all * (${shard%/*} + 1) / ${shard#*/}))
    [[ $names == *::* ]] || names=sim::$names::
    said=$(mktemp)
    trap 'rm -f "$said"' EXIT
    SEED=$((${SEED:-0} + first)) SEEDS=$((end - first)) tests -- "$names" | tee "$said"
    ! grep -q '^running 0 tests' "$said" || fail "no test has '$names' in its name. Name a file of impl/tests/sim, such as random"
}

found() {
    # Each of them by another of the things that the simulation looks at.
    readonly FOUND_SOON=(thesis-quorum-half wiped-disk applied-across-gap no-retry transfer-keeps-lease)
    # The first two once kept a real cluster from having a leader.
    readonly FOUND_AT_LAST=(copies-restart-timers silence-confirms one-view-field snapshot-without-epoch clock-stops votes-while-recovering)
    detection() { cargo run -p leasehold --release --locked --features variants --example detection -- "$@"; }
    detection --seeds 10 --must-fall "${FOUND_SOON[@]}"
    detection --seeds 200 --must-fall "${FOUND_AT_LAST[@]}"
}

case ${1:-} in
    seeds | simulate | whole-servers | build | walks | found) "$@" ;;
    *) fail "usage: ci/cluster/random.sh seeds TESTS | simulate OPTION... | whole-servers SEED N | build | walks | found" ;;
esac
