#!/usr/bin/env python3
"""Damage anywhere in a segment or commit log never turns into a wrong or missing value.

With COVEY_EVERY_CRASH_POINT set, every 2 KB of each file are damaged in turn."""

import os
import pathlib
import shutil
from collections.abc import Callable

from fault_case import FaultCase, Store, main
from tests.harness.sorted_runs import blocks_of

ROWS = 500
DELETED = 50
PLACES = 5


def flip_bit(path: pathlib.Path, offset: int) -> None:
    content = bytearray(path.read_bytes())
    content[offset] ^= 1
    path.write_bytes(content)


class DamagedSegments(FaultCase):
    """Two runs and a commit log. The newer run deletes rows of the older one."""

    defaults = ["shards=1"]

    def setUp(self) -> None:
        super().setUp()
        store = self.open("memtable_kb=64")
        self.assertEqual(store.ask("put 0 200 300"), "ok")
        self.wait_for(store, "segments", 1)
        self.assertEqual(store.ask(f"remove 0 1 {DELETED}"), "ok")
        self.assertEqual(store.ask("put 0 200 300"), "ok")
        self.wait_for(store, "segments", 2)
        store.finish()
        store = self.open()
        self.assertEqual(store.ask(f"put 0 {ROWS - 400} 300"), "ok")
        store.finish()
        self.segments = self.files("run.*")
        self.log = self.files("log.*")[0]
        self.intact = os.path.join(self.place, "intact")
        shutil.copytree(self.directory, self.intact)

    def notices_damage(self) -> bool:
        """Reads everything. Each response must be correct or an error."""
        store = Store(self.directory, *self.defaults)
        self.addCleanup(store.kill)
        if store.greeting != "opened":
            self.assertRegex(store.greeting or "", "^error: damage: ", store.lines)
            self.assertEqual(store.wait(), 1)
            return True
        expected = {f"get 0 {DELETED + 1} {ROWS}": "ok", "count 0": str(ROWS - DELETED)}
        expected |= {f"get 0 {row}": "not_found" for row in range(1, DELETED + 1)}
        for command, correct in expected.items():
            response = store.ask(command)
            if response is None:
                self.panics(store, "checksum|log.0")
                return True
            if "damaged" in response:
                store.kill()
                return True
            self.assertEqual(response, correct, command)
        store.kill()
        return False

    def check_everywhere(self, damage: Callable[[pathlib.Path, int], None]) -> None:
        for path in *self.segments, self.log:
            size = path.stat().st_size
            step = 2048 if os.environ.get("COVEY_EVERY_CRASH_POINT") else size // PLACES + 1
            noticed = 0
            for offset in range(10, size, step):
                with self.subTest(file=path.name, offset=offset):
                    damage(path, offset)
                    noticed += self.notices_damage()
                shutil.rmtree(self.directory)
                shutil.copytree(self.intact, self.directory)
            # Only padding and unused blocks may be damaged without effect.
            self.assertGreater(noticed, size // step // 2, path.name)

    def test_without_damage_every_response_is_correct(self) -> None:
        self.assertFalse(self.notices_damage())

    def test_a_flipped_bit(self) -> None:
        self.check_everywhere(flip_bit)

    def test_a_flipped_bit_in_a_root_page(self) -> None:
        # Two lists of blocks follow it.
        flip_bit(self.segments[0], self.segments[0].stat().st_size - 3 * 4096 + 50)
        store = self.open()
        self.assertIn("damaged", store.ask(f"get 0 {DELETED + 1}"))
        self.assertEqual(store.ask(f"get 0 {ROWS}"), "ok")

    def test_a_misplaced_block(self) -> None:
        blocks = blocks_of(self.segments[0])
        offset, _ = next(x for x in blocks if b"key00000130" in x[1])
        with self.segments[0].open("r+b") as file:
            file.seek(offset)
            file.write(blocks[0][1])
        store = self.open()
        self.assertEqual(store.ask("count 0"), "damaged")
        self.assertEqual(store.ask(f"get 0 {DELETED + 1} 100"), "ok")
        store.finish()
        self.assertIn(f"{self.segments[0].name} has a damaged block at offset {offset};",
                      "".join(store.lines))
        self.assertEqual(self.files("FAILING"), [])

    def test_a_panic_in_a_segment_costs_only_that_segment(self) -> None:
        # The leaf page gets an illegal type. This pattern of bits changes no CRC-32C.
        pattern = (0x105EC76F1 << 7).to_bytes(5, "little")
        content = bytearray(self.segments[0].read_bytes())
        leaf = next(x for x in range(4096, len(content), 4096) if content[x + 24] == 7)
        for i, bits in enumerate(pattern):
            content[leaf + 20 + i] ^= bits
        self.segments[0].write_bytes(content)
        self.panics(Store(self.directory, *self.defaults), self.segments[0].name)
        for _ in range(2):
            store = self.open()
            self.assertEqual(store.ask(f"get 0 {DELETED + 1}"), "damaged")
            self.assertEqual(store.ask(f"get 0 300 {ROWS}"), "ok")
            store.finish()

    def test_a_truncated_file(self) -> None:
        self.check_everywhere(os.truncate)

    def test_a_refused_store_keeps_its_other_files(self) -> None:
        self.segments[0].unlink()
        self.damaged(self.segments[0].name + " is missing", *self.defaults)
        self.assertEqual(self.files("run.*"), self.segments[1:])

    def test_a_segment_replaced_by_another(self) -> None:
        shutil.copyfile(self.segments[0], self.segments[1])
        self.assertTrue(self.notices_damage())

    def test_a_merge_does_not_drop_damaged_rows(self) -> None:
        flip_bit(self.segments[0], self.segments[0].stat().st_size // 2)
        store = self.open("memtable_kb=64")
        store.ask(f"put 0 {ROWS} 300")
        self.wait_for(store, "damaged_ranges", 1)
        store.finish()
        # Once the file is restored from a copy, nothing is missing.
        shutil.copy(os.path.join(self.intact, self.segments[0].name), self.directory)
        store = self.open()
        self.assertEqual(store.ask(f"get 0 {DELETED + 1} {ROWS}"), "ok")


if __name__ == "__main__":
    main()
