"""Mergeable keys converge after a partition, and count exactly through crashes and rebalancing."""

import collections
import itertools
import json
import threading
import unittest
from typing import Any

from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.mergeable_case import MERGEABLE, WAIT_SECONDS, Client, MergeableCase
from tests.harness.redis_case import with_redis

NO_SCHEDULED_REPAIR = {"repair.interval-s": 86400}
COUNTERS = [f"counter{i}" for i in range(40)]
PAUSE_SECONDS = 0.005
NOT_APPLIED = "-CLUSTERDOWN", "-TRYAGAIN"
MERGED = {
    "visits": "113",
    "cart": {"added-again", "east", "west"},
    "user": {"name": "west", "city": "east", "logins": "6"},
    "session": "west",
    "deleted": None,
    "deleted-and-added": {"new"},
}


class PartitionTest(MergeableCase):
    def diverge(self, **settings: Any) -> Any:
        """Writes on both sides of a partition. The result must become MERGED."""
        cluster = self.start_split(2, {"default": "mergeable"}, **NO_SCHEDULED_REPAIR, **settings)
        everywhere = self.client(cluster["n1"], "ALL")
        self.write(everywhere, "INCRBY visits 100", "SADD cart removed added-again")
        self.write(everywhere, "HSET user name old city old logins 1 removed old", "INCR deleted")
        self.write(everywhere, "SADD deleted-and-added old")
        cluster.cut()
        cluster.wait_until_split()
        n1, n2, n3, n4 = (self.client(node) for node in cluster)
        self.write(n1, "INCRBY visits 5", "SADD cart east added-again", "SET session east")
        self.write(n2, "INCRBY visits 5", "HSET user name east city east", "HINCRBY user logins 2")
        self.write(n2, "SADD deleted-and-added new", "DEL deleted", "SREM cart removed")
        self.write(n3, "INCRBY visits 5", "SADD cart west", "SREM cart added-again")
        self.write(n4, "DECRBY visits 2", "HSET user name west", "HINCRBY user logins 3")
        self.write(n4, "HDEL user city removed", "SET session west", "DEL deleted-and-added")
        self.assertEqual([n1("GET visits"), n3("GET visits")], ["110", "103"])
        self.assertRegex(everywhere("INCR visits"), "^-CLUSTERDOWN")
        return cluster

    def hints(self, cluster: Any) -> int:
        return sum(cluster.statistic(x.name, "hints.pending") for x in cluster)

    def test_hints_merge_both_sides(self) -> None:
        cluster = self.diverge()
        self.assertGreater(self.hints(cluster), 0)
        cluster.heal()
        self.wait_for_replicas(cluster, MERGED)

    def test_repair_alone_merges_both_sides(self) -> None:
        cluster = self.diverge(**{"hints.target-mb": 0})
        self.assertEqual(self.hints(cluster), 0)
        cluster.heal()
        for name in cluster.sides[0]:
            self.done(cluster.covey("repair", via=name))
        self.wait_for_replicas(cluster, MERGED)


class Incrementer(threading.Thread):
    """Increments all counters in each pipeline. It never retries, and ends with its connection."""

    def __init__(self, client: Client) -> None:
        super().__init__(daemon=True)
        self.client = client
        self.stopping = threading.Event()
        self.rounds = 0
        self.acknowledged: collections.Counter[str] = collections.Counter()
        self.unknown: collections.Counter[str] = collections.Counter()
        self.errors: list[str] = []

    def run(self) -> None:
        while not self.stopping.wait(PAUSE_SECONDS):
            try:
                replies = self.client.pipeline(*(f"INCR {key}" for key in COUNTERS))
            except (OSError, AssertionError) as failure:
                replies = [repr(failure)] * len(COUNTERS)
                self.stopping.set()
            for key, reply in zip(COUNTERS, replies):
                if isinstance(reply, int):
                    self.acknowledged[key] += 1
                else:
                    self.errors.append(reply)
                    self.unknown[key] += not reply.startswith(NOT_APPLIED)
            self.rounds += 1


class CountingTest(MergeableCase):
    def setUp(self) -> None:
        self.cluster = Cluster(3, MERGEABLE)
        self.own(self.cluster)
        with_redis(self.cluster)
        self.cluster.start()
        self.loads: list[Incrementer] = []

    def start_load(self, via: str) -> None:
        for name in via.split():
            load = Incrementer(self.client(self.cluster[name]))
            self.loads.append(load)
            load.start()
            self.addCleanup(load.join)
            self.addCleanup(load.stopping.set)
        self.wait_for_increments()

    def wait_for_increments(self) -> None:
        goals = [(x, x.rounds + 5) for x in self.loads]
        wait_until(
            lambda: all(x.rounds >= goal or not x.is_alive() for x, goal in goals),
            WAIT_SECONDS,
            "the load makes progress",
        )

    def check_counts(self, via: str) -> None:
        self.wait_for_increments()
        for load in self.loads:
            load.stopping.set()
            load.join()
        client = self.client(self.cluster[via], "ALL")
        for key in COUNTERS:
            least = sum(x.acknowledged[key] for x in self.loads)
            most = least + sum(x.unknown[key] for x in self.loads)
            self.assertIn(int(client(f"GET {key}")), range(least, most + 1), key)

    def test_a_join_and_a_decommission_fail_no_increment_and_lose_none(self) -> None:
        self.start_load("n2 n3")
        self.cluster.add_joiner("n4", **{"redis.port": PORT_POOL.take()}).start()

        def has_joined() -> bool:
            told = json.loads(self.done(self.cluster.covey("members", "--json")))
            return len(told["members"]) == 4 and not told["changes"]

        wait_until(has_joined, WAIT_SECONDS, "n4 has joined")
        self.start_load("n4")
        self.done(self.cluster.covey("decommission", "n1", via="n2"))
        self.cluster["n1"].terminate()
        self.check_counts("n4")
        self.assertEqual(list(itertools.chain(*(x.errors for x in self.loads))), [])

    def test_acknowledged_increments_count_once_after_kill_9(self) -> None:
        self.start_load("n1 n2 n3")
        self.cluster["n1"].kill()
        self.wait_for_increments()
        self.cluster["n1"].start()
        self.cluster.wait_until_whole()
        self.start_load("n1")
        self.cluster.kill_all()
        self.cluster.start()
        self.start_load("n1 n2 n3")
        self.check_counts("n1")


if __name__ == "__main__":
    unittest.main()
