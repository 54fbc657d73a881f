"""A cache against memcached: an application with two processes loses a server."""

import json
import shutil
import unittest

from tests.harness import skips
from tests.harness.cache_faults import Servers, covey_nodes, markers, memcached_servers, run_fault
from tests.harness.failover import HAPROXY
from tests.harness.memcached import CLIENT_SHARDED, PATIENT

# What the other libraries leave behind after a pause depends on when their timeouts expire.
WITHOUT_TIMEOUT = "pymemcache", "django"


def safe_markers(servers: Servers, fault: str) -> set[str]:
    """Those that the failing node does not own. It must not have stored them, unless it pauses."""
    assert servers.cluster
    keys = markers(0, 1, 2) if fault == "pause" else markers(1, 2)
    rings = {x: json.loads(servers.cluster.covey("ring", x, "--json").out) for x in keys}
    return {key for key, ring in rings.items() if ring["homes"][0] != "n1"}


@unittest.skipUnless(shutil.which("memcached"), "run scripts/setup-debian.sh apps")
class ListedNodesTest(unittest.TestCase):
    def compare(self, fault: str) -> None:
        # A node that a busy machine delays must not lose its items too.
        with covey_nodes(knobs=PATIENT) as servers:
            safe = safe_markers(servers, fault)
            ours = run_fault(servers, fault)
        # With the same ports, the libraries send each key to the same server.
        with memcached_servers(servers.ports) as servers:
            theirs = run_fault(servers, fault)
        self.assertGreaterEqual(ours.kept, safe)
        for name in WITHOUT_TIMEOUT if fault == "pause" else ours.stale:
            self.assertLessEqual(ours.stale[name], theirs.stale[name], name)

    def test_a_crash_leaves_no_stale_value_that_memcached_loses(self) -> None:
        self.compare("kill")

    def test_a_restart_undoes_no_delete_of_either_process(self) -> None:
        self.compare("restart")

    def test_a_pause_costs_at_most_the_items_that_the_node_owns(self) -> None:
        self.compare("pause")


@unittest.skipUnless(shutil.which("memcached"), "run scripts/setup-debian.sh apps")
class ClientShardingTest(unittest.TestCase):
    def compare(self, fault: str) -> None:
        with covey_nodes(keyspaces=CLIENT_SHARDED) as servers:
            ours = run_fault(servers, fault)
        with memcached_servers(servers.ports) as servers:
            theirs = run_fault(servers, fault)
        self.assertEqual(ours.kept, theirs.kept)
        self.assertEqual(ours.kept, markers(0, 1, 2) if fault == "pause" else markers(1, 2))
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
        with covey_nodes(has_proxy=True, knobs=PATIENT) as servers:
            safe = safe_markers(servers, fault)
            ours = run_fault(servers, fault)
        with memcached_servers(servers.ports) as servers:
            theirs = run_fault(servers, fault)
        self.assertEqual(set().union(*ours.stale.values()), set())
        self.assertGreaterEqual(ours.kept, safe)
        self.assertEqual(theirs.kept, markers(0) if fault == "pause" else set())

    def test_a_crash_costs_only_the_items_that_the_node_owns_or_stored(self) -> None:
        self.compare("kill")

    def test_a_restart_costs_only_the_items_that_the_node_owns_or_stored(self) -> None:
        self.compare("restart")

    def test_a_pause_costs_at_most_the_items_that_the_node_owns(self) -> None:
        self.compare("pause")


if __name__ == "__main__":
    skips.main()
