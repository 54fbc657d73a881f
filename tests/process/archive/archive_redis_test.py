"""Functions and the times of hash fields survive splits, restore points and a restore."""

from tests.harness import skips
from tests.harness.archive import ArchiveCase
from tests.harness.cluster import wait_until
from tests.harness.expiring_fields import FAR_MS, fill, times_of
from tests.harness.loopback import isolate

WAIT_SECONDS = 60


class StoredTimesTest(ArchiveCase):
    def test_splits_points_and_restores_keep_times_and_functions(self) -> None:
        settings = {"policy": "linearizable", "splits": "manual", "hash-tags": True}
        cluster = self.start_ports(default=settings, plain={"policy": "lww"})
        client = self.redis(cluster)
        library = "#!lua name=lib\nredis.register_function('n', function(k) return %d end)"
        self.assertEqual(client.run(["FUNCTION", "LOAD", library % 1]), b"lib")
        # These keys are in the slots 3300, 7365 and 15495.
        sizes = {"b": 3, "c": 10_000, "a": 300}
        for key, count in sizes.items():
            fill(client, key, count, "PXAT", FAR_MS)
        self.start_archiver(cluster)
        for slot in 12_000, 4_000:
            self.done(cluster.covey("keyspace", "split", "default", "--slot", slot))
        client.run(["FUNCTION", "LOAD", "REPLACE", library % 2])
        for key, count in sizes.items():
            client.run(["HPERSIST", key, "FIELDS", 1, "f0"])
            client.run(["HPEXPIREAT", key, FAR_MS + 1, "FIELDS", 1, "f1"])
            client.run(["HPEXPIRE", key, 1, "FIELDS", 1, "f2"])
            wait_until(lambda: client.run(["HLEN", key]) == f":{count - 1}", WAIT_SECONDS, "expiry")
        expected = {key: times_of(client, key) for key in sizes}
        self.archived_time(cluster)
        self.done(self.restore_as(cluster, "copy"))
        self.assertNotEqual(self.restore_as(cluster, "plain").code, 0)
        change = "copy", "--serves", "redis:1", "--delete-data"
        self.done(cluster.covey("keyspace", "alter", *change))
        wait_until(lambda: client.run(["SELECT", 1]) == "+OK", WAIT_SECONDS, "the copy is served")
        self.assertEqual({key: times_of(client, key) for key in sizes}, expected)
        self.assertEqual(len(client.run(["FUNCTION", "LIST"])), 1)
        self.assertEqual([client.run(["FCALL", "n", 1, key]) for key in sizes], [":2"] * 3)
        self.assertEqual(client.run(["DBSIZE"]), ":3")


if __name__ == "__main__":
    isolate()
    skips.main()
