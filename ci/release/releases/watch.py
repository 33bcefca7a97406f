"""A watch of the store, and the check that it has reported every write once, with numbers that rise."""

import json
import subprocess
from collections import Counter
from pathlib import Path
from typing import Any

from cluster import TIMEOUT_S, Cluster, wait_for


class Watch:
    """A running `kv watch`. As a context, it leaves no process behind."""

    def __init__(self, cluster: Cluster, program: Path, name: str) -> None:
        self.cluster = cluster
        self.path = cluster.directory / f"{name}.watch"
        command = [str(program), "kv", "watch", "--config", "client.toml", "--timeout-ms", str(TIMEOUT_S * 1000)]
        with self.path.open("w") as lines:
            self.process = subprocess.Popen(command, cwd=cluster.directory, stdout=lines)

    def __enter__(self) -> "Watch":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def changes(self) -> list[dict[str, Any]]:
        if self.process.poll() is not None:
            raise RuntimeError(f"the {self.path.stem} watch ended with {self.process.returncode}")
        return [json.loads(line) for line in self.path.read_text().split("\n")[:-1]]

    def await_start(self) -> None:
        def reports_a_write() -> bool:
            self.cluster.ask("kv", "put", "begun", "v")
            return bool(self.changes())

        wait_for("a watch has begun", reports_a_write)

    def check(self, acknowledged: list[str]) -> None:
        wait_for("a watch reports every write", lambda: {it["key"] for it in self.changes()}.issuperset(acknowledged))
        changes = self.changes()
        slots: dict[int, int] = {}
        revisions: dict[str, int] = {}
        for change in changes:
            group, slot, key = change.get("group", 0), change["slot"], change["key"]
            if slot < slots.get(group, 0) or change["revision"] <= revisions.get(key, 0):
                raise RuntimeError(f"a number has repeated or fallen in {change}")
            slots[group], revisions[key] = slot, change["revision"]
        writes = [change for change in changes if not change["key"].startswith("count/")]
        if len({(change.get("group"), change["slot"]) for change in writes}) != len(writes):
            raise RuntimeError("two updates have the same slot")
        seen = Counter(change["key"] for change in writes)
        if wrong := [key for key in acknowledged if seen[key] != 1]:
            raise RuntimeError(f"a watch reports {wrong[0]} {seen[wrong[0]]} times")
