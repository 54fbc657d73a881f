"""A key that has outgrown the limits by merging can be restored and imported."""

import unittest

from tests.harness.cluster import START_SECONDS, Cluster, json_lines, wait_until
from tests.harness.mergeable_case import MergeableCase
from tests.harness.redis_case import with_redis

LIMITS = {"limits.value-bytes": 50_000, "limits.record-bytes": 200_000}
# Each node stores this many values while the other is down.
VALUES = 4
SIZE = 49_000
ALONE = {"replication": 2, "read": "ONE", "write": "ONE"}
KEYSPACES = {
    f"{name}{suffix}": ALONE | {"policy": policy}
    for name, policy in (("default", "mergeable"), ("plain", "siblings"))
    for suffix in ("", "-imported")
}


class MergedKeysTest(MergeableCase):
    def test_merged_keys_survive_backup_and_export(self) -> None:
        cluster = Cluster(2, KEYSPACES, LIMITS)
        self.own(cluster)
        with_redis(cluster)
        cluster.start()
        cluster.terminate_all()
        for node in cluster:
            node.start()
            cluster.wait_until_whole()
            for i in range(VALUES):
                value = f"{node.name}{i}".ljust(SIZE, "v")
                self.write(self.client(node), f"HSET key {node.name}{i} {value}")
                self.done(cluster.covey("--keyspace", "plain", "put", "key", value, via=node.name))
            node.terminate()
        cluster.start()

        def covey(keyspace: str, *arguments: object, stdin: bytes = b"") -> bytes:
            command = "--keyspace", keyspace, "--consistency", "ALL", *arguments
            return bytes(self.done(cluster.covey(*command, stdin=stdin)))

        def values(keyspace: str) -> list[str]:
            lines = json_lines(covey(keyspace, "export"))
            return sorted(x.get("value") or x["value64"] for x in lines)

        for keyspace in "default", "plain":
            with self.subTest(keyspace):
                read = "--keyspace", keyspace, "--consistency", "ALL", "get", "key"
                wait_until(lambda: cluster.covey(*read).code in (0, 4), START_SECONDS, "a merge")
                merged = values(keyspace)
                self.assertGreaterEqual(sum(map(len, merged)), 2 * VALUES * SIZE)
                covey(keyspace, "backup", cluster.home / keyspace)
                covey(keyspace, "restore", cluster.home / keyspace, "--as", f"{keyspace}-restored")
                self.assertTrue(values(f"{keyspace}-restored") == merged)
                for _ in range(2):
                    covey(f"{keyspace}-imported", "import", "-", stdin=covey(keyspace, "export"))
                    self.assertTrue(values(f"{keyspace}-imported") == merged)


if __name__ == "__main__":
    unittest.main()
