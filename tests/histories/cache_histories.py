#!/usr/bin/env python3
"""Checks that a cache on real nodes never returns a replaced value while faults are injected.

A client of each node sets, deletes and gets a few keys through the Memcached port. Besides the
faults of histories.py, a node is cut off from the others, but not from its clients: once until its
slots have moved away, and once while it is removed.

COVEY_BIN is the folder of the programs. Exit code 0: no stale value, and enough hits.
"""

import argparse
import asyncio
import bisect
import itertools
import math
import os
import random
import sys
from collections import defaultdict
from dataclasses import dataclass
from time import monotonic
from typing import Any

from nemesis import FAULTS, changes_finish, inject
from testbed import DATABASES, Testbed
from tests.harness.bridge import UNSHARE, can_isolate
from tests.harness.cluster import wait_until
from tests.harness.injectors import both_ways

KEYS = [f"key{i}" for i in range(24)]
MIN_HITS = 100
REMOVAL_SECONDS = 120


@dataclass
class Access:
    """A get or set of `value`, or a delete or miss if that is None."""

    node: str
    value: str | None
    start: float
    # Infinite for a write without an acknowledgement, which may take effect at any time.
    end: float = math.inf


def later_start(x: Access, y: Access) -> Access:
    return y if y.start > x.start else x


def stale_reads(writes: list[Access], hits: list[Access]) -> list[str]:
    """A hit is stale if a whole write lies between the write of its value and the read."""
    acknowledged = sorted((x for x in writes if x.end < math.inf), key=lambda x: x.end)
    latest = list(itertools.accumulate(acknowledged, later_start))
    ends = [x.end for x in acknowledged]
    sources = {x.value: x for x in writes}
    found = []
    for hit in hits:
        source, earlier = sources.get(hit.value), bisect.bisect_left(ends, hit.start)
        if source is None:
            found.append(f"{hit} was never written")
        elif earlier and latest[earlier - 1].start > source.end:
            found.append(f"{hit} follows {latest[earlier - 1]}, which replaced {source}")
    return found


class Load:
    def __init__(self, cluster: Testbed) -> None:
        self.cluster = cluster
        self.writes: dict[str, list[Access]] = defaultdict(list)
        self.hits: dict[str, list[Access]] = defaultdict(list)
        self.serial = itertools.count()

    def hit_count(self) -> int:
        return sum(map(len, self.hits.values()))

    async def request(self, node: Any, reader: Any, writer: Any, only_reads: bool) -> None:
        key, kind = random.choice(KEYS), 1 if only_reads else random.random()
        access = Access(node.name, f"{next(self.serial):09}" if kind < 0.25 else None, monotonic())
        if kind < 0.3:
            self.writes[key].append(access)
            command = f"ms {key} 9\r\n{access.value}" if access.value else f"md {key}"
            writer.write(f"{command}\r\n".encode())
            if await reader.readuntil(b"\r\n") in (b"HD\r\n", b"NF\r\n"):
                access.end = monotonic()
            return
        writer.write(f"mg {key} v\r\n".encode())
        if (await reader.readuntil(b"\r\n")).startswith(b"VA "):
            access.value = (await reader.readuntil(b"\r\n")).decode().strip()
            access.end = monotonic()
            self.hits[key].append(access)

    async def run_client(self, node: Any, only_reads: bool) -> None:
        """Writes would hide a stale value and can wait for long, so some clients make none."""
        while True:
            try:
                reader, writer = await asyncio.open_connection(node.redis.host, node.memcached_port)
                try:
                    while True:
                        await self.request(node, reader, writer, only_reads)
                        await asyncio.sleep(0.005)
                finally:
                    writer.close()
            except (OSError, asyncio.IncompleteReadError):
                await asyncio.sleep(0.2)

    async def run(self) -> None:
        """Until it is cancelled. New nodes get clients too."""
        async with asyncio.TaskGroup() as clients:
            served: set[str] = set()
            while True:
                for node in self.cluster:
                    if node.name not in served:
                        served.add(node.name)
                        for only_reads in False, False, True:
                            clients.create_task(self.run_client(node, only_reads))
                await asyncio.sleep(0.1)


async def fail_over_and_return(cluster: Testbed) -> None:
    node, *others = cluster.members

    async def wait_for_suspended(count: int) -> None:
        def has_count() -> bool:
            status = cluster.status(others[0].name)
            return bool(status) and status["statistics"]["cache.suspended_members"] == count

        await asyncio.to_thread(wait_until, has_count, REMOVAL_SECONDS, f"{count} are suspended")

    await wait_for_suspended(0)
    with cluster.bridge.cut(both_ways([node], others)):
        await wait_for_suspended(1)
        await asyncio.sleep(4)
    await wait_for_suspended(0)


async def remove_while_cut_off(cluster: Testbed) -> None:
    """A new node joins first, so that enough members remain."""
    node = cluster.members[-1]
    new = cluster.add_joiner(f"n{len(cluster.nodes) + 1}", via=node.name)
    new.start()
    await cluster.serves(new)
    await changes_finish(cluster)
    await asyncio.sleep(3)
    cluster.members[-1] = new
    cluster.bridge.cut(both_ways([node], cluster.members)).inject()
    deadline = monotonic() + REMOVAL_SECONDS
    via = cluster.members[0].name
    while (await asyncio.to_thread(cluster.covey, "remove", node.name, "--no-wait", via=via)).code:
        if monotonic() > deadline:
            raise AssertionError(f"{node.name} cannot be removed")
    await changes_finish(cluster)
    await asyncio.sleep(4)
    await asyncio.to_thread(node.kill)


async def run_faults(cluster: Testbed, faults: list[str], seconds: float) -> bool:
    load, passed = Load(cluster), True
    await cluster.serves(*cluster.members)
    running = asyncio.create_task(load.run())
    for fault in faults:
        if fault == "remove":
            await remove_while_cut_off(cluster)
        elif fault == "return":
            await fail_over_and_return(cluster)
        else:
            await inject(cluster, fault, seconds)
        wanted, deadline = load.hit_count() + MIN_HITS, monotonic() + REMOVAL_SECONDS
        while load.hit_count() < wanted and monotonic() < deadline:
            await asyncio.sleep(0.1)
        stale = [x for key in KEYS for x in stale_reads(load.writes[key], load.hits[key])]
        print(
            f"{fault:7} {load.hit_count()} hits so far, {len(stale)} stale", *stale[:1], flush=True
        )
        passed = passed and not stale and load.hit_count() >= wanted
    running.cancel()
    for node in cluster:
        node.redis.close()
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--seconds", type=float, default=20, help="for each kind of fault")
    parser.add_argument("--isolated", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.isolated and can_isolate():  # never touch the machine's own network
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, "-B", *sys.argv, "--isolated"])
    faults = [x for x in FAULTS if x != "skew"] + ["return", "remove"]
    if not options.isolated:
        print("cut, return and remove are left out: they need iproute2 and network namespaces")
        faults = [x for x in faults if x not in ("cut", "return", "remove")]
    cluster = Testbed(3, options.isolated, DATABASES | {"cache": {"policy": "cache"}})
    try:
        cluster.start()
        passed = asyncio.run(run_faults(cluster, faults, options.seconds))
    except Exception:
        print(cluster.tails(), file=sys.stderr)
        raise
    finally:
        cluster.close()
    print("cache histories:", "passed" if passed else "FAILED")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
