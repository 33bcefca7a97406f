#!/usr/bin/env bash
# The tests: `cargo test --workspace`, with the programs that they need. None may be skipped for lack of one of those.
#
# ci/test.sh --more: all of ci/random.sh.
#
# ci/test.sh --slow [NAME...]: the ignored tests of impl/tests, one at a time: floods (hostile), full load (load), Redis' own clients
# (redis_clients), a million commands beside redis-server (differential), wall clocks that jump (wall_clock), and a hundred kills
# of the example with a database (ledger). Some compare throughputs, so the machine should be idle.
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
    cargo build --release --locked -p leasehold --example ledger
    exec cargo test --release --locked -p leasehold --test all -- --ignored --test-threads 1 --nocapture "${@:2}"
fi

if [[ ${1:-} == --more ]]; then
    steps 'random '{schedules,walks,'seeds '{random,router,operations,merged},kit,found}
    exit
fi

need_test_programs
said=$(mktemp)
trap 'rm -f "$said"' EXIT
cargo test --workspace "$@" | tee "$said"
for program in $SOLVERS_REQUIRED node redis-server; do
    ! grep -F "ignored, $program is not installed" "$said" ||
        fail "these tests were skipped although $program is installed: run \`cargo clean -p needs\`, and try again"
done
