#!/usr/bin/env python3
"""Has a release's programs write the files that every later release must open.

    files.py LEASEHOLD MODEL LEASEHOLD_FILES MODEL_FILES      # two programs, and a directory for the files of each

`impl/tests/releases/data.rs` and `model/tests/releases/files.rs` state what the files hold.
"""

import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import redis
from cluster import FOUNDERS, Cluster, wait_for

# The store's clock counts only while servers run, so such a key lives whenever the files are opened.
LONG_TTL_S = 1_000_000
BLOCK_BYTES = 4096
# Between them their runs have elections, updates, leases, a crash, a snapshot, a change of members, limits and a promise in parts.
VARIANTS = ["thesis-quorum-half", "thesis-grant-forgotten", "snapshot-without-epoch", "middle-part-first", "lagging-server-elected"]
# One that the enum `Variant` does not hold.
VARIANTS += ["deaf-candidate-hears"]
SCOPE = """\
like = "evicted"
quorums = [2, 2]
slots = 1
views = 2
updates = 2
"""
SCOPE_WITH_LIMITS = """\
servers = 3
quorums = [2, 2]
slots = 2
views = 2
updates = 3
lease = true
limits = { window = 1, window_values = 1, list_values = 1, slots_ahead_max = 1, waiting_max = 1, backoff = true, timers = true, repeats = true }
"""
SCOPE_WITH_SESSION = """\
servers = 3
quorums = [2, 2]
slots = 1
views = 2
updates = 2
lease = true
limits = { opens = true, slow_rounds = 1 }
"""
# Runs outside a scope, one for each way in which `replay` takes such a run again.
RECORDED_RUNS = {
    "long": "simulate --long --seed 7 --walks 500 --variant thesis-promise-despite-lease",
    "timely-quorum": "simulate --timely-quorum --seed 7 --walks 200 --variant doubt-unseats",
    "whole-servers": "decisions --variant hung-leader-stays",
    "small-model": "decisions --variant syncs-unknown",
}
QUOTA_BYTES = 123_456_789


def fill(cluster, groups):
    store = redis.Redis(port=cluster.redis_ports[0], host="127.0.0.1")
    wait_for("the quota is set", lambda: cluster.attempt("quota", "--config", "client.toml", "--set", QUOTA_BYTES).returncode == 0)
    for number in range(10, 30):
        store.set(f"key {number}", f"value {number}")
    store.set(b"\xff\x00", b"\xfe\x01")
    store.set("expiring", "later", ex=LONG_TTL_S)
    store.set("expired", "soon", px=1)
    store.set("deleted", "now")
    store.delete("deleted")
    store.mset({"ann": 100, "bob": 100, "eve": 100})
    wait_for("a key expires", lambda: not store.exists("expired"))
    if groups > 1:
        added = json.loads(cluster.ask("groups", "add", "--json"))["added"]
        cluster.ask("groups", "remove", groups - 1)
        cluster.ask("groups", "spread", "--over", f"0,1,{added}")
    cluster.found([FOUNDERS])
    cluster.ask("members", "replace", FOUNDERS - 1, FOUNDERS)
    cluster.stop(FOUNDERS - 1)
    # Enough for a snapshot of all this in every group; what follows is in the log only.
    for number in range(10, 30):
        store.append(f"key {number}", "!")
    store.pipeline(transaction=True).decrby("ann", 30).incrby("bob", 10).incrby("eve", 20).execute()
    store.set("expiring too", "later", ex=LONG_TTL_S)


def copy_data(cluster, server, to):
    """All but the lock, and the zeros with which a segment is allocated in advance."""
    segments = json.loads(cluster.run("doctor", "--json", server))["segments"]
    shutil.copytree(cluster.directory / str(server), to, ignore=shutil.ignore_patterns("lock"))
    for segment in segments:
        path = to / Path(segment["file"]).name
        path.write_bytes(path.read_bytes()[: -(-segment["written_bytes"] // BLOCK_BYTES) * BLOCK_BYTES])


def write_cluster(program, groups, to):
    def settings(server):
        return f"groups = {groups}\nsnapshot_slots = 16\n" + 'trace = "trace"\n' * (groups == 1)

    to.mkdir()
    with tempfile.TemporaryDirectory() as directory, Cluster(program, Path(directory), settings) as cluster:
        cluster.found(range(FOUNDERS))
        cluster.ask("kv", "put", "first", "1")
        fill(cluster, groups)
        export = cluster.ask("kv", "export")
        (to / "export.jsonl").write_text(export)
        cluster.ask("kv", "export", "--to", to / "backup.jsonl")
        keys = filter(None, (json.loads(line).get("key") for line in export.splitlines()))
        revisions = {key: json.loads(cluster.ask("kv", "get", "--json", key))["revision"] for key in keys}
        (to / "revisions.json").write_text(json.dumps(revisions) + "\n")
        members = list(cluster.processes)
        for server in members:
            cluster.stop(server)
        for server in members:
            copy_data(cluster, server, to / str(server))
        for file in [*(f"{name}.key" for name in [*members, "client"]), "cluster.secret"]:
            shutil.copy(cluster.directory / file, to)
        # Whoever starts these servers again chooses their addresses.
        shared = (cluster.directory / "client.toml").read_text().splitlines(keepends=True)
        (to / "shared.toml").write_text("".join(line for line in shared if not line.startswith(("key ", "servers "))))
        if groups == 1:
            shutil.copytree(cluster.directory / "trace", to.parent / "trace")
            (to.parent / "trace" / "verdict.json").write_text(cluster.run("verify", "--json", "trace"))


def write_counterexamples(program, to):
    def save(name, *words):
        ended = subprocess.run([program, *words, "--save", f"{name}.json"], cwd=to, capture_output=True, text=True)
        if ended.returncode != 10:
            sys.exit(f"{name}: exit code {ended.returncode}: {ended.stderr}")

    for variant in VARIANTS:
        save(variant, "check", "--variant", variant)
    (to / "scope.toml").write_text(SCOPE)
    save("scope", "check", "--scope", "scope.toml", "--variant", VARIANTS[0])
    (to / "limits.toml").write_text(SCOPE_WITH_LIMITS)
    save("limits", "check", "--scope", "limits.toml", "--variant", VARIANTS[0])
    (to / "session.toml").write_text(SCOPE_WITH_SESSION)
    save("session", "check", "--scope", "session.toml", "--variant", VARIANTS[0])
    for name, line in RECORDED_RUNS.items():
        save(f"recorded-{name}", *line.split())


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    leasehold, model, leasehold_files, model_files = (Path(path).resolve() for path in sys.argv[1:])
    write_cluster(leasehold, 1, leasehold_files / "one-group")
    write_cluster(leasehold, 3, leasehold_files / "three-groups")
    write_counterexamples(model, model_files)
