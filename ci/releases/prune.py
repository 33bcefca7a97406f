#!/usr/bin/env python3
"""prune.py FILE...: removes from each list of uses (see paths.py) what a later one repeats. Name the oldest first.

So the latest release has a whole list, and an earlier one keeps only what was hidden, moved or generalised since.
"""

import re
import sys
from pathlib import Path

IMPORT = re.compile(r"^use ([\w:]+)::\{([^}]*)\};\n", re.M)
# One use: a line, with the lines that are indented further or close it.
USE = re.compile(r"^    [^ }].*\n(?:    [ }].*\n)*", re.M)
NAME = re.compile(r"(?<![\w.])(?<!::)\w+")


def prune(path: Path, later: set[str]) -> set[str]:
    """Rewrites a list without the `later` uses. Returns its own, with every imported name written out."""
    text = path.read_text()
    modules = {name: module for module, names in IMPORT.findall(text) for name in NAME.findall(names)}

    def meaning(use: str) -> str:
        if use.startswith("    { use "):
            return use
        return NAME.sub(lambda name: f"{modules[name[0]]}::{name[0]}" if name[0] in modules else name[0], use)

    start = text.index("fn paths()")
    body = USE.sub(lambda use: "" if meaning(use[0]) in later else use[0], text[start:])
    names = set(NAME.findall(body))
    head = IMPORT.sub(lambda line: line[0] if names & set(NAME.findall(line[2])) else "", text[:start])
    if not USE.search(body):
        path.unlink()
        index = path.with_name("mod.rs")
        index.write_text(re.sub(rf"(#\[cfg.*\n)?mod {path.stem};\n", "", index.read_text()))
    elif body != text[start:]:
        path.write_text(head.replace("in a release, used once", "in a release that no later list uses alike") + body)
    return {meaning(use) for use in USE.findall(text[start:])}


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    seen: set[str] = set()
    for file in reversed(sys.argv[1:]):
        seen |= prune(Path(file), seen)
