#!/usr/bin/env bash
# ci/measure/figure.sh PART: one piece of ci/measure.sh. Measures a section of docs/measurements.md, and writes it there with its release.
# Raw results stay in target/measurements/results. A part that cannot finish leaves its tables as they were.
# shellcheck disable=SC2016 # the dollars in quotes are jq's
source "$(dirname "$0")/../env.sh"
shopt -s inherit_errexit

readonly CODE=(. ':!*.md' ':!docs/measurements' ':!ci/passed.tsv' ':!ci/soak.tsv')
readonly UNEXPLAINED=13

target=$(realpath -m "${CARGO_TARGET_DIR:-target}/measurements")
raw=$target/results

# tables FILTER ARGUMENT...: runs jq with the filters of ci/measure/measure.jq.
tables() { jq --raw-output -L ci/measure "include \"measure\"; $1" "${@:2}"; }

build_programs() { cargo build --quiet --locked --release -p leasehold -p benches --bin leasehold --bin benches; }

processors() {
    echo "$(nproc), $(sed -n 's/^model name\s*: //p' /proc/cpuinfo | sort -u)$(grep -q hypervisor /proc/cpuinfo && echo ', virtual')"
}

machine() {
    echo "- Processors: $(processors)"
    echo "- Memory: $(awk '/^MemTotal/ { printf "%.0f", $2 / 2^20 }' /proc/meminfo) GiB"
    echo "- System: $(uname -sr | cut -d- -f1), $(findmnt --noheadings --output FSTYPE --target "$target"), $(rustc --version | cut -d' ' -f1,2)"
}

# timed COMMAND...: a row with the command's duration, and the part of it that cargo reports for building.
timed() {
    local begun=$SECONDS
    "$@" >"$raw/command.log" 2>&1 || fail "$* failed: see $raw/command.log"
    cat "$raw/command.log" >>"$raw/first-runs.log"
    [[ $1 == cargo ]] || shift
    echo "| \`$*\` | $((SECONDS - begun)) | $(awk '/Finished .* in / { s += $NF + 60 * $(NF - 1) } END { printf "%.0f", s }' "$raw/command.log") |"
}

# until_serving COMMAND...: stops a web server once it has printed its address.
until_serving() (
    exec 3< <(exec timeout 1800 "$@" 2>&1)
    sed '/http:/q' <&3
    kill $!
)

# In the README's order. The tests would otherwise build the demo, and hide the time that a newcomer waits for the demo.
first-runs() {
    unset WHOLE_TESTS
    need_test_programs >&2
    cargo fetch --quiet --locked
    rm -rf "$target/debug" "$raw/first-runs.log"
    tables 'header(["command", "total, s", "building, s"])' --null-input
    timed cargo run -p model -- check
    timed until_serving cargo run -p model -- explore --variant grant-forgotten
    timed cargo run -p leasehold -- demo --once
    timed cargo test --workspace
}

first-bench() {
    cargo fetch --quiet --locked
    rm -rf "$target/release"
    tables 'header(["command", "total, s", "building, s"])' --null-input
    timed cargo bench -p cluster-bench
}

cluster() {
    rm -rf "$target/criterion"
    cargo bench --locked -p cluster-bench -- cluster >&2
    for row in "$target"/criterion/cluster/*/*/new; do
        jq --slurp add "$row"/{benchmark,estimates}.json
    done | tables cluster --slurp
}

# These are the release's longest searches too, so one run serves both.
checker() {
    REPORTS=$raw ci/full.sh --release --again check variants >&2
    tables checker --slurp "$raw"/{check,variants}.json
}

# compare NAME OPTION...
compare() {
    ci/measure/benches.sh peers --out "$raw/$1" "${@:2}" >&2
    echo "\`ci/measure/benches.sh peers ${*:2}\`:"
    echo
    tables peers "$raw/$1/peers.json"
}

peers() {
    compare peers --rounds 5 --seconds 2 --warm-up 0.5 --work updates,reads,mostly-reads \
        --only leasehold,leasehold-lease,leasehold-network,leasehold-map,leasehold-map-lease,openraft,floor,leasehold-map-single,leasehold-map-single-lease,openraft-single,openraft-single-read-index,floor-single,etcd,omnipaxos
    cp "$raw/peers/updates.svg" docs/measurements
}

fail-over() {
    compare fail-over --rounds 3 --work fail-over,standstill,replacement --only leasehold,etcd,openraft,omnipaxos
    cp "$raw/fail-over/replacement.svg" docs/measurements
}

large-stores() {
    build_programs
    "$target/release/benches" large-store --keys 1000,1000000 | tee "$raw/large-stores" | tables aligned_text --raw-input --slurp
}

several-leaders() {
    need tc iproute2 >&2
    build_programs
    "$target/release/benches" figures 004-6.1 --out "$raw/figures" >&2
    tables several_leaders --raw-input --slurp "$raw/figures/004-6.1.csv"
}

elections() {
    SEEDS=60 cargo test --quiet --release --locked -p leasehold --test all -- elections_under_loss --include-ignored --nocapture |
        tee "$raw/elections.log" | grep '^| ' | sed '1a| ---: | ---: | ---: | ---: | ---: | ---: | ---: |'
}

long-distance() {
    echo '| link | MB | CUBIC, Mbit/s | BBR, Mbit/s | snapshot | its bytes | catch-up | its bytes | export | its bytes |'
    echo '| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |'
    ci/cluster/wide.sh
}

detection() {
    local code=0
    cargo run --quiet --release --locked -p leasehold --features variants --example detection >"$raw/detection" || code=$?
    # The score holds even if the list of reasons is out of date.
    ((code == 0 || code == UNEXPLAINED)) || exit $code
    head -1 "$raw/detection"
    exit_code=$code
}

# publish NAME PAGE: puts standard input between the page's two markers of that name. It names the computer if the page
# describes another.
publish() {
    local computer=
    [[ $1 == machine ]] || grep -qxF -- "- Processors: $(processors)" docs/measurements.md || computer=" Processors: $(processors)."
    { cat && printf '\nMeasured for %s.%s\n' "$release" "$computer"; } |
        flock docs sed -i -e "/<!-- $1 -->/,/<!-- \/$1 -->/{//!d}" -e "/<!-- $1 -->/r /dev/stdin" "$2"
}

need jq
git diff --quiet HEAD -- "${CODE[@]}" || fail "the code has uncommitted changes: commit them, so that ci/passed.tsv can name the commit"
release=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
page=$(grep -lxF "<!-- ${1:-} -->" docs/measurements.md docs/measurements/detection.md) || fail "there is no part '${1:-}': ci/measure.sh --status lists them"

mkdir -p "$raw"
export CARGO_TARGET_DIR=$target
exit_code=0
"$1" >"$raw/$1.md"
publish "$1" "$page" <"$raw/$1.md"
exit $exit_code
