#!/usr/bin/env python3
"""Fails if the state that a node's actors share does not say who writes it.

In the headers of that state, every atomic field needs "Written by:" in the comment directly above
it. Fields that follow each other without a comment or an empty line are a group, and share one
comment. The flag of a disk in doubt must be assigned in one file only.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOUBT_HEADER = ROOT / "actors/node/doubt_state.hpp"
DOUBT_SOURCE = DOUBT_HEADER.with_suffix(".cpp")

# An atomic or a container of atomics, but not a reference to one.
ATOMIC_FIELD = re.compile(r"\bstd::atomic(<.*>|_flag|_bool)(\s+\w+\s*[;{=\[]|(\s+\w+)?$)")
WRITER = re.compile(r"Written by: \S")
LOST_ASSIGNMENT = re.compile(r"\btrust_\s*(=(?!=)|\.(store|exchange|compare_exchange))")


def atomics_without_writer(text: str) -> Iterator[int]:
    """Yields the line number of each atomic field whose comment names no writer."""
    comment = ""
    follows_comment = False
    for number, line in enumerate(text.splitlines(), 1):
        code = line.partition("//")[0].strip()
        is_comment = line.lstrip().startswith("//")
        if is_comment:
            comment = comment + line if follows_comment else line
        elif not ATOMIC_FIELD.search(code):
            comment = ""
        elif not WRITER.search(comment):
            yield number
        follows_comment = is_comment


def lost_assignments(text: str) -> list[int]:
    """Returns the numbers of the lines that assign the flag of a disk in doubt."""
    return [text.count("\n", 0, match.start()) + 1 for match in LOST_ASSIGNMENT.finditer(text)]


def problems() -> Iterator[tuple[Path, int, str]]:
    for path in [*sorted(ROOT.glob("actors/node/*_signals.hpp")), DOUBT_HEADER]:
        for number in atomics_without_writer(path.read_text()):
            yield path, number, 'the comment above this atomic has no "Written by:"'
    for path in sorted([*ROOT.glob("actors/**/*.?pp"), *ROOT.glob("runtime/**/*.?pp")]):
        if path != DOUBT_SOURCE:
            for number in lost_assignments(path.read_text()):
                yield path, number, f"only {DOUBT_SOURCE.name} may assign the disk's `trust_` flag"
    if not lost_assignments(DOUBT_SOURCE.read_text()):
        yield DOUBT_SOURCE, 1, "`trust_` is not assigned here; if it was renamed, update this check"


def main() -> int:
    found = list(problems())
    for path, number, message in found:
        print(f"{path.relative_to(ROOT)}:{number}: {message}")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
