"""coverage.py LCOV GAPS: compares the lines of spec/src that have not run with the listed gaps. See coverage.sh."""

import re
import sys
import tomllib
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

SOURCES = Path("spec/src")
FUNCTION = re.compile(r"^( *)(?:pub\S* )?(?:const )?fn (\w+)")


def read_counts(lcov: str) -> dict[Path, dict[int, int]]:
    """How often each line of each file has run."""
    counts: dict[Path, dict[int, int]] = defaultdict(dict)
    file = Path()
    for row in lcov.splitlines():
        if row.startswith("SF:"):
            file = Path(row[3:]).resolve()
        elif row.startswith("DA:"):
            line, count = row[3:].split(",")[:2]
            counts[file][int(line)] = int(count)
    return counts


def functions(source: str) -> Iterator[tuple[str, range]]:
    """The name and the line numbers of each function before a file's tests, as rustfmt lays them out."""
    lines = source.split("#[cfg(test)]\nmod tests")[0].splitlines()
    for first, line in enumerate(lines):
        if found := FUNCTION.match(line):
            rest = range(first, len(lines))
            head = next(at for at in rest if lines[at].endswith(("{", "}", ";")))
            if not lines[head].endswith(";"):
                last = head if lines[head].endswith("}") else lines.index(found[1] + "}", head)
                yield found[2], range(first + 1, last + 2)


def measure(counts: dict[Path, dict[int, int]]) -> tuple[int, dict[str, list[int]]]:
    """How many lines there are, and by `FILE FUNCTION` the lines that have not run."""
    total = 0
    missed: dict[str, list[int]] = defaultdict(list)
    for file in sorted(SOURCES.rglob("*.rs")):
        if file.name in ("tests.rs", "testing.rs"):
            continue
        known = counts[file.resolve()]
        for name, span in functions(file.read_text()):
            # A function that the linker has dropped has no counts at all.
            lines = [line for line in span if line in known] or list(span)
            total += len(lines)
            missed[f"{file.relative_to(SOURCES)} {name}"] += [line for line in lines if not known.get(line)]
    return total, {place: lines for place, lines in missed.items() if lines}


def read_gaps(text: str) -> dict[str, int]:
    listed: dict[str, int] = {}
    for gap in tomllib.loads(text).get("gap", []):
        if not (gap.get("reason") and gap.get("instead") and gap.get("lines")):
            sys.exit(f"error: each gap needs `reason`, `instead` and `lines`: {gap}")
        listed |= gap["lines"]
    return listed


def main(lcov: str, gaps: str) -> None:
    total, missed = measure(read_counts(Path(lcov).read_text()))
    listed = read_gaps(Path(gaps).read_text())
    run = total - sum(map(len, missed.values()))
    print(f"The default check runs {run:,} of the {total:,} lines in the functions of {SOURCES}: {run / total:.1%}.")
    wrong = [place for place in sorted(missed | listed) if len(missed.get(place, [])) != listed.get(place, 0)]
    for place in wrong:
        lines = missed.get(place, [])
        print(f'"{place}" = {len(lines)}  # listed: {listed.get(place, 0)}; not run: {lines}')
    if wrong:
        sys.exit(f"error: these functions differ from {gaps}. Let the check run their lines, or correct the list")


if __name__ == "__main__":
    main(*sys.argv[1:])
