"""Wrong clocks for nodes, through libfaketime."""

import pathlib

from tests.harness.node import Node


def fake_clock(file: pathlib.Path) -> dict[str, str]:
    """What makes a process take its time of day from `file`, such as "+1h"."""
    libraries = list(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    if not libraries:
        raise AssertionError("needs the Debian package faketime: make setup-all")
    return {
        "LD_PRELOAD": str(libraries[0]),
        "FAKETIME_TIMESTAMP_FILE": str(file),
        "FAKETIME_NO_CACHE": "1",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        "DONT_FAKE_MONOTONIC": "1",
    }


def set_clock_offset(file: pathlib.Path, offset: str) -> None:
    """Replaces the file atomically, because libfaketime ends a process that finds it empty."""
    draft = file.with_suffix(".new")
    draft.write_text(offset)
    draft.replace(file)


def skew(node: Node, offset: str) -> None:
    """Takes effect within a second. The first call restarts the node under libfaketime."""
    file = node.log.with_suffix(".clock")
    set_clock_offset(file, offset)
    if "FAKETIME_TIMESTAMP_FILE" not in node.environment:
        node.environment |= fake_clock(file) | {"FAKETIME_CACHE_DURATION": "1"}
        # Reading the file at each call is too slow for a node under load.
        del node.environment["FAKETIME_NO_CACHE"]
        node.terminate()
        node.start()
