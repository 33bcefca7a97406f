"""The runner of pieces on a small repository, and the real table's inputs."""

import contextlib
import dataclasses
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import pieces
import records
import tallies
import turns

TABLE = """
build = "echo built >>built; test ! -e uncompilable"
[inputs]
both = ["a", "b"]
[release]
one = { run = "echo one >>ran; test ! -e broken", inputs = ["a"] }
two = { run = "sh -c 'echo $SHARD >>ran'", inputs = ["@both"], shards = 2 }
[soak]
random = { run = "echo {seed} >>ran; test ! -e absent || exit 77; test ! -e broken" }
fixed = { run = "echo fixed >>ran; test ! -e hangs || sleep 600" }
[measure]
slow = { run = "sleep 600", inputs = ["a"] }
edits = { run = "echo more >>a/file", inputs = ["a"] }
mistyped = { run = "true", inputs = ["c"] }
"""


FAMILIES = TABLE.replace(
    "[measure]",
    """busy = { run = "echo busy {seed} {runs} >>ran; python3 -c 'sum(range(10**7))'", inputs = ["a"] }
idle = { run = "echo {} {seed} {runs} >>ran; echo why; test ! -e {}.broken", each = ["x", "y"], inputs = ["b"] }
[measure]""",
)


class Repository(unittest.TestCase):
    table = TABLE

    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["git", "init", "--quiet", self.root], check=True)
        for name, text in {"ci/pieces.toml": self.table, "a/file": "", "b/file": ""}.items():
            (self.root / name).parent.mkdir()
            (self.root / name).write_text(text)
        (self.root / ".gitignore").write_text("ran\nbuilt\n")
        script = "git add . && git -c user.name=t -c user.email=t commit -qm t"
        subprocess.run(script, shell=True, cwd=self.root, check=True)

    def expect(self, words, code, said=""):
        command = [sys.executable, pieces.__file__, *words.split()]
        ended = subprocess.run(command, cwd=self.root, capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, code, ended)
        self.assertIn(said, ended.stdout + ended.stderr)

    def read(self, name):
        return (self.root / name).read_text()


class Runner(Repository):
    def test_a_release_repeats_only_pieces_whose_inputs_changed(self):
        self.expect("full --release --status", 1, "0 of 3")
        self.expect("full --release", 0)
        file, new = self.root / "b/file", self.root / "b/new"
        for change in (lambda: file.write_text("x"), lambda: file.rename(new), file.touch, new.unlink):
            self.expect("full --release --status", 0, "3 of 3")
            change()
            self.expect("full --release --status", 1, "1 of 3")
            self.expect("full --release", 0)
        self.assertEqual(self.read("ran").split(), ["one"] + ["0/2", "1/2"] * 5)

    def test_a_failure_withdraws_an_earlier_pass(self):
        self.expect("full --release", 0)
        (self.root / "broken").touch()
        self.expect("full --release --again", 1, "2 of 3")
        self.expect("full --release --status", 1, "FAILED on ")

    def test_the_soak_takes_the_oldest_first_and_new_seeds(self):
        self.expect("full random", 0)
        self.expect("full", 0)
        first, oldest, second = self.read("ran").split()
        self.assertEqual(oldest, "fixed")
        self.assertNotEqual(int(first), int(second))

    def test_a_failed_soak_blocks_a_release_until_its_seed_passes(self):
        self.expect("full --release", 0)
        (self.root / "broken").touch()
        self.expect("full random", 1, "To repeat it: echo ")
        seed = self.read("ran").split()[-1]
        self.expect("full --status", 1, seed)
        (self.root / "broken").rename(self.root / "absent")
        self.expect("full random", 0, "did not run")
        self.expect("full --release --status", 1, "block a release: random")
        self.expect("full --release", 1, "block a release: random")
        (self.root / "absent").unlink()
        self.expect("full", 0)
        self.assertEqual(self.read("ran").split()[-2:], [seed, "fixed"])
        self.expect("full --release --status", 0)

    def test_a_piece_that_cannot_run_neither_passes_nor_blocks(self):
        (self.root / "absent").touch()
        self.expect("full random", 0, "did not run")
        self.expect("full random --status", 0, "; no pass on record")

    def test_a_piece_longer_than_the_soak_does_not_use_up_the_next(self):
        (self.root / "hangs").touch()
        self.expect("full fixed --minutes 0.005", 0, "stopped")
        self.expect("full fixed --minutes 0.005", 0, "left out")

    def test_no_pass_is_recorded_for_what_was_cut_short_or_edited(self):
        self.expect("measure slow --minutes 0.002", 0, "0 of 1")
        self.expect("measure slow --piece-minutes 0.002", 1, "not done")
        self.expect("measure edits", 1, "changed while it ran")
        self.expect("full --release", 0)

    def test_a_reader_that_leaves_early_causes_no_traceback(self):
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        command = [sys.executable, pieces.__file__, "full", "--status"]
        ended = subprocess.run(command, cwd=self.root, stdout=writer, stderr=subprocess.PIPE, check=False)
        self.assertEqual(ended.stderr, b"")

    def test_a_name_of_both_tiers_selects_no_shard_of_the_release(self):
        (self.root / "ci/pieces.toml").write_text(TABLE.replace("fixed = ", "two = "))
        self.expect("full two", 0)
        self.expect("full two.1", 0)
        self.assertEqual(self.read("ran"), "fixed\n1/2\n")

    def test_unknown_names_are_errors(self):
        self.expect("measure mistyped", 1, "'c'")
        self.expect("full --release three", 1, "these: one two")


class Soak(Repository):
    table = FAMILIES

    def turns(self, name):
        return [line.split()[1:] for line in self.read("ran").splitlines() if line.split()[0] == name]

    def tally(self, name):
        with contextlib.chdir(self.root):
            family = [it for it in records.read_pieces() if it.name == name]
            return tallies.counts_of(family, records.Tree(), tallies.read())

    def test_a_timed_soak_gives_every_family_turns_with_new_seeds_and_runs_nothing_else(self):
        self.expect("full --minutes 0.02 idle", 0)
        self.expect("full --minutes 0.03", 0)
        self.assertEqual({line.split()[0] for line in self.read("ran").splitlines()}, {"busy", "x", "y"})
        seeds, runs = zip(*self.turns("x"), strict=True)
        self.assertEqual((len(set(seeds)), runs[:2]), (len(seeds), ("1", "10")))
        self.assertEqual(self.tally("idle.x")[0].runs, sum(map(int, runs)))
        self.assertEqual(self.read("built").split(), ["built"] * 2)

    def test_processor_time_adds_up_until_the_code_changes(self):
        self.expect("full busy idle", 0)
        first = self.tally("busy")[0]
        self.expect("full busy", 0)
        current, ever = self.tally("busy")
        self.assertTrue(0 < first.seconds < current.seconds == ever.seconds, (first, current, ever))
        (self.root / "b/file").write_text("x")
        self.assertEqual((self.tally("busy")[0], self.tally("idle.x")[0]), (current, tallies.Count()))
        self.expect("full idle.x", 0)
        self.assertEqual([it.runs for it in self.tally("idle.x")], [10, 11])
        self.expect("full --status", 0, "since the code last changed")

    def test_a_fault_counts_once_and_its_turn_is_repeated_until_it_passes(self):
        self.expect("full idle", 0)
        (self.root / "x.broken").touch()
        self.expect("full idle --minutes 0.01", 1, "why\n==> idle.x has FAILED")
        seed, runs = self.turns("x")[1]
        self.expect("full idle.x", 1, f"To repeat it: echo x {seed} {runs} >>ran")
        self.expect("full --status", 1, f"echo x {seed} {runs} >>ran")
        self.expect("full --release", 1, "block a release: idle.x")
        (self.root / "x.broken").unlink()
        self.expect("full idle.x", 0)
        self.assertEqual(self.turns("x")[1:], [[seed, runs]] * 3)
        self.assertEqual(self.tally("idle.x")[0][1:], (1, 1))

    def test_a_family_that_has_found_a_fault_gets_longer_turns(self):
        usual = records.Piece("soak", "a", "a", "{runs}", (), needs_root=False, is_favoured=False)
        favoured = dataclasses.replace(usual, is_favoured=True)
        cases = [(usual, 0), (usual, 1), (favoured, 0)]
        runs = [turns.runs_of_turn(family, tallies.Count(100, 50, faults)) for family, faults in cases]
        self.assertEqual(runs, [10, 30, 30])

    def test_a_turn_that_hangs_is_a_fault(self):
        self.expect("full busy", 0)
        (self.root / "ci/pieces.toml").write_text(FAMILIES.replace("echo why", "sleep 600"))
        self.expect("full idle.x --piece-minutes 0.02", 1, "not done")

    def test_no_turn_counts_if_the_build_fails_or_the_code_changes(self):
        (self.root / "uncompilable").touch()
        self.expect("full idle", 1, "the soak cannot begin")
        (self.root / "uncompilable").unlink()
        (self.root / "ci/pieces.toml").write_text(FAMILIES.replace("echo why", "echo more >>b/file"))
        self.expect("full idle.x", 1, "changed during the soak")
        self.assertEqual(self.tally("idle.x")[1], tallies.Count())


class Table(unittest.TestCase):
    def affected(self, path):
        before, after = records.Tree(), records.Tree()
        after.files[path.encode()] = b"edited"
        return {it.entry for it in records.read_pieces() if before.hash_of(it) != after.hash_of(it)}

    def test_an_edit_makes_those_pieces_stale_that_run_the_code(self):
        of_protocol, of_servers = {"check", "proof", "seeds"}, {"test", "operate", "storm-keys"}
        self.assertLessEqual(of_protocol | of_servers, self.affected("spec/src/paxos/lease.rs"))
        self.assertEqual(self.affected("impl/node/src/frontend/redis.rs") & (of_protocol | of_servers), of_servers)

    def test_the_evidence_page_names_only_pieces_that_exist(self):
        cells = re.findall(r"^(?:\|[^|\n]*){3}\| (`[^|\n]*`) \|$", Path("docs/evidence.md").read_text(), flags=re.M)
        names = set(re.findall(r"`(.+?)`", " ".join(cells)))
        self.assertIn("check", names)
        self.assertLessEqual(names, {name for it in records.read_pieces() for name in (it.entry, it.name)})


if __name__ == "__main__":
    unittest.main()
