"""An LSM table verifies the checksums of its closed chunks."""

import json
import unittest

from tests.harness.cluster import ProcessTest, wait_until


class LsmDamageTest(ProcessTest):
    def test_a_value_damaged_on_disk_is_not_served(self) -> None:
        cluster = self.start_cluster(
            1, {"default": {"replication": 1}}, {"storage.table-type": "lsm", "storage.shards": 1}
        )
        node = cluster["n1"]
        self.done(cluster.covey("put", "account", "balance=100"))
        # Enough to close the first chunk.
        lines = (json.dumps({"key": f"k{i}", "value": "v" * 20_000}) for i in range(1500))
        self.done(cluster.covey("import", "-", stdin="\n".join(lines).encode()))
        wait_until(lambda: any(node.data.rglob("*.bf")), 60, "a chunk is closed")
        self.assertEqual(node.terminate(), 0)
        for chunk in node.data.rglob("*.lsm"):
            chunk.write_bytes(chunk.read_bytes().replace(b"balance=100", b"balance=900"))
        node.start()
        wait_until(lambda: node.is_ready() or node.ended_by_itself(), 60, "it starts or exits")
        self.assertEqual(cluster.covey("get", "account", "--timeout-ms", "2000").out, b"")
        self.assertNotEqual(node.wait(), 0)
        self.assertIn("panicked", node.log_text())


if __name__ == "__main__":
    unittest.main()
