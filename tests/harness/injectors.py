"""Faults of processes and links. Each function returns a fault that is not injected yet.

disks.py, bridge.py, wide_area.py and clocks.py have the faults that need more equipment.
"""

import shutil
import signal
import time
from collections.abc import Callable, Iterable, Sequence
from random import Random
from typing import Any, NamedTuple

from tests.harness.links import Links
from tests.harness.model_disk_node import ModelDiskNode
from tests.harness.node import Node

# One direction between two nodes: the names of the sender and the receiver.
Pair = tuple[str, str]


class Fault(NamedTuple):
    """A `with` block injects the fault, and heals it unless the block raises an exception."""

    inject: Callable[[], object]
    heal: Callable[[], object]

    def __enter__(self) -> None:
        self.inject()

    def __exit__(self, failure: object, *_: object) -> None:
        if not failure:
            self.heal()


def check_running(nodes: Iterable[Node]) -> None:
    for node in nodes:
        if node.ended_by_itself():
            raise AssertionError(f"{node.name} ended by itself with code {node.process.returncode}")


def watch(nodes: Iterable[Node], seconds: float) -> None:
    """Sleeps, but fails as soon as a node exits."""
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        check_running(nodes)
        time.sleep(0.05)


def kill(*nodes: Node, then: Callable[[Any], object] = lambda _: None) -> Fault:
    """Kills all nodes at once, and passes each to `then`. Fails if that would hide a crash."""

    def inject() -> None:
        check_running(nodes)
        for node in nodes:
            node.signal(signal.SIGKILL)
        for node in nodes:
            node.wait()
            then(node)

    return Fault(inject, lambda: [x.start() for x in nodes])


def wipe(*nodes: Node) -> Fault:
    """The nodes are killed, and return with empty disks."""
    return kill(*nodes, then=lambda x: shutil.rmtree(x.data))


def cut_power(nodes: Sequence[ModelDiskNode], random: Random, tear: str) -> Fault:
    """Any part of what was not synced is lost. An empty `tear` lets each disk choose one."""
    return kill(*nodes, then=lambda x: x.disk.cut_power(random, tear))


def restart(node: Node) -> Fault:
    return Fault(node.terminate, node.start)


def pause(*nodes: Node) -> Fault:
    return Fault(lambda: [x.freeze() for x in nodes], lambda: [x.thaw() for x in nodes])


def both_ways(near: Iterable[Node], far: Sequence[Node]) -> list[Pair]:
    return [pair for x in near for y in far for pair in ((x.name, y.name), (y.name, x.name))]


def cut(links: Links, pairs: Sequence[Pair]) -> Fault:
    """Healing keeps the delay of the links."""
    return Fault(lambda: links.cut(*pairs), lambda: links.change(pairs, "cut", False))


def slow(links: Links, pairs: Sequence[Pair], delay_s: float, usual_s: float = 0) -> Fault:
    """The delays are one way."""
    return Fault(lambda: links.slow(delay_s, *pairs), lambda: links.slow(usual_s, *pairs))
