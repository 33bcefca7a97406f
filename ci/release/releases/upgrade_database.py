#!/usr/bin/env python3
"""Upgrades a loaded cluster of the example `ledger`, which has a database of its own, one server at a time.

    upgrade_database.py LEASEHOLD OLD_LEDGER NEW_LEDGER

Each server's program books entries, and is told their numbers. No number may repeat or fall, and each database must
hold each entry under its number. In the end every server is killed once, while the leader forms bundles.
"""

import itertools
import json
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from cluster import FOUNDERS, TIMEOUT_S, free_ports, wait_for
from crowd import crowd

# What each program must have booked in each mixture of releases. With these, servers take several snapshots in each.
ENTRIES, SNAPSHOT_SLOTS = 30, 100


class Ledger:
    """One run of a server's program, which books entries until it is stopped."""

    runs = itertools.count()

    def __init__(self, program: Path, config: Path) -> None:
        self.process = subprocess.Popen(
            [program, "serve", config], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )
        self.booked: list[tuple[int, str]] = []
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.book, args=(next(self.runs),), daemon=True)
        self.thread.start()

    def ask(self, line: str) -> str:
        """Empty if the program has ended."""
        assert self.process.stdin and self.process.stdout
        try:
            print(line, file=self.process.stdin, flush=True)
        except BrokenPipeError:
            return ""
        return self.process.stdout.readline().strip()

    def book(self, run: int) -> None:
        for entry in (f"entry {count} of run {run}" for count in itertools.count()):
            if self.over.is_set() or not (number := self.ask(entry)):
                return
            self.booked.append((int(number), entry))

    def rest(self) -> None:
        self.over.set()
        wait_for("the last entry is booked", lambda: not self.thread.is_alive())

    def stop(self) -> None:
        self.rest()
        self.process.communicate(timeout=TIMEOUT_S)
        if self.process.returncode != 0:
            raise RuntimeError(f"a ledger ended with {self.process.returncode}")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def await_progress(ledgers: list[Ledger]) -> None:
    wanted = [len(ledger.booked) + ENTRIES for ledger in ledgers]
    wait_for(
        "all book entries",
        lambda: all(len(ledger.booked) >= count for ledger, count in zip(ledgers, wanted, strict=True)),
    )


def check(runs: list[Ledger], running: list[Ledger]) -> int:
    """Returns the number of acknowledged entries."""
    for run in runs:
        if any(later <= earlier for (earlier, _), (later, _) in itertools.pairwise(run.booked)):
            raise RuntimeError("a program was told a number that is not above its last one")
    for ledger in running:
        count = int(ledger.ask("show 0").split()[0])
        entries = {number: ledger.ask(f"show {number}") for number in range(1, count + 1)}
        own = [entry for entry in entries.values() if entry.startswith("entry ")]
        if len(set(own)) != len(own):
            raise RuntimeError("an entry was booked twice")
        if lost := [entry for run in runs for number, entry in run.booked if entries.get(number) != entry]:
            raise RuntimeError(f"{len(lost)} acknowledged entries lack their number, such as {lost[0]}")
    return sum(len(run.booked) for run in runs)


def configure(leasehold: Path, directory: Path) -> list[Path]:
    addresses = json.dumps([f"127.0.0.1:{port}" for port in free_ports(FOUNDERS)])
    configs = [directory / f"{server}.toml" for server in range(FOUNDERS)]
    for server, config in enumerate(configs):
        config.write_text(
            f'server = {server}\ndata = "{server}"\nservers = {addresses}\n'
            f"insecure = true\nsnapshot_slots = {SNAPSHOT_SLOTS}\n"
        )
        subprocess.run([leasehold, "init", "--config", config], check=True, capture_output=True)
    return configs


def main(leasehold: Path, old: Path, new: Path) -> None:
    with tempfile.TemporaryDirectory() as directory:
        configs = configure(leasehold, Path(directory))
        running = [Ledger(old, config) for config in configs]
        runs = list(running)
        try:
            await_progress(running)
            for end, (server, config) in itertools.product((Ledger.stop, Ledger.kill), enumerate(configs)):
                # A database that is behind would never catch up while the crowd keeps every database busy.
                with crowd(leasehold, config):
                    await_progress(running)
                    end(running[server])
                running[server] = Ledger(new, config)
                runs.append(running[server])
                await_progress(running)
            for ledger in running:
                ledger.rest()
            entries = check(runs, running)
            print(f"a database: {entries} entries were acknowledged during the upgrade, and each has its number")
        finally:
            for ledger in running:
                ledger.kill()


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*(Path(argument).resolve() for argument in sys.argv[1:]))
