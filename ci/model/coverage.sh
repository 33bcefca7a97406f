#!/usr/bin/env bash
# Measures which lines of spec/src the default `model check` runs. Fails on a gap that ci/model/coverage.toml does not list, and on a listed
# gap that has closed. It leaves the line counts in target/coverage/spec.lcov.
source "$(dirname "$0")/../env.sh"
need jq
need_python
# Only the LLVM that rustc has can read the profiles, and distributions are behind it.
llvm=$(rustc --print target-libdir)/../bin
[[ -x $llvm/llvm-cov ]] || rustup component add llvm-tools || fail "rustup's component llvm-tools is needed"

work=$(realpath -m "${CARGO_TARGET_DIR:-target}/coverage")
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
LLVM_PROFILE_FILE=$work/profiles/%m.profraw "$model" check --threads 1
"$llvm/llvm-profdata" merge --sparse "$work"/profiles/*.profraw --output "$work/check.profdata"
"$llvm/llvm-cov" export --format lcov --skip-functions --instr-profile "$work/check.profdata" "$model" spec/src >"$work/spec.lcov"
python3 ci/model/coverage.py "$work/spec.lcov" ci/model/coverage.toml
