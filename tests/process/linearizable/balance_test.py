"""Leaders spread over new nodes while clients write, and `covey balance` shows and pauses that."""

import json
import threading
import unittest
from typing import Any

from tests.harness.cluster import COMMAND_SECONDS, PORT_POOL
from tests.harness.counter_load import CounterTest
from tests.harness.programs import COVEY, run_program
from tests.harness.resp import Connection

BUSY_SCRIPT = "for i = 1, 2000000 do end"
SLOTS_PER_PARTITION = 16384 // 8


class BalanceTest(CounterTest):
    def balance(self) -> Any:
        return json.loads(self.succeed("balance", "--json", via="n2"))

    def led(self) -> list[int]:
        leaders = [x["leader"] for x in self.balance()["partitions"]]
        return sorted(leaders.count(x.name) for x in self.cluster)

    def test_leaders_spread_over_new_nodes_unless_paused(self) -> None:
        cluster = self.start(3)
        self.wait(lambda: self.led() == [3, 3, 3], "the leaders are even")
        self.assertIn(b"balancing is paused", self.done(cluster.covey("balance", "pause")))
        self.assertIn(b"warning: balancing is paused", self.done(cluster.covey("status")))
        self.start_load("n1 n2 n3")
        for name in "n4", "n5":
            cluster.add_joiner(name, **{"redis.port": PORT_POOL.take()}).start()
        cluster.wait_until_whole()
        self.wait_until_healthy()
        epoch = self.members()["epoch"]

        def has_plan() -> bool:
            return any(x["reason"] != "running" for x in self.balance()["moves"])

        self.wait(has_plan, "moves are planned")
        text = self.succeed("balance")
        self.assertIn(b"run 'covey balance resume'", text)
        self.assertIn(b"next moves:", text)
        self.assertEqual(self.members()["epoch"], epoch)

        self.done(cluster.covey("balance", "resume"))
        self.wait(lambda: self.led() == [1, 2, 2, 2, 2], "the leaders are even again")
        self.check_counters()
        self.assertEqual([x.errors for x in self.clients], [[], [], []])

    def keep_busy(self, key: str) -> None:
        """Runs a script on a key of the keyspace with eight partitions, until the test ends."""
        stopping = threading.Event()

        def run() -> None:
            with Connection(self.cluster["n1"].knobs["redis.port"], COMMAND_SECONDS) as connection:
                connection.run(["SELECT", 1])
                while not stopping.is_set():
                    connection.run(["EVAL", BUSY_SCRIPT, 1, key])

        thread = threading.Thread(target=run)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(stopping.set)

    def test_two_busy_partitions_of_one_worker_are_separated(self) -> None:
        self.start(3, workers=(1, 1, 1))
        self.wait(lambda: self.led() == [3, 3, 3], "the leaders are even")

        def leaders() -> list[str]:
            return [x["leader"] for x in self.balance()["partitions"] if x["keyspace"] == "wide"]

        first = leaders()
        keys: dict[int, str] = {}
        for key in map(str, range(100)):
            place = json.loads(self.succeed("--keyspace", "wide", "ring", key, "--json"))
            if first[partition := place["slot"] // SLOTS_PER_PARTITION] == "n2":
                keys[partition] = key
            if len(keys) == 2:
                break
        for key in keys.values():
            self.keep_busy(key)
        self.wait(
            lambda: len({x for i, x in enumerate(leaders()) if x and i in keys}) == 2,
            "a leader moves",
        )
        self.wait(
            lambda: b"covey keyspace alter wide --splits auto" in self.succeed("balance"),
            "the keyspace whose splits are off is named",
        )

    def test_the_removed_command_end_names_its_replacement(self) -> None:
        self.refused(run_program([COVEY, "balance", "end"]), 2, "covey balance pause")


if __name__ == "__main__":
    unittest.main()
