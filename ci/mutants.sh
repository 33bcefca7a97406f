#!/usr/bin/env bash
# Mutants of the handlers: each changes one comparison, result or branch of `spec`, and spec's own tests must notice every
# one. What is left out, and why, stands in .cargo/mutants.toml. What was found is in target/mutants.out.
#
# Three rounds, each for the mutants that the one before missed: unit tests, which are built soonest; transcripts; and every test,
# with the random schedules.
#
# `ci/mutants.sh -f spec/src/lease.rs` tries those of one file; `ci/mutants.sh --iterate` what was missed last time.
source "$(dirname "$0")/env.sh"

readonly VERSION=27.1.0
readonly MEMORY_BYTES_MAX=4000000000

if [[ $(cargo mutants --version 2>/dev/null) != "cargo-mutants $VERSION" ]]; then
    echo "installing cargo-mutants $VERSION"
    cargo install --quiet --locked cargo-mutants --version "$VERSION"
fi
need prlimit util-linux
host=$(rustc -vV | sed -n 's/^host: //p' | tr 'a-z-' 'A-Z_')
export CARGO_INCREMENTAL=1         # Mutants differ by one line.
export PROPERTY_CASES=8000
export PROPTEST_MAX_SHRINK_ITERS=0 # That a schedule fails is enough.

# mutants CPU_SECONDS OPTION...: each test program gets so much time, so that a mutant that runs for ever fails like any other.
mutants() {
    env "CARGO_TARGET_${host}_RUNNER=prlimit --cpu=$1 --as=$MEMORY_BYTES_MAX" cargo mutants --package spec --jobs "${JOBS:-$(nproc)}" "${@:2}"
}

# round TARGET OPTION...: builds and runs one test program, without optimisation. Ends the script unless mutants are left.
round() {
    local status=0
    mutants 10 "${@:2}" --cargo-arg="$1" --cargo-arg=--config=profile.edit.package.spec.opt-level=0 || status=$?
    ((status == 2 || status == 3)) || exit "$status" # Some were missed, or some took too long.
}

if [[ -n ${SHARD:-} ]]; then
    # Chosen by name: with --shard, each later round would divide the mutants that are left anew.
    mapfile -t chosen < <(cargo mutants --package spec --list | in_shard | sed 's/[][\\.|$(){}?+*^]/\\&/g; s/.*/--re=^&$/')
    set -- "$@" "${chosen[@]}"
fi
round --lib "$@"
[[ " $* " == *" --iterate "* ]] || set -- "$@" --iterate
echo "those that are left, with the transcripts"
round --test=transcripts "$@"
echo "those that are left, with every test"
mutants 150 "$@"
