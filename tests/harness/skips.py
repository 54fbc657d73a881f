"""The main function of Python tests. It keeps a skipped test from looking like a pass.

A test that lacks a package, a tool or a permission makes its file exit with 77, which ctest reports
as skipped. With COVEY_REQUIRE_ALL_TESTS=1, as in CI and `make test`, the file fails instead.
"""

import os
import sys
import unittest
from typing import Any

SKIPPED = 77
# Begins the reason of a test that is left to another target or build: "runs in make test-long".
LEFT_TO_ANOTHER_RUN = "runs in "


def exit_code_of_skip() -> int:
    return 1 if os.environ.get("COVEY_REQUIRE_ALL_TESTS") else SKIPPED


def main(**options: Any) -> None:
    """Takes the options of `unittest.main`."""
    result = unittest.main(exit=False, **options).result
    unexpected = [x for x in result.skipped if not x[1].startswith(LEFT_TO_ANOTHER_RUN)]
    for test, reason in unexpected:
        print(f"NOT RUN: {test.id()}: {reason}", file=sys.stderr)
    if not result.wasSuccessful():
        sys.exit(1)
    if unexpected or len(result.skipped) >= result.testsRun:
        sys.exit(exit_code_of_skip())
