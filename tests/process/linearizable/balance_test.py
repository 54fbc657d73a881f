"""Leaders spread over new nodes while clients write, and `covey balance` shows and pauses that."""

import json
import unittest
from typing import Any

from tests.harness.cluster import PORT_POOL
from tests.harness.counter_load import CounterTest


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

    def test_balancing_ends_until_it_is_resumed(self) -> None:
        cluster = self.start(3)
        self.done(cluster.covey("balance", "end"))
        self.wait(lambda: "balancing is off" in self.balance()["waiting"], "moves are refused")
        self.wait(lambda: self.led() != [3, 3, 3], "the default leaders are back")
        self.done(cluster.covey("balance", "resume"))
        self.wait(lambda: self.led() == [3, 3, 3], "the leaders are even")


if __name__ == "__main__":
    unittest.main()
