#!/usr/bin/env python3
"""Copies WiredTiger's library with a shorter clock calibration, for the tests of `make test-all`.

WiredTiger 3.2.1 counts to 100 million three times in each process to calibrate its clock, and has
no setting for that. On some processors, this is most of the CPU time of a test that starts nodes.
The copy counts to one million and is otherwise identical. If the loop is not found exactly once,
there is no copy, and the tests use the installed library.

usage: shorten_calibration.py LIBRARY FOLDER
"""

import pathlib
import sys


def end_of_loop(iterations: int) -> bytes:
    """The x86-64 instructions `cmp rax, iterations - 1`, `jbe` and `rdtsc`."""
    return b"\x48\x3d" + (iterations - 1).to_bytes(4, "little") + b"\x76\xe5\x0f\x31"


def main() -> None:
    library, folder = map(pathlib.Path, sys.argv[1:])
    code = library.read_bytes()
    original = end_of_loop(100_000_000)
    copy = folder / "libwiredtiger.so.0"
    # A running process may have mapped the old copy, so it must not be overwritten in place.
    copy.unlink(missing_ok=True)
    if code.count(original) == 1:
        folder.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(code.replace(original, end_of_loop(1_000_000)))
        # covey looks for the compressors in the folder of the library that it has loaded.
        for compressor in library.parent.glob("libwiredtiger_*.so"):
            link = folder / compressor.name
            link.unlink(missing_ok=True)
            link.symlink_to(compressor)


if __name__ == "__main__":
    main()
