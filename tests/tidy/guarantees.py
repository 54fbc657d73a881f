"""Finds the guarantees that cite no test that every CI run executes. docs_check.py calls this."""

import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from typing import NamedTuple

CODE = re.compile(r"`([^`]+)`")

NumberedLines = Iterable[tuple[int, str]]


class TierRow(NamedTuple):
    """A row of tests/tiers.txt, which describes the fields."""

    tier: str
    pattern: str
    method: str = ""


def parse_tiers(text: str) -> list[TierRow]:
    return [TierRow(*x.split()) for x in text.splitlines() if x and not x.startswith("#")]


def always_run(tests: Iterable[str], rows: list[TierRow]) -> set[str]:
    """Returns the tests that every CI run executes, in full or as a sample."""

    def tier_of(test: str) -> str:
        return next((x.tier for x in rows if fnmatchcase(test, x.pattern)), "gate")

    samples = {x.pattern for x in rows if x.tier != "long"}
    return {x for x in tests if tier_of(x) != "long" or f"sanitized.{x}" in samples}


def blocks(lines: NumberedLines) -> NumberedLines:
    """Joins the lines of each paragraph and list item. Each table row is a block of its own."""
    joined: dict[int, str] = {}
    first, previous = 0, ""
    for number, line in lines:
        if not previous or not line or line.startswith(("|", "- ")):
            first = number
        joined[first] = f"{joined.get(first, '')} {line}".strip()
        previous = line
    return joined.items()


def untested_lines(lines: NumberedLines, tests: set[str], executed: set[str]) -> Iterator[int]:
    """Yields the first line of each guarantee that cites none of the `executed` tests.

    A guarantee is a row of a table whose last column is "Tests", or any other row, paragraph or
    list item that cites one of `tests`.
    """
    is_in_table = False
    for number, block in blocks(lines):
        is_in_table = is_in_table and block.startswith("|")
        last_cell = block.rstrip("|").rpartition("|")[2].strip()
        if block.startswith("|") and last_cell == "Tests":
            is_in_table = True
        elif not re.fullmatch(r"[-:| ]+", block):
            cited = tests.intersection(CODE.findall(last_cell if is_in_table else block))
            if (is_in_table or cited) and not cited & executed:
                yield number
