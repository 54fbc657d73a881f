"""The memory, CPU time and threads that a running node uses."""

import os
import pathlib
from typing import Any, NamedTuple


class Usage(NamedTuple):
    threads: int
    rss_mb: float
    cpu_seconds: float


def usage_of(node: Any) -> Usage:
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()
    return Usage(
        threads=int(fields[17]),
        rss_mb=int(fields[21]) * os.sysconf("SC_PAGE_SIZE") / 1e6,
        cpu_seconds=(int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"),
    )


def cpu_seconds(node: Any) -> float:
    return usage_of(node).cpu_seconds


def memory_kb(node: Any, field: str = "VmHWM") -> int:
    """The peak resident memory of the node, or with "VmRSS" its current resident memory."""
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    assert field in status, f"{node.name} has exited"
    return int(status.split(f"{field}:")[1].split()[0])


def memory_mb(node: Any, field: str = "VmHWM") -> int:
    return memory_kb(node, field) >> 10
