"""A linearizable keyspace is emptied as long as some majority can decide it."""

import unittest

from tests.harness.cluster import wait_until
from tests.harness.mergeable_case import WAIT_SECONDS, MergeableCase


class ClosingTest(MergeableCase):
    def test_the_change_finishes_although_the_first_member_has_no_majority(self) -> None:
        cluster = self.start_split(2, {"default": "linearizable"})
        client = self.client(cluster["n3"])
        wait_until(lambda: client("SET key old") == "+OK", WAIT_SECONDS, "it has a leader")
        # Only n2 still reaches n1. The other members wait for n2, and n2 for n1.
        cluster.links.cut(*(pair for pair in cluster.far_pairs if "n1" in pair))
        wait_until(lambda: cluster.members_up("n1") == {"n1", "n2"}, WAIT_SECONDS, "n1 notices")
        wait_until(lambda: client("SET key new") == "+OK", WAIT_SECONDS, "a majority writes")
        empty = "keyspace", "empty", "default", "--yes"
        wait_until(lambda: cluster.covey(*empty, via="n3").code == 0, WAIT_SECONDS, "it ends")
        wait_until(lambda: client("GET key") is None, WAIT_SECONDS, "the key is gone")
        cluster.heal()


if __name__ == "__main__":
    unittest.main()
