#!/usr/bin/env python3
"""Damaged and missing files: nothing acknowledged is lost in silence."""

import errno
import os
import pathlib
import re
import shutil
import tempfile

from fault_case import ROWS, FaultCase, main


class DamagedFiles(FaultCase):
    """A store killed after flushes, then damaged."""

    defaults = ["memtable_kb=1024"]
    # With and without writes since the checkpoint.
    written_table = "run.0.1.wt"
    idle_table = "log.1.1.wt"
    unreadable = "cannot (be opened|recover)"
    # A shortened log may name files that were removed later.
    lost = "(acknowledged writes are missing|cannot be opened|cannot recover|is missing)"

    @classmethod
    def setUpClass(cls):
        cls.originals = tempfile.mkdtemp(prefix="covey-faults-")
        cls.addClassCleanup(shutil.rmtree, cls.originals)

    def setUp(self):
        """The first test writes the store, and the others start from copies of it."""
        super().setUp()
        original = os.path.join(self.originals, "data")
        if not os.path.exists(original):
            self.write_and_kill()
            shutil.move(self.directory, original)
        shutil.copytree(original, self.directory)

    def write_and_kill(self):
        # The checkpoints that come by themselves stay out of the way.
        store = self.open("checkpoint_interval_s=3600")
        self.assertEqual(store.ask(f"put 0 {ROWS // 2} 300"), "ok")
        self.assertEqual(store.ask("put 1 100 300"), "ok")
        store.ask("checkpoint")
        self.assertEqual(store.ask("flush"), "flushed")
        # Several log files that only recovery can bring back.
        self.assertEqual(store.ask(f"put 0 {ROWS // 2} 1000"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        self.settle(store)
        store.kill()

    def settle(self, store):
        """Waits for the store's background work."""
        self.wait_for(store, "memtable_flushes", 2)

    def path(self, name):
        return os.path.join(self.directory, name)

    def logs(self):
        names = [x for x in os.listdir(self.directory)
                 if re.match(r"WiredTigerLog\.\d+$", x)]
        return sorted(self.path(x) for x in names)

    def write(self, path, offset, data):
        with open(path, "r+b") as out:
            out.seek(offset)
            out.write(data)

    def used_bytes(self, path):
        """Where the log's records end and its preallocated zeros begin."""
        with open(path, "rb") as log:
            return len(log.read().rstrip(b"\0"))

    def flip(self, path, offset):
        with open(path, "rb") as log:
            log.seek(offset)
            old = log.read(1)
        self.write(path, offset, bytes([old[0] ^ 0x55]))

    def test_without_damage_everything_is_there(self):
        store = self.open()
        self.assertEqual(store.ask("count 0"), str(ROWS))
        self.assertEqual(store.ask("count 1"), "100")
        store.finish()

    def check_missing(self, name):
        os.unlink(self.path(name))
        for _ in range(2):
            self.damaged(re.escape(name) + " is missing")

    def test_missing_turtle(self):
        self.check_missing("WiredTiger.turtle")

    def test_missing_metadata(self):
        self.check_missing("WiredTiger.wt")

    def test_missing_version_file(self):
        self.check_missing("WiredTiger")

    def test_missing_table(self):
        self.check_missing(self.idle_table)

    def test_missing_system_table(self):
        self.check_missing("system.wt")

    def test_missing_layout(self):
        self.check_missing("LAYOUT")

    def test_missing_marks(self):
        self.check_missing("MARKERS")

    def test_missing_logs(self):
        for log in self.logs():
            os.unlink(log)
        self.damaged("WiredTigerLog.* is missing")

    def test_missing_base_configuration_is_harmless(self):
        os.unlink(self.path("WiredTiger.basecfg"))
        store = self.open()
        self.assertEqual(store.ask("count 0"), str(ROWS))
        store.finish()

    def test_garbage_in_turtle(self):
        self.write(self.path("WiredTiger.turtle"), 0, b"garbage\n" * 200)
        self.damaged("cannot be opened")

    def test_empty_turtle(self):
        os.truncate(self.path("WiredTiger.turtle"), 0)
        self.damaged("cannot be opened")

    def test_garbage_in_metadata(self):
        size = os.path.getsize(self.path("WiredTiger.wt"))
        self.write(self.path("WiredTiger.wt"), 0, b"garbage!" * (size // 8))
        self.damaged("cannot be opened")

    def test_truncated_metadata(self):
        os.truncate(self.path("WiredTiger.wt"), 4096)
        self.damaged("cannot be opened")

    def test_garbage_in_layout(self):
        self.write(self.path("LAYOUT"), 0, b"garbage")
        self.damaged("LAYOUT is damaged")

    def check_each(self, name: str, contents: list[bytes], pattern: str) -> None:
        for content in contents:
            with self.subTest(content=content[-30:]):
                pathlib.Path(self.path(name)).write_bytes(content)
                self.damaged(pattern)

    def test_a_damaged_layout_is_not_blamed_on_the_settings(self) -> None:
        intact = pathlib.Path(self.path("LAYOUT")).read_bytes()
        contents = [intact[:12], intact[:-2], intact.replace(b"shards 2", b"shards 3")]
        self.check_each("LAYOUT", contents, "LAYOUT is damaged")

    def test_a_damaged_turtle_is_not_blamed_on_the_settings(self) -> None:
        intact = pathlib.Path(self.path("WiredTiger.turtle")).read_bytes()
        root = intact.index(b'addr="') + 6
        contents = [intact[:root + 10], intact[:root] + b"x" + intact[root + 1:], intact[:-60]]
        self.check_each("WiredTiger.turtle", contents, "cannot be opened")

    def test_a_truncated_base_configuration_is_harmless(self) -> None:
        path = pathlib.Path(self.path("WiredTiger.basecfg"))
        os.truncate(path, path.read_bytes().index(b"log=(") + 8)
        self.assertEqual(self.open().ask("count 0"), str(ROWS))

    def test_a_torn_write_that_was_never_acknowledged_is_no_damage(self) -> None:
        """A power failure may keep the later blocks of an unfinished sync, and lose the first."""
        store = self.open("checkpoint_interval_s=3600", "log_file_mb=8")
        self.assertEqual(store.ask("put 1 1 300"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        log, marks = pathlib.Path(self.logs()[-1]), pathlib.Path(self.path("MARKERS"))
        synced_log, synced_marks = log.read_bytes(), marks.read_bytes()
        self.assertEqual(store.ask("put 1 1 20000"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        store.kill()
        marks.write_bytes(synced_marks)
        first = log.read_bytes().index(b"v" * 20000) // 4096 * 4096
        self.write(log, first, synced_log[first:first + 4096].ljust(4096, b"\0"))
        store = self.open()
        self.assertEqual(store.ask("count 0"), str(ROWS))
        self.assertEqual(store.ask("count 1"), "101")

    def test_garbage_in_marks(self):
        self.write(self.path("MARKERS"), 0, b"garbage!" * 1024)
        self.damaged("MARKERS is damaged in both copies")

    def test_one_damaged_copy_of_the_marks_is_harmless(self):
        for offset in (0, 4096):
            self.write(self.path("MARKERS"), offset, b"garbage")
            self.open().finish()

    def test_garbage_in_a_table_header(self):
        self.write(self.path(self.idle_table), 0, b"garbage!" * 512)
        self.damaged(self.unreadable)

    def test_truncated_table(self):
        os.truncate(self.path(self.written_table), 4096)
        store = self.open()
        self.assertEqual(store.ask("count 0"), "damaged")
        store.finish()

    def test_missing_written_table(self):
        self.check_missing(self.written_table)

    def check_lost(self):
        # Recovery drops what it cannot read: the marks must tell, each time.
        for _ in range(2):
            self.damaged(self.lost)

    def test_log_truncated_in_the_middle(self):
        log = self.logs()[-1]
        os.truncate(log, self.used_bytes(log) // 2)
        self.check_lost()

    def test_newest_log_deleted(self):
        os.unlink(self.logs()[-1])
        self.check_lost()

    def test_flipped_byte_in_the_newest_log(self):
        log = self.logs()[-1]
        self.flip(log, self.used_bytes(log) // 2)
        self.check_lost()

    def test_flipped_byte_in_an_earlier_log(self):
        log = self.logs()[-2]
        self.flip(log, self.used_bytes(log) // 2)
        self.check_lost()

    def test_earlier_log_deleted(self):
        self.assertGreater(len(self.logs()), 2)
        os.unlink(self.logs()[-2])
        self.check_lost()

    def test_directory_emptied_is_a_new_store(self):
        shutil.rmtree(self.directory)
        store = self.open()
        self.assertEqual(store.ask("count 0"), "0")
        store.finish()


class PowerLossBetweenLogFiles(FaultCase):
    """The power fails after the log has moved to a new file, and before either file is synced."""

    def setUp(self):
        super().setUp()
        store = self.open("checkpoint_interval_s=3600")
        self.assertEqual(store.ask("put 0 1 300"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        self.old_log, marks = self.files("WiredTigerLog.*")[-1], self.files("MARKERS")[0]
        self.synced_log, synced_marks = self.old_log.read_bytes(), marks.read_bytes()
        # These rows fill one and a half log files.
        self.assertEqual(store.ask("put 0 75 20000"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        store.kill()
        marks.write_bytes(synced_marks)
        self.new_log = self.files("WiredTigerLog.*")[-1]
        self.assertNotEqual(self.new_log, self.old_log)

    def test_the_first_block_of_the_new_file_is_lost(self):
        # The header of 128 bytes was synced when the file was prepared.
        content = self.new_log.read_bytes()
        self.new_log.write_bytes(content[:128].ljust(4096, b"\0") + content[4096:])
        rows = 1 + self.old_log.read_bytes().count(b"v" * 20000)
        self.assertLess(rows, 76)
        self.assertEqual(self.open().ask("count 0"), str(rows))

    def test_the_end_of_the_old_file_is_lost_and_recovery_is_interrupted(self):
        self.old_log.write_bytes(self.synced_log)
        self.inject("write", errno.EIO, "log.0.1.wt")
        self.untouched("passing", "failed to write", *self.defaults, fault=self.fault_file)
        self.assertEqual(self.open().ask("count 0"), "1")


if __name__ == "__main__":
    main()
