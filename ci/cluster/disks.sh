#!/usr/bin/env bash
# Real servers with the default settings on small volumes: they free their own disks, and a peer without room costs the others nothing.
#
# ci/cluster/disks.sh [CASE...]: only these of the functions `case_NAME` below. LEASEHOLD names a program that is built already.
# Each volume is a tmpfs in a mount namespace of its own. Linux, as root.
# shellcheck disable=SC2317 # functions are called by name
source "$(dirname "$0")/../env.sh"
[[ $EUID -eq 0 ]] || fail "only root may mount volumes: sudo ci/cluster/disks.sh"
readonly ALL=(smallest_disk many_groups filled_by_another kept_full_by_another filled_while_down too_small receiver_without_room)

if [[ ${1:-} != inside ]]; then
    need ip iproute2
    need redis-cli redis-tools
    program=$(realpath "${LEASEHOLD:-$(built leasehold)}")
    (($#)) || set -- "${ALL[@]}"
    for name in "$@"; do
        [[ " ${ALL[*]} " == *" $name "* ]] || fail "there is no case $name; there are: ${ALL[*]}"
        unshare --net --mount --pid --fork --mount-proc --kill-child ci/cluster/disks.sh inside "$program" "$name" || fail "$name"
        echo "$name: ok"
    done
    exit
fi

program=$2 pids=() written=0
work=$(mktemp -d)
trap '(($? == 0)) || { tail -n 12 ./*.log; ls -l ./*/data; } >&2; cd / && umount --lazy "$work" && rmdir "$work"' EXIT
mount -t tmpfs disks "$work"
cd "$work" || exit
ip link set lo up

# eventually COMMAND...
eventually() {
    local end=$((SECONDS + 30))
    until "$@"; do
        ((SECONDS < end)) || fail "never: $*"
        sleep 0.1
    done
}

is_well() { [[ $("$program" status --config 0.toml 2>&1) == *'all well'* ]]; }
resize() { mount -o "remount,size=${2}000000" "$1"; }
fill() { cat /dev/zero >>"$1/filler" 2>/dev/null || true; }
lacks_room_when_filled() { fill "$1" && grep -q 'the disk lacks' "$1.log" && fill "$1"; }
crash() { kill -KILL "${pids[$1]}" && { wait "${pids[$1]}" 2>/dev/null || true; }; }

start() {
    "$program" node --config "$1.toml" >>"$1.log" 2>&1 &
    pids[$1]=$!
}

# cluster SERVERS MEGABYTES [GROUPS]
cluster() {
    local server
    for ((server = 0; server < $1; server++)); do
        mkdir "$server" && mount -t tmpfs -o "size=${2}000000" volume "$server"
        cat >"$server.toml" <<END
cluster = 1
insecure = true
server = $server
servers = [$(seq -s , -f '"127.0.0.1:%g"' 7000 $((6999 + $1)))]
data = "$server/data"
redis = "127.0.0.1:$((6379 + server))"
groups = ${3:-1}
END
        "$program" init --config "$server.toml" >/dev/null
        start "$server"
    done
    eventually is_well
}

# write MEGABYTES KEYS: overwrites so many keys in turn, with values of 100 kB that end with the write's number.
write() {
    local first=$((written + 1))
    written=$((written + $1 * 10))
    seq "$first" "$written" | while read -r number; do
        printf 'SET key%d %0100000d\n' $((number % $2)) "$number"
    done | redis-cli | { ! grep -v -m 1 '^OK$'; }
}

# survives_a_crash KEYS: server 0 is killed, and has the latest write of each key afterwards.
survives_a_crash() {
    crash 0
    start 0
    eventually is_well
    seq -f 'GET key%g' 0 $(($1 - 1)) | redis-cli | sed 's/^0*//' | sort -n | cmp - <(seq $((written - $1 + 1)) "$written")
}

# The least that the manual names: twice the store's size, and 50 MB.
case_smallest_disk() {
    cluster 1 130
    write 400 400
    survives_a_crash 400
}

# Most of them idle, on a disk smaller than one segment.
case_many_groups() {
    cluster 1 30 64
    write 150 20
    survives_a_crash 20
}

case_filled_by_another() {
    cluster 1 600
    write 150 100
    # A running server frees space while the filler still writes, which is the next case.
    kill -STOP "${pids[0]}"
    fill 0
    kill -CONT "${pids[0]}"
    write 300 100
    survives_a_crash 100
}

# The other program also takes all that the server frees. The server says so, and resumes when there is room.
case_kept_full_by_another() {
    cluster 1 600
    write 150 100
    eventually lacks_room_when_filled 0
    ! write 20 100 >/dev/null || fail "20 MB cannot have fitted"
    rm 0/filler
    eventually is_well
    write 100 100
    survives_a_crash 100
}

case_filled_while_down() {
    cluster 1 600
    write 150 100
    crash 0
    fill 0
    start 0
    eventually is_well
    write 300 100
    survives_a_crash 100
}

case_too_small() {
    cluster 1 60
    ! write 100 400 >/dev/null || fail "two snapshots of 40 MB cannot have fitted"
    grep -q 'the disk lacks' 0.log
    resize 0 130
    eventually is_well
    write 200 400
    survives_a_crash 400
}

# The healthy servers have the manual's sizes for a store of 40 MB.
case_receiver_without_room() {
    local server
    cluster 3 740
    write 200 400
    crash 2
    rm -r 2/data
    resize 2 60
    "$program" recover --config 2.toml >/dev/null
    start 2
    write 800 400
    grep -q 'of free disk to fetch it, and lacks' 2.log
    ! grep 'disk is full\|room is short' 0.log 1.log || fail "a healthy server ran short of room"
    for server in 0 1; do
        awk '/^VmHWM/ && $2 * 1024 > (4 * 40 + 256) * 1e6 { print; exit 1 }' "/proc/${pids[server]}/status"
    done
    resize 2 740
    eventually is_well
}

"case_$3"
