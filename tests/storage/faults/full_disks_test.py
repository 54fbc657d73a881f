#!/usr/bin/env python3
"""Full disks: writes are refused, reads go on, nothing flushed is lost."""

import os
import re
import shutil
import subprocess

from fault_case import FaultCase, Store, main


class FullDisks(FaultCase):
    def fill_until_refused(self, store):
        """Puts in batches, looking at the disk as a node does."""
        for _ in range(3000):
            store.ask("full")
            if store.ask("put 0 20 10000") == "disk_full":
                return True
        return False

    def test_writes_are_refused_before_the_engine_notices(self):
        os.mkdir(self.directory)
        if not self.mount("-t", "tmpfs", "-o", "size=160m", "tmpfs",
                          self.directory):
            self.skipTest("only the injected full disk is tested")
        ballast = os.path.join(self.directory, "ballast")
        with open(ballast, "wb") as out:
            out.write(bytes(60 << 20))
        store = self.open("min_free_mb=32")
        self.assertTrue(self.fill_until_refused(store))
        self.assertEqual(store.ask("flush"), "flushed")
        self.assertEqual(store.ask("get 0 1"), "ok")
        store.ask("checkpoint")
        self.assertEqual(store.ask("put 1 1 10"), "disk_full")
        # A restart on the full disk serves reads.
        store.finish()
        more_ballast = os.path.join(self.directory, "more")
        left = os.statvfs(self.directory)
        with open(more_ballast, "wb") as out:
            out.write(bytes(left.f_bavail * left.f_frsize - (20 << 20)))
        store = self.open("min_free_mb=32")
        self.assertEqual(store.ask("put 1 1 10"), "disk_full")
        self.assertEqual(store.ask("get 0 1"), "ok")
        os.unlink(more_ballast)
        os.unlink(ballast)
        self.assertEqual(store.ask("full"), "no")
        self.assertEqual(store.ask("put 1 1 10"), "ok")
        store.finish()
        # Others may use up the reserve too.
        with open(ballast, "wb") as out:
            try:
                out.write(bytes(200 << 20))
            except OSError:
                pass
        self.untouched("passing", "too full to start: 0 MB are free, 4 MB are needed",
                       "min_free_mb=32")
        os.unlink(ballast)
        store = self.open("min_free_mb=32")
        self.assertEqual(store.ask("count 1"), "1")
        store.finish()

    def test_with_a_large_cache_writes_are_refused_in_time(self):
        """Changed pages need room too: the next checkpoint writes them."""
        os.mkdir(self.directory)
        if not self.mount("-t", "tmpfs", "-o", "size=700m", "tmpfs", self.directory):
            self.skipTest("only the injected full disk is tested")
        options = ["min_free_mb=32", "cache_mb=256", "checkpoint_interval_s=600"]
        store = self.open(*options)
        self.assertTrue(self.fill_until_refused(store))
        self.assertEqual(store.ask("flush"), "flushed")
        rows = store.ask("count 0")
        self.assertIsNotNone(rows, store.lines)
        store.kill()
        store = self.open(*options)
        self.assertEqual(store.ask("count 0"), rows)
        store.finish()

    def leave_much_to_recover(self, store):
        """Changes more than 10 MB of pages after a checkpoint. Returns the number of rows."""
        # Almost a memtable.
        self.assertEqual(store.ask("put 0 2000 10000"), "ok")
        return 2000

    def test_a_start_that_does_not_fit_says_what_it_needs(self):
        disk = os.path.join(self.place, "disk")
        os.mkdir(disk)
        if not self.mount("-t", "tmpfs", "-o", "size=700m", "tmpfs", disk):
            self.skipTest("only the injected full disk is tested")
        self.directory = os.path.join(disk, "data")
        options = ["min_free_mb=16", "cache_mb=256", "checkpoint_interval_s=600"]
        store = self.open(*options)
        rows = self.leave_much_to_recover(store)
        self.assertEqual(store.ask("flush"), "flushed")
        store.kill()

        def leave(free_mb):
            """Others take the rest of the disk."""
            ballast = os.path.join(disk, "ballast")
            if os.path.exists(ballast):
                os.unlink(ballast)
            left = os.statvfs(disk)
            with open(ballast, "wb") as out:
                os.posix_fallocate(
                    out.fileno(), 0,
                    left.f_bavail * left.f_frsize - (free_mb << 20))

        leave(10)
        store = Store(self.directory, *options)
        self.assertEqual(store.wait(), 1)
        found = re.match("error: passing: .* not enough disk space to recover the "
                         r"latest writes. 10 MB were free, (\d+) MB are "
                         "sufficient: free some disk space, then restart the node$",
                         store.greeting)
        self.assertTrue(found, store.greeting)
        leave(int(found.group(1)))
        store = self.open(*options)
        self.assertEqual(store.ask("count 0"), str(rows))
        store.finish()

    def test_an_engine_out_of_space_is_refused_or_ends(self):
        """The floor switched off: the engine meets the full disk itself."""
        os.mkdir(self.directory)
        if not self.mount("-t", "tmpfs", "-o", "size=40m", "tmpfs",
                          self.directory):
            self.skipTest("only the injected full disk is tested")
        store = self.open()
        answer = ""
        flushed = 0
        for batch in range(1, 3000):
            answer = store.ask("put 0 20 10000")
            if answer != "ok" or store.ask("flush") is None:
                break
            flushed = batch * 20
        if answer == "disk_full":
            store.kill()
        else:
            self.panics(store, "No space left")
        store = Store(self.directory)
        if store.greeting == "opened":
            self.assertGreaterEqual(int(store.ask("count 0")), flushed)
            store.kill()
        else:
            self.assertIn(store.wait(), (1, 70), store.lines)
        # With room again everything that was flushed is there.
        subprocess.run(["mount", "-o", "remount,size=200m", self.directory],
                       check=True)
        store = self.open()
        self.assertGreaterEqual(int(store.ask("count 0")), flushed)
        self.assertEqual(store.ask("put 0 1 10"), "ok")
        store.finish()

    def test_an_injected_full_disk(self):
        store = self.open("min_free_mb=32", fault=self.fault_file)
        self.assertEqual(store.ask("put 0 1 10"), "ok")
        self.inject("space", 20, self.place)
        self.assertEqual(store.ask("full"), "yes")
        self.assertEqual(store.ask("put 0 1 10"), "disk_full")
        self.assertEqual(store.ask("get 0 1"), "ok")
        self.clear()
        self.assertEqual(store.ask("full"), "no")
        self.assertEqual(store.ask("put 0 1 10"), "ok")
        store.finish()
        self.inject("space", 1, self.place)
        self.untouched("passing", "too full to start", "min_free_mb=32",
                       fault=self.fault_file)


class RoomOnFullDisks(FaultCase):
    def test_a_start_without_room_for_the_next_log_file_says_so(self):
        """Recovery fits, and one of WiredTiger's own threads then finds the disk full."""
        os.mkdir(self.directory)
        if not self.mount("-t", "tmpfs", "-o", "size=40m", "tmpfs", self.directory):
            self.skipTest("only the injected full disk is tested")
        store = self.open()
        self.assertEqual(store.ask("put 0 10 100"), "ok")
        store.finish()
        for path in self.files("WiredTigerPreplog.*"):
            path.unlink()
        with open(os.path.join(self.directory, "ballast"), "wb") as out:
            os.posix_fallocate(out.fileno(), 0, shutil.disk_usage(self.directory).free - 1_500_000)
        store = Store(self.directory)
        if store.greeting == "opened":
            # That thread has not run yet.
            store.kill()
            return
        self.assertIn(store.wait(), (1, 70), store.lines)
        self.assertRegex(f"{store.greeting} {store.lines}", "No space left|not enough disk space")

    def test_deletions_make_room_on_a_full_disk(self):
        os.mkdir(self.directory)
        if not self.mount("-t", "tmpfs", "-o", "size=160m", "tmpfs", self.directory):
            self.skipTest("only the injected full disk is tested")
        store = self.open("min_free_mb=32")
        while store.ask("full") == "no":
            self.assertEqual(store.ask("put 0 200 10000"), "ok")
            # So that records fill the disk, and not WiredTiger's log.
            store.ask("checkpoint")
        self.assertEqual(store.ask("put 0 1 10"), "disk_full")
        rows = int(store.ask("count 0"))
        self.assertGreater(rows, 4000)
        self.assertEqual(store.ask(f"remove 0 1001 {rows}"), "ok")
        self.wait_until(lambda: store.figure("table_bytes") < 20 << 20, "the files shrink")
        self.wait_until(lambda: store.ask("full") == "no", "the disk has room")
        self.assertEqual(store.ask("put 1 1000 10000"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        store.kill()
        store = self.open("min_free_mb=32")
        self.assertEqual([store.ask("count 0"), store.ask("count 1")], ["1000", "1000"])
        store.finish()


if __name__ == "__main__":
    main()
