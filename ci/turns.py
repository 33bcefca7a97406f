"""Gives the random families short turns with new seeds, one turn on each processor."""

import os
import sys
import tempfile
import time
import tomllib
from collections import deque

import processes
import tallies
from records import TABLE, Piece, Tree, head, now, record_pass, seed_after, set_record
from tallies import Count, Tally

# The processor time of a turn. With that, one round of all families takes about a quarter of an hour on two processors.
TURN_SECONDS = 20
# A family that has ever found a fault has so much longer turns.
FAVOUR = 3
POLL_SECONDS = 0.05


def runs_of_turn(family: Piece, ever: Count) -> int:
    """How many runs fill a turn. Turns grow step by step, because the first runs may be unusually short."""
    seconds = TURN_SECONDS * (FAVOUR if family.is_favoured or ever.faults else 1)
    return max(1, min(round(seconds * ever.runs / max(ever.seconds, 0.1)), 10 * ever.runs))


class Turn:
    """A family's command while it runs."""

    def __init__(self, family: Piece, tree: Tree) -> None:
        before = tree.record(family)
        seed = seed_after(before, runs_of_turn(family, tallies.read().get(family.name, Tally()).ever))
        self.family, self.inputs, self.commit = family, tree.hash_of(family), head()
        self.record, self.is_repetition = before._replace(tried=now(), seed=seed), seed == before.seed
        self.command, self.output = family.command_with(seed), tempfile.TemporaryFile()
        print(f"==> {family.name}: {self.command}", flush=True)
        self.process, self.begun = processes.start(self.command, self.output), time.monotonic()
        self.processor_seconds = 0.0

    def has_ended(self, limit: float) -> bool:
        ended, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if ended:
            self.process.returncode = os.waitstatus_to_exitcode(status)
            self.processor_seconds = usage.ru_utime + usage.ru_stime
        return bool(ended) or time.monotonic() - self.begun > limit

    def finish(self) -> str | None:
        """Records what came of the turn, and says how it has failed, if it has."""
        code, seconds = self.process.returncode, round(time.monotonic() - self.begun)
        processes.stop(self.process)
        with self.output:
            self.output.seek(0)
            said = self.output.read().decode(errors="replace")
        if not self.is_repetition:
            runs = int(self.record.seed.partition("+")[2])
            tallies.add(self.family, self.inputs, Count(self.processor_seconds, runs * (code == 0), int(code != 0)))
        if code == 0:
            record_pass(self.record, self.commit, self.inputs, seconds)
            return None
        set_record(self.record._replace(outcome="failed"))
        how = f"not done in {seconds} s (--piece-minutes allows more)" if code is None else f"exit code {code}"
        print(f"{said}==> {self.family.name} has FAILED", flush=True)
        return f"FAILED: {how}. To repeat it: {self.command}"


def build(families: list[Piece], limit: float) -> dict[str, str]:
    """Builds before the turns, whose processor time must be that of searching. Returns the hashes of what was built."""
    tree, command = Tree(), tomllib.loads(TABLE.read_text())["build"]
    built = {it.name: tree.hash_of(it) for it in families}
    if processes.execute(command, limit) != 0:
        sys.exit(f"error: the soak cannot begin, because this has failed: {command}")
    return built


def take_turns(families: list[Piece], end: float, limit: float) -> dict[str, str]:
    """Begins turns in this order until `end`, or one for each family if `end` is infinite. Returns the failures.

    A family that fails gets no further turn. All turns end if the code changes.
    """
    if not families or time.monotonic() >= end:
        return {}
    built, waiting, failures = build(families, limit), deque(families), {}
    processors = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    running: list[Turn] = []

    def unchanged_tree(family: Piece) -> Tree:
        tree = Tree()
        if tree.hash_of(family) != built[family.name]:
            sys.exit(f"error: the inputs of {family.name} changed during the soak. The turns before that are recorded")
        return tree

    try:
        while running or (waiting and time.monotonic() < end):
            if waiting and len(running) < processors and time.monotonic() < end:
                family = waiting.popleft()
                running.append(Turn(family, unchanged_tree(family)))
                continue
            time.sleep(POLL_SECONDS)
            for turn in [it for it in running if it.has_ended(limit)]:
                unchanged_tree(turn.family)
                running.remove(turn)
                if failure := turn.finish():
                    failures[turn.family.name] = failure
                elif end < float("inf"):
                    waiting.append(turn.family)
    finally:
        for turn in running:
            processes.stop(turn.process)
    return failures
