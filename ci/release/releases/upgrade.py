#!/usr/bin/env python3
"""Upgrades a loaded cluster one server at a time, as docs/upgrade.md says, and fails if an acknowledged write is lost.

    upgrade.py OLD NEW GROUPS [REDIS_PROGRAM...]      # two `leasehold` programs; Python programs to run against the result

The load comes from the old release's own client and from a Redis client at each server. A watch of each release runs throughout,
and must report every write once, with numbers that rise.
"""

import itertools
import json
import subprocess
import sys
import tempfile
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import redis
from cluster import FOUNDERS, TIMEOUT_S, Cluster, wait_for
from crowd import crowd
from redis.backoff import NoBackoff
from redis.retry import Retry
from watch import Watch

# What each client must have had acknowledged in each mixture of releases. With these, servers take several snapshots in each.
REDIS_WRITES, COMMAND_WRITES, SNAPSHOT_SLOTS = 500, 10, 200
OUTCOME_UNKNOWN = 24


class Load:
    """Clients that write keys of their own, and remember which were acknowledged."""

    def __init__(self, cluster):
        self.cluster, self.over = cluster, threading.Event()
        self.acknowledged = {client: [] for client in [*range(FOUNDERS), "command"]}

    def write_by_redis(self, server):
        """Each write is a transaction that also counts, so one that is applied twice, or in part, shows."""
        port, keys = self.cluster.redis_ports[server], self.keys(server)
        store = redis.Redis("127.0.0.1", port, socket_timeout=TIMEOUT_S, retry=Retry(NoBackoff(), 0))
        for key in keys:
            try:
                store.pipeline(transaction=True).set(key, value_of(key)).incr(f"count/{server}").execute()
                self.acknowledged[server].append(key)
            except redis.RedisError:
                self.over.wait(0.01)  # Its server is being upgraded.

    def write_by_command(self):
        for key in self.keys("command"):
            ended = self.cluster.attempt("kv", "--config", "client.toml", "put", key, value_of(key))
            if ended.returncode == 0:
                self.acknowledged["command"].append(key)
            elif ended.returncode != OUTCOME_UNKNOWN:
                raise RuntimeError(f"the old client ended with {ended.returncode}: {ended.stderr}")

    def keys(self, client):
        keys = (f"{client}/{number}" for number in itertools.count())
        return itertools.takewhile(lambda _: not self.over.is_set(), keys)

    def await_progress(self):
        for client, before in [(client, len(keys)) for client, keys in self.acknowledged.items()]:
            wanted = before + (COMMAND_WRITES if client == "command" else REDIS_WRITES)
            wait_for(f"client {client} gets its writes through", lambda: len(self.acknowledged[client]) >= wanted)

    def check(self, export):
        pairs = {line["key"]: line["value"] for line in map(json.loads, export.splitlines())}
        lost = [key for keys in self.acknowledged.values() for key in keys if pairs.get(key) != value_of(key)]
        if lost:
            raise RuntimeError(f"{len(lost)} acknowledged writes are lost, such as {lost[0]}")
        written = Counter(key.split("/")[0] for key in pairs)
        for server in map(str, range(FOUNDERS)):
            if int(pairs[f"count/{server}"]) != written[server]:
                raise RuntimeError(f"{written[server]} transactions of client {server} counted to {pairs[f'count/{server}']}")


def value_of(key):
    return f"the value of {key}"


def lead(cluster, server):
    transfer = ("transfer", "--config", "client.toml", "--to", server)
    wait_for(f"server {server} leads", lambda: cluster.attempt(*transfer).returncode == 0)


def back_up_and_restore(cluster, program):
    """An operator may well use the new program before the first server does."""
    cluster.ask("kv", "put", "backed-up", "v", program=program)
    cluster.ask("kv", "export", "--to", "backup", program=program)
    cluster.ask("kv", "delete", "backed-up", program=program)
    cluster.ask("kv", "import", "backup", program=program)
    if cluster.ask("kv", "get", "backed-up", program=program).strip() != "v":
        raise RuntimeError("the import has not restored the key")


def watch_commits(cluster: Cluster, server: int, comes_and_goes: bool) -> bool:
    """Whether a transaction commits that has watched an absent key."""
    store = redis.Redis("127.0.0.1", cluster.redis_ports[server], socket_timeout=TIMEOUT_S)
    with store.pipeline() as transaction:
        transaction.watch("job")
        if comes_and_goes:
            store.set("job", "1")
            store.delete("job")
        transaction.multi()
        transaction.set("claimed", "1")
        try:
            return transaction.execute() == [True]
        except redis.WatchError:
            return False


def upgrade(cluster, old, new):
    cluster.found(range(FOUNDERS))
    cluster.await_well()
    back_up_and_restore(cluster, new)
    with Watch(cluster, old, "old") as old_watch, Watch(cluster, new, "new") as new_watch:
        old_watch.await_start()
        new_watch.await_start()
        load = upgrade_under_load(cluster, new)
        acknowledged = [key for keys in load.acknowledged.values() for key in keys]
        old_watch.check(acknowledged)
        new_watch.check(acknowledged)
    for server in range(FOUNDERS):
        lead(cluster, server)
        for program in (old, new):
            load.check(cluster.ask("kv", "export", program=program))
    return len(acknowledged)


def upgrade_under_load(cluster: Cluster, new: Path) -> Load:
    load = Load(cluster)
    with ThreadPoolExecutor(FOUNDERS + 1) as pool:
        clients = [pool.submit(load.write_by_redis, server) for server in range(FOUNDERS)]
        clients.append(pool.submit(load.write_by_command))
        try:
            load.await_progress()
            for server in range(FOUNDERS):
                cluster.stop(server)
                cluster.start(server, new)
                cluster.await_well(new)
                # Each release leads the other for a while.
                for leader in sorted({server, FOUNDERS - 1}):
                    lead(cluster, leader)
                    load.await_progress()
                    wait_for("a watch commits", lambda: watch_commits(cluster, server, comes_and_goes=False))
            wait_for("the switch", lambda: not watch_commits(cluster, 0, comes_and_goes=True))
            with crowd(cluster.program, cluster.directory / "client.toml"):
                load.await_progress()
        finally:
            load.over.set()
            for client in clients:
                client.result()
    return load


def main(old, new, groups, *programs):
    old, new = Path(old).resolve(), Path(new).resolve()
    settings = f"groups = {groups}\nsnapshot_slots = {SNAPSHOT_SLOTS}\n"
    with tempfile.TemporaryDirectory() as directory, Cluster(old, Path(directory), lambda _: settings) as cluster:
        try:
            writes = upgrade(cluster, old, new)
            for program in programs:
                subprocess.run([sys.executable, program, f"127.0.0.1:{cluster.redis_ports[0]}"], check=True)
        except Exception:
            for log in sorted(cluster.directory.glob("*.out")):
                print(f"server {log.stem}:", *log.read_text().splitlines()[-20:], sep="\n  ", file=sys.stderr)
            raise
    print(f"groups = {groups}: {writes} writes were acknowledged during the upgrade, and none is lost")


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
