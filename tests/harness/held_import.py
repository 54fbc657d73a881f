"""An import that is still running when the test disturbs it, however fast the nodes are."""

import subprocess
import unittest
from collections.abc import Callable
from typing import Any


def start_held_import(
    test: unittest.TestCase, cluster: Any, lines: list[str], *options: Any, via: str
) -> tuple[Any, Callable[[], None]]:
    """Returns the process, and a function that lets it read the last tenth of the lines."""
    first, last = cluster.home / "first.jsonl", cluster.home / "last.jsonl"
    cut = len(lines) * 9 // 10
    for file, part in (first, lines[:cut]), (last, lines[cut:]):
        file.write_text("".join(x + "\n" for x in part))
    # Between the files, cat waits for the end of its input.
    feeder = test.enterContext(
        subprocess.Popen(["cat", first, "-", last], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    )
    assert feeder.stdin is not None
    run = cluster.start_covey("import", "-", *options, via=via, stdin=feeder.stdout)
    test.enterContext(run)
    test.addCleanup(run.kill)
    return run, feeder.stdin.close
