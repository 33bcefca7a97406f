#!/usr/bin/env bash
# Makes the tables of docs/evidence.md anew, in about an hour and a half on two cores. As root, for the storms. A part that fails leaves its
# tables as they were.
#
# ci/evidence.sh PART...: only these of
#   storms        real processes under faults: 30 minutes with one group, and 15 with three
#   simulation    SEEDS=1000 runs with one group, and as many with several
#   detection     servers are built with each of the model's variants; one that is not found must have a reason
source "$(dirname "$0")/env.sh"
need jq
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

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
    SEEDS="${SEEDS:-1000}" cargo test --quiet --release --locked -p leasehold --test all simulation:: -- --nocapture | tee "$scratch/runs" >&2
    echo '| groups | seeds | simulated minutes | updates | reads | payments | moves of keys | groups added; removed | longest silence, ms |'
    echo '| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |'
    grep '^| ' "$scratch/runs" | sort
}

detection() {
    cargo run --quiet --release --locked -p leasehold --features variants --example detection
}

(($#)) || set -- storms simulation detection
for part in "$@"; do
    [[ $part =~ ^(storms|simulation|detection)$ ]] || fail "there is no part '$part': storms, simulation or detection"
    "$part" >"$scratch/tables"
    sed -i -e "/<!-- $part -->/,/<!-- \/$part -->/{//!d}" -e "/<!-- $part -->/r $scratch/tables" docs/evidence.md
done
