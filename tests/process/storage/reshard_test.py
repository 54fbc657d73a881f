"""A store keeps its number of shards until storage.shards asks for another one."""

import json
import re
import shutil
import signal
from typing import Any

from tests.harness import skips
from tests.harness.cluster import (
    BIN,
    START_SECONDS,
    Cluster,
    ProcessTest,
    json_lines,
    run_program,
    wait_until,
)

CRASH_LIBRARY = BIN / "tests/storage/crash/libcovey_power_loss.so"
KEYSPACES = {
    "default": {"policy": "siblings"},
    "lww": {"policy": "lww"},
    "strong": {"policy": "linearizable", "partitions": 4},
}
KEYS = 1000
MAX_RESERVE_MB = 1 << 20
SHARDS = re.compile(r"storage\.shards (\d+)")


def shards_of(node: Any) -> int:
    return int(SHARDS.findall((node.data / "LAYOUT").read_text())[0])


class ReshardCase(ProcessTest):
    cluster: Cluster
    expected: dict[str, dict[str, str]]

    def begin(self, size: int, keyspaces: dict[str, Any], knobs: dict[str, Any]) -> None:
        self.cluster = self.start_cluster(size, keyspaces, knobs)
        self.expected = {name: {} for name in keyspaces}

    def write(self, label: str, via: str = "n1") -> None:
        """Adds keys to every keyspace, and overwrites and deletes some of the first ones."""
        for keyspace, expected in self.expected.items():
            values = {f"{label} {i}": f"{keyspace} {label} {i}" for i in range(KEYS)}
            lines = "\n".join(json.dumps({"key": k, "value": v}) for k, v in values.items())
            options = "--keyspace", keyspace, "--timeout-ms", 30000
            self.done(self.cluster.covey(*options, "import", "-", stdin=lines.encode(), via=via))
            expected |= values
            replaced, *deleted = list(expected)[:9]
            self.done(self.cluster.covey(*options, "set", replaced, label, via=via))
            self.done(self.cluster.covey(*options, "delete", *deleted, via=via))
            expected[replaced] = label
            for key in deleted:
                del expected[key]

    def check_every_key(self, via: str = "n1") -> None:
        for keyspace, expected in self.expected.items():
            level = () if keyspace == "strong" else ("--consistency", "ONE")
            options = "--keyspace", keyspace, "--timeout-ms", 30000, *level
            found = json_lines(self.done(self.cluster.covey(*options, "export", via=via)))
            self.assertEqual(len(found), len(expected), keyspace)
            wrong = [x for x in found if expected.get(x["key"]) != x["value"]]
            self.assertEqual(wrong[:3], [], keyspace)

    def verify(self, node: Any) -> list[int]:
        """The number of records in each shard of a stopped node."""
        report = self.done(run_program([*node.command(), "--verify"])).decode()
        return [int(x) for x in re.findall(r"(\d+) records", report)]


class SingleNodeTest(ReshardCase):
    def test_the_default_follows_the_workers_only_for_a_new_store(self) -> None:
        self.begin(1, {"default": {"replication": 1}}, {"runtime.workers": 3})
        node = self.cluster["n1"]
        self.write("first")
        for workers in 1, 4:
            node.terminate()
            self.assertNotIn("set storage.shards", node.log_text())
            node.knobs["runtime.workers"] = workers
            self.cluster.start()
            self.assertEqual(shards_of(node), 3)
            self.check_every_key()
        node.terminate()
        self.assertEqual(node.log_text().count("set storage.shards to 4"), 1)
        self.assertNotIn("rewriting", node.log_text())
        self.assertEqual(len(self.verify(node)), 3)

    def test_a_rewrite_that_is_refused_or_stopped_keeps_the_old_store(self) -> None:
        self.begin(1, {"default": {"replication": 1}}, {"storage.shards": 1})
        node = self.cluster["n1"]
        self.write("first")
        node.kill()
        free_mb = shutil.disk_usage(node.data).free >> 20
        if 2 * free_mb > MAX_RESERVE_MB:
            self.skipTest("storage.min-free-mb cannot exceed the free space of this disk")
        refusal = node.start_refused(**{"storage.shards": 2, "storage.min-free-mb": 2 * free_mb})
        self.assertEqual(refusal.code, 1, refusal)
        self.assertRegex(refusal.err, r"is unchanged: it needs \d+ MB of free disk space")
        # Creating this many shards takes long enough for the signal to arrive.
        node.knobs["storage.shards"] = 64
        node.start()
        wait_until(lambda: "from 1 to 64" in node.log_text(), START_SECONDS, "the rewrite begins")
        node.signal(signal.SIGTERM)
        node.wait_for_clean_exit()
        self.assertEqual(shards_of(node), 1)
        self.assertFalse((node.data / "RESHARD").exists())
        del node.knobs["storage.shards"]
        self.cluster.start()
        self.check_every_key()


class ClusterTest(ReshardCase):
    def pending_hints(self, *names: str) -> list[tuple[int, int]]:
        figures = [self.cluster.status(name)["statistics"] for name in names]
        return [(x["hints.pending"], x["hints.bytes"]) for x in figures]

    def rewrite_with_a_kill(self, node: Any, shards: int, crash_point: str) -> None:
        """The first start dies before a file system call: see storage/crash/crash_point.h."""
        node.knobs["storage.shards"] = shards
        node.environment = {
            "LD_PRELOAD": str(CRASH_LIBRARY),
            "COVEY_CRASH_POINT": crash_point,
            "ASAN_OPTIONS": "verify_asan_link_order=0",
        }
        node.start()
        wait_until(node.ended_by_itself, START_SECONDS, f"{node.name} is killed")
        self.assertEqual(node.wait(), -signal.SIGKILL)
        self.assertTrue((node.data / "RESHARD").exists())
        node.environment = {}
        node.start()
        self.cluster.wait_until_whole()
        self.assertEqual(shards_of(node), shards)

    def test_a_cluster_goes_from_one_shard_to_four_to_two(self) -> None:
        # Only hints can bring n3 what it misses.
        self.begin(3, KEYSPACES, {"storage.shards": 1, "repair.interval-s": 86400})
        cluster = self.cluster
        n1, n2, n3 = cluster
        self.write("first")
        n3.terminate()
        self.write("while n3 is down")
        wait_until(
            lambda: sum(rows for rows, _ in self.pending_hints("n1", "n2")) >= 2 * KEYS,
            START_SECONDS,
            "the hints are stored",
        )
        n2.terminate()
        hints = self.pending_hints("n1")
        n1.kill()
        self.rewrite_with_a_kill(n1, 4, "main create run 2")
        self.assertEqual(self.pending_hints("n1"), hints)
        self.rewrite_with_a_kill(n2, 4, "main unlink MARKERS 1")
        self.rewrite_with_a_kill(n3, 4, "main rename run 2")
        wait_until(
            lambda: self.pending_hints("n1", "n2") == [(0, 0), (0, 0)],
            START_SECONDS,
            "the hints are replayed",
        )
        self.assertGreaterEqual(
            sum(cluster.statistic(name, "hints.replayed") for name in ("n1", "n2")), 2 * KEYS
        )
        self.check_every_key(via="n3")

        self.write("with four shards", via="n3")
        for node in cluster:
            node.terminate()
            node.knobs["storage.shards"] = 2
            node.start()
            cluster.wait_until_whole()
        self.write("with two shards", via="n2")
        for node in cluster:
            self.done(cluster.covey("repair", via=node.name))
            self.check_every_key(via=node.name)
        cluster.terminate_all()
        for node in cluster:
            records = self.verify(node)
            self.assertEqual(len(records), 2)
            self.assertGreaterEqual(sum(records), 2 * len(self.expected["lww"]))
            self.assertNotRegex(node.log_text(), "old copy|lost data|incomplete|did not match")
            self.assertEqual([x for x in ("DOUBT", "LOST") if (node.data / x).exists()], [])


if __name__ == "__main__":
    skips.main()
