"""boto3 and BullMQ run in three data centres, and each of those is cut off or sick in turn.

The test prints how long each application in the other two went without progress.
"""

import contextlib
import functools
import time
import unittest

from tests.harness import dynamodb, skips
from tests.harness.apps import App, jobs_of, require_node_packages, url
from tests.harness.cluster import ProcessTest, wait_until
from tests.harness.failover import longest_pauses
from tests.harness.loopback import isolate
from tests.harness.regions import CENTRES, WAIT_SECONDS, RegionCluster, create_table

ROUND_TRIP_MS = 40
MAX_JOBS = 1_000_000
WORKER_CONCURRENCY = 4


class AppsTest(ProcessTest):
    def start_apps(self, cluster: RegionCluster) -> dict[str, App]:
        """Each data centre has a table. All share one queue, and number their jobs apart."""
        apps = {}
        for i, centre in enumerate(CENTRES):
            port, tables = cluster.redis_port(centre), cluster.dynamodb_port(centre)
            create_table(tables, centre)
            programs: dict[str, tuple[object, ...]] = {
                "boto3": ("boto3_writer.py", "write", centre, tables),
                "producer": ("bullmq.js", "enqueue", url(port), i * MAX_JOBS, (i + 1) * MAX_JOBS),
                "worker": ("bullmq.js", "work", url(port), WORKER_CONCURRENCY),
            }
            for role, (file, *arguments) in programs.items():
                apps[f"{centre} {role}"] = self.enterContext(App(str(file), *arguments))
        return apps

    def stored_items(self, cluster: RegionCluster, table: str) -> set[int]:
        with contextlib.closing(dynamodb.Connection(cluster.dynamodb_port("east"))) as connection:
            page = connection.call("Scan", TableName=table, ConsistentRead=True)
        self.assertNotIn("LastEvaluatedKey", page)
        return {int(x["id"]["S"]) for x in page["Items"]}

    def test_two_data_centres_carry_on_and_lose_nothing(self) -> None:
        require_node_packages()
        cluster = RegionCluster()
        self.own(cluster)
        cluster.delay(ROUND_TRIP_MS)
        cluster.start()
        apps = self.start_apps(cluster)
        for centre in CENTRES:
            # The worst case is the loss of the data centre that leads.
            cluster.lead_from(centre)
            longest_pauses(apps, cluster.wait_until_whole)
            others = {key: app for key, app in apps.items() if not key.startswith(centre)}
            pauses = longest_pauses(others, functools.partial(cluster.cut_off, centre))
            for key, seconds in pauses.items():
                print(f"without {centre:5} {key:14} {seconds:4.1f} s", flush=True)
            longest_pauses(apps, cluster.reconnect)

        self.check_nothing_is_lost(cluster, apps)

    def test_applications_carry_on_beside_a_sick_leader_and_a_broken_line(self) -> None:
        require_node_packages()
        cluster = RegionCluster()
        self.own(cluster)
        stall = cluster.home / "stall"
        self.addCleanup(stall.unlink, missing_ok=True)
        cluster["n2"].environment["COVEY_CHAOS_STALL"] = str(stall)
        slow = cluster.home / "slow"
        self.addCleanup(slow.unlink, missing_ok=True)
        cluster["n1"].environment["COVEY_CHAOS_SLOW"] = str(slow)
        cluster.start()
        apps = self.start_apps(cluster)
        line = ("n1", "n2"), ("n2", "n1")
        north = [x for x in cluster.far_pairs if "n3" in x]

        def slow_down_north() -> None:
            cluster.links.slow(0.35, *north)
            cluster.wait_for_leaders("default", "east", "west")

        def slow_down_syncs() -> None:
            slow.touch()
            cluster.wait_for_leaders("default", "west", "north")

        def flap_west() -> None:
            for _ in range(3):
                cluster.cut_off("west")
                time.sleep(4)
                cluster.reconnect()
                time.sleep(4)

        # The leading data centre, whether its own applications continue, and the fault.
        for centre, continues, cause in (
            ("east", True, lambda: cluster.links.cut(*line)),
            ("west", False, stall.touch),
            ("north", False, slow_down_north),
            ("east", False, slow_down_syncs),
            ("west", False, flap_west),
        ):
            cluster.lead_from(centre)
            longest_pauses(apps, cluster.wait_until_whole)
            served = {key: x for key, x in apps.items() if continues or not key.startswith(centre)}
            for key, seconds in longest_pauses(served, cause).items():
                print(f"fault in {centre:5} {key:14} {seconds:4.1f} s", flush=True)
            stall.unlink(missing_ok=True)
            slow.unlink(missing_ok=True)
            cluster.links.heal(*cluster.far_pairs)
        longest_pauses(apps, cluster.wait_until_whole)
        self.check_nothing_is_lost(cluster, apps)

    def check_nothing_is_lost(self, cluster: RegionCluster, apps: dict[str, App]) -> None:
        workers = [app for key, app in apps.items() if key.endswith("worker")]
        for centre in CENTRES:
            acknowledged = set(apps[f"{centre} boto3"].jobs())
            self.assertEqual(acknowledged - self.stored_items(cluster, centre), set(), centre)
        produced = set(jobs_of([app for key, app in apps.items() if key.endswith("producer")]))
        wait_until(lambda: produced <= jobs_of(workers), WAIT_SECONDS, "all jobs have run")


if __name__ == "__main__":
    # The isolated process cannot install packages.
    with contextlib.suppress(unittest.SkipTest):
        require_node_packages()
    isolate()
    skips.main()
