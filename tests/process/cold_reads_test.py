"""With more data than cache, the event loop neither reads sorted runs nor waits for them."""

import json
import subprocess
import unittest

from cluster import BIN, START_SECONDS, Cluster, ProcessTest, json_lines, wait_until

LIBRARY = BIN / "tests/process/libcovey_held_reads.so"
KEYS = 6000


def value_of(i: int) -> str:
    return f"{i:04} " * 800


class ColdReadsTest(ProcessTest):
    def setUp(self) -> None:
        knobs = {
            "storage.cache-mb": 16,
            "storage.table-type": "runs",
            # The sweeper repeats its scans on the event loop, from the page cache.
            "repair.purge-rows-per-s": 0,
        }
        self.cluster = Cluster(1, {"default": {"policy": "lww", "replication": 1}}, knobs)
        self.own(self.cluster)
        self.cluster.start()
        lines = (json.dumps({"key": f"key {i}", "value": value_of(i)}) for i in range(KEYS))
        self.done(self.cluster.covey("import", "-", stdin="\n".join(lines).encode()))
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

    def test_a_miss_delays_only_its_own_requests(self) -> None:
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
        threads = self.log.read_text().splitlines()
        self.assertGreater(len(threads), 300)
        self.assertEqual([name for name in threads if "multiplexer" in name], [])


if __name__ == "__main__":
    unittest.main()
