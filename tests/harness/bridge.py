"""A private network in which packets between chosen nodes are lost. The test reaches every node.

The test must run under UNSHARE, so that it never changes the machine's own network.
"""

import os
import subprocess
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from tests.harness.injectors import Fault, Pair
from tests.harness.namespace import Namespace, ip

UNSHARE = ["unshare", "--net"] + ([] if os.geteuid() == 0 else ["--map-root-user"])
UNUSED_HARDWARE_ADDRESS = "02:00:00:00:00:00"


def can_isolate() -> bool:
    probe = [*UNSHARE, "ip", "link", "add", "name", "hub", "type", "bridge"]
    return subprocess.run(probe, capture_output=True).returncode == 0


def host_of(name: str) -> str:
    return f"192.0.2.{name[1:]}"


class Bridge:
    def __init__(self) -> None:
        ip("link add name hub address 02:00:00:00:00:fe type bridge")
        ip("addr add 192.0.2.254/24 dev hub", "link set hub up", "link set lo up")
        self.namespaces: dict[str, Namespace] = {}

    def attach(self, name: str) -> Namespace:
        """Returns a new namespace for the node, with the address `host_of(name)`."""
        result = self.namespaces[name] = Namespace()
        ip(f"link add name {name} type veth peer name eth0 netns {result.holder.pid}")
        ip(f"link set dev {name} master hub up")
        result.ip(f"addr add {host_of(name)}/24 dev eth0", "link set eth0 up")
        return result

    def cut(self, pairs: Sequence[Pair]) -> Fault:
        """Silently drops packets, by sending them to an unused hardware address."""

        def run(command: str) -> None:
            def change(sender: str, receiver: str) -> None:
                self.namespaces[sender].ip(f"neigh {command} {host_of(receiver)} dev eth0")

            with ThreadPoolExecutor(len(pairs)) as threads:
                list(threads.map(change, *zip(*pairs)))

        return Fault(lambda: run(f"replace lladdr {UNUSED_HARDWARE_ADDRESS}"), lambda: run("del"))
