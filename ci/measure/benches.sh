#!/usr/bin/env bash
# That no bench rots.
#
#   ci/measure/benches.sh                  the next two
#   ci/measure/benches.sh figures          the instruction counts are those of benches/instructions.csv, and the papers' figures are drawn
#                                  from brief runs
#   ci/measure/benches.sh criterion        every criterion bench runs once; filters, the report and baselines work; a signal leaves no server
#   ci/measure/benches.sh peers            installs, builds and tests the systems that Leasehold is compared with, and runs one short round.
#                                  etcd is left out where it cannot be installed
#   ci/measure/benches.sh peers OPTION...  installs them, and runs `benches peers` with these options
source "$(dirname "$0")/../env.sh"

# All packages, as in a plain `cargo bench`: a target with libtest's harness would refuse criterion's options.
bench() {
    cargo bench --quiet --locked -- "$@"
}

# The command lines of the servers with data under $1.
servers_under() {
    pgrep -af " node .*--config $1/" || true
}

# Sends signal $1 to the cluster bench, and not to its servers, which keep their data under $2.
signal_cluster_bench() {
    local server job
    LEASEHOLD_BENCH_DATA=$2 bench --profile-time 60 'cluster/updates, 64 clients/3 servers, plain' >/dev/null 2>&1 &
    job=$!
    until [[ $(servers_under "$2" | wc -l) == 3 ]]; do
        kill -0 "$job" 2>/dev/null || fail "the cluster bench ended before it had three servers"
        sleep 0.2
    done
    read -r server _ < <(servers_under "$2")
    kill "-$1" $(($(ps -o ppid= -p "$server")))
    ! wait "$job" || fail "the cluster bench reports success after SIG$1"
    for _ in {1..100}; do
        [[ -n $(servers_under "$2") ]] || return 0
        sleep 0.2
    done
    fail "SIG$1 leaves servers behind: $(servers_under "$2")"
}

criterion() (
    need pgrep procps
    local groups said
    mkdir -p target
    work=$(mktemp -d "$PWD/target/criterion-check.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    export CRITERION_HOME=$work/report

    bench --test --save-baseline unused

    groups=$(bench --list | sed -n 's,/.*,,p' | sort -u | xargs)
    [[ $groups == 'cluster codec floor handlers log search simulation' ]] || fail "the groups are: $groups"
    groups=$(bench floor --save-baseline codec log --list | sed -n 's,/.*,,p' | sort -u | xargs)
    [[ $groups == 'floor log' ]] || fail "the filters 'floor log' select: $groups"

    local brief=(--warm-up-time 0.1 --measurement-time 0.5 --nresamples 2000 'cluster/updates, 64 clients/3 servers, keys')
    bench "${brief[@]}" --save-baseline first
    grep -q 'updates, 64 clients' "$CRITERION_HOME/report/index.html" || fail "the report does not list the benchmark"
    said=$(LEASEHOLD_BENCH_DATA=/dev/shm bench "${brief[@]}" --baseline first 2>&1)
    for expected in thrpt: change: 'operations a second' report/index.html '/dev/shm is in memory'; do
        grep -q "$expected" <<<"$said" || fail "a run in memory against a baseline does not say '$expected': $said"
    done

    mkdir "$work/data"
    signal_cluster_bench INT "$work/data"
    [[ -z $(ls -A "$work/data") ]] || fail "SIGINT leaves data behind"
    signal_cluster_bench KILL "$work/data"
    echo "every bench runs, criterion reports and compares, and no signal leaves a server behind"
)

figures() {
    need valgrind
    cargo run --quiet --release --locked -p benches --bin instructions -- check
    cargo run --quiet --release --locked -p benches --bin instructions -- limits

    into=target/figures-quick
    mkdir -p "$into"
    cargo run --release --locked -p benches -- figures --quick --out "$into" >"$into.txt"
    figures=0
    while IFS=: read -r name sentence; do
        [[ $(wc -l <"$into/$name.csv") -ge 2 ]] || fail "$into/$name.csv has no data"
        compgen -G "$into/$name*.svg" >/dev/null || fail "there is no plot of $name"
        grep -q "<section id=\"$name\">" "$into/index.html" || fail "$name is not on the page"
        ! grep -Eq 'NaN|inf' <<<"$sentence" || fail "$name says: $sentence"
        figures=$((figures + 1))
    done <"$into.txt"
    ((figures > 0)) || fail "no figure was drawn"
    if grep -Eo '<script|src=|@import|url\(.?http|<iframe|rel=.stylesheet' "$into/index.html"; then
        fail "the page wants to load something"
    fi
    for file in "$into"/*.svg; do
        [[ $(grep -c '<svg ' "$file") == 1 ]] || fail "$file is no SVG"
    done
    echo "$figures figures are drawn, with their data"
}

# The library of RocksDB that the distribution has: to build the crate's own takes a quarter of an hour.
rocksdb() {
    ldconfig -p | sed -n 's,.* => \(.*\)/librocksdb\.so$,\1,p' | head -n 1
}

peers() {
    need jq
    if [[ $EUID -eq 0 ]] && command -v apt-get >/dev/null; then
        (need etcd etcd-server) || true
        # What is asked for is a library, which no command shows.
        if [[ -z $(rocksdb) ]] || ! ls /usr/lib/llvm-*/lib/libclang.so >/dev/null 2>&1; then
            echo "installing librocksdb-dev, libsnappy-dev and libclang-dev"
            apt-get update -qq
            DEBIAN_FRONTEND=noninteractive apt-get install -qq -y \
                g++ librocksdb-dev libsnappy-dev libclang-dev >/dev/null || true
        fi
    fi
    if [[ -n $(rocksdb) && -z ${ROCKSDB_LIB_DIR:-} ]]; then
        ROCKSDB_LIB_DIR=$(rocksdb)
        export ROCKSDB_LIB_DIR SNAPPY_LIB_DIR="${SNAPPY_LIB_DIR:-$ROCKSDB_LIB_DIR}"
    fi

    if (($#)); then
        exec cargo run --release --locked --quiet -p benches -- peers "$@"
    fi

    systems=leasehold,leasehold-keys,leasehold-map-lease,openraft,omnipaxos
    if command -v etcd >/dev/null; then
        systems+=,etcd
    else
        echo "etcd is left out: install etcd-server"
    fi

    readonly PEERS=(--locked --release --manifest-path benches/peers/Cargo.toml)
    target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
    export CARGO_TARGET_DIR=$target/peers-build
    need_component clippy clippy
    cargo clippy "${PEERS[@]}" --all-targets -- -D warnings
    cargo test "${PEERS[@]}"
    export CARGO_TARGET_DIR=$target

    out=$(mktemp -d)
    trap 'rm -rf "$out"' EXIT
    cargo run --release --locked --quiet -p benches -- peers --quick --only "$systems" --out "$out"
    whole() {
        jq -e "$2" "$out/peers.json" >/dev/null || fail "peers.json: not true that $1"
    }
    whole "it is schema 1 of peers" '.schema == 1 and .command == "peers"'
    whole "every system did every work, but that omnipaxos and the map on Leasehold replace nobody" '(.results | length) == 11 * (.systems | length) - 2'
    whole "every system updates and reads" 'all(.results[] | select(.longest_pause_ms == null); .ops_per_s.median > 0 and .p99_us.median > 0)'
    whole "every system serves its clients before its leader fails" \
        'all(.results[] | select(.longest_pause_ms != null) | .rounds[]; (.per_100_ms[:10] | add) > 0)'
    whole "whatever is durable says so" 'all(.systems[]; .durable and (.storage | length) > 0)'
    local recovers='.longest_pause_ms == null or .longest_pause_ms.median < 4000'
    whole "every system but etcd takes over within 4 s when its leader fails" "all(.results[]; .system == \"etcd\" or $recovers)"
    # An election of etcd takes 1 to 2 s and may be repeated, so one round can exceed the limit by chance.
    if [[ $systems == *etcd ]]; then
        cargo run --release --locked --quiet -p benches -- peers --rounds 3 --work fail-over,standstill,replacement --only etcd --out "$out"
        whole "etcd takes over within 4 s when its leader fails" "all(.results[]; $recovers)"
    fi

    # Each update is on the disks of two of three servers at least before it is acknowledged.
    if command -v strace >/dev/null; then
        cargo run --release --locked --quiet -p benches -- peers --work syncs --rounds 1 --seconds 2 --only "$systems" --out "$out/syncs"
        jq -e 'all(.results[]; .syncs_per_update.median >= 1.9)' "$out/syncs/peers.json" >/dev/null ||
            fail "somebody acknowledges what is on fewer than two disks"
    else
        echo "strace is not there, so syncs are not counted"
    fi
}

case ${1:-} in
    '')
        criterion
        figures
        ;;
    criterion | figures | peers) "$@" ;;
    *) fail "usage: ci/measure/benches.sh [criterion | figures | peers [OPTION...]]" ;;
esac
