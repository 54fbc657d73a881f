#!/usr/bin/env python3
"""Checks that the simulation finds the bugs listed in planted_bugs.txt.

Each line of that file holds a bug, the number of seeds to search, and the seed that last found
the bug. That seed is tried first. A change to an actor can make it stale, which only costs time.
"""

import argparse
import re
import subprocess
import sys
from pathlib import Path

TABLE = Path(__file__).with_suffix(".txt")


def search(simulator: str, bug: str, first: str, count: str) -> str | None:
    """A seed in the range that finds the bug."""
    command = [simulator, "--bug", bug, "--from", first, "--seeds", count]
    command += ["--until-found", "--expect", "1"]
    run = subprocess.run(command, stdout=subprocess.PIPE, text=True, errors="replace")
    print(run.stdout, end="", flush=True)
    found = re.search(r"^failing seeds: (\d+)", run.stdout, re.MULTILINE)
    return found[1] if found and run.returncode == 0 else None


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("simulator", help="the path of covey_simulate")
    parser.add_argument("bugs", nargs="*", help="default: all")
    parser.add_argument("--update", action="store_true", help="replace stale seeds in the file")
    options = parser.parse_args()
    rows = {row[0]: row for row in map(str.split, TABLE.read_text().splitlines())}
    missed = False
    for bug in options.bugs or rows:
        if bug not in rows:
            parser.error(f"{bug} is not listed in {TABLE}")
        _, count, known = rows[bug]
        if search(options.simulator, bug, known, "1"):
            continue
        seed = search(options.simulator, bug, "1", count)
        if not seed:
            print(f"{bug}: not found in {count} seeds")
            missed = True
        elif options.update:
            rows[bug] = [bug, count, seed]
            TABLE.write_text("".join(" ".join(row) + "\n" for row in rows.values()))
        else:
            print(f"{bug}: seed {known} is stale; run `make update-seeds` to speed up this test")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
