#!/usr/bin/env bash
# Mutants of the handlers: each changes one comparison, result or branch of `spec`, and spec's own tests must notice every
# one. What is left out, and why, stands in .cargo/mutants.toml. What was found is in target/mutants.out.
#
# Three rounds, each for the mutants that the one before missed: unit tests, which are built soonest; transcripts; and every test.
#
# `ci/model/mutants.sh -f spec/src/paxos/lease.rs` tries those of one file; `ci/model/mutants.sh --iterate` what was missed last time.
source "$(dirname "$0")/../env.sh"

readonly VERSION=27.1.0
readonly MEMORY_BYTES_MAX=4000000000
readonly UNOPTIMISED=--cargo-arg=--config=profile.dev.package.spec.opt-level=0

if [[ $(cargo mutants --version 2>/dev/null) != "cargo-mutants $VERSION" ]]; then
    echo "installing cargo-mutants $VERSION"
    cargo install --quiet --locked cargo-mutants --version "$VERSION"
fi
need prlimit util-linux
host=$(rustc -vV | sed -n 's/^host: //p' | tr 'a-z-' 'A-Z_')

# mutants CPU_SECONDS OPTION...: each test program gets so much time, so that a mutant that runs for ever fails like any other.
# It must be several times what the correct handlers need, or a survivor that is a little slower would count as noticed.
mutants() {
    env "CARGO_TARGET_${host}_RUNNER=prlimit --cpu=$1 --as=$MEMORY_BYTES_MAX" cargo mutants --package spec --jobs "${JOBS:-$(nproc)}" "${@:2}"
}

# round CPU_SECONDS OPTION...: the same, and ends the script unless mutants are left.
round() {
    local status=0
    mutants "$@" || status=$?
    ((status == 2 || status == 3)) || exit "$status" # Some were missed, or some took too long.
}

if [[ -n ${SHARD:-} ]]; then
    # Chosen by name: with --shard, each later round would divide the mutants that are left anew.
    mapfile -t chosen < <(cargo mutants --package spec --list | in_shard | sed 's/[][\\.|$(){}?+*^]/\\&/g; s/.*/--re=^&$/')
    set -- "$@" "${chosen[@]}"
fi
if [[ " $* " != *" --iterate "* ]]; then
    rm -rf target/mutants.out
    set -- "$@" --iterate
fi

# The first round takes longest and reads nothing in spec/tests, so its verdicts still hold when a test is added there.
sources=$({ rustc -V && git ls-files -z --cached --others spec/src spec/Cargo.toml Cargo.toml Cargo.lock | xargs -0 sha256sum; } | sha256sum)
settled=target/mutants-settled-${sources:0:16}.txt
mkdir -p target/mutants.out
[[ ! -f $settled ]] || cat "$settled" >>target/mutants.out/previously_caught.txt
round 10 "$@" --cargo-arg=--lib $UNOPTIMISED
cat target/mutants.out/{caught,unviable}.txt >>"$settled"

echo "those that are left, with the transcripts"
round 10 "$@" --cargo-arg=--test=all --cargo-test-arg=transcripts:: $UNOPTIMISED
echo "those that are left, with every test"
mutants 100 "$@"
