"""The memory, CPU time and threads that a running node uses."""

import os
import pathlib
from typing import NamedTuple


def memory_mb(node, field="VmHWM"):
    """The most memory that a running node has had; VmRSS: has now."""
    with open(f"/proc/{node.process.pid}/status", encoding="ascii") as status:
        for line in status:
            if line.startswith(field):
                return int(line.split()[1]) // 1024
    raise AssertionError(f"{node.name} has ended")


class Usage(NamedTuple):
    threads: int
    rss_mb: float
    cpu_seconds: float


def usage_of(node) -> Usage:
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()
    return Usage(
        threads=int(fields[17]),
        rss_mb=int(fields[21]) * os.sysconf("SC_PAGE_SIZE") / 1e6,
        cpu_seconds=(int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"),
    )
