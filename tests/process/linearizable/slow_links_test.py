"""Large values between three data centres whose links are long and narrow."""

import heapq
import json
import os
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness.centres import spread
from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest, wait_until
from tests.harness.links import HINDRANCE, Links
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

KEYSPACES = {
    "default": {"policy": "linearizable"},
    "other": {"policy": "linearizable", "partitions": 4},
    "lww": {"policy": "lww"},
}
ONE_WAY_SECONDS = 0.04
WAIT_SECONDS = 60
# Longer than a leader waits before it hands over to the preferred replica.
SETTLE_SECONDS = 5


class NarrowLinks(Links):
    """All connections from one node to another share one rate and one queue."""

    def __init__(self, ports: dict[str, int], mbit: int) -> None:
        self.bytes_per_second = mbit * 125_000
        self.idle_at: dict[Any, float] = {}
        super().__init__(ports, PORT_POOL.take)

    def read(self, connection: Any, stream: Any) -> None:
        before = len(stream.waiting)
        super().read(connection, stream)
        if len(stream.waiting) > before:
            data = stream.waiting.pop()[1]
            start = max(self.idle_at.get(stream.flow, 0), time.monotonic())
            self.idle_at[stream.flow] = start + len(data) / self.bytes_per_second
            due = self.idle_at[stream.flow] + ONE_WAY_SECONDS
            stream.waiting.append((due, data))
            heapq.heappush(self.timers, (due, next(self.numbers), connection))


class SlowLinksTest(ProcessTest):
    def start(self, mbit: int) -> None:
        self.cluster: Any = Cluster(3, KEYSPACES, {"limits.value-bytes": 4 << 20})
        links = NarrowLinks({x.name: x.port for x in self.cluster}, mbit)
        self.addCleanup(links.close)
        self.own(self.cluster)
        spread(self.cluster, 1)
        settings = {"redis.databases": json.dumps([*KEYSPACES]), "redis.cluster": "false"}
        self.ports = with_redis(self.cluster, **settings)
        for node in self.cluster:
            links.listen(node.name, True)
            node.environment = {
                "LD_PRELOAD": str(HINDRANCE),
                "COVEY_CHAOS_LINKS": links.redirections(node.name),
                "ASAN_OPTIONS": "verify_asan_link_order=0:detect_leaks=0",
            }
        self.cluster.start()
        wait_until(self.are_leaders_settled, WAIT_SECONDS, "the leaders have settled")

    def leaders(self) -> list[tuple[str, str, int]]:
        partitions = self.cluster.status("n1")["partitions"]
        return sorted((x["keyspace"], x["leader"] or "", x["term"]) for x in partitions)

    def are_leaders_settled(self) -> bool:
        before = self.leaders()
        if len(before) < 5 or not all(leader for _, leader, _ in before):
            return False
        time.sleep(SETTLE_SECONDS)
        return self.leaders() == before

    def lost_links(self) -> list[str]:
        lines = [line for node in self.cluster for line in node.log_text().splitlines()]
        return [x for x in lines if "peer-link to" in x and "is down" in x]

    def run_beside_small_writes(self, transfer: Any) -> Any:
        """Every small write must succeed, and every leader and link must last."""
        before = self.leaders(), self.lost_links()
        with ThreadPoolExecutor() as pool, Connection(self.ports["n1"], WAIT_SECONDS) as other:
            other.run(["SELECT", 1])
            outcome = pool.submit(transfer)
            writes = 0
            while not outcome.done():
                writes += 1
                self.assertEqual(other.run(["INCR", f"counter{writes}"]), ":1")
        self.assertEqual((self.leaders(), self.lost_links()), before)
        return outcome.result()

    def test_a_large_entry_commits_without_an_election(self) -> None:
        self.start(mbit=20)
        leader = self.leaders()[0][1]
        follower = next(name for name in self.ports if name != leader)
        value = os.urandom(3_000_000)

        def write_and_read() -> list[Any]:
            with Connection(self.ports[leader], WAIT_SECONDS) as near:
                written = near.run(["SET", "large", value])
            with Connection(self.ports[follower], WAIT_SECONDS) as far:
                return [written, far.run(["GET", "large"]) == value]

        self.assertEqual(self.run_beside_small_writes(write_and_read), ["+OK", True])

    def test_a_leaderless_value_may_take_longer_than_the_link_timeout(self) -> None:
        self.start(mbit=2)
        options = "--keyspace", "lww", "--consistency", "ALL", "--timeout-ms", 30_000
        value = os.urandom(1_200_000)
        self.done(
            self.run_beside_small_writes(
                lambda: self.cluster.covey(*options, "put", "large", "-", stdin=value)
            )
        )


if __name__ == "__main__":
    unittest.main()
