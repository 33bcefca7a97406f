"""The runner of pieces on a small repository, and the real table's inputs."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import pieces

TABLE = """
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


class Runner(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["git", "init", "--quiet", self.root], check=True)
        claim = "| claim | evidence | limits | `one`, `two` | ? |\n"
        for name, text in {"ci/pieces.toml": TABLE, "docs/evidence.md": claim, "a/file": "", "b/file": ""}.items():
            (self.root / name).parent.mkdir()
            (self.root / name).write_text(text)
        (self.root / ".gitignore").write_text("ran\n")
        (self.root / "CHANGELOG.md").write_text("\n## 0.1\n")
        self.first = self.commit()

    def commit(self):
        script = "git add . && git -c user.name=t -c user.email=t commit -qm t && git rev-parse --short=7 HEAD"
        return subprocess.check_output(script, shell=True, cwd=self.root, text=True).strip()

    def expect(self, words, code, said=""):
        command = [sys.executable, pieces.__file__, *words.split()]
        ended = subprocess.run(command, cwd=self.root, capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, code, ended)
        self.assertIn(said, ended.stdout + ended.stderr)

    def read(self, name):
        return (self.root / name).read_text()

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

    def test_the_evidence_page_names_releases_and_does_not_age(self):
        self.expect("full --release", 0)
        (self.root / "CHANGELOG.md").write_text(f"| 0.1 | {self.first} |\n\n## 0.2\n\n## 0.1\n")
        (self.root / "b/file").write_text("x")
        self.commit()
        self.expect("full --evidence write", 0)
        self.assertIn("| 0.1 |", self.read("docs/evidence.md"))
        self.expect("full two", 0)
        self.assertIn("| 0.1, 0.2 |", self.read("docs/evidence.md"))

    def test_a_failure_withdraws_an_earlier_pass(self):
        self.expect("full --release", 0)
        (self.root / "broken").touch()
        self.expect("full --release --again", 1, "2 of 3")
        self.assertIn("**failed**", self.read("docs/evidence.md"))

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

    def test_unknown_names_are_errors(self):
        self.expect("measure mistyped", 1, "'c'")
        self.expect("full --release three", 1, "these: one two")


class Table(unittest.TestCase):
    def affected(self, path):
        before, after = pieces.Tree(), pieces.Tree()
        after.files[path.encode()] = b"edited"
        return {it.entry for it in pieces.read_pieces() if before.hash_of(it) != after.hash_of(it)}

    def test_an_edit_makes_those_pieces_stale_that_run_the_code(self):
        of_protocol, of_servers = {"check", "proof", "seeds"}, {"test", "operate", "storm-keys"}
        self.assertLessEqual(of_protocol | of_servers, self.affected("spec/src/paxos/lease.rs"))
        self.assertEqual(self.affected("impl/node/src/frontend/redis.rs") & (of_protocol | of_servers), of_servers)

    def test_the_evidence_page_names_only_pieces_that_exist(self):
        self.assertIn("`check`", pieces.evidence_page(pieces.read_pieces()))


if __name__ == "__main__":
    unittest.main()
