#!/usr/bin/env bash
# The tests: `cargo test --workspace`, with the programs that they need. None may be skipped for lack of one of those.
#
# ci/test.sh --more: the random ones from other seeds, in numbers: schedules of the handlers (PROPERTY_SEEDS="1 2 3 4 5"), whole clusters under
# faults (SEEDS=1000), and walks of the model (WALKS=5000 from SEED=1), of which those with broken rules must fail. What fails names its
# seed. And whole clusters whose servers have one thing wrong, which so many seeds must find.
#
# ci/test.sh --slow [NAME...]: the ignored tests of impl/tests, one at a time: floods (hostile), full load (load), Redis' own clients
# (redis_clients), a million commands beside redis-server (differential), and wall clocks that jump (wall_clock).
# Some compare throughputs, so the machine should be idle.
source "$(dirname "$0")/env.sh"

if [[ ${1:-} == --slow ]]; then
    need faketime
    need openssl
    need redis-benchmark redis-tools
    need redis-server
    need pip3 python3-pip
    need npm
    need javac default-jdk-headless
    [[ -n ${JEDIS_CLASSPATH:-} ]] || need mvn maven
    exec cargo test --release --locked -p leasehold --test all -- --ignored --test-threads 1 --nocapture "${@:2}"
fi

if [[ ${1:-} != --more ]]; then
    need_test_programs
    said=$(mktemp)
    trap 'rm -f "$said"' EXIT
    cargo test --workspace "$@" | tee "$said"
    for program in $SOLVERS_REQUIRED node redis-server; do
        ! grep -F "ignored, $program is not installed" "$said" ||
            fail "these tests were skipped although $program is installed: run \`cargo clean -p needs\`, and try again"
    done
    exit
fi

for seed in ${PROPERTY_SEEDS:-1 2 3 4 5}; do
    echo "PROPERTY_SEED=$seed"
    PROPERTY_SEED=$seed PROPERTY_CASES=8000 cargo test --quiet --locked -p spec --test properties
done
SEEDS="${SEEDS:-1000}" cargo test -p leasehold-testkit --release --locked --lib -- tests::random tests::router tests::operations tests::merged
# Correct state machines pass the test kit, and so does the manual's.
SEEDS="${KIT_SEEDS:-200}" cargo test -p leasehold --release --locked --test all -- kit::correct
cargo test -p leasehold --release --locked --example seats --example accounts

need jq
readonly VARIANTS=(quorum-half lowest-view grant-forgotten wiped-disk)
readonly VIOLATED=10
model=$(built model)
saved=$(mktemp -d)
trap 'rm -rf "$saved"' EXIT

for servers in 3 5; do
    echo "$servers servers"
    "$model" simulate --servers "$servers" --seed "${SEED:-1}" --walks "${WALKS:-5000}"
done
for variant in "${VARIANTS[@]}"; do
    code=0
    "$model" simulate --variant "$variant" --seed 1 --walks 5000 --save "$saved/$variant.json" >/dev/null || code=$?
    ((code == VIOLATED)) || fail "walks of variant $variant ended with exit code $code, not $VIOLATED"
    code=0
    "$model" replay "$saved/$variant.json" >/dev/null || code=$?
    ((code == VIOLATED)) || fail "the walk of variant $variant does not fail when it is replayed: exit code $code"
    echo "walks find variant $variant"
done

# Each of them by another of the things that the simulation looks at.
readonly FOUND_SOON=(thesis-quorum-half wiped-disk applied-across-gap no-retry transfer-keeps-lease)
# The first three once kept a real cluster from having a leader.
readonly FOUND_AT_LAST=(thesis-promise-in-one-piece copies-restart-timers silence-confirms one-view-field snapshot-without-epoch clock-stops
    votes-while-recovering)
detection() { cargo run -p leasehold --release --locked --features variants --example detection -- "$@"; }
detection --seeds 10 --must-fall "${FOUND_SOON[@]}"
detection --seeds 200 --must-fall "${FOUND_AT_LAST[@]}"
