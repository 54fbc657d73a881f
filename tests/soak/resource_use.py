"""Samples of each node's memory, disk space, files and file IDs."""

import collections
import contextlib
import json
import os
import re
import time
from pathlib import Path
from typing import Any

from tests.harness.resources import memory_mb
import checks

# The results of calls are kept for 20 minutes, which must fit into the first third of the run.
MIN_JUDGED_SECONDS = 3600
# What tests/chaos/hindrance.c leaks.
PLANTED_LEAKS = "memory MB", "files", "descriptors"


def blocks_of_files(folder: Path) -> list[int]:
    blocks = []
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                blocks.append(Path(parent, name).stat().st_blocks)
    return blocks


def measure(node: Any) -> dict[str, float]:
    blocks = blocks_of_files(node.data)
    metadata = (node.data / "WiredTiger.wt").read_bytes()
    return {
        "memory MB": memory_mb(node, "RssAnon"),
        "disk MB": sum(blocks) * 512 / 2**20,
        "files": len(blocks),
        "descriptors": len(os.listdir(f"/proc/{node.process.pid}/fd")),
        "highest file ID": max(map(int, re.findall(rb",id=([0-9]+)", metadata))),
    }


class ResourceUse:
    def __init__(self, members: dict[str, Any], others: dict[str, Any], log: Path) -> None:
        self.members = list(members)
        self.nodes = members | others
        self.log = log
        self.samples: dict[tuple[str, str], list[float]] = collections.defaultdict(list)

    def sample(self) -> None:
        use = {name: measure(node) for name, node in self.nodes.items()}
        with self.log.open("a") as log:
            print(json.dumps({"time": time.strftime("%H:%M:%S")} | use), file=log)
        # A client's pool of connections moves to another member at each failover.
        use["cluster"] = {"descriptors": sum(use[x].pop("descriptors") for x in self.members)}
        for name, values in use.items():
            for resource, value in values.items():
                self.samples[name, resource].append(value)

    def judge(self, seconds: float, restarted: set[str], leaking: str) -> None:
        """The node `leaking` has a planted leak, which the limits must detect."""
        for (node, resource), samples in self.samples.items():
            if len(samples) >= 3:
                print(f"{node} {resource} in each third:", *checks.medians_of_thirds(samples))
        if seconds < MIN_JUDGED_SECONDS:
            print(f"Growth is not judged in runs below {MIN_JUDGED_SECONDS} s.")
            return
        growing = {x for x, samples in self.samples.items() if not checks.is_level(x[1], samples)}
        planted = {(leaking, x) for x in PLANTED_LEAKS}
        assert planted <= growing, f"the limits miss planted leaks: {planted - growing}"
        # The memory of a restarted node mostly depends on the time since its last start.
        growing -= planted | {(x, "memory MB") for x in restarted}
        assert not growing, f"these do not level off: {sorted(growing)}"
