"""With default settings, a cache suits clients that list the nodes, and those with one address."""

import contextlib
import shutil
import time
import unittest
from typing import Any
from collections.abc import Iterable

from tests.harness import injectors, skips
from tests.harness.cache_faults import connect, covey_nodes, wait_for_return
from tests.harness.cluster import wait_until
from tests.harness.failover import HAPROXY
from tests.harness.memcached import WAIT_SECONDS, port_of, resets_connections


def keys_of(name: str, count: int = 60) -> list[str]:
    return [f"{name}:{i}" for i in range(count)]


def store(port: int, keys: Iterable[str]) -> None:
    with connect(port) as client:
        for key in keys:
            wait_until(lambda: client.set(key, "x") == "STORED", WAIT_SECONDS, f"{key} is stored")


def hits(port: int, keys: Iterable[str]) -> int:
    with connect(port) as client:
        return client.text("get " + " ".join(keys)).count("VALUE")


class ListedNodesTest(unittest.TestCase):
    """Any item that a client would have deleted on the failed node must miss."""

    def test_items_that_a_failed_node_would_have_held_are_gone(self) -> None:
        with covey_nodes() as servers:
            failing, other, _ = servers.ports
            fault: Any
            for fault in injectors.restart, injectors.kill:
                for port in servers.ports:
                    store(port, keys_of(str(port)))
                inject, heal = fault(servers.nodes[0])
                inject()
                store(other, keys_of("instead"))
                self.assertEqual(hits(other, keys_of(str(failing))), 0)
                heal()
                wait_for_return(servers)
                for port in servers.ports:
                    self.assertEqual(hits(port, keys_of(str(failing))), 0)
                self.assertEqual(hits(failing, keys_of("instead")), 0)
                self.assertGreater(hits(other, keys_of("instead")), 0)
                self.assertGreater(hits(other, keys_of(str(other))), 0)

    def test_a_node_that_was_added_to_the_list_misses_the_earlier_items(self) -> None:
        with covey_nodes() as servers:
            first, second, added = servers.ports
            store(first, keys_of("first", 150))
            # The list must have lacked the node for 10 s.
            for i in range(30):
                store(second, keys_of(f"second{i}"))
                time.sleep(0.5)
            store(added, keys_of("added"))
            self.assertEqual(hits(added, keys_of("first", 150)), 150)
            inject, heal = injectors.restart(servers.nodes[2])
            inject()
            heal()
            wait_for_return(servers)
            self.assertEqual(hits(added, keys_of("first", 150)), 0)
            self.assertGreater(hits(second, keys_of("first", 150)), 0)

    def test_a_port_that_has_closed_its_connections_counts_as_restarted(self) -> None:
        with covey_nodes() as servers:
            store(servers.ports[0], keys_of("closed"))
            inject, heal = injectors.pause(*servers.nodes[1:])
            inject()
            wait_until(lambda: resets_connections(servers.nodes[0]), WAIT_SECONDS, "it closes")
            heal()
            wait_for_return(servers)
            self.assertEqual(hits(servers.ports[0], keys_of("closed")), 0)


@unittest.skipUnless(shutil.which(HAPROXY), "haproxy is not installed")
class OneAddressTest(unittest.TestCase):
    def test_a_restart_keeps_two_fifths_and_a_stall_costs_only_owned_items(self) -> None:
        with covey_nodes(has_proxy=True) as servers:
            keys = keys_of("page", 3000)
            fault: Any
            for fault, share in (injectors.restart, 0.4), (injectors.pause, 0.6):
                with contextlib.ExitStack() as stack:
                    pool = [stack.enter_context(connect(servers.ports[0])) for _ in range(60)]
                    for i, client in enumerate(pool):
                        client.text("\r\n".join(f"set {x} 0 0 1\r\nx" for x in keys[i::60]))
                node = servers.nodes[0 if fault is injectors.restart else 1]
                inject, heal = fault(node)
                inject()
                store(port_of(servers.nodes[2]), keys_of("meanwhile"))
                heal()
                wait_for_return(servers)
                self.assertGreaterEqual(hits(port_of(node), keys), share * len(keys))
                self.assertGreaterEqual(hits(port_of(servers.nodes[2]), keys), share * len(keys))


if __name__ == "__main__":
    skips.main()
