#!/usr/bin/env bash
# What a user gets without this checkout. Every library and both commands are packaged, and built from the packages alone. `cargo install
# --git` installs the commands. The program on rustdoc's front page embeds a node through a git dependency, and docs/embed.md's is
# tested as that page says. Everything runs outside the checkout.
#
# Git gives what is committed, so commit first.
# shellcheck disable=SC2016 # the dollars in quotes are jq's
source "$(dirname "$0")/../env.sh"
need jq

readonly CHECKOUT=$PWD REPOSITORY=file://$PWD
# Kept between runs, so that other people's crates are compiled once.
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-target}/packages")
export CARGO_TARGET_DIR
work=$(mktemp -d)
server=
trap '[[ -z $server ]] || kill "$server"; rm -rf "$work"' EXIT

# The README's block in that language, from its section on installing.
readme_block() {
    sed -n '/^## Install/,$p' "$CHECKOUT/README.md" | sed -n "/^\`\`\`$1/,/^\`\`\`/{/^\`\`\`/!p}" | sed "s,REPOSITORY,$REPOSITORY,"
}

# try_commands DIRECTORY: the programs there check a scope, explain and report a counterexample, and keep a key.
try_commands() {
    local bin=$1 code=0
    cd "$(mktemp -d -p "$work")"
    "$bin/model" check quorum
    "$bin/model" check --variant grant-forgotten --report report >said || code=$?
    ((code == 10)) && grep -q 'lease exclusivity' said && grep -q 'lease exclusivity' report/check.html ||
        fail "model does not find the variant: exit code $code"

    printf '%s\n' 'server = 0' 'data = "data"' "servers = [\"127.0.0.1:$((20000 + RANDOM % 10000))\"]" 'insecure = true' >leasehold.toml
    "$bin/leasehold" init --config leasehold.toml
    "$bin/leasehold" node --config leasehold.toml 2>log &
    server=$!
    "$bin/leasehold" kv --config leasehold.toml put colour blue
    [[ $("$bin/leasehold" kv --config leasehold.toml get colour) == blue ]] || fail "the server does not return the key: $(cat log)"
    kill "$server"
    wait "$server"
    server=
    cd "$CHECKOUT"
}

from_packages() {
    local name version lacking packages=()
    lacking=$(cargo metadata --format-version 1 --no-deps | jq -r '.packages[] | select(.publish != [])
        | select([.description, .license, .readme, .rust_version, .keywords[0], .categories[0]] | any(. == null)) | .name')
    [[ -z $lacking ]] || fail "metadata is missing in: $lacking"
    # Cargo's own verification would compile most dependencies again for each package. They are built together below instead.
    cargo package --workspace --exclude benches --exclude cluster-bench --exclude needs --exclude unit-tests --no-verify --quiet

    mkdir "$work/packages"
    while read -r name version; do
        tar --extract --file "$CARGO_TARGET_DIR/package/$name-$version.crate" --directory "$work/packages"
        mv "$work/packages/$name-$version" "$work/packages/$name"
        [[ -s $work/packages/$name/LICENSE-MIT && -s $work/packages/$name/README.md ]] || fail "$name lacks its licence or README"
        packages+=("$name")
    done < <(cargo metadata --format-version 1 --no-deps | jq -r '.packages[] | select(.publish != []) | "\(.name) \(.version)"')
    {
        printf '[workspace]\nresolver = "3"\nmembers = [%s]\n' "$(printf '"%s",' "${packages[@]}")"
        printf '[profile.dev]\ndebug = false\n[patch.crates-io]\n'
        for name in "${packages[@]}"; do
            echo "$name = { path = \"$name\" }"
        done
    } >"$work/packages/Cargo.toml"
    cp Cargo.lock "$work/packages"
    (cd "$work/packages" && cargo build --quiet --workspace --features 'model?/distributed')
    try_commands "$CARGO_TARGET_DIR/debug"
    "$CARGO_TARGET_DIR/debug/model" check quorum --processes 2
    echo "${#packages[@]} packages build from their own files"
}

installed() {
    (cd "$work" && CARGO_INSTALL_ROOT=$work/installed bash -euc "$(readme_block sh)")
    try_commands "$work/installed/bin"
    echo "cargo install --git installs both commands"
}

# The block of that kind on the front page of `leasehold`.
front_page_block() {
    sed -n 's,^//! \?,,p' "$CHECKOUT/impl/src/lib.rs" | sed -n "/^\`\`\`$1/,/^\`\`\`/{/^\`\`\`/!p}" | sed "s,REPOSITORY,$REPOSITORY,"
}

embedded() {
    mkdir -p "$work/count/src"
    cd "$work/count"
    printf '[package]\nname = "count"\nedition = "2024"\n[profile.dev]\ndebug = false\n%s\n' "$(front_page_block toml)" >Cargo.toml
    front_page_block no_run >src/main.rs
    for run in 1 2; do
        [[ $(cargo run --quiet) == "run number $run" ]] || fail "the front page's program miscounts"
    done
    cd "$CHECKOUT"
    echo "the front page's program embeds a node, and finds its state again"
}

# All blocks of docs/embed.md in that language.
manual_blocks() {
    sed -n "/^\`\`\`$1/,/^\`\`\`/{/^\`\`\`/!p}" "$CHECKOUT/docs/embed.md" | sed "s,REPOSITORY,$REPOSITORY,"
}

# A new crate, filled as docs/embed.md says. Its test passes, and finds the mistake that the page suggests.
manual() {
    local began
    cd "$work"
    cargo new --quiet --vcs none seats
    cd seats
    sed -i '/^\[dependencies\]/,$d' Cargo.toml
    manual_blocks toml >>Cargo.toml
    cp "$CHECKOUT/impl/examples/seats.rs" src/main.rs
    cargo test --quiet --no-run
    began=$SECONDS
    cargo test --quiet >said 2>&1 && grep -q ' 1 passed' said || fail "the manual's test does not pass: $(cat said)"
    echo "the manual's test passes in $((SECONDS - began)) s"
    cargo run --quiet -- init 0 127.0.0.1:0
    [[ $(printf 'take 12a ann\nwho 12a\n' | cargo run --quiet -- serve 0 127.0.0.1:0 | xargs) == 'ann ann' ]] ||
        fail "the manual's program does not give out a seat"

    sed -i 's/self.0 = seats;/self.0.extend(seats);/' src/main.rs
    ! cargo test --quiet >said 2>&1 && grep -q 'merges the snapshot into the old state' said ||
        fail "the manual's test does not find a restore that merges: $(cat said)"
    ! bash -c "$(sed -n 's/^Repeat it: //p' said)" >again 2>&1 && grep -q 'merges the snapshot into the old state' again ||
        fail "the line in the report does not repeat the failure: $(cat again)"
    cd "$CHECKOUT"
    echo "it finds a restore that merges, and the line in its report repeats that"
}

# Each of the four may be named alone.
parts=("$@")
((${#parts[@]})) || parts=(from_packages installed embedded manual)
for part in "${parts[@]}"; do
    [[ $part =~ ^(from_packages|installed|embedded|manual)$ ]] || fail "usage: ci/release/packages.sh [from_packages | installed | embedded | manual]..."
    # Cargo takes packaged sources and those from git for unchanged, and would reuse our crates of an earlier commit.
    rm -rf "$CARGO_TARGET_DIR"/*/build/{spec,model,leasehold,cluster}{,-*}
    "$part"
done
