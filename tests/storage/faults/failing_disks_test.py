#!/usr/bin/env python3
"""Disks that fail: the store ends at once, or says what it could not read."""

import errno
import os

from fault_case import ROWS, FaultCase, main


class FailingDisks(FaultCase):
    defaults = ["memtable_kb=3072"]
    # Has the first rows of shard 0.
    table = "run.0.1.wt"
    # Read at every start.
    small_table = "log.0.1.wt"

    def faulty(self, *options):
        return self.open(*options, fault=self.fault_file)

    def store_rows(self):
        store = self.open()
        self.assertEqual(store.ask(f"put 0 {ROWS} 1000"), "ok")
        self.settle(store)
        store.finish()

    def settle(self, store):
        self.wait_for(store, "segments")

    def test_a_failed_sync_of_the_log_ends_the_process(self):
        store = self.faulty()
        # Before the put: WiredTiger's own threads may sync the log at any time.
        self.inject("sync", errno.EIO, "WiredTigerLog")
        if store.ask("put 0 10 100") is not None:
            self.assertIsNone(store.ask("flush"))
        self.panics(store, "Input/output error")

    def test_a_checkpoint_is_not_published_before_the_log_is_synced(self):
        """A checkpoint may include commits whose log records are not yet synced."""
        store = self.faulty("checkpoint_interval_s=3600", "log_file_mb=8")
        self.assertEqual(store.ask("put 0 10 100"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        [turtle] = self.files("WiredTiger.turtle")
        last_checkpoint = turtle.read_bytes()
        self.inject("sync", errno.EIO, "WiredTigerLog")
        self.assertIsNone(store.ask("checkpoint"))
        self.panics(store, "Input/output error")
        self.assertEqual(turtle.read_bytes(), last_checkpoint)
        self.assertEqual(self.open().ask("count 0"), "10")

    def test_a_failed_write_of_the_log_ends_the_process(self):
        for code in (errno.EIO, errno.ENOSPC):
            store = self.faulty()
            self.inject("write", code, "WiredTigerLog")
            answer = store.ask("put 0 10 100")
            if answer is not None:
                self.assertIsNone(store.ask("flush"))
            self.panics(store, "Input/output error|No space left")
            self.clear()

    def test_a_failed_sync_of_the_marks_is_reported_and_survived(self):
        store = self.faulty()
        self.inject("sync", errno.EIO, "MARKERS")
        self.assertEqual(store.ask("put 0 10 100"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        self.clear()
        self.assertEqual(store.ask("flush"), "flushed")
        store.finish()
        self.assertIn("MARKERS cannot be written", "".join(store.lines))
        self.assertIn("MARKERS", self.files("FAILING")[0].read_text())
        self.open().finish()

    def test_an_unreadable_page_is_a_failure_and_not_an_absent_key(self):
        self.store_rows()
        store = self.faulty()
        self.inject("read", errno.EIO, self.table)
        self.assertEqual(store.ask(f"get 0 {ROWS // 2}"), "failed")
        # Nor may a transaction that could not read be committed.
        self.assertEqual(store.ask(f"copy 0 {ROWS // 2}"), "failed")
        self.assertEqual(store.ask("count 0"), "failed")
        self.clear()
        self.assertEqual(store.ask(f"copy 0 {ROWS // 2}"), "ok")
        self.assertEqual(store.ask(f"get 0 {ROWS // 2}"), "ok")
        store.finish()

    def test_only_errors_of_the_disk_are_recorded(self) -> None:
        self.store_rows()
        store = self.faulty()
        for code in errno.ENOMEM, errno.EACCES, errno.EIO:
            self.assertEqual(self.files("FAILING"), [])
            self.inject("read", code, self.table)
            self.assertEqual(store.ask("count 0"), "failed")
        self.assertIn(f"{self.table}: handle-read: pread", self.files("FAILING")[0].read_text())

    def test_a_file_that_is_deleted_while_it_is_open_is_recorded(self) -> None:
        self.open()
        self.files(self.small_table)[0].unlink()
        self.wait_until(lambda: self.files("FAILING"), "the file is missed")
        self.assertIn(f"{self.small_table} is missing", self.files("FAILING")[0].read_text())

    def test_a_disk_that_fails_while_it_is_opened_proves_no_damage(self):
        store = self.open()
        self.assertEqual(store.ask("put 0 10 100"), "ok")
        store.finish()
        for code in (errno.EIO, errno.ENOMEM):
            for name in ("WiredTiger.wt", self.small_table, "WiredTigerLog"):
                with self.subTest(code=code, name=name):
                    self.inject("read", code, name)
                    self.untouched("passing", os.strerror(code), fault=self.fault_file)
                    self.clear()
        store = self.open()
        self.assertEqual(store.ask("count 0"), "10")
        store.finish()

    def damage_all_pages(self):
        self.store_rows()
        with open(os.path.join(self.directory, self.table), "r+b") as table:
            size = table.seek(0, os.SEEK_END)
            for offset in range(8192, size, 4096):
                table.seek(offset + 100)
                table.write(b"garbage")

    def test_a_damaged_page(self):
        self.damage_all_pages()
        store = self.open()
        self.assertEqual(store.ask("count 0"), "damaged")
        store.finish()

    def test_an_unreadable_table_at_the_start_proves_no_damage(self):
        self.store_rows()
        for call in "read", "open":
            with self.subTest(call=call):
                self.inject(call, errno.EIO, self.table)
                self.untouched("passing", os.strerror(errno.EIO), fault=self.fault_file)
        store = self.open()
        self.assertEqual(store.ask("count 0"), str(ROWS))
        store.finish()


if __name__ == "__main__":
    main()
