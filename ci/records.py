"""The pieces of ci/pieces.toml, and what ci/passed.tsv records of each."""

import fcntl
import hashlib
import os
import re
import secrets
import subprocess
import sys
import time
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

TABLE = Path("ci/pieces.toml")
RECORDS = Path("ci/passed.tsv")
TALLIES = Path("ci/soak.tsv")
# A pass writes these, so they cannot be inputs.
OUTPUTS = (RECORDS, TALLIES, "docs/measurements", "docs/measurements.md")
# Far above the fixed seeds of the other tiers.
NEW_SEEDS = range(10**6, 10**9)
NONE = "-"


class Record(NamedTuple):
    piece: str
    # The last attempt: passed, failed or skipped.
    outcome: str = NONE
    tried: str = NONE
    # A family's seed ends in + and the number of runs.
    seed: str = NONE
    # The last pass. A commit ends in + if there were changes on top of it.
    commit: str = NONE
    passed: str = NONE
    inputs: str = NONE
    seconds: str = "0"
    compiler: str = NONE


@dataclass(frozen=True)
class Piece:
    tier: str
    entry: str
    name: str
    command: str
    paths: tuple[str, ...]
    needs_root: bool
    is_favoured: bool

    @property
    def key(self) -> str:
        return f"{self.tier}/{self.name}"

    @property
    def is_family(self) -> bool:
        """Whether the piece is a random search, of which the soak takes short turns."""
        return "{runs}" in self.command

    def command_with(self, seed: str) -> str:
        first, _, runs = seed.partition("+")
        return self.command.replace("{seed}", first).replace("{runs}", runs)


def read_pieces() -> list[Piece]:
    table = tomllib.loads(TABLE.read_text())
    sets: dict[str, list[str]] = table["inputs"]

    def expand(inputs: list[str]) -> list[str]:
        return [path for it in inputs for path in (expand(sets[it[1:]]) if it.startswith("@") else [it])]

    pieces = []
    for tier in ("release", "soak", "measure"):
        for entry, fields in table[tier].items():
            paths = (*expand(fields.get("inputs", [])), *re.findall(r"ci/\S+\.sh", fields["run"]))
            runs = {f"{entry}.{word}": fields["run"].replace("{}", word) for word in fields.get("each", [])}
            shards = fields.get("shards", 0)
            runs |= {f"{entry}.{at}": f"SHARD={at}/{shards} {fields['run']}" for at in range(shards)}
            options = fields.get("root", False), fields.get("favoured", False)
            for name, command in (runs or {entry: fields["run"]}).items():
                pieces.append(Piece(tier, entry, name, command, paths, *options))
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

    def record(self, piece: Piece) -> Record:
        return self.records.get(piece.key, Record(piece.key))

    def is_current(self, piece: Piece) -> bool:
        return self.record(piece).outcome == "passed" and self.record(piece).inputs == self.hash_of(piece)


def head() -> str:
    def git(*words: str) -> str:
        return subprocess.check_output(["git", *words], text=True).strip()

    changes = git("status", "--porcelain", "--", ".", *(f":!{it}" for it in OUTPUTS))
    return git("rev-parse", "--short=7", "HEAD") + "+" * bool(changes)


def select(pieces: list[Piece], names: list[str]) -> list[Piece]:
    chosen = []
    for name in names:
        found = [piece for piece in pieces if name in (piece.entry, piece.name)]
        if not found:
            known = " ".join(dict.fromkeys(piece.entry for piece in pieces))
            sys.exit(f"error: there is no piece '{name}' among these: {known}")
        chosen += found
    return list(dict.fromkeys(chosen or pieces))


def set_record(record: Record) -> None:
    with RECORDS.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Two runs may work side by side.
        pieces, records = read_pieces(), {**read_records(), record.piece: record}
        rows = [Record._fields, *filter(None, (records.get(it.key) for it in pieces))]
        RECORDS.write_text("".join("\t".join(row) + "\n" for row in rows))


def now() -> str:
    return time.strftime("%FT%TZ", time.gmtime())


def seed_after(record: Record, runs: int | None = None) -> str:
    """A new seed, unless the last one has failed: a new seed must not make a failure go away."""
    if record.outcome == "failed" and record.seed != NONE:
        return record.seed
    return str(secrets.choice(NEW_SEEDS)) + (f"+{runs}" if runs else "")


def record_pass(attempt: Record, commit: str, inputs: str, seconds: int) -> None:
    """`commit` and `inputs` are those from before the attempt."""
    compiler = subprocess.check_output(["rustc", "--version"], text=True).split()[1]
    commit = commit if head() == commit else commit.rstrip("+") + "+"
    piece, _, tried, seed, *_ = attempt
    set_record(Record(piece, "passed", tried, seed, commit, tried, inputs, str(seconds), compiler))
