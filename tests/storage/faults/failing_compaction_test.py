#!/usr/bin/env python3
"""I/O errors during flushes and merges: compaction pauses, nothing is lost, and it resumes.

With COVEY_EVERY_CRASH_POINT set, each write of a segment fails in turn."""

import errno
import os
import pathlib
import shutil
from unittest import mock

from fault_case import FaultCase, Store, main

# These rows fill one memtable, so four batches start a merge.
BATCH = 10
ROW_BYTES = 4000


class FailingCompaction(FaultCase):
    defaults = ["shards=1", "memtable_kb=38"]

    def faulty(self) -> Store:
        return self.open(fault=self.fault_file)

    def write_batch(self, store: Store) -> None:
        self.assertEqual(store.ask(f"put 0 {BATCH} {ROW_BYTES}"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")

    def write_runs(self, store: Store, count: int) -> None:
        for run in range(1, count + 1):
            self.write_batch(store)
            self.wait_for(store, "memtable_flushes", run)

    def check_rows(self, store: Store, rows: int) -> None:
        self.assertEqual(store.ask("count 0"), str(rows))
        self.assertEqual(store.ask(f"get 0 1 {rows}"), "ok")

    def check_resumes(self, store: Store, statistic: str, rows: int) -> None:
        self.clear()
        self.wait_for(store, statistic)
        self.wait_until(
            lambda: len(self.files("run.*")) == store.figure("segments"),
            "unfinished segments are removed",
        )
        self.check_rows(store, rows)
        store.kill()
        reopened = self.open()
        self.check_rows(reopened, rows)
        reopened.kill()

    def alarms(self, store: Store) -> list[str]:
        return [line for line in store.lines if line.startswith("alarm") and "is paused" in line]

    def test_a_flush_pauses_and_resumes(self) -> None:
        faults = [
            ("create", errno.ENOSPC, "free some disk space"),
            ("write", errno.EIO, "check the disk"),
        ]
        for call, code, advice in faults:
            with self.subTest(call=call, code=code):
                shutil.rmtree(self.directory, ignore_errors=True)
                store = self.faulty()
                self.inject(call, code, "/run.0.")
                self.write_batch(store)
                self.wait_for(store, "compaction_failures")
                self.write_batch(store)
                self.check_rows(store, 2 * BATCH)
                self.assertEqual(store.figure("memtable_flushes"), 0)
                self.check_resumes(store, "memtable_flushes", 2 * BATCH)
                self.assertEqual(len(self.alarms(store)), 1, store.lines)
                self.assertIn(advice, self.alarms(store)[0])

    def test_the_disk_fills_up_in_the_middle_of_a_segment(self) -> None:
        os.mkdir(self.directory)
        if not self.mount("-t", "tmpfs", "-o", "size=40m", "tmpfs", self.directory):
            self.skipTest("only the injected full disk is tested")
        # Nothing but the segment may need space.
        with mock.patch.dict(os.environ, WIREDTIGER_CONFIG="log=(prealloc=false)"):
            options = "memtable_kb=2048", "log_file_mb=8", "checkpoint_interval_s=3600"
            store = self.open(*options, fault=self.fault_file)
        self.inject("create", errno.ENOSPC, "/run.0.")
        self.assertEqual(store.ask("put 0 2000 1000"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        self.wait_for(store, "compaction_failures")
        ballast = pathlib.Path(self.directory, "ballast")
        ballast.write_bytes(bytes(shutil.disk_usage(self.directory).free - (1 << 20)))
        # As if another process took the space after the flush had checked it.
        self.inject("space", 100, self.directory)
        self.wait_until(lambda: any("failed to write" in x for x in store.lines), "a write fails")
        self.wait_for(store, "compaction_failures", store.figure("compaction_failures") + 1)
        self.check_rows(store, 2000)
        ballast.unlink()
        self.check_resumes(store, "memtable_flushes", 2000)

    def test_writes_fail_once_the_memtables_are_full(self) -> None:
        store = self.faulty()
        self.inject("write", errno.ENOSPC, "/run.0.")
        self.assertEqual(store.ask(f"put 0 {10 * BATCH} {ROW_BYTES}"), "disk_full")
        self.assertEqual(store.ask("flush"), "flushed")
        rows = int(store.ask("count 0"))
        self.assertLess(rows, 4 * BATCH)
        self.check_resumes(store, "memtable_flushes", rows)

    def test_the_next_commit_log_cannot_be_created(self) -> None:
        self.inject("create", errno.ENOSPC, "/log.0.2.")
        store = self.faulty()
        self.wait_for(store, "compaction_failures")
        self.write_batch(store)
        self.check_resumes(store, "memtable_flushes", BATCH)

    def test_a_merge_pauses_and_resumes(self) -> None:
        # Segments 1 to 4 are its inputs, and it fails in its second step.
        for code in errno.ENOSPC, errno.EIO:
            with self.subTest(code=code):
                shutil.rmtree(self.directory, ignore_errors=True)
                store = self.faulty()
                self.inject("write", code, "/run.0.6.", spared=3, failing=1)
                self.write_runs(store, 4)
                self.wait_for(store, "compaction_failures")
                self.check_rows(store, 4 * BATCH)
                self.check_resumes(store, "merges", 4 * BATCH)

    def test_a_merge_does_not_skip_rows_that_it_cannot_read(self) -> None:
        store = self.faulty()
        self.write_runs(store, 3)
        self.inject("read", errno.EIO, "/run.0.2.", spared=3)
        self.write_batch(store)
        self.wait_for(store, "compaction_failures")
        self.assertEqual(store.figure("merges"), 0)
        self.check_resumes(store, "merges", 4 * BATCH)

    def fail_one_flush(self, call: str, spared: int, failing: int = 1) -> bool:
        """Whether the process survives. WiredTiger gives up if it cannot finish a file."""
        shutil.rmtree(self.directory, ignore_errors=True)
        store = self.faulty()
        self.assertEqual(store.ask(f"put 0 {BATCH - 5} {ROW_BYTES}"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        self.inject(call, errno.EIO, "/run.0.", spared, failing)
        store.ask(f"put 0 5 {ROW_BYTES}")
        self.wait_until(lambda: store.ask("figure memtable_flushes") != "0", "the flush ends")
        if not store.ended:
            self.check_resumes(store, "memtable_flushes", BATCH)
            return True
        self.panics(store, "Input/output error")
        self.clear()
        store = self.open()
        self.assertEqual(store.ask(f"get 0 1 {BATCH - 5}"), "ok")
        store.kill()
        return False

    def test_a_failed_sync_of_a_segment_ends_the_process(self) -> None:
        self.assertFalse(self.fail_one_flush("sync", 1))

    def test_a_disk_that_stops_writing_within_a_segment_ends_the_process(self) -> None:
        self.assertFalse(self.fail_one_flush("write", 3, failing=1000))

    def test_each_write_of_a_segment_fails(self) -> None:
        if not os.environ.get("COVEY_EVERY_CRASH_POINT"):
            self.skipTest("runs in a manual run with COVEY_EVERY_CRASH_POINT=1")
        survived = [self.fail_one_flush("write", spared) for spared in range(20)]
        # The last two writes of a file record its free blocks.
        self.assertEqual(survived.count(False), 2, survived)


if __name__ == "__main__":
    main()
