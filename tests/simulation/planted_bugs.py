#!/usr/bin/env python3
"""Checks that the simulation finds the bugs listed in planted_bugs.txt.

The first line of that file is a hash of the simulation's sources when all bugs were last found.
Each other line holds a bug, the number of seeds to search, and the seed that last found the bug.
That seed is tried first. A change to an actor can make it stale, which only costs time.

A run updates the hash and the seeds. Commit the file, so that CI does not repeat the search.
"""

import argparse
import hashlib
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TABLE = Path(__file__).with_suffix(".txt")


def hash_of_sources(rows: list[list[str]]) -> str:
    digest = hashlib.sha256(" ".join(row[0] for row in rows).encode())
    for file in sorted(TABLE.parent.rglob("*.[ch]pp")):
        if not file.name.endswith("_test.cpp"):
            digest.update(file.read_bytes())
    return digest.hexdigest()[:16]


def search(simulator: str, bug: str, first: str, count: str) -> str | None:
    """A seed in the range that finds the bug."""
    command = [simulator, "--bug", bug, "--from", first, "--seeds", count]
    command += ["--until-found", "--expect", "1"]
    run = subprocess.run(command, stdout=subprocess.PIPE, text=True, errors="replace", timeout=1200)
    found = re.search(r"^failing seeds: (\d+)", run.stdout, re.MULTILINE)
    return found[1] if found and run.returncode == 0 else None


def find(simulator: str, row: list[str]) -> bool:
    """Replaces a stale seed in `row`."""
    bug, count, known = row
    seed = search(simulator, bug, known, "1") or search(simulator, bug, "1", count)
    result = f"found by seed {seed}" if seed else f"NOT FOUND in {count} seeds"
    print(f"{bug}: {result}", flush=True)
    row[2] = seed or known
    return seed is not None


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    what = parser.add_mutually_exclusive_group(required=True)
    what.add_argument("simulator", nargs="?", help="the path of covey_simulate")
    what.add_argument("--is-current", action="store_true", help="only compare the hash")
    parser.add_argument("--jobs", type=int, default=1, help="parallel searches")
    options = parser.parse_args()
    [searched], *rows = map(str.split, TABLE.read_text().splitlines())
    current = hash_of_sources(rows)
    if options.is_current:
        return 0 if searched == current else 1
    with ThreadPoolExecutor(options.jobs) as pool:
        found_all = all(list(pool.map(lambda row: find(options.simulator, row), rows)))
    TABLE.write_text("\n".join([current if found_all else searched, *map(" ".join, rows), ""]))
    return 0 if found_all else 1


if __name__ == "__main__":
    sys.exit(main())
