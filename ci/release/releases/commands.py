#!/usr/bin/env python3
"""Prints a command line for each command, argument, flag and listed value of a program, from its `--help`.

    commands.py PROGRAM

A later release must accept each line with `--help` after it. It then parses the line, and runs nothing.
"""

import re
import subprocess
import sys
from pathlib import Path

# What `--help` does not show.
HIDDEN_COMMANDS = {"benches": ["node"]}
HIDDEN_LINES = {
    "leasehold": ["node --until-stdin-closes", "kv add key -1"]
    + [f"bench --key-distribution {distribution}" for distribution in ("uniform", "zipf")]
    + [f"node --log-level {level}" for level in ("off", "error", "warn", "info", "debug", "trace")],
    "model": ["simulate --batch", "check --child 1", "check --isolated"],
}
# The first of these that a flag accepts is its value: a fraction or a list wherever one may stand.
SAMPLES = ["127.0.0.1:1,127.0.0.1:2", "127.0.0.1:1", "1,2", "0.5", "1", "3", "100"]
ENTRY = re.compile(r"^ {2,6}(?:(-\w), )?(--[\w-]+|[<\[][^ ]+)( [<\[][^ ]+)?(.*(?:\n(?: {8,}.*)?$)*)", re.MULTILINE)


def help_of(program, words):
    """None if the program refuses the words."""
    ended = subprocess.run([program, *words, "--help"], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    return ended.stdout if ended.returncode == 0 else None


def section(text, title):
    found = re.search(rf"^{title}:\n((?:(?: .*)?\n)*)", text, re.MULTILINE)
    return found[1] if found else ""


def options(text: str) -> str:
    """The options, which may stand under headings of their own."""
    titles = re.findall(r"^(\S.*):\n {2,6}-", text, re.MULTILINE)
    return "".join(section(text, re.escape(title)) for title in titles)


def values(program, words, description):
    if listed := re.search(r"\[possible values: (.*?)\]", description):
        return listed[1].split(", ")
    if "Possible values:" in description:
        return re.findall(r"^ +- ([\w-]+)", description, re.MULTILINE)
    samples = ["text"] + SAMPLES
    accepted = next((sample for sample in samples if help_of(program, [*words, sample])), None)
    return [accepted or sys.exit(f"{' '.join(words)} takes none of {samples}")]


def lines(program, command):
    text = help_of(program, command)
    yield command
    given = command
    for _, name, _, description in ENTRY.findall(section(text, "Arguments")):
        for _ in range(2 if name.endswith("...") else 1):
            each = [[*given, value] for value in values(program, given, description)]
            yield from each
            given = each[0]
    for short, long, takes_value, description in ENTRY.findall(options(text)):
        for flag in filter(None, (short, long)):
            if takes_value:
                yield from ([*command, flag, value] for value in values(program, [*command, flag], description))
            elif flag != "--help":
                yield [*command, flag]
    names = re.findall(r"^  ([\w-]+)", section(text, "Commands"), re.MULTILINE)
    for name in names + (HIDDEN_COMMANDS.get(program.name, []) if not command else []):
        if name != "help":
            yield from lines(program, [*command, name])


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    program = Path(sys.argv[1])
    found = [" ".join(words) for words in lines(program, []) if words]
    print("\n".join(found + HIDDEN_LINES.get(program.name, [])))
