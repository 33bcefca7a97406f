#!/usr/bin/env bash
# Redis' own clients at three servers: redis-cli, also with TLS and a password, redis-py with its lock, and redis-benchmark and
# ioredis (JavaScript) while the leader is killed. Then the tests that write down every answer, and judge whether the history is linearizable.
source "$(dirname "$0")/env.sh"
need jq
need openssl
need redis-benchmark redis-tools
need node nodejs
need npm

readonly TIMEOUT_S=60
cluster=$(built leasehold)
directory=$(mktemp -d)
servers=()
cleanup() {
    for server in "${servers[@]}"; do
        kill -KILL "$server" 2>/dev/null || true
        wait "$server" 2>/dev/null || true
    done
    rm -rf "$directory"
}
trap cleanup EXIT

# Three addresses for datagrams, and four for Redis' protocol.
read -ra ports < <(python3 -c '
import socket
kinds = 3 * [socket.SOCK_DGRAM] + 4 * [socket.SOCK_STREAM]
sockets = [socket.socket(socket.AF_INET, kind) for kind in kinds]
for each in sockets: each.bind(("127.0.0.1", 0))
print(*(each.getsockname()[1] for each in sockets))')
launch() { # SERVER
    "$cluster" node --config "$directory/$1.toml" 2>>"$directory/$1.log" &
    servers[$1]=$!
}
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=localhost \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$directory/tls.key" -out "$directory/tls.crt" 2>/dev/null
for server in 0 1 2; do
    {
        echo "server = $server"
        echo "data = \"$server\""
        echo "servers = [\"127.0.0.1:${ports[0]}\", \"127.0.0.1:${ports[1]}\", \"127.0.0.1:${ports[2]}\"]"
        echo "insecure = true"
        echo "redis = \"127.0.0.1:${ports[server + 3]}\""
    } >"$directory/$server.toml"
done
{
    echo 'redis_tls = { certificate = "tls.crt", key = "tls.key" }'
    echo "redis_clients = [{ name = \"ann\", role = \"read-write\","
    echo "                   password_sha256 = \"$(printf secret | sha256sum | cut -d ' ' -f 1)\" }]"
} >>"$directory/2.toml"
for server in 0 1 2; do
    "$cluster" init --config "$directory/$server.toml" 2>/dev/null
    launch "$server"
done
export LEASEHOLD_CONFIG=$directory/0.toml

cli() { # SERVER WORD...
    local server=$1 more=()
    shift
    ((server < 2)) || more=(--tls --cacert "$directory/tls.crt" --user ann --pass secret --no-auth-warning)
    redis-cli -h 127.0.0.1 -p "${ports[server + 3]}" "${more[@]}" "$@"
}
expect() { # WANTED SERVER WORD...
    local wanted=$1 got
    shift
    got=$(cli "$@") || fail "redis-cli $*: exit code $?"
    [[ $got == "$wanted" ]] || fail "redis-cli $*: '$got', not '$wanted'"
}
begun=$SECONDS
until [[ $(cli 0 SET colour blue 2>/dev/null) == OK ]]; do
    ((SECONDS - begun < TIMEOUT_S)) || { cat "$directory"/*.log >&2; fail "the servers do not answer"; }
    sleep 0.1
done

echo "redis-cli at each server, one of them with TLS and a password"
for server in 0 1 2; do
    expect blue "$server" GET colour
    expect $((server + 1)) "$server" INCR counter
done
expect $'OK\nQUEUED\nQUEUED\nOK\n4' 2 < <(printf 'MULTI\nSET colour red\nINCR counter\nEXEC\n')
expect red 1 GET colour
[[ $(redis-cli -p "${ports[5]}" GET colour 2>&1) != *red* ]] || fail "server 2 answers without TLS"

echo "redis-py: a lock that only its holder gives back, and that expires"
python=$directory/python
PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check --target "$python" redis
PYTHONPATH=$python python3 impl/examples/lock.py "127.0.0.1:${ports[4]}"
PYTHONPATH=$python python3 - "${ports[3]}" "${ports[4]}" <<'PYTHON'
import sys
import time

import redis
from redis.exceptions import LockError

ann, bob = (redis.Redis(port=int(port), decode_responses=True) for port in sys.argv[1:])
held = ann.lock("lock", timeout=10)
assert held.acquire(blocking=False)
assert not bob.lock("lock", timeout=10).acquire(blocking=False), "it was taken"
held.extend(5)
held.release()
brief = bob.lock("lock", timeout=0.5)
assert brief.acquire(blocking=False)
assert ann.lock("lock", timeout=10).acquire(blocking_timeout=10), "it did not expire"
try:
    brief.release()
    sys.exit("somebody else's lock was given back")
except LockError:
    pass

with bob.pipeline() as pipeline:  # WATCH: nobody may come between reading and writing.
    pipeline.watch("counter")
    value = int(pipeline.get("counter"))
    ann.incr("counter")
    pipeline.multi()
    pipeline.set("counter", value)
    try:
        pipeline.execute()
        sys.exit("an update was lost")
    except redis.WatchError:
        pass
PYTHON

echo "redis-benchmark and ioredis while the leader is killed"
npm install --silent --no-audit --no-fund --prefix "$directory" ioredis
leader=$("$cluster" status --json | jq -r '.servers | to_entries[] | select(.value.role == "leading") | .key')
other=$(((leader + 1) % 2)) # Without TLS, and not the leader.
benchmarks=()
for requests in 1 16; do # In each message.
    redis-benchmark -p "${ports[other + 3]}" -t set,get -c 64 -P "$requests" -n $((requests * 25000)) -q \
        >"$directory/benchmark-$requests" 2>&1 &
    benchmarks+=($!)
done
NODE_PATH=$directory/node_modules node - "${ports[other + 3]}" <<'JAVASCRIPT' &
const Redis = require("ioredis"), redis = new Redis(Number(process.argv[2]));
(async () => {
  const until = Date.now() + 4000;
  for (let added = 1; Date.now() < until; added++) {
    const sum = await redis.incr("added");
    if (sum !== added) throw new Error(`${added} times 1 was added, and the sum is ${sum}`);
  }
  process.exit();
})();
JAVASCRIPT
adding=$!
sleep 1
kill -KILL "${servers[leader]}"
wait "$adding" || fail "ioredis was told what cannot be"
for benchmark in "${benchmarks[@]}"; do
    wait "$benchmark" || { cat "$directory"/benchmark-* >&2; fail "redis-benchmark ended with an error"; }
done
for requests in 1 16; do
    tr '\r' '\n' <"$directory/benchmark-$requests" | grep 'requests per second' | sed "s/^/-P $requests /"
done
! grep -i error "$directory"/benchmark-* || fail "redis-benchmark was told of errors"
expect red "$other" GET colour
launch "$leader"

echo "every answer, judged"
cargo test --package leasehold --test all --quiet redis:: -- --nocapture
