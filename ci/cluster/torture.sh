#!/usr/bin/env bash
# Clusters of real processes under faults: for how long does nobody get an answer, and can what clients were told be? Each server is
# in a network namespace of its own.
#
# ci/cluster/torture.sh [--tries N] [--servers N] [--only NAME] [--seed N] [--json]: leaders die or go deaf under load on a
# network that loses datagrams, one try each; impl/testkit/programs/torture/recipes.rs is the table.
# ci/cluster/torture.sh --minutes N [--seed N] [--faults NAME,…] [--servers N] [--groups N] [--keys N] [--json]: one cluster under random faults that overlap, and
# whose kinds, lengths and pauses follow from the seed; impl/testkit/programs/torture/storm/faults.rs has them all. Every call of its clients is
# written down, and judged for linearizability. With several groups, money goes between them while keys move, and all accounts are judged together;
# and `leasehold` itself adds and removes groups, exports and watches, and is judged by what the clients were told. --keys fills the store first.
#
# --help says more. Linux, as root. What is known of whatever failed is left in target/torture, in a folder for each run.
source "$(dirname "$0")/../env.sh"
[[ $EUID -eq 0 ]] || fail "only root may have network namespaces: sudo ci/cluster/torture.sh"
need ip iproute2
need mkfs.ext4 e2fsprogs
need nft nftables
need unshare util-linux

cargo build --quiet --locked --release --package leasehold --bin leasehold --example torture
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
TMPDIR=$(mktemp -d)
export TMPDIR
trap 'rm -rf "$TMPDIR"' EXIT

# The bridge, the clients, the servers and their disks are in namespaces that end with the program, however it ends.
# shellcheck disable=SC2016 # the dollars are for the inner shell
unshare --net --mount --pid --fork --kill-child --mount-proc \
    sh -c 'mkdir -p /run/netns && mount -t tmpfs torture /run/netns && exec "$@"' torture \
    "$target/release/examples/torture" --program "$target/release/leasehold" --logs "$target/torture/$(date +%F-%H%M%S)" "$@"
