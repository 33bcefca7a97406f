#!/usr/bin/env python3
"""Runs the pieces of a tier in ci/pieces.toml, and records in ci/passed.tsv what came of each."""

import argparse
import contextlib
import fcntl
import functools
import hashlib
import os
import re
import secrets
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
CHANGELOG = Path("CHANGELOG.md")
EVIDENCE = Path("docs/evidence.md")
# A pass writes these, so they cannot be inputs.
OUTPUTS = (RECORDS, EVIDENCE, "docs/measurements", "docs/measurements.md")
PIECE_MINUTES = 60
# How long a piece may take to remove its servers and namespaces.
CLEAN_UP_SECONDS = 20
# A piece ends with this code if the machine lacks what it needs, as automake's tests do.
CANNOT_RUN = 77
# Far above the fixed seeds of the other tiers.
NEW_SEEDS = range(10**6, 10**9)
NONE = "-"


class Record(NamedTuple):
    piece: str
    # The last attempt: passed, failed or skipped.
    outcome: str = NONE
    tried: str = NONE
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
            paths = (*expand(fields.get("inputs", [])), *re.findall(r"ci/\S+\.sh", fields["run"]))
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

    def record(self, piece: Piece) -> Record:
        return self.records.get(piece.key, Record(piece.key))

    def is_current(self, piece: Piece) -> bool:
        return self.record(piece).outcome == "passed" and self.record(piece).inputs == self.hash_of(piece)


def head() -> str:
    def git(*words: str) -> str:
        return subprocess.check_output(["git", *words], text=True).strip()

    changes = git("status", "--porcelain", "--", ".", *(f":!{it}" for it in OUTPUTS))
    return git("rev-parse", "--short=7", "HEAD") + "+" * bool(changes)


@functools.cache
def release_of(commit: str) -> str:
    """The first release in the changelog that has this commit, or else the release that is being made."""
    changelog = CHANGELOG.read_text()
    released: list[tuple[str, str]] = re.findall(r"^\| ([\d.]+) \| (\w+) \|$", changelog, flags=re.M)
    for release, last in [*released, (changelog.split("\n## ")[1].split()[0], "HEAD")]:
        git = ["git", "merge-base", "--is-ancestor", commit.rstrip("+"), last]
        if subprocess.run(git, capture_output=True, check=False).returncode == 0:
            return release
    return commit  # This clone lacks the history.


def last_pass(pieces: list[Piece], tree: Tree) -> str:
    """Where an entry of the table last passed whole: the release of its oldest piece, in the tier that ran later."""
    if any(tree.record(piece).outcome == "failed" for piece in pieces):
        return "**failed**"
    tiers = [[tree.record(it) for it in pieces if it.tier == tier] for tier in sorted({it.tier for it in pieces})]
    latest = max((min(records, key=lambda it: it.passed) for records in tiers), key=lambda it: it.passed)
    return "**never**" if latest.commit == NONE else release_of(latest.commit)


def evidence_page(pieces: list[Piece]) -> str:
    """The page with the releases in the last cell of each claim. The cell before it names the claim's pieces."""
    tree = Tree()

    def with_releases(row: re.Match[str]) -> str:
        releases = {last_pass(select(pieces, [name]), tree) for name in re.findall(r"`(.+?)`", row[2])}
        return f"{row[1]}| {row[2]} | {', '.join(sorted(releases))} |"

    return re.sub(r"^((?:\|[^|\n]*){3})\| (`[^|\n]*`) \|[^|\n]*\|$", with_releases, EVIDENCE.read_text(), flags=re.M)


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
    before, inputs, commit = tree.record(piece), tree.hash_of(piece), head()
    if int(before.seconds) > left:
        return f"left out: it needs about {before.seconds} s"
    # A new seed must not make a failure go away.
    has_failed = before.outcome == "failed"
    seed = before.seed if has_failed and before.seed != NONE else str(secrets.choice(NEW_SEEDS))
    command = piece.command.replace("{seed}", seed)
    now = time.strftime("%FT%TZ", time.gmtime())
    record = before._replace(tried=now, seed=NONE if command == piece.command else seed)

    print(f"==> {piece.name}: {command}", flush=True)
    lacks_root, begun = piece.needs_root and os.geteuid() != 0, time.monotonic()
    code = CANNOT_RUN if lacks_root else execute(command, min(limit, left))
    seconds = round(time.monotonic() - begun)
    if code is None and left < limit:
        if piece.tier == "soak":  # It stays the oldest, and would use up every run of this length.
            set_record(before._replace(seconds=str(seconds + 1)))
        return "stopped: the time was up"
    if code == CANNOT_RUN:
        why = "it needs root" if lacks_root else "this machine lacks what it needs, as it says above"
        if piece.tier != "soak":
            return f"FAILED to start: {why}"
        if not has_failed:
            set_record(record._replace(outcome="skipped", seed=NONE))
        return f"did not run: {why}"
    if code != 0:
        set_record(record._replace(outcome="failed"))
        how = f"not done in {seconds} s (--piece-minutes allows more)" if code is None else f"exit code {code}"
        return f"FAILED: {how}. To repeat it: {command}"
    if Tree().hash_of(piece) != inputs:
        return "FAILED: its inputs changed while it ran"
    compiler = subprocess.check_output(["rustc", "--version"], text=True).split()[1]
    commit = commit if head() == commit else commit.rstrip("+") + "+"
    set_record(Record(piece.key, "passed", now, record.seed, commit, now, inputs, str(seconds), compiler))
    return f"passed in {seconds} s"


def run(pieces: list[Piece], options: argparse.Namespace) -> bool:
    tree, end, results = Tree(), time.monotonic() + 60 * options.minutes, {}
    if all(piece.tier == "soak" for piece in pieces):
        pieces = sorted(pieces, key=lambda it: (tree.record(it).outcome != "failed", tree.record(it).tried))
    for piece in pieces:
        left = end - time.monotonic()
        if left > 0 and (options.again or piece.tier == "soak" or not Tree().is_current(piece)):
            results[piece.name] = run_piece(piece, 60 * options.piece_minutes, left)
    for name, result in results.items():
        print(f"{name:28} {result}")
    return not any(result.startswith("FAILED") for result in results.values())


def state_of(piece: Piece, tree: Tree) -> str:
    record = tree.record(piece)
    passed = "no pass on record" if record.commit == NONE else f"passed at {record.commit} on {record.passed[:10]}"
    if record.outcome == "failed":
        return f"FAILED on {record.tried[:10]}: {piece.command.replace('{seed}', record.seed)}"
    if record.outcome == "skipped":
        return f"did not run on {record.tried[:10]}; {passed}"
    is_outdated = record.commit != NONE and piece.tier != "soak" and not tree.is_current(piece)
    return passed + ", but its inputs have changed" * is_outdated


def verdict(chosen: list[Piece], pieces: list[Piece], tree: Tree) -> bool:
    """Sums up, and says whether a release may go ahead as far as the chosen pieces are concerned."""
    hashed = [piece for piece in chosen if piece.tier != "soak"]
    current = sum(map(tree.is_current, hashed))
    if hashed:
        print(f"pieces that have passed on this code: {current} of {len(hashed)}")
    if all(piece.tier == "measure" for piece in chosen):
        return True
    failed = [piece.name for piece in pieces if piece.tier == "soak" and tree.record(piece).outcome == "failed"]
    print(f"failures of the soak, which block a release: {' '.join(failed) or 'none'}")
    return current == len(hashed) and not failed


def minutes(text: str) -> float:
    if not float(text) > 0:
        raise argparse.ArgumentTypeError("give a number of minutes above 0")
    return float(text)


def main(script: str, arguments: list[str]) -> bool:
    about = {
        "full": "Runs the soak: failed pieces with their seeds, then the others with new ones, oldest first.",
        "measure": "Takes the measurements whose inputs have changed.",
    }
    parser = argparse.ArgumentParser(prog=f"ci/{script}.sh", description=f"{about[script]} See {TABLE}.")
    add = parser.add_argument
    add("names", nargs="*", metavar="PIECE", help="only these, by their names in --status, with or without the suffix")
    if script == "full":
        add("--release", action="store_true", help="run those pieces of a release that have not passed on this code")
    add("--status", action="store_true", help="only list the pieces, and fail if one of them blocks a release")
    add("--minutes", type=minutes, default=float("inf"), metavar="N", help="stop after so long; the next run resumes")
    add("--piece-minutes", type=minutes, default=PIECE_MINUTES, metavar="N", help="fail a longer piece (%(default)s)")
    add("--again", action="store_true", help="also run what has passed on this code")
    add("--evidence", choices=["write"], help=f"only bring {EVIDENCE} up to date")
    options, pieces = parser.parse_intermixed_args(arguments), read_pieces()
    if options.evidence == "write":
        EVIDENCE.write_text(evidence_page(pieces))
        return True

    tier = "measure" if script == "measure" else "release" if options.release else "soak"
    offered = [piece for piece in pieces if piece.tier == tier]
    if tier == "soak" and options.names:  # A name that only the release has needs no flag.
        taken = {name for piece in offered for name in (piece.entry, piece.name)}
        offered += [piece for piece in pieces if piece.tier == "release" and piece.name not in taken]
    chosen = select(offered, options.names)
    if options.status:
        tree = Tree()
        print("\n".join(f"{piece.name:28} {state_of(piece, tree)}" for piece in chosen))
        return verdict(chosen, pieces, tree)
    none_failed = run(chosen, options)
    may_release = verdict(chosen, pieces, Tree())
    is_whole_release = tier == "release" and not options.names and options.minutes == float("inf")
    return none_failed and (may_release or not is_whole_release)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("error: run ci/full.sh or ci/measure.sh")
    for ending in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, lambda number, _: sys.exit(128 + number))
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Ends quietly under `| head`.
    sys.exit(not main(sys.argv[1], sys.argv[2:]))
