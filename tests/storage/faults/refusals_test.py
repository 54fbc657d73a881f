#!/usr/bin/env python3
"""Directories that the store must not open: it refuses with one line."""

import os
import resource

from fault_case import FaultCase, Store, main

NOBODY = 65534


class Refusals(FaultCase):
    defaults = ["memtable_kb=1024"]

    def test_a_second_process_is_told_who_has_the_directory(self):
        store = self.open()
        self.untouched("mend", f"in use by process {store.process.pid}")
        self.assertEqual(store.ask("put 0 1 10"), "ok")
        store.finish()
        self.open().finish()

    def test_what_was_fixed_at_creation_is_named(self):
        self.open().finish()
        self.untouched("mend", "storage.shards is 4, but .* created with 2", "shards=4")
        self.untouched("mend", "storage.compression is snappy", "compression=snappy")
        self.untouched("mend", "it belongs to member", "member=9")
        self.open().finish()

    def test_a_file_in_the_place_of_the_directory(self):
        with open(self.directory, "w") as out:
            out.write("x")
        self.untouched("mend", "is not a directory")

    def test_a_directory_of_another_user(self):
        if os.geteuid() != 0:
            self.skipTest("only root can become another user")
        os.chmod(self.place, 0o755)
        self.open().finish()
        self.untouched("mend", "Permission denied", user=NOBODY)
        # The directory itself may be given away and its files forgotten.
        os.chown(self.directory, NOBODY, NOBODY)
        self.untouched("mend", "Permission denied", user=NOBODY)
        for name in ("LOCK", "LAYOUT", "MARKERS"):
            os.chown(os.path.join(self.directory, name), NOBODY, NOBODY)
        self.untouched("mend", "Permission denied.*the owner of", user=NOBODY)
        self.open().finish()

    def test_a_read_only_file_system(self):
        self.open().finish()
        if not (self.mount("--bind", self.directory, self.directory)
                and self.mount("-o", "remount,bind,ro", self.directory)):
            self.skipTest("no read-only mount")
        self.untouched("mend", "Read-only file system")

    def test_limits_of_the_process(self):
        store = self.open()
        self.assertEqual(store.ask("put 0 4000 1000"), "ok")
        self.assertEqual(store.ask("flush"), "flushed")
        store.kill()
        # Whatever comes first when there are so few.
        for files in range(4, 16):
            store = Store(self.directory, limits={resource.RLIMIT_NOFILE: files})
            if store.greeting == "opened":
                store.kill()
            elif store.greeting is None:
                # One of WiredTiger's own threads met the limit first, and panicked.
                self.assertEqual(store.wait(), 70, store.lines)
                self.assertIn("Too many open files", "\n".join(store.lines))
            else:
                self.assertRegex(store.greeting, "^error: mend: .*ulimit -n")
                self.assertEqual(store.wait(), 1)
        store = self.open()
        self.assertEqual(store.ask("count 0"), "4000")
        store.finish()


if __name__ == "__main__":
    main()
