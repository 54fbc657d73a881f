"""In a cluster of 1,000 members, an idle connection outlasts CAF's timeout of 15 s."""

import time
import unittest

from tests.harness.cluster import START_SECONDS, ProcessTest, wait_until
from tests.harness.large_cluster import SMALL_NODE, LargeCluster

# Gossip reaches a given peer about this rarely when all members run.
RARE_GOSSIP = {
    "gossip.heartbeat-ms": 60_000,
    "gossip.probe-ms": 30_000,
    "gossip.suspect-pause-ms": 600_000,
    "gossip.accuse-pause-ms": 600_000,
}


class IdleLinksTest(ProcessTest):
    def test_an_idle_link_stays_up(self):
        cluster = LargeCluster(2, SMALL_NODE | RARE_GOSSIP, absent=998)
        self.own(cluster)
        for node in cluster:
            node.start()
        first = cluster["n1"]
        wait_until(lambda: "peer-link to n2 is up" in first.log_text(), START_SECONDS, "a link")
        time.sleep(70)
        self.assertNotIn("peer-link to n2 is down: the connection was lost", first.log_text())


if __name__ == "__main__":
    unittest.main()
