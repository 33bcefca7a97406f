#!/usr/bin/env bash
# The checks of releases that need git's history. Without an argument, both of these:
#
# ci/release/releases.sh examples: the last release's examples compile in a package of their own, after the changelog's steps.
#
# ci/release/releases.sh upgrade: a loaded cluster of the last release is upgraded one server at a time, with one group and with three, and no
# acknowledged write may be lost. That release's Python example runs against the result. So is a cluster of the example `ledger`, which has
# a database. OLD=PROGRAM and NEW=PROGRAM name a `leasehold` to use, with `examples/ledger` beside it.
#
# ci/release/releases.sh record [PART...]: records the commit that is checked out as a release, in tests/golden/COMMIT of impl, model and benches.
# The parts are `commands`, `files` and `keys`. PROGRAMS=DIRECTORY has its `leasehold`, `model` and `benches`, if they are built.
source "$(dirname "$0")/../env.sh"

readonly LAST_RELEASE=451f784 REDIS_PY_VERSION=8.2.1
directory=$(realpath -m "${CARGO_TARGET_DIR:-target}/releases")
mkdir -p "$directory"

need python3
need jq
export PYTHONPATH=$directory/python PYTHONDONTWRITEBYTECODE=1

need_redis_py() {
    [[ ! -d $PYTHONPATH/redis-$REDIS_PY_VERSION.dist-info ]] || return 0
    need pip3 python3-pip
    python3 -m pip install --quiet --disable-pip-version-check --upgrade --target "$PYTHONPATH" "redis==$REDIS_PY_VERSION"
}

# Puts the examples of a release into a package, and prints their entries for its manifest.
take_examples() {
    local release=$1 package=$2 paths file
    git cat-file -e "$release" || fail "commit $release is not in this clone: git fetch --unshallow"
    mapfile -t paths < <(git ls-tree --name-only "$release" {impl,model,spec}/examples)
    git archive --prefix "$release/" "$release" "${paths[@]}" | tar --extract --directory "$package"
    find "$package/$release" -name '*.rs' -exec sed -E -i -f ci/release/releases/steps.sed {} +
    git grep --files-with-matches '^fn main(' "$release" -- "${paths[@]}" | while IFS=: read -r _ file; do
        printf '[[example]]\nname = "of_%s"\npath = "%s"\ntest = true\n' "${release}_${file//[\/.]/_}" "$release/$file"
    done
}

examples() {
    local package=$directory/examples
    rm -rf "$package" && mkdir "$package"
    cp Cargo.lock "$package"
    sed "s,CHECKOUT,$PWD," ci/release/releases/examples.toml >"$package/Cargo.toml"
    take_examples "$LAST_RELEASE" "$package" >>"$package/Cargo.toml"
    cargo check --quiet --keep-going --all-targets --manifest-path "$package/Cargo.toml" --target-dir "${CARGO_TARGET_DIR:-target}"
    echo "$(grep -cF '[[example]]' "$package/Cargo.toml") released examples compile"
}

upgrade() {
    local old=${OLD:-$directory/$LAST_RELEASE/target/debug/leasehold} new=${NEW:-} groups
    if [[ -z ${OLD:-} && ! -x ${old%/*}/examples/ledger ]]; then
        git cat-file -e "$LAST_RELEASE" || fail "commit $LAST_RELEASE is not in this clone: git fetch --unshallow"
        git archive --prefix "$LAST_RELEASE/" "$LAST_RELEASE" | tar --extract --directory "$directory"
        (cd "$directory/$LAST_RELEASE" && cargo build --quiet --locked --package leasehold --bins --example ledger --target-dir target)
    fi
    need_redis_py
    if [[ -z $new ]]; then
        new=$(built leasehold)
        cargo build "${OPTIMISED[@]}" --quiet --locked --package leasehold --example ledger
    fi
    git show "$LAST_RELEASE:impl/examples/lock.py" >"$directory/lock.py"
    for groups in 1 3; do
        ci/release/releases/upgrade.py "$old" "$new" "$groups" "$directory/lock.py"
    done
    ci/release/releases/upgrade_database.py "$old" "${old%/*}/examples/ledger" "${new%/*}/examples/ledger"
    if [[ $EUID -eq 0 ]]; then LEASEHOLD=$new ci/cluster/wide.sh upgrade "$old"; else echo "not on a slow link: that needs root"; fi
}

program() {
    if [[ -n ${PROGRAMS:-} ]]; then echo "$PROGRAMS/$1"; else built "$1"; fi
}

record_commands() {
    ci/release/releases/commands.py "$(program leasehold)" >"impl/tests/golden/$release/commands.txt"
    ci/release/releases/commands.py "$(program model)" >"model/tests/golden/$release/commands.txt"
    ci/release/releases/commands.py "$(program benches)" >"benches/tests/golden/$release/commands.txt"
}

record_files() {
    need_redis_py
    ci/release/releases/files.py "$(program leasehold)" "$(program model)" {impl,model}"/tests/golden/$release"
}

# The tests that compare JSON keys, routes and metrics also write them, and so do the tests of reused segments and of the merged order.
record_keys() {
    need_solver z3
    RECORD_RELEASE=$release cargo test --workspace "${OPTIMISED[@]}" --features 'model?/distributed' --locked --test all releases::
}

case ${1:-} in
    '')
        examples
        upgrade
        ;;
    examples | upgrade) "$1" ;;
    record)
        git diff --quiet HEAD -- ':(glob)**/src/**' impl/examples || fail "the code differs from the commit's: commit it first"
        release=$(git rev-parse --short=7 HEAD)
        parts=("${@:2}")
        ((${#parts[@]})) || parts=(commands files keys)
        mkdir -p {impl,model,benches}"/tests/golden/$release"
        for part in "${parts[@]}"; do
            [[ $(type -t "record_$part") == function ]] || fail "there is no part '$part'"
            "record_$part"
        done
        echo "recorded $release. CONTRIBUTING.md says where to name it, so that the tests hold later commits to it"
        ;;
    *) fail "usage: ci/release/releases.sh [examples | upgrade | record [PART...]]" ;;
esac
