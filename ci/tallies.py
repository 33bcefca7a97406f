"""The processor time, runs and faults of each random family, in ci/soak.tsv and as a table."""

import fcntl
import re
from collections.abc import Iterable
from typing import NamedTuple

from records import NONE, RECORDS, TALLIES, Piece, Tree


class Count(NamedTuple):
    """Of turns with new seeds. A turn that fails counts as one fault, and adds no runs."""

    seconds: float = 0
    runs: int = 0
    faults: int = 0


class Tally(NamedTuple):
    # The hash of the family's inputs at its last turn.
    inputs: str = NONE
    on_inputs: Count = Count()
    ever: Count = Count()

    def on(self, inputs: str) -> Count:
        return self.on_inputs if inputs == self.inputs else Count()


def total(counts: Iterable[Count]) -> Count:
    return Count(*map(sum, zip(*counts, strict=True)))


def read() -> dict[str, Tally]:
    tallies = {}
    for line in TALLIES.read_text().splitlines()[1:] if TALLIES.exists() else []:
        # A row that a merge has mangled proves nothing.
        if row := re.fullmatch(r"(\S+)\t(\w+)" + 2 * r"\t(\d+\.\d)\t(\d+)\t(\d+)", line):
            counts = (Count(float(row[at]), int(row[at + 1]), int(row[at + 2])) for at in (3, 6))
            tallies[row[1]] = Tally(row[2], *counts)
    return tallies


def add(family: Piece, inputs: str, turn: Count) -> None:
    with RECORDS.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Two runs may work side by side.
        tallies = read()
        before = tallies.get(family.name, Tally())
        tallies[family.name] = Tally(inputs, total([before.on(inputs), turn]), total([before.ever, turn]))
        rows = [["family", "inputs", *Count._fields, *(f"{it} ever" for it in Count._fields)]]
        for name, (code, *counts) in sorted(tallies.items()):
            rows.append([name, code, *("{:.1f}\t{}\t{}".format(*it) for it in counts)])
        TALLIES.write_text("".join("\t".join(row) + "\n" for row in rows))


def counts_of(families: list[Piece], tree: Tree, tallies: dict[str, Tally]) -> tuple[Count, Count]:
    """The sums since the families' code last changed, and on any code."""
    known = [(tallies.get(it.name, Tally()), tree.hash_of(it)) for it in families]
    return total(tally.on(inputs) for tally, inputs in known), total(tally.ever for tally, _ in known)


def table(families: list[Piece]) -> str:
    """For a terminal, with a row for each family."""
    if not families:
        return ""
    tree, tallies = Tree(), read()
    rows = [(it.name, [it]) for it in families] + [("all", families)]
    width = max(len(name) for name, _ in [*rows, ("family", [])])
    lines = [
        f"{'':{width}}{'since the code last changed':>34}{'on any code':>24}",
        f"{'family':{width}}{'processor h':>14}{'runs':>12}{'faults':>8}{'processor h':>16}{'faults':>8}",
    ]
    for name, members in rows:
        (seconds, runs, faults), ever = counts_of(members, tree, tallies)
        on_this_code = f"{seconds / 3600:14.2f}{runs:12,}{faults:8}"
        lines.append(f"{name:{width}}{on_this_code}{ever.seconds / 3600:16.2f}{ever.faults:8}")
    return "".join(f"{line}\n" for line in lines)
