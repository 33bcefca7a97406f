#!/usr/bin/env bash
# What can be said of the code without running it: its format, what packages may use, lints, documentation, and that `spec` needs no
# operating system.
#
# `spec` may use serde only; `model` and `leasehold` not each other, but for tests that ask for it; the engine no library of a front
# end, and `model` timely only with its feature; `leasehold-node` neither clap nor the simulator;
# no direct dependency but smallvec has two versions; nothing needs a later Rust than the workspace says.
# shellcheck disable=SC2016 # the dollars in quotes are jq's
source "$(dirname "$0")/../env.sh"
need jq
need_component rustfmt fmt
need_component clippy clippy

cargo fmt --all --check
for apart in ci/build/no_std impl/fuzz benches/peers impl/tests/store/redis_clients/redis_rs; do
    cargo fmt --check --manifest-path "$apart/Cargo.toml"
    cargo update --quiet --workspace --locked --manifest-path "$apart/Cargo.toml" ||
        fail "$apart/Cargo.lock may be out of date: run \`cargo update --workspace\` there"
done
built_files=$(git ls-files -- ':(glob)**/target/**')
[[ -z $built_files ]] || fail "what a build wrote is kept by git: $(head -1 <<<"$built_files")"
echo "all code is formatted"
ci/cluster/planted.sh --check
ci/build/scripts.sh
readonly HIDDEN_MAX=19
hidden=$(git grep 'doc(hidden)' -- '*.rs' | wc -l)
((hidden <= HIDDEN_MAX)) || fail "$hidden items are hidden from the docs: let the facade leave them out instead"
! git grep -n '#\[deprecated' -- '*.rs' || fail "delete these, and put the upgrade step into the changelog"
! git grep -n '#\[test\]' -- model/src model/checker/src || fail "these tests never run (model/Cargo.toml): they belong to model/tests"
# Up to its tests, no other file asks which system it is built for.
asking=$(git ls-files -z -- '*.rs' ':!*platform.rs' ':!*tests*' |
    xargs -0 awk '/cfg\(test\)/ { nextfile } /cfg.*(target_os|unix|windows|leasehold_portable)/ { print FILENAME ":" FNR }')
[[ -z $asking ]] || fail "what differs between systems belongs to the crate's module \`platform\`:"$'\n'"$asking"

metadata=$(mktemp)
trap 'rm -f "$metadata"' EXIT
cargo metadata --format-version 1 --locked >"$metadata"

# none WHAT FILTER: the filter must print nothing; what it prints is what is wrong.
none() {
    local found
    found=$(jq -r "$2" "$metadata")
    [[ -z $found ]] || fail "$1:"$'\n'"$found"
}
readonly MEMBERS='(.workspace_members as $members | [.packages[] | select(.id as $id | $members | any(. == $id))])'
none "spec depends on more than serde" \
    "$MEMBERS"'[] | select(.name == "spec") | .dependencies[] | select(.kind == null and .name != "serde") | .name'
none "the transport depends on another package of the workspace" \
    "$MEMBERS"'[] | select(.name == "leasehold-transport") | .dependencies[] | select(.path != null) | .name'
none "model and leasehold depend on each other" \
    "$MEMBERS"'[] | select(.name | test("^(model|leasehold)")) | .name as $name | .dependencies[]
     | select((.name | test("^(model|leasehold)")) and .name[:5] != $name[:5] and (.optional | not)) | "\($name) -> \(.name)"'
heavy=$(cargo tree --locked --package leasehold-engine --prefix none | grep -E '^(hyper|rustls|clap|redis-protocol) ' || true)
[[ -z $heavy ]] || fail "the engine depends on what only front ends and commands need:"$'\n'"$heavy"
heavy=$(cargo tree --locked --package model --edges normal,build --prefix none | grep '^timely' || true)
[[ -z $heavy ]] || fail "model compiles timely without the feature distributed:"$'\n'"$heavy"
heavy=$(cargo tree --locked --package leasehold-node --edges normal,build --prefix none | grep -E '^(clap|leasehold-test)' || true)
[[ -z $heavy ]] || fail "an embedder compiles the command line or the test kit:"$'\n'"$heavy"
heavy=$(cargo tree --locked --package leasehold-cli --package cluster-bench --prefix none | grep -E '^(model|leasehold-testkit)' || true)
[[ -z $heavy ]] || fail "the command or the cluster's bench needs the simulator or the model"
# features SELECTION...: each package that is compiled, with its features.
features() { cargo tree --locked "$@" --prefix none --format '{p} {f}' | sed 's/ (\*)$//' | grep . | sort -u; }
for whole in --workspace '--package benches'; do
    # shellcheck disable=SC2086 # it may be two words
    other=$(comm -23 <(features --package leasehold --edges normal,build) <(features $whole))
    [[ -z $other ]] || fail "with $whole these have other features, so the command is compiled twice. Add them to ci/build/features:"$'\n'"$other"
done
other=$(comm -23 <(features --package model --edges normal,build | grep -v '^model ') <(features --workspace))
[[ -z $other ]] || fail "in the tests these have other features, so the checker is compiled twice. Add them to model/Cargo.toml:"$'\n'"$other"
# No code uses the dependencies of `leasehold-features`, or the `getrandom` of `model`: they only ask for features.
# stateright and hyper still need smallvec 1, beside the checker's 2.
none "direct dependencies in several versions" \
    '([.packages[] | {name, version}] | group_by(.name) | map(select(length > 1))) as $twice
     | ('"$MEMBERS"' | map(select(.name != "leasehold-features") | [.dependencies[].name] - ["smallvec", (select(.name == "model") | "getrandom")]) | add) as $direct
     | $twice[] | select(.[0].name as $name | $direct | any(. == $name))
     | "\(.[0].name): \(map(.version) | join(", "))"'
none "packages that need a later Rust than rust-version in Cargo.toml" \
    'def numbers: split(".") | map(tonumber) | . + [0, 0] | .[:3];
     ('"$MEMBERS"' | map(.rust_version // "0" | numbers) | min) as $ours
     | .packages[] | select(.rust_version != null) | select((.rust_version | numbers) > $ours)
     | "\(.name) \(.version) needs \(.rust_version)"'
for crate in $(jq -r '.packages[] | select(.license // "" | test("^MPL")) | .name' "$metadata"); do
    grep -qF "\`$crate\`" THIRD-PARTY.md || fail "THIRD-PARTY.md does not say where the source of $crate is, as its licence demands"
done

grep -q '^incompatible_msrv = ' Cargo.toml || fail "Cargo.toml: clippy's incompatible_msrv is not on"
while read -r manifest; do
    grep -q '^workspace = true' <(grep -A1 '^\[lints\]' "$manifest") || fail "$manifest does not take the workspace's lints"
    harnesses=$(MANIFEST=$manifest jq '[.packages[] | select(.manifest_path == env.MANIFEST) | .targets[].kind[0]
        | select(IN("lib", "bin", "proc-macro"))] | length' "$metadata")
    (($(grep -c '^bench = false' "$manifest") >= harnesses)) ||
        fail "$manifest: each library and program needs \`bench = false\`, or \`cargo bench\` refuses criterion's options"
done < <(jq -r "$MEMBERS"'[].manifest_path' "$metadata")
version=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
echo "spec depends on serde only, no direct dependency but smallvec has two versions, and nothing needs more than Rust $version"

# Unlike `-D warnings`, this includes cargo's own lints, such as an unused dependency.
export CARGO_BUILD_WARNINGS=deny
cargo clippy --workspace --features 'model?/distributed' --all-targets --locked
cargo clippy --workspace --features leasehold/variants --example detection --locked
cargo doc --workspace --no-deps --locked

# A static library that links `spec` and has a panic handler of its own. Linking std anywhere below it would be a second one, which the
# compiler refuses (E0152). To see that this can fail, put `extern crate std;` into spec/src/lib.rs.
CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-target}/no_std" cargo build --quiet --release --locked --manifest-path ci/build/no_std/Cargo.toml
echo "spec builds and links without std"
