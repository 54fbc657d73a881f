"""A store in each older storage layout opens with all its data, and takes writes."""

import subprocess
import unittest

from tests.harness import released_layouts
from tests.harness.cluster import ProcessTest
from tests.harness.programs import START_SECONDS, wait_until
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

    def check_layout(self, layout: str) -> None:
        store = Store()
        self.own(store.cluster)
        archive = released_layouts.archive_of(layout)
        subprocess.run(["tar", "-xf", archive, "-C", store.cluster.home], check=True)
        store.start()
        self.check_contents(store)
        for keyspace in KEYSPACES:
            store.run(keyspace, [["SET", "added", keyspace]])
        for rest in "unconverted_shards", "unconverted_row_bytes":
            wait_until(lambda: not store.figure(rest), START_SECONDS, f"{rest} is 0")
        store.node.kill()
        store.start()
        self.check_contents(store)
        for keyspace in KEYSPACES:
            self.assertEqual(store.run(keyspace, [["GET", "added"]]), [keyspace.encode()])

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
