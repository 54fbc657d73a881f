"""A node that is half dead, or that one peer cannot reach, harms no client of the others."""

import contextlib
import http.client
import json
import time
import unittest
from typing import Any

from tests.harness.cluster import PORT_POOL, ProcessTest, wait_until
from tests.harness.node import CLUSTER_PORT_OFFSET
from tests.harness.regions import EVERYWHERE, WAIT_SECONDS, RegionCluster


class SickNodesTest(ProcessTest):
    """n1 is in the east and leads, n2 is in the west, and n3 is in the north."""

    def setUp(self) -> None:
        cluster = self.cluster = RegionCluster(keyspaces={"default": EVERYWHERE})
        self.own(cluster)
        self.stall = cluster.home / "stall"
        self.addCleanup(self.stall.unlink, missing_ok=True)
        cluster["n1"].environment["COVEY_CHAOS_STALL"] = str(self.stall)
        cluster["n1"].knobs["http.port"] = PORT_POOL.take()
        cluster.start()
        cluster.lead_from("east")
        self.west = self.enterContext(cluster.connect("west"))

    def write(self) -> bool:
        return bool(self.west.run(["SET", "key", "value"]) == "+OK")

    def east(self) -> Any:
        """As the west sees it."""
        listed = self.done(self.cluster.covey("members", "--json", via="n2"))
        return json.loads(listed)["members"][0]

    def health(self, path: str) -> int:
        port = self.cluster["n1"].knobs["http.port"]
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT_SECONDS)
        with contextlib.closing(connection):
            connection.request("GET", f"/health/{path}")
            return connection.getresponse().status

    def expect_sick_east(self, cause: str) -> None:
        def is_reported() -> bool:
            self.write()
            return bool(self.east()["sickness"] == cause)

        def has_handed_over() -> bool:
            partitions = (self.cluster.status("n2") or {}).get("partitions", [])
            return [x["leader"] for x in partitions] in (["n2"], ["n3"])

        wait_until(is_reported, WAIT_SECONDS, f"the east is sick because of its {cause}")
        wait_until(has_handed_over, WAIT_SECONDS, "another node leads")
        wait_until(self.write, WAIT_SECONDS, "the west writes")
        self.assertIn(f"n1 is sick: its {cause}", " ".join(self.cluster.status("n2")["warnings"]))

    def expect_recovery(self) -> None:
        def is_on_probation() -> bool:
            self.write()
            return bool(self.east()["on_probation"])

        wait_until(is_on_probation, WAIT_SECONDS, "the east has recovered")
        wait_until(lambda: self.health("serving") == 200, WAIT_SECONDS, "the east serves")

    def test_a_leader_with_a_hung_disk_hands_over_and_returns_after_its_probation(self) -> None:
        self.stall.touch()
        self.expect_sick_east("disk")
        self.assertEqual(self.health("serving"), 503)
        slots = self.west.run(["CLUSTER", "SLOTS"])
        named = {f":{int(x[1][1:]) - CLUSTER_PORT_OFFSET}" for run in slots for x in run[2:]}
        self.assertEqual(named, {f":{self.cluster.redis_port(x)}" for x in ("west", "north")})
        master = self.west.run(["SENTINEL", "get-master-addr-by-name", "mymaster"])
        self.assertIn(f":{int(master[1])}", named)
        # Storing its peers' progress must not block the node's event loop.
        with self.cluster.connect("east") as east:
            for _ in range(50):
                self.assertEqual(east.run(["PING"]), "+PONG")
                self.assertEqual(self.health("live"), 200)
                self.write()
                time.sleep(0.2)
        self.stall.unlink()
        self.expect_recovery()
        self.cluster.wait_for_leaders("default", "east")

    def test_a_leader_with_a_slow_network_hands_over(self) -> None:
        pairs = [x for x in self.cluster.far_pairs if "n1" in x]
        self.cluster.links.slow(0.35, *pairs)
        self.expect_sick_east("network")
        self.cluster.links.heal(*pairs)
        self.expect_recovery()

    def test_requests_are_relayed_around_a_broken_line(self) -> None:
        self.cluster.links.cut(("n1", "n2"), ("n2", "n1"))
        wait_until(lambda: not self.east()["connected"], WAIT_SECONDS, "the link has ended")
        wait_until(self.write, WAIT_SECONDS, "the west writes")
        self.assertEqual(self.west.run(["GET", "key"]), b"value")
        self.cluster.reconnect()


if __name__ == "__main__":
    unittest.main()
