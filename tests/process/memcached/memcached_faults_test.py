"""Both kinds of sharding against memcached: an application with two processes loses a server."""

import json
import shutil
import unittest

from tests.harness import skips
from tests.harness.cache_faults import MARKERS, covey_nodes, memcached_servers, run_fault
from tests.harness.failover import HAPROXY
from tests.harness.memcached import PATIENT

# What the other libraries leave behind after a pause depends on when their timeouts expire.
WITHOUT_TIMEOUT = "pymemcache", "django"


@unittest.skipUnless(shutil.which("memcached"), "run scripts/setup-debian.sh apps")
class ListedNodesTest(unittest.TestCase):
    def compare(self, fault: str) -> None:
        with covey_nodes("client") as servers:
            ours = run_fault(servers, fault)
        # With the same ports, the libraries send each key to the same server.
        with memcached_servers(servers.ports) as servers:
            theirs = run_fault(servers, fault)
        self.assertEqual(ours.kept, theirs.kept)
        self.assertEqual(len(ours.kept), (3 if fault == "pause" else 2) * len(MARKERS))
        for name in WITHOUT_TIMEOUT if fault == "pause" else ours.stale:
            self.assertEqual(ours.stale[name], theirs.stale[name], name)
        for name in WITHOUT_TIMEOUT:
            self.assertEqual(ours.stale[name], set(), name)

    def test_a_crash_has_the_same_effects_as_in_memcached(self) -> None:
        self.compare("kill")

    def test_a_restart_undoes_no_delete_of_either_process(self) -> None:
        self.compare("restart")

    def test_a_pause_loses_no_item(self) -> None:
        self.compare("pause")


@unittest.skipUnless(
    shutil.which("memcached") and shutil.which(HAPROXY), "run scripts/setup-debian.sh apps"
)
class OneAddressTest(unittest.TestCase):
    def compare(self, fault: str) -> None:
        # A node that a busy machine delays must not lose its items too.
        with covey_nodes("cluster", PATIENT) as servers:
            assert servers.cluster
            rings = {x: json.loads(servers.cluster.covey("ring", x, "--json").out) for x in MARKERS}
            ours = run_fault(servers, fault)
        with memcached_servers(servers.ports) as servers:
            theirs = run_fault(servers, fault)
        self.assertEqual(set().union(*ours.stale.values()), set())
        of_others = {(0, key) for key, ring in rings.items() if ring["homes"][0] != "n1"}
        if fault == "pause":
            self.assertGreaterEqual(ours.kept, of_others)
            self.assertGreaterEqual(theirs.kept, ours.kept)
        else:
            self.assertEqual((ours.kept, theirs.kept), (of_others, set()))

    def test_a_crash_costs_only_the_items_that_the_node_owns(self) -> None:
        self.compare("kill")

    def test_a_restart_costs_only_the_items_that_the_node_owns(self) -> None:
        self.compare("restart")

    def test_a_pause_costs_at_most_the_items_that_the_node_owns(self) -> None:
        self.compare("pause")


if __name__ == "__main__":
    skips.main()
