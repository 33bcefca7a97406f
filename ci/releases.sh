#!/usr/bin/env bash
# What the fast tier cannot say about releases. A loaded cluster of the last release is upgraded one server at a time, with one group and
# with three, and no acknowledged write may be lost. The recorded Python examples run against the result, and those that need
# the feature `variants` compile. The release is built from git's history, once; OLD=PROGRAM and NEW=PROGRAM name a `leasehold` to use.
#
# ci/releases.sh record [PART...]: records the commit that is checked out as a release, in tests/golden/COMMIT of impl, impl/compat, model and benches.
# The parts are `programs`, `commands`, `files` and `keys`. PROGRAMS=DIRECTORY has its `leasehold`, `model` and `benches`, if they are built.
source "$(dirname "$0")/env.sh"

readonly LAST_RELEASE=56a154b REDIS_PY_VERSION=8.2.1
directory=$(realpath -m "${CARGO_TARGET_DIR:-target}/releases")
mkdir -p "$directory"

need python3
need jq
export PYTHONPATH=$directory/python PYTHONDONTWRITEBYTECODE=1
if [[ ! -d $PYTHONPATH/redis-$REDIS_PY_VERSION.dist-info ]]; then
    need pip3 python3-pip
    python3 -m pip install --quiet --disable-pip-version-check --upgrade --target "$PYTHONPATH" "redis==$REDIS_PY_VERSION"
fi

upgrade() {
    local old=${OLD:-$directory/$LAST_RELEASE/target/debug/leasehold} new=${NEW:-} groups
    if [[ -z ${OLD:-} && ! -x $old ]]; then
        git cat-file -e "$LAST_RELEASE" || fail "commit $LAST_RELEASE is not in this clone: git fetch --unshallow"
        git archive --prefix "$LAST_RELEASE/" "$LAST_RELEASE" | tar --extract --directory "$directory"
        (cd "$directory/$LAST_RELEASE" && cargo build --quiet --locked --package leasehold --target-dir target)
    fi
    [[ -n $new ]] || new=$(built leasehold)
    for groups in 1 3; do
        ci/releases/upgrade.py "$old" "$new" "$groups" impl/tests/golden/*/programs/lock.py
    done
}

# Uses of every public item, and the examples that differ from the last release's. Each becomes a module of a test program,
# without its own tests.
record_programs() {
    local json=${CARGO_TARGET_DIR:-target}/doc of_impl=impl/tests/golden/$release/programs of_model=model/tests/golden/$release/programs
    local of_compat=impl/compat/tests/golden/$release/programs
    mkdir "$of_impl" "$of_model"
    mkdir -p "$of_compat"
    # Only rustdoc may see RUSTC_BOOTSTRAP: cargo would build everything again for it.
    printf '#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc -Z unstable-options --output-format json --document-hidden-items "$@"\n' >"$directory/rustdoc"
    chmod +x "$directory/rustdoc"
    rm -rf "$json"
    RUSTDOC=$directory/rustdoc cargo doc --quiet --locked --workspace --no-deps --lib
    record_paths "$json" "$of_impl" spec leasehold_{transport,engine,store,node,testbed,testkit} leasehold
    record_paths "$json" "$of_model" model_checker model_distributed model
    record_paths "$json" "$of_compat" cluster
    rm -r "$json"

    local example name
    for example in impl/examples/*; do
        name=$(basename "$example")
        ! git diff --quiet "$LAST_RELEASE" HEAD -- "$example" || continue
        sed 's/^fn main(/pub(crate) fn main(/; /^#\[.*test.*\]/,$d' "$example" >"$of_impl/$name"
        [[ $name != *.rs ]] || echo "pub(crate) mod ${name%.rs};" >>"$of_impl/mod.rs"
    done
}

# record_paths JSON_DIRECTORY TO CRATE...
record_paths() {
    local crate
    for crate in "${@:3}"; do
        ci/releases/paths.py "$1" "$crate" >"$2/${crate}_paths.rs"
        # With that feature, which is for tests, `handlers::Rules` is another type.
        [[ $crate != leasehold && $crate != leasehold_engine && $crate != leasehold_testkit ]] || echo '#[cfg(not(feature = "variants"))]' >>"$2/mod.rs"
        echo "mod ${crate}_paths;" >>"$2/mod.rs"
    done
}

program() {
    if [[ -n ${PROGRAMS:-} ]]; then echo "$PROGRAMS/$1"; else built "$1"; fi
}

record_commands() {
    ci/releases/commands.py "$(program leasehold)" >"impl/tests/golden/$release/commands.txt"
    ci/releases/commands.py "$(program model)" >"model/tests/golden/$release/commands.txt"
    ci/releases/commands.py "$(program benches)" >"benches/tests/golden/$release/commands.txt"
}

record_files() {
    ci/releases/files.py "$(program leasehold)" "$(program model)" {impl,model}"/tests/golden/$release"
}

# The tests that compare JSON keys, routes and metrics also write them, and so do the tests of reused segments and of the merged order.
record_keys() {
    need_solver z3
    RECORD_RELEASE=$release cargo test --workspace --locked --test all releases::
}

case ${1:-} in
    '')
        upgrade
        cargo check --quiet --locked --package leasehold --features variants --test all
        echo "the released examples compile with the feature variants"
        ;;
    record)
        git diff --quiet HEAD -- ':(glob)**/src/**' impl/examples || fail "the code differs from the commit's: commit it first"
        release=$(git rev-parse --short=7 HEAD)
        parts=("${@:2}")
        ((${#parts[@]})) || parts=(programs commands files keys)
        mkdir -p {impl,model,benches}"/tests/golden/$release"
        for part in "${parts[@]}"; do
            [[ $(type -t "record_$part") == function && $part != paths ]] || fail "there is no part '$part'"
            "record_$part"
        done
        echo "recorded $release. CONTRIBUTING.md says where to name it, so that the tests hold later commits to it"
        ;;
    *) fail "usage: ci/releases.sh [record [PART...]]" ;;
esac
