"""Samples of each node's memory, disk space and file descriptors."""

import collections
import contextlib
import os
from pathlib import Path
from typing import Any

from tests.harness.resources import memory_mb
import checks

# The results of calls are kept for 20 minutes, which must fit into the first third of the run.
MIN_JUDGED_SECONDS = 3600


def disk_mb(folder: Path) -> float:
    blocks = 0
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                blocks += Path(parent, name).stat().st_blocks
    return blocks * 512 / 2**20


class ResourceUse:
    def __init__(self) -> None:
        self.samples: dict[tuple[str, str], list[float]] = collections.defaultdict(list)

    def sample(self, nodes: list[Any]) -> None:
        for x in nodes:
            self.samples[x.name, "memory MB"].append(memory_mb(x, "RssAnon"))
            self.samples[x.name, "disk MB"].append(disk_mb(x.data))
            self.samples[x.name, "descriptors"].append(len(os.listdir(f"/proc/{x.process.pid}/fd")))

    def judge(self, seconds: float, restarted: set[str]) -> None:
        """The memory of a restarted node mostly depends on the time since its last start."""
        for (node, resource), samples in self.samples.items():
            print(f"{node} {resource} in each third:", *checks.medians_of_thirds(samples))
        if seconds < MIN_JUDGED_SECONDS:
            print(f"Growth is not judged in runs below {MIN_JUDGED_SECONDS} s.")
            return
        for (node, resource), samples in self.samples.items():
            if resource != "memory MB" or node not in restarted:
                checks.check_level(node, resource, samples)
