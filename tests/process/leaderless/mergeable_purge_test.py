"""Expired and deleted mergeable keys leave the disks, unless their TTL was extended elsewhere."""

import unittest

from tests.harness.cluster import QUICK_PURGE, wait_until
from tests.harness.mergeable_case import WAIT_SECONDS, MergeableCase

TTL_MS = 3000
KEPT = {"kept": "7", "extended": {"a", "b"}, "persisted": "5"}
EXPIRING = ["counter", "set", "hash", "text"]
GONE = dict.fromkeys([*EXPIRING, "deleted", "emptied", "last"])


class MergeablePurgeTest(MergeableCase):
    def test_keys_are_purged_for_good_but_an_extension_in_a_partition_survives(self) -> None:
        cluster = self.start_split(1, {"default": "mergeable"}, **QUICK_PURGE)

        def records(name: str) -> int:
            return int(cluster.statistic(name, "trees.records"))

        def wait_until_purged() -> None:
            wait_until(
                lambda: all(records(node.name) == len(KEPT) for node in cluster),
                WAIT_SECONDS,
                "only the live keys are stored",
            )

        both = self.client(cluster["n2"], "ALL")
        east, west = (self.client(node) for node in cluster)
        self.write(both, "INCRBY kept 7", "SADD extended a b", "INCRBY persisted 5")
        self.write(both, "INCR counter", "SADD set a", "HINCRBY hash f 1", "SET text a")
        self.write(both, "INCR deleted", "DEL deleted", "SADD emptied a", "SREM emptied a")
        self.write(both, *(f"PEXPIRE {x} {TTL_MS}" for x in (*EXPIRING, "extended", "persisted")))
        # The partition lasts until this key expires, so the sweeper has time for the others.
        self.write(both, f"PSETEX last {2 * TTL_MS} a")
        cluster.cut()
        self.assertEqual(east.pipeline("EXPIRE extended 1000", "PERSIST persisted"), [1, 1])
        cluster.wait_until_split()
        wait_until(lambda: west("KEYS *") == ["kept"], WAIT_SECONDS, "the keys expire in dc2")
        cluster.heal()
        wait_until_purged()
        self.wait_for_replicas(cluster, KEPT | GONE)
        self.assertIn(west("TTL extended"), range(500, 1001))

        cluster.kill_all()
        cluster.start()
        self.done(cluster.covey("repair"))
        wait_until_purged()
        self.wait_for_replicas(cluster, KEPT | GONE)
        self.assertEqual([self.client(x, "ALL")("INCR counter") for x in cluster], [1, 2])


if __name__ == "__main__":
    unittest.main()
