#!/usr/bin/env bash
# Measures which lines of spec/src the default `model check` runs. Fails on a gap that ci/model/coverage.toml does not list, and on a listed
# gap that has closed. It leaves the line counts in target/coverage/spec.lcov.
source "$(dirname "$0")/../env.sh"
need jq
need_python
readonly LLVM=22 PROFPARSER=llvm_profparser@0.15.0
need "llvm-cov-$LLVM" "llvm-$LLVM"

work=$(realpath -m "${CARGO_TARGET_DIR:-target}/coverage")
cargo install --quiet --locked --debug --root "$work" "$PROFPARSER" --bin profparser
rm -rf "$work/profiles"
mkdir -p "$work/profiles"
# Only our own crates get counters. `spec` alone is not enough, because the others instantiate its generic code.
cat >"$work/rustc" <<'WRAPPER'
#!/bin/sh
exec "$@" -C instrument-coverage
WRAPPER
chmod +x "$work/rustc"
model=$(RUSTC_WORKSPACE_WRAPPER=$work/rustc built model --target-dir "$work")
# One thread, because counters are not atomic, and a lost count can make a line seem to have run.
# With %m, the check's processes add up their counts in one file.
LLVM_PROFILE_FILE=$work/profiles/%m.profraw "$model" check --threads 1
# LLVM's tools read only the raw profiles of their own version, and distributions are behind rustc. The text format is stable:
# each function's name, hash, number of counters, and counts.
"$work/bin/profparser" show --all-functions --counts --input "$work"/profiles/*.profraw | awk '
    /^  [^ ].*:$/ { print substr($0, 3, length($0) - 3) }
    /^    (Hash|Counters|Function count):/ { print $NF }
    /^    Block counts:/ { gsub(/[^0-9]+/, " "); for (at = 1; at <= NF; at++) print $at; print "" }' >"$work/check.proftext"
"llvm-profdata-$LLVM" merge --sparse "$work/check.proftext" --output "$work/check.profdata"
"llvm-cov-$LLVM" export --format lcov --skip-functions --instr-profile "$work/check.profdata" "$model" spec/src >"$work/spec.lcov"
python3 ci/model/coverage.py "$work/spec.lcov" ci/model/coverage.toml
