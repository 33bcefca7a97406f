#!/usr/bin/env bash
# A cluster on long-distance links. Linux, as root. LEASEHOLD names a program that is built already.
#
#   ci/cluster/wide.sh [far|slow|lossy]...     a snapshot, a catch-up and an export beside TCP: medians of ROUNDS=3, of MEGABYTES each
#   ci/cluster/wide.sh upgrade OLD_PROGRAM     a loaded cluster of that program is upgraded one server at a time
source "$(dirname "$0")/../env.sh"
[[ $EUID -eq 0 ]] || fail "only root may have network namespaces: sudo ci/cluster/wide.sh"
need ip iproute2
need jq
need_python
python3 -B ci/cluster/wide/main.py "${LEASEHOLD:-$(built leasehold --release)}" "$@"
