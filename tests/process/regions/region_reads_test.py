"""Stale reads in three data centres: where they are served, and for how long."""

import contextlib
import unittest
from collections.abc import Callable
from typing import Any

from tests.harness import skips
from tests.harness.cluster import ProcessTest, wait_until
from tests.harness.programs import UNAVAILABLE
from tests.harness.redis_case import redis
from tests.harness.regions import CENTRES, EVERYWHERE, WAIT_SECONDS, RegionCluster
from tests.harness.resp import Connection

KEYSPACES = {
    "default": EVERYWHERE | {"partitions": 4, "transactions": True},
    "patient": EVERYWHERE,
    "strong": EVERYWHERE,
}


class ReadsTest(ProcessTest):
    cluster: RegionCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = RegionCluster(CENTRES, KEYSPACES)
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        cls.cluster.start()
        cls.cluster.alter("patient", "--stale-reads", "3600s", "--leaders", "east")
        cls.cluster.alter("strong", "--stale-reads", "off", "--leaders", "east")

    def reader(self, centre: str, keyspace: str = "default") -> Connection:
        connection = self.enterContext(self.cluster.connect(centre, keyspace))
        self.assertEqual(connection.run(["READONLY"]), "+OK")
        return connection

    def write(self, keyspace: str, *command: str) -> None:
        with self.cluster.connect("east", keyspace) as connection:
            self.assertEqual(connection.run(command), "+OK")

    def follower(self, keyspace: str) -> str:
        """A data centre that does not lead the first partition."""
        leader = self.cluster.wait_for_leaders(keyspace, *CENTRES)[0]
        return next(x for x in CENTRES if x != self.cluster.centres[leader.name])

    def wait_until_local(self, centre: str, read: Callable[[], Any], expected: Any) -> None:
        before = self.cluster.stale_reads(centre)
        wait_until(
            lambda: read() == expected and self.cluster.stale_reads(centre) > before,
            WAIT_SECONDS,
            f"the replica in {centre} serves the read",
        )

    def get(self, centre: str, keyspace: str, level: str, key: str) -> Any:
        options = "--keyspace", keyspace, "--consistency", level, "--timeout-ms", 2000
        return self.cluster.covey(*options, "get", key, via=self.cluster.nodes_in(centre)[0].name)

    def test_a_new_keyspace_serves_readonly_connections_nearby(self) -> None:
        # The keys are in the first and the last partition.
        self.write("default", "MSET", "b", "1", "a", "2")
        centre = self.follower("default")
        reader = self.reader(centre)
        commands = [["GET", "b"], ["STRLEN", "b"], ["MGET", "a", "none", "b"], ["EXISTS", "a", "b"]]
        replies = [b"1", ":1", [b"2", "$-1", b"1"], ":2"]
        self.wait_until_local(centre, lambda: reader.run_pipeline(commands), replies)

    def test_reads_are_strong_until_the_keyspace_opts_in(self) -> None:
        readers = [self.reader(x, "strong") for x in CENTRES]
        before = [*map(self.cluster.stale_reads, CENTRES)]
        for value in map(str, range(10)):
            self.write("strong", "SET", "key", value)
            self.assertEqual([x.run(["GET", "key"]) for x in readers], [value.encode()] * 3)
        self.assertEqual(self.done(self.get("north", "strong", "ONE", "key")).strip(), b"9")
        self.assertEqual([*map(self.cluster.stale_reads, CENTRES)], before)
        self.cluster.wait_for_leaders("strong", "east")
        self.cluster.alter("strong", "--stale-reads", "5s")
        self.wait_until_local("north", lambda: readers[2].run(["GET", "key"]), b"9")

    def test_a_replica_that_is_cut_off_serves_reads_until_the_limit(self) -> None:
        self.cluster.wait_for_leaders("patient", "east")
        for keyspace in "default", "patient":
            self.write(keyspace, "SET", "cut", "old")
        hasty, patient = self.reader("north"), self.reader("north", "patient")
        self.wait_until_local("north", lambda: patient.run(["GET", "cut"]), b"old")
        self.cluster.cut_off("north")
        self.addCleanup(self.cluster.reconnect)
        self.write("patient", "SET", "cut", "new")

        def has_failed() -> bool:
            with contextlib.suppress(ConnectionError):
                return str(hasty.run(["GET", "cut"])).startswith("-")
            return True

        wait_until(has_failed, WAIT_SECONDS, "the reads with the default limit fail")
        self.assertEqual(self.get("north", "default", "ONE", "cut").code, UNAVAILABLE)
        self.assertEqual(patient.run(["GET", "cut"]), b"old")
        for level in "ONE", "LOCAL_ONE":
            self.assertEqual(self.done(self.get("north", "patient", level, "cut")).strip(), b"old")
        self.assertEqual(self.get("north", "patient", "QUORUM", "cut").code, UNAVAILABLE)
        self.cluster.reconnect()
        self.wait_until_local("north", lambda: patient.run(["GET", "cut"]), b"new")

    @unittest.skipIf(redis is None, "python3-redis is not installed")
    def test_a_cluster_client_finds_the_replicas_and_runs_scripts(self) -> None:
        reader = self.reader("west")

        def lists_voters() -> bool:
            entries = sorted((int(x[0][1:]), x[2:]) for x in reader.run(["CLUSTER", "SLOTS"]))
            zones = [[x[3][1].decode() for x in nodes] for _, nodes in entries if len(nodes) == 3]
            leaders = self.cluster.wait_for_leaders("default", *CENTRES)
            return [x[0] for x in zones] == [self.cluster.centres[x.name] for x in leaders]

        wait_until(lists_voters, WAIT_SECONDS, "each partition has its leader and two replicas")
        port = self.cluster.redis_port("west")
        client = self.enterContext(redis.RedisCluster("127.0.0.1", port, read_from_replicas=True))
        script = client.script_load("return redis.call('set', KEYS[1], 'scripted')")
        keys = [f"{{{x}}}:script" for x in "abcd"]
        for key in keys:
            self.assertEqual(client.evalsha(script, 1, key), b"OK")
        for centre in CENTRES:
            self.wait_until_local(
                centre, lambda: {client.get(x) for x in keys for _ in CENTRES}, {b"scripted"}
            )


if __name__ == "__main__":
    skips.main()
