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
[full]
one = { run = "echo one >>ran; test ! -e broken", inputs = ["a"] }
two = { run = "sh -c 'echo $SHARD >>ran'", inputs = ["@both"], shards = 2 }
[other]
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

    def expect(self, words, code, said=""):
        command = [sys.executable, pieces.__file__, *words.split()]
        ended = subprocess.run(command, cwd=self.root, capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, code, ended)
        self.assertIn(said, ended.stdout + ended.stderr)

    def read(self, name):
        return (self.root / name).read_text()

    def test_only_pieces_whose_inputs_changed_run_again(self):
        self.expect("full --status", 1, "0 of 3")
        self.expect("full", 0)
        file, new = self.root / "b/file", self.root / "b/new"
        for change in (lambda: file.write_text("x"), lambda: file.rename(new), file.touch, new.unlink):
            self.expect("full --status", 0, "3 of 3")
            change()
            self.expect("full --status", 1, "1 of 3")
            self.expect("full", 0)
        self.assertEqual(self.read("ran").split(), ["one"] + ["0/2", "1/2"] * 5)

    def test_the_page_says_what_is_current(self):
        self.expect("full", 0)
        self.assertIn("| yes |", self.read("docs/evidence.md"))
        (self.root / "b/file").write_text("x")
        self.expect("full --evidence check", 1, "--evidence write")
        self.expect("full --evidence write", 0)
        self.assertIn("| **not** `two` |", self.read("docs/evidence.md"))

    def test_a_failure_withdraws_an_earlier_pass(self):
        self.expect("full", 0)
        (self.root / "broken").touch()
        self.expect("full --again", 1, "2 of 3")

    def test_no_pass_is_recorded_for_what_was_cut_short_or_edited(self):
        self.expect("other slow --minutes 0.002", 0, "0 of 1")
        self.expect("other slow --piece-minutes 0.002", 1, "not done")
        self.expect("other edits", 1, "changed while it ran")

    def test_a_measurement_has_more_time_than_a_check(self):
        self.expect("full --help", 0, "20)")
        self.expect("measure --help", 0, "60)")

    def test_a_reader_that_leaves_early_causes_no_traceback(self):
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        command = [sys.executable, pieces.__file__, "full", "--status"]
        ended = subprocess.run(command, cwd=self.root, stdout=writer, stderr=subprocess.PIPE, check=False)
        self.assertEqual(ended.stderr, b"")

    def test_unknown_names_are_errors(self):
        self.expect("other mistyped", 1, "'c'")
        self.expect("full three", 1, "has: one two")


class Table(unittest.TestCase):
    def affected(self, path):
        before, after = pieces.Tree(), pieces.Tree()
        after.files[path.encode()] = b"edited"
        return {it.entry for it in pieces.read_pieces() if before.hash_of(it) != after.hash_of(it)}

    def test_an_edit_makes_those_pieces_stale_that_run_the_code(self):
        of_protocol, of_servers = {"check", "tlc", "mutants", "seeds"}, {"test", "slow", "fuzz", "storm"}
        self.assertLessEqual(of_protocol | of_servers, self.affected("spec/src/lease.rs"))
        self.assertEqual(self.affected("impl/node/src/frontend/redis.rs") & (of_protocol | of_servers), of_servers)


if __name__ == "__main__":
    unittest.main()
