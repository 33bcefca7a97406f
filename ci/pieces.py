#!/usr/bin/env python3
"""Runs the pieces of a tier in ci/pieces.toml, and records in ci/passed.tsv what came of each."""

import argparse
import os
import signal
import sys
import time

import tallies
from processes import execute
from records import NONE, TABLE, Piece, Tree, head, now, read_pieces, record_pass, seed_after, select, set_record
from turns import take_turns

PIECE_MINUTES = 60
# A piece ends with this code if the machine lacks what it needs, as automake's tests do.
CANNOT_RUN = 77


def run_piece(piece: Piece, limit: float, left: float) -> str:
    """Runs a piece for at most `limit` seconds, of which the whole run has `left`. Says what came of it."""
    tree = Tree()
    before, inputs, commit = tree.record(piece), tree.hash_of(piece), head()
    if int(before.seconds) > left:
        return f"left out: it needs about {before.seconds} s"
    seed = seed_after(before)
    command = piece.command_with(seed)
    record = before._replace(tried=now(), seed=NONE if command == piece.command else seed)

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
        if before.outcome != "failed":
            set_record(record._replace(outcome="skipped", seed=NONE))
        return f"did not run: {why}"
    if code != 0:
        set_record(record._replace(outcome="failed"))
        how = f"not done in {seconds} s (--piece-minutes allows more)" if code is None else f"exit code {code}"
        return f"FAILED: {how}. To repeat it: {command}"
    if Tree().hash_of(piece) != inputs:
        return "FAILED: its inputs changed while it ran"
    record_pass(record, commit, inputs, seconds)
    return f"passed in {seconds} s"


def run(pieces: list[Piece], options: argparse.Namespace) -> bool:
    tree, end, results = Tree(), time.monotonic() + 60 * options.minutes, {}
    if all(piece.tier == "soak" for piece in pieces):
        pieces = sorted(pieces, key=lambda it: (tree.record(it).outcome != "failed", tree.record(it).tried))
    families, limit = [piece for piece in pieces if piece.is_family], 60 * options.piece_minutes
    if families and options.minutes < float("inf") and not options.names:
        pieces = families
    for piece in (it for it in pieces if not it.is_family):
        left = end - time.monotonic()
        if left > 0 and (options.again or piece.tier == "soak" or not Tree().is_current(piece)):
            results[piece.name] = run_piece(piece, limit, left)
    results |= take_turns(families, end, limit)
    print(tallies.table(families), end="")
    for name, result in results.items():
        print(f"{name:28} {result}")
    return not any(result.startswith("FAILED") for result in results.values())


def state_of(piece: Piece, tree: Tree) -> str:
    record = tree.record(piece)
    passed = "no pass on record" if record.commit == NONE else f"passed at {record.commit} on {record.passed[:10]}"
    if record.outcome == "failed":
        return f"FAILED on {record.tried[:10]}: {piece.command_with(record.seed)}"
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
        "full": "Runs the soak. With --minutes the random families take turns; without, every piece runs once, "
        "oldest first. What has failed keeps its seed.",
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
    options, pieces = parser.parse_intermixed_args(arguments), read_pieces()

    tier = "measure" if script == "measure" else "release" if options.release else "soak"
    offered = [piece for piece in pieces if piece.tier == tier]
    if tier == "soak" and options.names:  # A name that only the release has needs no flag.
        taken = {name for piece in offered for name in (piece.entry, piece.name)}
        others = [piece for piece in pieces if piece.tier == "release" and piece.name not in taken]
        offered += [piece for piece in others if piece.entry not in taken.intersection(options.names)]
    chosen = select(offered, options.names)
    if options.status:
        tree = Tree()
        for piece in chosen:
            if not piece.is_family or tree.record(piece).outcome == "failed":
                print(f"{piece.name:28} {state_of(piece, tree)}")
        print(tallies.table([piece for piece in chosen if piece.is_family]), end="")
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
