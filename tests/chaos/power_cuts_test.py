#!/usr/bin/env python3
"""All nodes lose power in each kind of background work, and keep every acknowledged write."""

import json
import unittest

import checkout  # noqa: F401
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.disk_model import TEARS
from tests.harness.power_loss import KEYSPACES, WAIT_SECONDS, PowerLossCase
from tests.harness.resp import Connection

# A call, the file that it is made on, and the most such calls before the cut.
STEPS = [
    ("write", "log.rows.*", 3),
    ("sync", "log.rows.*", 1),
    ("sync", "raft.wt", 1),
    ("sync", "system.wt", 1),
    ("sync", "WiredTiger.wt", 2),
    ("rename", "WiredTiger.turtle", 1),
    ("rename", "WiredTigerLog.*", 1),
    ("unlink", "WiredTigerLog.*", 1),
    ("sync", "MARKERS", 1),
    ("write", "run.*", 20),
    ("sync", "run.*", 3),
    ("unlink", "log.*", 1),
]
BALLAST_KEYS = 24_000


class PowerCutsTest(PowerLossCase):
    def start(self, size: int) -> None:
        self.create(size)
        self.cluster.start()
        self.start_load()

    def any_tear(self) -> str:
        return self.random.choice(TEARS)

    def test_a_single_node_in_each_step_of_checkpoints_and_flushes(self) -> None:
        """No other replica can make up for a loss."""
        self.start(1)
        for call, name, most in STEPS:
            self.run_until(call, name, self.random.randint(1, most), self.any_node())
            self.check_power_cut(self.any_tear())
            self.start_load()

    def connect_to_ballast(self) -> Connection:
        link = Connection(self.ports["n1"], WAIT_SECONDS)
        link.run(["SELECT", list(KEYSPACES).index("linearizable")])
        return link

    def write_ballast(self, keys: range, letter: str) -> None:
        with self.connect_to_ballast() as link:
            for i in keys[::500]:
                commands = [["SET", f"ballast {x}", letter * 1000] for x in range(i, i + 500)]
                self.assertEqual(len(set(link.run_pipeline(commands))), 1)

    def check_ballast(self, keys: range, letter: str) -> None:
        with self.connect_to_ballast() as link:
            for i in keys[::500]:
                commands = [["GET", f"ballast {x}"] for x in range(i, i + 500)]
                self.assertEqual(link.run_pipeline(commands), [letter.encode() * 1000] * 500)

    def test_while_linearizable_rows_bypass_the_log(self) -> None:
        self.start(1)
        self.write_ballast(range(BALLAST_KEYS), "a")
        self.check_power_cut(self.any_tear())
        self.write_ballast(range(6000), "b")
        self.check_power_cut(self.any_tear())
        self.cluster.terminate_all()
        self.cluster["n1"].knobs["storage.shards"] = 3
        self.assertEqual(self.restart_and_read(), {})
        self.check_ballast(range(6000), "b")
        self.check_ballast(range(6000, BALLAST_KEYS), "a")

    def test_during_the_first_start(self) -> None:
        self.create(3)
        for most in 30, 150:
            self.run_until("*", "*", self.random.randint(1, most), self.any_node())
            self.cut_power(self.any_tear())
        self.cluster.start()
        self.start_load()
        self.check_power_cut(self.any_tear())

    def test_during_the_recovery_from_a_power_cut_and_from_a_crash(self) -> None:
        self.start(3)
        for tear in TEARS:
            self.run_until("sync", "WiredTigerLog.*", self.random.randint(1, 50), *self.cluster)
            self.cut_power(tear)
            self.run_until("*", "*", self.random.randint(1, 60), *self.cluster)
            self.check_power_cut(tear)
            self.start_load()
        # After a crash, a node recovers from writes that are only in the page cache.
        self.run_until("sync", "WiredTigerLog.*", 1, *self.cluster)
        self.cluster.kill_all()
        for node in self.cluster:
            node.disk.cancel_kill()
        self.stop_load()
        self.assertEqual(self.restart_and_read(), {})
        self.check_power_cut("lost")

    def test_while_a_node_is_down_and_while_it_catches_up(self) -> None:
        self.start(3)
        late = self.any_node()
        late.kill()
        self.stop_load()
        self.start_load()
        self.check_power_cut(self.any_tear())
        late.kill()
        self.start_load()
        self.run_until("sync", "WiredTigerLog.*", self.random.randint(5, 30), late)
        self.check_power_cut(self.any_tear())

    def keyspace(self, name: str) -> dict:
        listed = json.loads(self.done(self.cluster.covey("keyspace", "list", "--json")))
        return next(x for x in listed["keyspaces"] if x["name"] == name)

    def test_while_partitions_split(self) -> None:
        self.start(3)
        for name, *options in ["transactions"], ["ordered", "--after", "string"]:
            before = len(self.keyspace(name)["ranges"])

            def has_split() -> bool:
                return len(self.keyspace(name)["ranges"]) > before

            command = self.cluster.start_covey("keyspace", "split", name, *options)
            self.addCleanup(command.communicate)
            self.addCleanup(command.kill)
            wait_until(
                lambda: self.keyspace(name)["split"] or has_split(), WAIT_SECONDS, "a split begins"
            )
            self.check_power_cut(self.any_tear())
            self.start_load()
            wait_until(has_split, WAIT_SECONDS, "the split ends")
        self.check_power_cut(self.any_tear())

    def test_while_a_node_joins(self) -> None:
        self.start(3)
        joiner = self.cluster.add_joiner("n4", **{"redis.port": PORT_POOL.take()})
        self.run_until("sync", "WiredTigerLog.*", self.random.randint(10, 60), joiner)
        self.check_power_cut(self.any_tear())
        self.start_load()
        self.check_power_cut(self.any_tear())


if __name__ == "__main__":
    unittest.main()
