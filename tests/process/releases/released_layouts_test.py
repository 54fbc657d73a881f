"""A store in each older storage layout is migrated with all its data, and takes writes."""

import shutil
import subprocess
import unittest

from tests.harness import released_layouts
from tests.harness.cluster import ProcessTest
from tests.harness.programs import START_SECONDS, run_program
from tests.harness.released_layouts import FIELDS, KEYS, KEYSPACES, Store


class ReleasedLayoutsTest(ProcessTest):
    def check_contents(self, store: Store) -> None:
        expected = {key: x.encode() for key, x in released_layouts.final_values().items()}
        keys = [f"key {i}" for i in range(KEYS)]
        for keyspace in KEYSPACES:
            values = store.run(keyspace, [["GET", key] for key in keys])
            wrong = [key for key, value in zip(keys, values) if value != expected.get(key, "$-1")]
            self.assertEqual(wrong, [], keyspace)
            [listed] = store.run(keyspace, [["KEYS", "key *"]])
            self.assertEqual({x.decode() for x in listed}, set(expected), keyspace)
        numbers = [b"%d" % i for i in range(FIELDS)]
        replies = store.run(
            "rows", [["HMGET", "hash", *numbers], ["LRANGE", "list", 0, -1], ["SCARD", "set"]]
        )
        self.assertEqual(replies, [numbers, numbers, ":2"])

    def unpack(self, layout: str) -> Store:
        store = Store()
        self.own(store.cluster)
        archive = released_layouts.archive_of(layout)
        subprocess.run(["tar", "-xf", archive, "-C", store.cluster.home], check=True)
        return store

    def check_layout(self, layout: str) -> None:
        store = self.unpack(layout)
        layout_file = store.node.data / "LAYOUT"
        before = layout_file.read_text()
        found = self.done(run_program([*store.node.command(), "--verify"], seconds=START_SECONDS))
        self.assertRegex(found, rb"shard 0: 2\d{3} records, 0 damaged")
        self.assertEqual(layout_file.read_text(), before)
        store.start()
        self.check_contents(store)
        self.assertIn("covey store 3", layout_file.read_text())
        self.assertEqual([*store.node.data.glob("data.*"), *store.node.data.glob("rows.*")], [])
        for keyspace in KEYSPACES:
            store.run(keyspace, [["SET", "added", keyspace]])
        store.node.kill()
        store.start()
        self.assertEqual(store.node.log_text().count("rewrote the store"), 1)
        self.check_contents(store)
        for keyspace in KEYSPACES:
            self.assertEqual(store.run(keyspace, [["GET", "added"]]), [keyspace.encode()])

    def test_a_store_without_room_for_a_copy_stays_as_it_is(self) -> None:
        store = self.unpack("lsm-tables")
        before = store.node.file_digests()
        # An eighth of this reserve is enough to open a store.
        reserve = min(2 * shutil.disk_usage(store.node.data).free >> 20, 1 << 20)
        outcome = store.node.start_refused(**{"storage.min-free-mb": reserve})
        self.assertEqual(outcome.code, 1, outcome)
        self.assertRegex(outcome.err, "is unchanged: it needs .* MB of free disk space")
        self.assertEqual(store.node.file_digests(), before)

    def check_damage_loses_nothing(self, file: str, exit_code: int, message: str) -> Store:
        """Damages one value, and repairs it again after the node has failed to start twice."""
        store = self.unpack("rows-in-btree")
        path, layout = store.node.data / file, store.node.data / "LAYOUT"
        intact, before = path.read_bytes(), layout.read_text()
        value = released_layouts.first_value(1234).encode()
        self.assertIn(value, intact)
        path.write_bytes(intact.replace(value, value[::-1]))
        self.assertEqual(store.node.start_refused().code, exit_code)
        outcome = store.node.start_refused()
        self.assertEqual(outcome.code, 1, outcome)
        self.assertRegex(outcome.err, message)
        self.assertEqual(layout.read_text(), before)
        path.write_bytes(path.read_bytes().replace(value[::-1], value))
        return store

    def test_a_damaged_block_of_a_run_stops_the_rewrite(self) -> None:
        advice = "is unchanged: .*run coveyd 0.6.0 on this directory"
        store = self.check_damage_loses_nothing("run.0.1.wt", 1, advice)
        store.start()
        self.check_contents(store)

    def test_a_single_node_keeps_a_store_with_a_damaged_btree(self) -> None:
        store = self.check_damage_loses_nothing("rows.wt", 70, "found damage.*keep the directory")
        (store.node.data / "DAMAGED").unlink()
        store.start()
        self.check_contents(store)

    def test_migrate_finishes_a_swap_that_an_old_release_has_begun(self) -> None:
        store = self.unpack("lsm-tables")
        data = store.node.data
        # Without this file, the directory has no cluster version.
        (data / "MEMBER").unlink()
        shutil.copytree(data, data / "RESHARD", ignore=shutil.ignore_patterns("LOCK", "UPKEEP"))
        (data / "LAYOUT").write_text("covey store swap: removing\n")
        store.node.start("--migrate")
        store.cluster.wait_until_whole()
        store.node.terminate()
        store.start()
        self.check_contents(store)

    def test_lsm_tables(self) -> None:
        self.check_layout("lsm-tables")

    def test_linearizable_rows_in_a_btree(self) -> None:
        self.check_layout("rows-in-btree")

    def test_a_half_converted_shard(self) -> None:
        self.check_layout("half-converted-shard")

    def test_half_converted_linearizable_rows(self) -> None:
        self.check_layout("half-converted-rows")


if __name__ == "__main__":
    unittest.main()
