"""Many nodes join or leave as one change, under load."""

import json
import re
import unittest

from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest, wait_until
from tests.harness.counter_load import CounterTest
from tests.harness.lasting_load import KEYSPACES, LastingLoad

KEYS = 1000
REPLICAS = 3
MOVE_SECONDS = 120
KNOBS = {"runtime.workers": 1}
COPY_COUNTERS = re.compile(r"finished copying (\d+) slots: (\d+) records")


def names(first: int, last: int) -> list[str]:
    return [f"n{i}" for i in range(first, last + 1)]


def copies(cluster: Cluster, name: str) -> list[tuple[int, int]]:
    """The slots and records that a node counted, for each change that gave it some."""
    return [(int(x), int(y)) for x, y in COPY_COUNTERS.findall(cluster[name].log_text())]


class BatchTest(ProcessTest):
    def members(self, cluster: Cluster, via: str = "n1") -> dict:
        return json.loads(self.done(cluster.covey("members", "--json", via=via)))

    def states(self, cluster: Cluster) -> dict[str, str]:
        return {x["name"]: x["state"] for x in self.members(cluster)["members"]}

    def wait_until_settled(self, cluster: Cluster, expected: list[str]) -> None:
        def is_settled(via: str) -> bool:
            told = self.members(cluster, via)
            return not told["changes"] and {x["name"] for x in told["members"]} == set(expected)

        for name in expected:
            wait_until(lambda name=name: is_settled(name), MOVE_SECONDS, f"{name} is settled")

    def slots(self, cluster: Cluster) -> dict[str, int]:
        return {x["name"]: x["slots"] for x in cluster.status("n1")["members"]}

    def start_load(self, cluster: Cluster) -> LastingLoad:
        load = LastingLoad(cluster, "n1 n2 n3", KEYS, value_size=1600, rate=200)
        self.addCleanup(load.close)
        return load

    def check_load(self, load: LastingLoad) -> None:
        run = load.stop()
        self.assertEqual(load.failures, [])
        self.assertEqual((run["errors"], run["unanswered"], run["not_found"]), ({}, 0, 0))
        self.assertGreater(run["operations"], 0)
        self.assertEqual(load.wrong("n1"), {})

    def check_copied_once(self, cluster: Cluster, gained: dict[str, int]) -> None:
        """Each node copied exactly the slots that it gained: half of all replicas in total."""
        counted = {name: copies(cluster, name) for name in gained}
        self.assertEqual(
            {name: [slots for slots, _ in x] for name, x in counted.items()},
            {name: [slots] for name, slots in gained.items()},
        )
        records = sum(x[0][1] for x in counted.values())
        # One change per node would copy 0.65.
        self.assertAlmostEqual(records / (KEYS * len(KEYSPACES) * REPLICAS), 0.5, delta=0.05)

    def test_a_cluster_doubles_and_halves_and_each_record_moves_once(self) -> None:
        old, new = names(1, 6), names(7, 12)
        cluster = self.start_cluster(6, KEYSPACES, KNOBS)
        load = self.start_load(cluster)
        for i, name in enumerate(new):
            cluster.add_joiner(name, via=old[i]).start()
        cluster.wait_until_whole()
        self.wait_until_settled(cluster, old + new)
        doubled = self.slots(cluster)
        self.check_copied_once(cluster, {name: doubled[name] for name in new})
        self.assertEqual([x for name in old for x in copies(cluster, name)], [])

        plan = json.loads(self.done(cluster.covey("decommission", *new, "--dry-run", "--json")))
        self.assertEqual(plan["slots"], sum(doubled[name] for name in new))
        self.assertEqual(self.members(cluster)["changes"], [])
        self.assertIn(b"done after", self.done(cluster.covey("decommission", *new)))
        self.assertEqual([cluster[name].wait() for name in new], [0] * 6)
        self.wait_until_settled(cluster, old)
        halved = self.slots(cluster)
        self.check_copied_once(cluster, {name: halved[name] - doubled[name] for name in old})
        self.check_load(load)

    def test_held_nodes_join_together_and_continue_without_one_that_dies(self) -> None:
        cluster = self.start_cluster(3, KEYSPACES, KNOBS)
        load = self.start_load(cluster)
        self.done(cluster.covey("joins", "hold"))
        for name in names(4, 6):
            cluster.add_joiner(name).start()
            cluster.wait_until_whole()
        text = self.done(cluster.covey("members"))
        self.assertIn(b"n4, n5, n6 join: held until 'covey joins start'", text)
        plan = json.loads(self.done(cluster.covey("joins", "start", "--dry-run", "--json")))
        self.assertEqual({x["to"] for x in plan["moves"]}, set(names(4, 6)))

        self.done(cluster.covey("moves", "--rate", 1))
        waiting = cluster.start_covey("joins", "start")
        self.addCleanup(waiting.kill)
        wait_until(
            lambda: "newly assigned" in cluster["n5"].log_text(), MOVE_SECONDS, "n5 is copying"
        )
        cluster["n5"].kill()
        wait_until(lambda: self.states(cluster)["n5"] == "down", MOVE_SECONDS, "n5 is down")
        self.done(cluster.covey("cancel", "n5"))
        _, errors = waiting.communicate(timeout=MOVE_SECONDS)
        self.assertIn(b"cancelled for at least one member", errors)
        self.wait_until_settled(cluster, names(1, 4) + ["n6"])
        self.check_load(load)


class LinearizableBatchTest(CounterTest):
    def test_all_voters_of_every_partition_are_replaced_at_once(self) -> None:
        cluster = self.start(3)
        for name in names(4, 6):
            cluster.add_joiner(name, **{"redis.port": PORT_POOL.take()}).start()
        self.start_load("n1")
        cluster.wait_until_whole()
        self.wait_until_healthy()
        self.start_load("n4")
        # The member that proposes the end of the change is among those that leave.
        self.done(cluster.covey("decommission", *names(1, 3), via="n4"))
        self.assertEqual([cluster[name].wait() for name in names(1, 3)], [0] * 3)
        voters = {name for x in self.wait_until_healthy("n4") for name in x["voters"]}
        self.assertEqual(voters, set(names(4, 6)))
        self.check_counters("n4")


if __name__ == "__main__":
    unittest.main()
