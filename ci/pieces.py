#!/usr/bin/env python3
"""Runs the pieces of a tier in ci/pieces.toml, and records in ci/passed.tsv on which inputs each has passed."""

import argparse
import contextlib
import fcntl
import hashlib
import os
import re
import signal
import subprocess
import sys
import time
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

TABLE = Path("ci/pieces.toml")
RECORDS = Path("ci/passed.tsv")
EVIDENCE = Path("docs/evidence.md")
# A pass writes these, so they cannot be inputs.
OUTPUTS = (RECORDS, EVIDENCE, "docs/measurements", "docs/measurements.md")
PIECE_MINUTES = 20
# A measurement writes one table, so it has no shards. The longest, `detection`, needs over half an hour on two cores.
MEASUREMENT_MINUTES = 60
# How long a piece may take to remove its servers and namespaces.
CLEAN_UP_SECONDS = 20


class Record(NamedTuple):
    piece: str
    inputs: str
    date: str
    seconds: str
    compiler: str


@dataclass(frozen=True)
class Piece:
    tier: str
    entry: str
    name: str
    command: str
    paths: tuple[str, ...]
    needs_root: bool

    @property
    def key(self) -> str:
        return f"{self.tier}/{self.name}"


def read_pieces() -> list[Piece]:
    table = tomllib.loads(TABLE.read_text())
    sets: dict[str, list[str]] = table.pop("inputs")

    def expand(inputs: list[str]) -> list[str]:
        return [path for it in inputs for path in (expand(sets[it[1:]]) if it.startswith("@") else [it])]

    pieces = []
    for tier, entries in table.items():
        for entry, fields in entries.items():
            paths = (*expand(fields["inputs"]), *re.findall(r"ci/\S+\.sh", fields["run"]))
            runs = {f"{entry}.{word}": fields["run"].replace("{}", word) for word in fields.get("each", [])}
            shards = fields.get("shards", 0)
            runs |= {f"{entry}.{at}": f"SHARD={at}/{shards} {fields['run']}" for at in range(shards)}
            for name, command in (runs or {entry: fields["run"]}).items():
                pieces.append(Piece(tier, entry, name, command, paths, fields.get("root", False)))
    return pieces


def read_records() -> dict[str, Record]:
    rows = [line.split("\t") for line in RECORDS.read_text().splitlines()[1:]] if RECORDS.exists() else []
    # A row that a merge has mangled proves nothing, and its piece runs again.
    return {row[0]: Record(*row) for row in rows if len(row) == len(Record._fields)}


class Tree:
    """The files as they are now, whether or not they are committed."""

    def __init__(self) -> None:
        self.records = read_records()
        self.files: dict[bytes, bytes] = {}
        self.sets: dict[tuple[str, ...], bytes] = {}

    def hash_of(self, piece: Piece) -> str:
        if piece.paths not in self.sets:
            git = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--error-unmatch", "--"]
            listed = subprocess.run([*git, *piece.paths], capture_output=True, check=False)
            if listed.returncode:
                sys.exit(f"error: git cannot list the inputs of {piece.name} in {TABLE}:\n{listed.stderr.decode()}")
            names = sorted(set(listed.stdout.split(b"\0")))
            self.sets[piece.paths] = b"".join(map(self.hash_of_file, names))
        return hashlib.sha256(piece.command.encode() + self.sets[piece.paths]).hexdigest()[:16]

    def hash_of_file(self, name: bytes) -> bytes:
        if name not in self.files:
            path = Path(os.fsdecode(name))
            counts = path.is_file() and not any(f"{path}/".startswith(f"{it}/") for it in OUTPUTS)
            self.files[name] = hashlib.sha256(name + b"\0" + path.read_bytes()).digest() if counts else b""
        return self.files[name]

    def is_current(self, piece: Piece) -> bool:
        return piece.key in self.records and self.records[piece.key].inputs == self.hash_of(piece)


def evidence_page(pieces: list[Piece]) -> str:
    """The page with today's state in the last cell of each claim. The cell before it names the claim's pieces."""
    tree = Tree()

    def with_state(row: re.Match[str]) -> str:
        names = re.findall(r"`(.+?)`", row[2])
        stale = [f"`{name}`" for name in names if not all(map(tree.is_current, select(pieces, [name])))]
        state = "yes" if not stale else "**no**" if len(stale) == len(names) else f"**not** {', '.join(stale)}"
        return f"{row[1]}| {row[2]} | {state} |"

    return re.sub(r"^((?:\|[^|\n]*){3})\| (`[^|\n]*`) \|[^|\n]*\|$", with_state, EVIDENCE.read_text(), flags=re.M)


def select(pieces: list[Piece], names: list[str]) -> list[Piece]:
    chosen = []
    for name in names:
        found = [piece for piece in pieces if name in (piece.entry, piece.name)]
        if not found:
            known = " ".join(dict.fromkeys(piece.entry for piece in pieces))
            sys.exit(f"error: there is no piece '{name}'. {TABLE} has: {known}")
        chosen += found
    return list(dict.fromkeys(chosen or pieces))


def set_record(piece: Piece, record: Record | None) -> None:
    with RECORDS.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Two runs may work side by side.
        pieces, records = read_pieces(), {**read_records(), piece.key: record}
        rows = [Record._fields, *filter(None, (records.get(it.key) for it in pieces))]
        RECORDS.write_text("".join("\t".join(row) + "\n" for row in rows))
        EVIDENCE.write_text(evidence_page(pieces))


def execute(command: str, seconds: float) -> int | None:
    """The command's exit code, or None if its time ran out. Its process group ends with it."""
    process = subprocess.Popen(["bash", "-c", command], stdin=subprocess.DEVNULL, start_new_session=True)
    try:
        return process.wait(seconds)
    except subprocess.TimeoutExpired:
        return None
    finally:
        for request in (signal.SIGTERM, signal.SIGKILL):
            with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
                os.killpg(process.pid, request)
                process.wait(CLEAN_UP_SECONDS)


def run_piece(piece: Piece, limit: float, left: float) -> str:
    """Runs a piece for at most `limit` seconds, of which the whole run has `left`. Says what came of it."""
    tree = Tree()
    if piece.needs_root and os.geteuid() != 0:
        return "FAILED: it needs root"
    if piece.key in tree.records and int(tree.records[piece.key].seconds) > left:
        return "left out: it took longer than the time that was left"
    print(f"==> {piece.name}: {piece.command}", flush=True)
    inputs, begun = tree.hash_of(piece), time.monotonic()
    code = execute(piece.command, min(limit, left))
    seconds = round(time.monotonic() - begun)
    if code is None and left < limit:
        return "stopped: the time was up"
    if code != 0:
        set_record(piece, None)
        if code is None:
            return f"FAILED: not done in {seconds} s. Cut it smaller, or allow more with --piece-minutes"
        return f"FAILED with exit code {code} after {seconds} s"
    if Tree().hash_of(piece) != inputs:
        return "FAILED: its inputs changed while it ran"
    compiler = subprocess.check_output(["rustc", "--version"], text=True).split()[1]
    set_record(piece, Record(piece.key, inputs, time.strftime("%F"), str(seconds), compiler))
    return f"passed in {seconds} s"


def run(pieces: list[Piece], options: argparse.Namespace) -> bool:
    end, results = time.monotonic() + 60 * options.minutes, {}
    for piece in pieces:
        left = end - time.monotonic()
        if left > 0 and (options.again or not Tree().is_current(piece)):
            results[piece.name] = run_piece(piece, 60 * options.piece_minutes, left)
    for name, result in results.items():
        print(f"{name:28} {result}")
    print(f"current pieces: {sum(map(Tree().is_current, pieces))} of {len(pieces)}")
    return not any(result.startswith("FAILED") for result in results.values())


def status(pieces: list[Piece]) -> bool:
    tree = Tree()
    for entry in dict.fromkeys(piece.entry for piece in pieces):
        own = [piece for piece in pieces if piece.entry == entry]
        stale = [piece for piece in own if not tree.is_current(piece)]
        dates = [tree.records[piece.key].date for piece in stale or own if piece.key in tree.records]
        if not stale:
            said = f"current  passed on {min(dates)}"
        elif len(stale) < len(own):
            said = "STALE    " + " ".join(piece.name for piece in stale)
        else:
            said = "STALE    " + (f"its inputs changed after a pass on {max(dates)}" if dates else "no pass on record")
        print(f"{own[0].name if len(own) == 1 else f'{entry} ({len(own)})':24} {said}")
    current = sum(map(tree.is_current, pieces))
    print(f"current pieces: {current} of {len(pieces)}")
    return current == len(pieces)


def minutes(text: str) -> float:
    if not float(text) > 0:
        raise argparse.ArgumentTypeError("give a number of minutes above 0")
    return float(text)


def main(tier: str, arguments: list[str]) -> bool:
    parser = argparse.ArgumentParser(prog=f"ci/{tier}.sh", description=f"Runs the pieces in {TABLE} that are stale.")
    add = parser.add_argument
    add("names", nargs="*", metavar="PIECE", help="only these, such as tlc or tlc.0")
    add("--status", action="store_true", help="list the pieces, and fail if any is stale")
    add("--minutes", type=minutes, default=float("inf"), metavar="N", help="stop after so long; the next run resumes")
    limit = MEASUREMENT_MINUTES if tier == "measure" else PIECE_MINUTES
    add("--piece-minutes", type=minutes, default=limit, metavar="N", help="fail a longer piece (default: %(default)s)")
    add("--again", action="store_true", help="run current pieces too")
    add("--evidence", choices=["write", "check"], help=f"only bring {EVIDENCE} up to date, or check that it is")
    options, pieces = parser.parse_intermixed_args(arguments), read_pieces()
    if options.evidence == "write":
        EVIDENCE.write_text(evidence_page(pieces))
    if options.evidence:
        if EVIDENCE.read_text() != evidence_page(pieces):
            sys.exit(f"error: {EVIDENCE} is wrong about what is current: run ci/full.sh --evidence write")
        return True
    chosen = select([piece for piece in pieces if piece.tier == tier], options.names)
    return status(chosen) if options.status else run(chosen, options)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("error: run ci/full.sh or ci/measure.sh")
    for ending in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, lambda number, _: sys.exit(128 + number))
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Ends quietly under `| head`.
    sys.exit(not main(sys.argv[1], sys.argv[2:]))
