"""With more data than cache, the event loop neither reads files nor waits for them."""

import json
import os
import subprocess
import unittest

from tests.harness.cluster import BIN, START_SECONDS, Cluster, ProcessTest, json_lines, wait_until

LIBRARY = BIN / "tests/process/libcovey_held_reads.so"
KEYS = 6000
KEYSPACES = {
    "default": {"policy": "lww", "replication": 1},
    "hot": {"policy": "linearizable", "replication": 1},
    "strong": {"policy": "linearizable", "replication": 1},
}


def value_of(i: int) -> str:
    return f"{i:04} " * 800


class ColdCase(ProcessTest):
    # 0: the default.
    workers = 0

    def load(self, keyspace: str, keys: int, *others: str) -> None:
        knobs = {
            "runtime.workers": self.workers,
            "storage.cache-mb": 16,
            # The sweeper repeats its scans on the event loop, from the page cache.
            "repair.purge-rows-per-s": 0,
            # Counting would fill the caches before the tests read.
            "storage.count-rows-per-s": 0,
        }
        # The event loop reads small partition tables from the page cache, and the gate would
        # hold those reads too.
        self.cluster = Cluster(1, {x: KEYSPACES[x] for x in ("default", keyspace, *others)}, knobs)
        self.own(self.cluster)
        self.cluster.start()
        lines = (json.dumps({"key": f"key {i}", "value": value_of(i)}) for i in range(keys))
        text = "\n".join(lines).encode()
        self.done(self.cluster.covey("import", "--keyspace", keyspace, "-", stdin=text))
        # A restart empties the caches.
        self.cluster.terminate_all()
        self.log, self.gate = self.cluster.home / "reads", self.cluster.home / "gate"
        self.addCleanup(self.gate.unlink, missing_ok=True)
        self.cluster["n1"].environment = {
            "LD_PRELOAD": str(LIBRARY),
            "COVEY_READ_LOG": str(self.log),
            "COVEY_READ_GATE": str(self.gate),
            "ASAN_OPTIONS": "verify_asan_link_order=0",
        }
        self.cluster.start()
        # Merges resume after the restart, and the cached rows of a replaced file are read again.
        wait_until(lambda: not self.compactions(), START_SECONDS, "the end of compaction")

    def compactions(self) -> int:
        return int(self.cluster.statistic("n1", "engine.pending_compactions"))

    def get(self, key: str) -> str:
        return str(self.done(self.cluster.covey("get", key)).decode())

    def start_command(self, *arguments: str) -> "subprocess.Popen[bytes]":
        process: subprocess.Popen[bytes] = self.cluster.start_covey(
            "--timeout-ms", 60000, *arguments
        )
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def figure(self, name: str) -> int:
        return int(self.cluster.statistic("n1", f"shards.{name}"))

    def reads(self) -> list[str]:
        """The name of the thread of each read so far."""
        return self.log.read_text().splitlines() if self.log.exists() else []

    def assert_no_read_on_the_loop(self) -> None:
        self.assertEqual([name for name in self.reads() if "covey.worker" in name], [])


class ColdReadsTest(ColdCase):
    def test_a_miss_delays_only_its_own_requests(self) -> None:
        self.load("default", KEYS)
        self.assertEqual(self.get("key 0"), value_of(0))
        self.gate.touch()
        reading = self.start_command("get", "key 1")
        writing = self.start_command("put", "key 2", "new")
        wait_until(lambda: self.figure("waiting") == 2, START_SECONDS, "both wait for the disk")
        self.assertEqual(self.get("key 0"), value_of(0))
        self.done(self.cluster.covey("put", "key 0", "cached"))
        self.assertEqual(self.get("key 0"), "cached")
        self.assertEqual((reading.poll(), writing.poll()), (None, None))
        self.gate.unlink()
        self.assertEqual(reading.communicate(timeout=60)[0].decode(), value_of(1))
        self.assertEqual(writing.wait(60), 0)
        self.assertEqual(self.get("key 2"), "new")

        waits = self.figure("disk_waits")
        lines = (json.dumps({"key": f"key {i}", "value": "short"}) for i in range(100, 400))
        self.done(self.cluster.covey("import", "-", stdin="\n".join(lines).encode()))
        self.assertGreaterEqual(self.figure("disk_waits"), waits + 300)
        self.assertEqual(len(json_lines(self.done(self.cluster.covey("export")))), KEYS)
        self.assertGreater(len(self.reads()), 300)
        self.assert_no_read_on_the_loop()


class ColdPartitionsTest(ColdCase):
    def is_cached(self) -> bool:
        return bool(self.cluster.statistic("n1", "engine.partitions_cached"))

    def get_strong(self, i: int) -> bytes:
        return bytes(self.cluster.covey("get", "--keyspace", "strong", f"key {i}").out)

    def test_a_miss_in_a_linearizable_keyspace_does_not_delay_other_keyspaces(self) -> None:
        self.load("strong", KEYS)
        wait_until(lambda: self.get_strong(0), START_SECONDS, "a leader")
        self.assertFalse(self.is_cached())
        before = len(self.reads())
        self.gate.touch()
        reading = self.start_command("export", "--keyspace", "strong")
        wait_until(lambda: len(self.reads()) > before, START_SECONDS, "a read waits")
        self.done(self.cluster.covey("put", "other", "value"))
        self.assertEqual(self.get("other"), "value")
        self.assertIsNone(reading.poll())
        self.gate.unlink()
        self.assertEqual(len(json_lines(reading.communicate(timeout=60)[0])), KEYS)
        self.assert_no_read_on_the_loop()
        self.cluster.terminate_all()

    def test_a_miss_does_not_delay_another_partition_of_the_worker(self) -> None:
        self.workers = 1
        self.load("strong", KEYS, "hot")
        wait_until(lambda: self.get_strong(0), START_SECONDS, "a leader")
        hot = ("--keyspace", "hot", "key")
        wait_until(lambda: self.cluster.covey("put", *hot, "old").code == 0, START_SECONDS, "a put")
        self.done(self.cluster.covey("get", *hot))
        before = len(self.reads())
        self.gate.touch()
        reading = self.start_command("export", "--keyspace", "strong")
        wait_until(lambda: len(self.reads()) > before, START_SECONDS, "a read waits")
        self.assertEqual(self.done(self.cluster.covey("get", *hot)), b"old")
        self.assertIsNone(reading.poll())
        self.gate.unlink()
        self.assertEqual(len(json_lines(reading.communicate(timeout=60)[0])), KEYS)

    def test_small_tables_are_loaded_and_then_served_by_the_event_loop(self) -> None:
        self.load("strong", 200)
        self.done(self.cluster.covey("compact"))
        self.cluster.terminate_all()
        for path in self.cluster["n1"].data.glob("run.rows.*"):
            with open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        self.cluster.start()
        wait_until(lambda: self.get_strong(0), START_SECONDS, "a leader")
        wait_until(self.is_cached, START_SECONDS, "the tables are in the page cache")
        self.log.unlink()
        self.assertEqual(self.get_strong(199).decode(), value_of(199))
        exported = self.done(self.cluster.covey("export", "--keyspace", "strong"))
        self.assertEqual(len(json_lines(exported)), 200)
        self.assertTrue(any("covey.worker" in name for name in self.reads()))


if __name__ == "__main__":
    unittest.main()
