"""The victims and durations of faults. Each function injects one fault and heals it."""

import asyncio
import json
import random
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from time import monotonic
from typing import Any

from testbed import RedisNode, Testbed
from tests.harness import clocks, injectors

CHANGE_SECONDS = 180
# A node dies with the thread that started it, and asyncio's threads end before the cluster does.
FAULT_THREAD = ThreadPoolExecutor(1)


async def act(action: Callable[..., object], *arguments: object) -> None:
    await asyncio.get_running_loop().run_in_executor(FAULT_THREAD, action, *arguments)


async def hold(fault: injectors.Fault, min_seconds: float, max_seconds: float) -> None:
    await act(fault.inject)
    await asyncio.sleep(random.uniform(min_seconds, max_seconds))
    await act(fault.heal)


async def cut(cluster: Testbed, node: RedisNode) -> None:
    """Partitions a minority from the rest, or cuts one link. Clients reach every node."""
    others = [x for x in cluster.shuffled() if x is not node]
    companions = random.randrange(len(others) // 2)
    near, far = [node, *others[:companions]], others[companions:]
    if random.random() < 0.3:
        near, far = near[:1], far[:1]
    cluster.note(f"{[x.name for x in near]} cannot reach {[x.name for x in far]}")
    await hold(cluster.bridge.cut(injectors.both_ways(near, far)), 2, 6)


async def membership(cluster: Testbed) -> Any:
    return json.loads(await cluster.admin("members", "--json"))


async def skew(cluster: Testbed, node: RedisNode) -> None:
    """The clock of a running node jumps by seconds, and then by an hour the other way."""
    await act(clocks.skew, node, "+0")
    await cluster.serves(node)
    for offset in random.choice([("+3", "-1h"), ("-3", "+1h")]):
        cluster.note(f"the clock of {node.name} is at {offset}")
        await act(clocks.skew, node, offset)
        await asyncio.sleep(random.uniform(2, 3))
    deadline = monotonic() + CHANGE_SECONDS
    while not any(x["clock_off"] for x in (await membership(cluster))["members"]):
        if monotonic() > deadline:
            raise AssertionError(f"no node notices the clock of {node.name}")
        await asyncio.sleep(0.5)
    await act(clocks.skew, node, "+0")


async def changes_finish(cluster: Testbed) -> None:
    deadline = monotonic() + CHANGE_SECONDS
    while changes := (await membership(cluster))["changes"]:
        if monotonic() > deadline:
            raise AssertionError(f"unfinished after {CHANGE_SECONDS} s: {changes}")
        await asyncio.sleep(0.5)


async def member(cluster: Testbed, node: RedisNode) -> None:
    """A new node joins, then this one is decommissioned."""
    new = cluster.add_joiner(f"n{len(cluster.nodes) + 1}", via=node.name)
    new.start()
    await cluster.serves(new)
    cluster.members.append(new)
    await changes_finish(cluster)
    cluster.note(f"{new.name} has joined")
    cluster.members.remove(node)
    await cluster.admin("decommission", node.name, "--no-wait")
    await changes_finish(cluster)
    await asyncio.to_thread(node.wait_for_clean_exit)


FAULTS: dict[str, Callable[[Testbed, Any], Awaitable[None]]] = {
    "kill": lambda _, node: hold(injectors.kill(node), 0.5, 4),
    "pause": lambda _, node: hold(injectors.pause(node), 2, 6),
    "cut": cut,
    "member": member,
    # Last, because libfaketime slows its nodes for the rest of the run.
    "skew": skew,
}


async def inject(cluster: Testbed, fault: str, seconds: float) -> None:
    """Repeats a fault, at least once, until the time is over."""
    if fault == "none":
        await asyncio.sleep(seconds)
        return
    end = monotonic() + seconds
    while True:
        await asyncio.sleep(1)
        node = random.choice(cluster.members)
        cluster.note(f"{fault} {node.name}")
        await FAULTS[fault](cluster, node)
        cluster.note("healed")
        await cluster.serves(*cluster.members)
        await asyncio.sleep(random.uniform(1, 2))
        if monotonic() > end:
            return
