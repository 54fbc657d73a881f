"""The slots of a cache move away from a node that fails or stops, and back."""

import json
import shutil
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cache_faults import running_proxy
from tests.harness.cluster import Cluster, wait_until
from tests.harness.failover import HAPROXY
from tests.harness.memcached import (
    CACHE,
    PATIENT,
    SPREAD_KEYS,
    WAIT_SECONDS,
    Connection,
    MemcachedCase,
    add_ports,
    resets_connections,
)


class FailoverTest(MemcachedCase):
    def fill(self, client: Connection, value: str) -> None:
        for key in SPREAD_KEYS:
            wait_until(
                lambda: client.set(key, value) == "STORED" and client.get(key) == value,
                WAIT_SECONDS,
                f"{key} is stored",
            )

    def values(self, client: Connection) -> set[str | None]:
        return set(map(client.get, SPREAD_KEYS))

    def suspended(self, cluster: Any) -> int:
        return int(cluster.statistic("n1", "cache.suspended_members"))

    def test_slots_move_away_and_back_without_their_old_values(self) -> None:
        cluster = self.start_memcached(3)
        client, node = self.connect(cluster["n1"]), cluster["n3"]
        rings = {x: json.loads(cluster.covey("ring", x, "--json").out) for x in SPREAD_KEYS}
        of_others = [key for key, ring in rings.items() if ring["homes"][0] != "n3"]
        for fail, heal in (node.kill, node.start), (node.freeze, node.thaw):
            # Items that it only forwards must outlast it, because no other node has stored any.
            self.fill(self.connect(node), "old")
            fail()
            wait_until(lambda: self.suspended(cluster) == 1, WAIT_SECONDS, "n3 is suspended")
            self.assertEqual([x for x in SPREAD_KEYS if client.get(x)], of_others)
            self.fill(client, "new")
            heal()
            cluster.wait_until_whole()
            for x in cluster:
                self.assertNotIn("old", self.values(self.connect(x)))
            self.assertEqual(self.values(client), {"new", None})

    def test_a_stopping_node_hands_over_even_if_its_vote_is_needed(self) -> None:
        cluster = self.start_memcached(2)
        client = self.connect(cluster["n1"])
        self.fill(self.connect(cluster["n2"]), "old")
        cluster["n2"].terminate()
        wait_until(lambda: self.suspended(cluster) == 1, WAIT_SECONDS, "n2 is suspended")
        self.assertEqual(self.values(client), {"old", None})
        self.fill(client, "new")

    def test_a_minority_disconnects_its_clients_until_one_command_restores_it(self) -> None:
        cluster = self.start_memcached(3)
        node = cluster["n1"]
        client = self.connect(node)
        self.fill(client, "old")
        cluster["n2"].kill()
        cluster["n3"].kill()
        self.assertEqual(client.rest(), b"")
        wait_until(lambda: resets_connections(node), WAIT_SECONDS, "new connections fail")
        wait_until(lambda: "covey remove --force" in node.log_text(), WAIT_SECONDS, "the log")
        self.assertIn("covey remove --force", cluster.covey("delete", "key").err)
        wait_until(
            lambda: cluster.covey("remove", "--force", "n2", "n3").code == 0,
            WAIT_SECONDS,
            "the removal is accepted",
        )
        self.fill(self.connect_after_outage(node), "new")

    def test_a_failed_write_removes_the_value_that_it_would_have_replaced(self) -> None:
        cluster = self.start_memcached(2, knobs={})
        client = self.connect(cluster["n1"])
        self.fill(client, "old")
        commands = ["delete {}", "set {} 0 0 3\r\nnew"]
        cluster["n2"].freeze()
        replies = client.text(
            "\r\n".join(commands[i % 2].format(key) for i, key in enumerate(SPREAD_KEYS))
        )
        self.assertIn("SERVER_ERROR", replies)
        cluster["n2"].thaw()
        for i in range(20):
            wait_until(lambda: client.set(f"probe{i}", "x") == "STORED", WAIT_SECONDS, "n2 serves")
        wait_until(lambda: "old" not in self.values(client), WAIT_SECONDS, "they are removed")

    def test_a_set_that_waited_in_a_paused_node_replaces_no_later_one(self) -> None:
        cluster = self.start_memcached(3, knobs={})
        abandoned, client = self.connect(cluster["n3"]), self.connect(cluster["n1"])
        abandoned.text("version")
        cluster["n3"].freeze()
        sets = "".join(f"set {key} 0 0 3 noreply\r\nold\r\n" for key in SPREAD_KEYS)
        abandoned.socket.sendall(sets.encode())
        self.fill(client, "new")
        cluster["n3"].thaw()
        abandoned.text("version")
        self.assertNotIn("old", self.values(client))

    @unittest.skipUnless(shutil.which(HAPROXY), "haproxy is not installed")
    def test_haproxy_moves_clients_to_the_surviving_nodes(self) -> None:
        cluster = Cluster(3, CACHE, PATIENT)
        self.own(cluster)
        add_ports(cluster)
        port = self.enterContext(running_proxy(cluster))

        def stores(key: str) -> bool:
            client = Connection(port)
            try:
                return client.set(key, "x") == "STORED" and client.get(key) == "x"
            except OSError:
                return False
            finally:
                client.close()

        cluster["n1"].kill()
        for key in SPREAD_KEYS:
            wait_until(lambda: stores(key), WAIT_SECONDS, f"{key} is stored")


if __name__ == "__main__":
    skips.main()
