"""No policy loses an acknowledged write when all nodes lose power.

tests/chaos/power_cuts_test.py cuts the power at many more moments.
"""

import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest
from random import Random

from tests.harness.disk_model import SECTOR, ModelDisk
from tests.harness.model_disk_node import POWER_LOSS
from tests.harness.power_loss import KEYSPACES, PowerLossCase
from tests.harness.programs import COMMAND_SECONDS

# Leaves a file with an unsynced overwrite, an unsynced rename and an unsynced removal.
UNSYNCED_CHANGES = f"""
import os
file = os.open("file", os.O_WRONLY | os.O_CREAT)
os.pwrite(file, b"s" * {4 * SECTOR}, 0)
os.fsync(file)
os.fsync(os.open(".", os.O_RDONLY))
os.pwrite(file, b"u" * {4 * SECTOR}, 0)
os.rename("before", "after")
os.unlink("removed")
"""


class DiskModelTest(unittest.TestCase):
    def outcomes(self, tear: str) -> tuple[set[bytes], set[str]]:
        """After some cuts: the first bytes of the file's sectors, and the directory's names."""
        contents, names = set(), set()
        for seed in range(12):
            with tempfile.TemporaryDirectory() as home:
                disk = ModelDisk(pathlib.Path(home, "disk"))
                for name in "before", "removed":
                    (disk.root / name).write_text(name)
                environment = os.environ | disk.environment | {"LD_PRELOAD": str(POWER_LOSS)}
                program = [sys.executable, "-S", "-c", UNSYNCED_CHANGES]
                subprocess.run(program, cwd=disk.root, env=environment, check=True)
                self.assertEqual(disk.cut_power(Random(seed), tear), 4 + 3)
                contents.add((disk.root / "file").read_bytes()[::SECTOR])
                names.add(" ".join(sorted(os.listdir(disk.root))))
        return contents, names

    def test_a_cut_can_lose_everything_that_was_not_synced(self) -> None:
        self.assertEqual(self.outcomes("lost"), ({b"ssss"}, {"before file removed"}))

    def test_a_cut_can_tear_a_write(self) -> None:
        contents, _ = self.outcomes("torn")
        self.assertEqual(contents, {b"ssss", b"usss", b"uuss", b"uuus", b"uuuu"})

    def test_a_cut_can_reorder_sectors_and_names_but_never_splits_a_rename(self) -> None:
        contents, names = self.outcomes("reordered")
        self.assertTrue(any(b"su" in x for x in contents), contents)
        self.assertEqual(
            names, {"before file", "after file", "before file removed", "after file removed"}
        )


class PowerLossTest(PowerLossCase):
    def test_acknowledged_writes_survive_lost_torn_and_reordered_log_writes(self) -> None:
        self.create(3)
        self.cluster.start()
        for tear in "reordered", "torn", "lost":
            self.start_load()
            self.run_until("sync", "WiredTigerLog.*", self.random.randint(1, 20), *self.cluster)
            self.assertGreater(self.check_power_cut(tear), 0)

    def test_a_single_node_loses_writes_in_every_keyspace_only_if_syncs_are_ignored(self) -> None:
        self.create(1)
        self.cluster.start()
        self.start_load()
        self.stop_load()
        # Recovery must accept a log record with holes.
        self.cluster["n1"].disk.kill_at("sync", "WiredTigerLog.*")
        self.cluster.covey("put", "in flight", "v" * 50_000, "--timeout-ms", 2000)
        self.check_power_cut("reordered")
        self.cluster["n1"].disk.ignore_syncs()
        self.start_load()
        self.cut_power("lost")
        self.assertEqual(list(self.restart_and_read()), list(KEYSPACES))

    def test_a_node_starts_if_only_the_newest_unsynced_name_of_a_log_file_survives(self) -> None:
        self.create(1)
        self.cluster.start()
        node = self.cluster["n1"]
        self.assertEqual(self.cluster.covey("put", "key", "value").code, 0)
        node.kill()
        # Each start adds a log file, and dies before WiredTiger syncs the directory.
        for _ in range(3):
            number = int(max(node.data.glob("WiredTigerLog.*")).suffix[1:])
            node.disk.kill_at("sync", f"WiredTigerLog.{number + 1:010}")
            outcome = subprocess.run(node.command(), capture_output=True, timeout=COMMAND_SECONDS)
            self.assertEqual(outcome.returncode, -signal.SIGKILL, outcome.stderr)
        synced = {name for _, name in node.disk.durable_entries()}
        *older, newest = sorted(node.data.glob("WiredTigerLog.*"))
        self.assertNotIn(newest.name, synced)
        for log in older:
            if log.name not in synced:
                log.unlink()
        self.cluster.start()
        self.assertEqual(self.cluster.covey("get", "key").out.strip(), b"value")


if __name__ == "__main__":
    unittest.main()
