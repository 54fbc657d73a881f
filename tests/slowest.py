#!/usr/bin/env python3
"""Prints the 30 slowest tests of a JUnit file of ctest. usage: slowest.py FILE"""

import sys
from xml.etree import ElementTree


def main() -> None:
    cases = ElementTree.parse(sys.argv[1]).iter("testcase")
    durations = [(float(x.attrib["time"]), x.attrib["name"]) for x in cases]
    print(f"The slowest of {len(durations)} tests, which share the processors:")
    for seconds, name in sorted(durations, reverse=True)[:30]:
        print(f"{seconds:7.0f} s  {name}")


if __name__ == "__main__":
    main()
