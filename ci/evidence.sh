#!/usr/bin/env bash
# Makes the tables of docs/evidence.md anew, in about an hour on two cores. As root, for the storms. A part that fails leaves its
# tables as they were.
#
# ci/evidence.sh PART...: only these of
#   traces        throughput with a trace and without, ROUNDS=30 times in turns
#   storms        real processes under faults: 30 minutes with one group, and 15 with three
#   simulation    SEEDS=1000 runs with one group, and as many with several
#   operations    SEEDS=1000 runs of an operator's commands
#   planted       those runs with bugs put in, one at a time
#   detection     servers are built with each of the model's variants; one that is not found must have a reason
source "$(dirname "$0")/env.sh"
need jq
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# throughput DIRECTORY CLIENTS TRACED: the updates a second of three new servers, which write traces if TRACED is 1.
throughput() (
    data=$(mktemp -d -p "$1") trace=()
    trap 'rm -rf "$data"; sync' EXIT
    (($3 == 0)) || trace=(--trace "$data/trace")
    TMPDIR=$data "$program" bench --servers 3 --insecure "${trace[@]}" --clients "$2" --warm-up 0.3 --seconds 1.2 --json 2>"$data/log" |
        jq -e .ops_per_s || fail "$(cat "$data/log")"
)

traces() {
    local program=${CARGO_TARGET_DIR:-target}/release/leasehold rates=()
    cargo build --quiet --locked --release -p leasehold --bin leasehold --example torture # As the storms build it.
    echo '| log and trace | clients | rounds | updates a second without | with a trace, % | quartiles |'
    echo '| --- | ---: | ---: | ---: | ---: | ---: |'
    for load in "64 disk $scratch" "256 disk $scratch" '256 memory /dev/shm'; do
        read -r clients place directory <<<"$load"
        for round in $(seq "${ROUNDS:-30}"); do
            for turn in $((round % 2)) $((1 - round % 2)); do
                rates[turn]=$(throughput "$directory" "$clients" "$turn")
            done
            echo "[${rates[0]}, ${rates[1]}]"
        done | jq --raw-output --slurp --arg load "$place | $clients" '
            def at(part): sort | (.[(length - 1) * part | floor] + .[(length - 1) * part | ceil]) / 2 | round;
            map(100 * .[1] / .[0]) as $ratios
            | "| \($load) | \(length) | \(map(.[0]) | at(0.5)) | \($ratios | at(0.5)) | \($ratios | at(0.25)) to \($ratios | at(0.75)) |"'
    done
}

storms() {
    ci/torture.sh --json --minutes 30 | tee "$scratch/one" >&2
    ci/torture.sh --json --minutes 15 --groups 3 | tee "$scratch/several" >&2
    jq --raw-output --slurp '
        def row: "| \(map(. // "-" | tostring) | join(" | ")) |";
        "| groups | servers | minutes | calls answered | of unknown outcome | histories judged | payments | audits | moves of keys | longest silence, ms | replay, s |",
        ([range(11) | "---:"] | row),
        (.[] | [.groups, .servers, (.seconds / 60 | floor), .answered, .unknown, .keys, .payments, .audits, .moves, .silent_ms, .verify_seconds] | row),
        "",
        "| fault | one group: took effect | silence, median | most | three groups: took effect | silence, median | most |",
        (["---", (range(6) | "---:")] | row),
        (map(.faults) | transpose[] | [.[0].fault, (.[] | .took_effect, .median_ms, .most_ms)] | row)' "$scratch/one" "$scratch/several"
}

simulation() {
    SEEDS="${SEEDS:-1000}" cargo test --quiet --release --locked -p leasehold-testkit --lib -- random::whatever random::payments --nocapture | tee "$scratch/runs" >&2
    echo '| groups | seeds | simulated minutes | updates | reads | payments | moves of keys | groups added; removed | longest silence, ms |'
    echo '| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |'
    grep '^| ' "$scratch/runs" | sort
}

operations() {
    SEEDS="${SEEDS:-1000}" cargo test --quiet --release --locked -p leasehold-testkit --lib tests::operations::every -- --nocapture | tee "$scratch/runs" >&2
    grep '^| ' "$scratch/runs"
}

planted() {
    ci/planted.sh
}

detection() {
    cargo run --quiet --release --locked -p leasehold --features variants --example detection
}

if (($# == 0)); then
    ci/evidence.sh traces
    # The simulations take the CPU time that the storms leave.
    printf '%s\n' 'ci/evidence.sh storms' 'chrt --idle 0 ci/evidence.sh simulation operations planted detection' | xargs -P 2 -L 1 env
fi
for part in "$@"; do
    [[ $part =~ ^(traces|storms|simulation|operations|planted|detection)$ ]] || fail "there is no part '$part': traces, storms, simulation, operations, planted or detection"
    "$part" >"$scratch/tables"
    flock docs sed -i -e "/<!-- $part -->/,/<!-- \/$part -->/{//!d}" -e "/<!-- $part -->/r $scratch/tables" docs/evidence.md
done
