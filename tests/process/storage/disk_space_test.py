"""How much disk a node takes: when it is empty, and after its data was deleted."""

import contextlib
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cluster import START_SECONDS, Cluster, wait_until
from tests.harness.redis_case import RedisCase, redis

MB = 1 << 20


def disk_bytes(node: Any, *patterns: str) -> int:
    total = 0
    for pattern in patterns:
        for path in node.data.glob(pattern):
            with contextlib.suppress(FileNotFoundError):
                total += path.stat().st_blocks * 512
    return total


class DiskSpaceTest(RedisCase):
    def test_an_empty_node_takes_under_40_mb(self) -> None:
        cluster = Cluster(1, knobs={"storage.shards": 8})
        self.own(cluster)
        node = cluster["n1"]
        # Other tests run with smaller log files than users do.
        node.environment = {"WIREDTIGER_CONFIG": ""}
        for stop in node.terminate, node.kill, node.terminate:
            cluster.start()
            wait_until(
                lambda: any(node.data.glob("WiredTigerPreplog.*")),
                START_SECONDS,
                "the next log file is allocated",
            )
            self.assertLess(disk_bytes(node, "*"), 40 * MB)
            stop()

    @unittest.skipIf(redis is None, "python3-redis is not installed")
    def test_disk_space_comes_back_after_flushdb(self) -> None:
        keyspaces = {name: {"replication": 1} for name in ("default", "kept")}
        knobs = {"redis.databases": '["default", "kept"]', "storage.cache-mb": 64}
        cluster, ports = self.start_redis(1, keyspaces, **knobs)
        node = cluster["n1"]
        flushed, kept = (redis.Redis("127.0.0.1", ports["n1"], db) for db in (0, 1))
        value = b"v" * 10_000
        for client, count in (kept, 100), (flushed, 4000):
            for first in range(0, count, 50):
                client.mset({f"page:{i}": value for i in range(first, first + 50)})

        def table_bytes() -> int:
            return disk_bytes(node, "run.*", "log.*")

        wait_until(lambda: table_bytes() > 30 * MB, START_SECONDS, "the data is in segments")
        flushed.flushdb()
        wait_until(lambda: table_bytes() < 5 * MB, 120, "the files shrink")
        self.assertLess(cluster.statistic("n1", "engine.table_bytes"), 5 * MB)
        self.assertEqual(flushed.dbsize(), 0)
        self.assertEqual(set(kept.mget(f"page:{i}" for i in range(100))), {value})


if __name__ == "__main__":
    skips.main()
