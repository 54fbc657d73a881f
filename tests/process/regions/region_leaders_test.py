"""Where leaders go when a node or a whole data centre dies and returns."""

import unittest

from tests.harness.cluster import ProcessTest, wait_until
from tests.harness.regions import CENTRES, WAIT_SECONDS, RegionCluster

REPLICATION = {
    "ranked": "east:2,west:2,north:1",
    # These two have no list of leaders.
    "majority": "east:2,west:1",
    "even": "east:1,west:1,north:1",
}


class LeadersTest(ProcessTest):
    def expect(self, **centres: str) -> None:
        """Each keyspace is led from its data centres, and accepts a write."""
        for keyspace, names in centres.items():
            self.cluster.wait_for_leaders(keyspace, *names.split())
            with self.cluster.connect("west", keyspace) as connection:
                wait_until(
                    lambda: connection.run(["SADD", "steps", self.steps]) in (":0", ":1"),
                    WAIT_SECONDS,
                    f"{keyspace} accepts a write",
                )
            self.written[keyspace].add(str(self.steps).encode())
        self.steps += 1

    def test_leaders_stay_in_the_best_data_centre_that_is_up(self) -> None:
        keyspaces = {
            name: {"policy": "linearizable", "replication": replication, "partitions": 4}
            for name, replication in REPLICATION.items()
        }
        cluster = self.cluster = RegionCluster(["east", "east", "west", "west", "north"], keyspaces)
        self.own(cluster)
        cluster.start()
        self.steps = 0
        self.written: dict[str, set[bytes]] = {x: set() for x in keyspaces}
        anywhere = " ".join(CENTRES)
        cluster.alter("ranked", "--leaders", "east,west")
        self.expect(ranked="east", majority="east", even=anywhere)

        east = cluster.nodes_in("east")
        leader = cluster.wait_for_leaders("ranked", "east")[0]
        cluster.kill(leader)
        self.expect(ranked="east", majority="east", even=anywhere)

        cluster.kill(*(x for x in east if x is not leader))
        self.expect(ranked="west", even="west north")
        with cluster.connect("west", "majority") as connection:
            self.assertRegex(connection.run(["SCARD", "steps"]), "^-CLUSTERDOWN")

        # The leaders do not wait until all replicas are back.
        cluster.restart(east[0])
        self.expect(ranked="east", majority="east", even=anywhere)
        cluster.restart(east[1])
        cluster.alter("ranked", "--leaders", "north,east")
        self.expect(ranked="north", majority="east", even=anywhere)

        for keyspace, written in self.written.items():
            with cluster.connect("east", keyspace) as connection:
                self.assertEqual(set(connection.run(["SMEMBERS", "steps"])), written)


if __name__ == "__main__":
    unittest.main()
