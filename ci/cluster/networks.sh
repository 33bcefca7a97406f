#!/usr/bin/env bash
# Three servers with the default settings on networks that people have, and behind a stock HAProxy.
#
# ci/cluster/networks.sh [CASE...]: only these of the functions `case_NAME` below. LEASEHOLD names a program that is built already.
# Each machine is a network namespace on one bridge, which leads nowhere else. Linux, as root.
# shellcheck disable=SC2317 # functions are called by name
source "$(dirname "$0")/../env.sh"
[[ $EUID -eq 0 ]] || fail "only root may have network namespaces: sudo ci/cluster/networks.sh"
readonly ALL=(second_address second_ipv6_address own_name_on_loopback dual_stack small_mtu datagrams_too_long slow_link slow_catch_up shallow_queue haproxy)

if [[ ${1:-} != inside ]]; then
    need ip iproute2
    need nft nftables
    need jq
    need curl
    need python3
    need haproxy
    program=${LEASEHOLD:-$(built leasehold)}
    (($#)) || set -- "${ALL[@]}"
    for name in "$@"; do
        [[ " ${ALL[*]} " == *" $name "* ]] || fail "there is no case $name; there are: ${ALL[*]}"
        # Everything that a case starts or changes ends with its namespaces.
        unshare --net --mount --pid --fork --mount-proc --kill-child ci/cluster/networks.sh inside "$program" "$name" || fail "$name"
        echo "$name: ok"
    done
    exit
fi

program=$2
work=$(mktemp -d)
trap '(($? == 0)) || tail -n 8 "$work"/*.log >&2; cd / && umount --lazy "$work" && rmdir "$work"' EXIT
mount -t tmpfs networks "$work"
mkdir -p /run/netns && mount -t tmpfs networks /run/netns
cd "$work" || exit

# Machines 0 to 2 are the servers', and 3 is a client's. The routes send from the addresses that end in 1 and the machine's number.
ip link add bridge up type bridge
for machine in 0 1 2 3; do
    ip netns add "m$machine"
    ip link add "port$machine" master bridge up type veth peer name eth netns "m$machine"
    ip -netns "m$machine" -batch - <<END
link set lo up
link set eth up
address add 10.0.0.1$machine/24 dev eth
address add 10.0.0.2$machine/24 dev eth
address add fd00::1$machine/64 dev eth nodad
address add fd00::2$machine/64 dev eth nodad preferred_lft 0
END
    touch "hosts$machine"
done

# on MACHINE COMMAND...
on() {
    # shellcheck disable=SC2016 # the dollars are for the inner shell
    ip netns exec "m$1" sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "hosts$1" "${@:2}"
}

# client MACHINE ARGUMENT...
client() { on "$1" "$program" "$2" --config client.toml "${@:3}"; }

# await WHAT COMMAND...: waits until the command succeeds.
await() {
    local begun=$SECONDS
    until "${@:2}"; do
        ((SECONDS - begun < 60)) || fail "never: $1"
        sleep 0.2
    done
}

is_well() { [[ $(client "$1" status 2>&1) == 'all well'* ]]; }

# name_servers PREFIX: the name of each server means this prefix and its number, on every machine.
name_servers() {
    for machine in 0 1 2 3; do printf '%s\n' "${1}0 s0" "${1}1 s1" "${1}2 s2" >"hosts$machine"; done
}

# start HOST_PREFIX [SETTING...]
start() {
    local keys=() server
    "$program" keygen --secret secret 2>/dev/null
    for server in 0 1 2 3; do keys+=("$("$program" keygen "$server.key" 2>/dev/null)"); done
    cat >shared.toml <<END
servers = ["${1}0:7000", "${1}1:7000", "${1}2:7000"]
server_keys = ["${keys[0]}", "${keys[1]}", "${keys[2]}"]
secret = "secret"
clients = [{ name = "ann", key = "${keys[3]}", role = "operator" }]
END
    echo 'key = "3.key"' | cat - shared.toml >client.toml
    for server in 0 1 2; do
        printf '%s\n' "server = $server" "data = 'data$server'" "key = '$server.key'" "${@:2}" | cat - shared.toml >"$server.toml"
        "$program" init --config "$server.toml" 2>/dev/null
        on "$server" "$program" node --config "$server.toml" 2>"$server.log" &
    done
    await "all is well" is_well 3
}

# write_and_read MACHINE BYTES
write_and_read() {
    head -c "$2" /dev/urandom | base64 --wrap 0 | cut -c "-$2" >value
    jq --raw-input --compact-output '{key: "k", value: .}' value >pair.jsonl
    client "$1" kv --timeout-ms 30000 import pair.jsonl 2>import.log
    [[ $(client "$1" kv --timeout-ms 30000 get k) == "$(<value)" ]] || fail "machine $1 did not read what it wrote"
}

works_from_every_machine() {
    for machine in 0 1 2 3; do
        await "all is well, seen from machine $machine" is_well "$machine"
        write_and_read "$machine" 100
    done
}

# stock_buffers SERVER...: the limit of Linux before 6.18. It holds for the whole machine, so the buffers of the running servers' sockets are shrunk instead.
stock_buffers() {
    local server
    for server in "$@"; do
        python3 - "$(ip netns pids "m$server")" <<'END'
import ctypes, os, socket, sys
PIDFD_GETFD, STOCK_BYTES = 438, 212_992
process = int(sys.argv[1])
[number] = [it for it in os.listdir(f"/proc/{process}/fd") if os.readlink(f"/proc/{process}/fd/{it}").startswith("socket:")]
with socket.socket(fileno=ctypes.CDLL(None).syscall(PIDFD_GETFD, os.pidfd_open(process), int(number), 0)) as udp:
    for option in socket.SO_SNDBUF, socket.SO_RCVBUF:
        udp.setsockopt(socket.SOL_SOCKET, option, STOCK_BYTES)
END
    done
}

case_second_address() {
    name_servers 10.0.0.2
    start s
    works_from_every_machine
}

case_second_ipv6_address() {
    name_servers fd00::2
    start s 'listen = "[::]:7000"'
    works_from_every_machine
}

# Debian's /etc/hosts.
case_own_name_on_loopback() {
    name_servers 10.0.0.1
    for server in 0 1 2; do sed -i "s/.* s$server/127.0.1.1 s$server/" "hosts$server"; done
    start s
    works_from_every_machine
}

case_dual_stack() {
    start 10.0.0.2 'listen = "[::]:7000"'
    works_from_every_machine
}

# A tunnel that drops what is longer than 1,280 bytes, and says nothing.
case_small_mtu() {
    for machine in 0 1 2 3; do
        on "$machine" nft 'table inet tunnel { chain in { type filter hook input priority 0; meta length > 1280 drop; }; }'
    done
    start 10.0.0.1
    write_and_read 3 100000
    await "every follower has the value" is_well 3
    echo 'datagram_bytes = 1400' >>client.toml
    write_and_read 3 100000
}

case_datagrams_too_long() {
    for machine in 0 1 2 3; do
        on "$machine" nft 'table inet tunnel { chain in { type filter hook input priority 0; meta length > 1280 drop; }; }'
    done
    start 10.0.0.1 'datagram_bytes = 1452'
    write_and_read 3 100000
    await "a log names the cause" grep -q 'drops datagrams of 1452 bytes' {0,1,2}.log
}

# The link is slower than the sender, whose buffer fills.
case_slow_link() {
    for machine in 0 1 2 3; do on "$machine" tc qdisc add dev eth root tbf rate 100mbit burst 32kb limit 20mb; done
    start 10.0.0.1
    stock_buffers 0 1 2
    write_and_read 3 1000000
    await "every follower has the value" is_well 3
    client 3 status --json | jq --exit-status '[.servers[].counters.datagrams_unsent] == [0, 0, 0]' >/dev/null ||
        fail "a server dropped datagrams for lack of room"
}

# A follower that lags asks again sooner than a slow link delivers. Copies of the answer must not fill the link.
case_slow_catch_up() {
    start 10.0.0.1
    await "server 0 leads" client 3 transfer --to 0 2>/dev/null
    local follower sent
    follower=$(ip netns pids m2)
    kill "$follower"
    await "server 2 has stopped" test ! -e "/proc/$follower"
    client 3 bench --clients 16 --value-size 4000 --rate 1000 --warm-up 0 --seconds 4 >/dev/null 2>&1
    kill -STOP "$(ip netns pids m1)"
    on 0 tc qdisc add dev eth root tbf rate 50mbit burst 32kb limit 20mb
    stock_buffers 0
    on 2 "$program" node --config 2.toml 2>>2.log &
    await "server 2 has caught up" grep -q 'caught up to slot' 2.log
    await "writes are answered" client 3 kv put k v 2>/dev/null
    sent=$(tc -netns m0 -json -statistics qdisc show dev eth | jq '.[0].bytes')
    ((sent < 21000000)) || fail "the leader sent $sent bytes for 16 MB of values"
}

# A switch before the client holds a quarter of a long answer, and drops the rest.
case_shallow_queue() {
    tc qdisc add dev port3 root tbf rate 20mbit burst 32kb limit 250kb
    start 10.0.0.1
    write_and_read 3 1000000
}

case_haproxy() {
    start 10.0.0.1 'page = "0.0.0.0:8000"' 'page_public = true'
    local checks=('' /health 'GET /health' 'HEAD /health') at
    {
        printf '%s\n' defaults 'mode http' 'timeout '{connect,client,server}' 10s'
        printf '%s\n' 'frontend state' 'bind 127.0.0.1:8404' 'stats uri /'
        for at in "${!checks[@]}"; do
            printf '%s\n' "backend check$at" "option httpchk ${checks[at]}" 'server s0 10.0.0.10:8000 check inter 300ms'
        done
    } >haproxy.cfg
    on 3 haproxy -db -f haproxy.cfg 2>haproxy.log &
    are() { [[ $(on 3 curl --silent --noproxy '*' 'http://127.0.0.1:8404/;csv' | awk -F, '$2 == "s0" { print $37 }' | xargs) == "$1" ]]; }
    await "every check passes" are 'L7OK L7OK L7OK L7OK'
    for server in 1 2; do kill "$(ip netns pids "m$server")"; done
    await "the checks of /health fail without a majority" are 'L7OK L7STS L7STS L7STS'
}

"case_$3"
