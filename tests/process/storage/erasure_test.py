"""Deleted data leaves every file of every node, on request and periodically."""

import json
import unittest

from tests.harness import sorted_runs
from tests.harness.cluster import wait_until
from tests.harness.redis_case import RedisCase
from tests.harness.sorted_runs import WAIT_SECONDS, find_in_files, run_all

KEYSPACES = {
    "default": {"policy": "linearizable"},
    "lww": {"policy": "lww", "read": "ALL", "write": "ALL"},
    "former": {"policy": "linearizable"},
    "former-lww": {"policy": "lww"},
}
DATABASES = {"redis.databases": json.dumps(list(KEYSPACES)), "redis.cluster": "false"}
SECRET = b"a secret that must leave the disks"


class ErasureTest(RedisCase):
    def files_with_secret(self, *nodes):
        return [f"{x.name}/{path.name}" for x in nodes for path, _ in find_in_files(x, SECRET)]

    def store_secrets(self, port):
        for database in range(len(KEYSPACES)):
            writes = [["SET", f"person:{i}", SECRET] for i in range(200)] + [["SET", "kept", "1"]]
            self.assertEqual(set(run_all(port, writes, database)), {"+OK"})
        run_all(port, (["HSET", "hash", i, SECRET] for i in range(500)))

    def delete_secrets(self, cluster, port):
        for database in 0, 1:
            run_all(port, (["DEL", f"person:{i}"] for i in range(100)), database)
            run_all(port, (["SET", f"person:{i}", "replaced"] for i in range(100, 200)), database)
        self.assertEqual(run_all(port, [["DEL", "hash"]]), [":1"])
        for name in "former", "former-lww":
            self.done(cluster.covey("keyspace", "empty", name, "--yes"))

    def test_compact_erases_all_files_and_says_where_copies_remain(self):
        cluster, ports = self.start_redis(3, KEYSPACES, **DATABASES | sorted_runs.SMALL_CACHE)
        self.store_secrets(ports["n1"])
        sorted_runs.store_cold_keys(ports["n1"])
        self.delete_secrets(cluster, ports["n1"])
        self.assertNotEqual(self.files_with_secret(*cluster), [])
        copy = cluster.home / f"{cluster['n2'].data.name}.lost-99999999999"
        copy.mkdir()
        text = self.done(cluster.covey("compact")).decode()
        self.assertEqual(self.files_with_secret(*cluster), [])
        for words in "n1: erased", "n3: erased", str(copy), "backups":
            self.assertIn(words, text)
        for database in 0, 1:
            self.assertEqual(run_all(ports["n2"], [["GET", "kept"]], database), [b"1"])
        self.refused(cluster.covey("compact", "n9"), 2, "no member 'n9'")

    def test_the_logs_are_erased_without_a_member_and_the_command_names_it(self):
        cluster, ports = self.start_redis(3, {"default": KEYSPACES["default"]})
        run_all(ports["n1"], [["SET", "kept", "1"]])
        cluster["n3"].terminate()
        self.assertEqual(run_all(ports["n1"], [["SET", "key", SECRET], ["DEL", "key"]])[1], ":1")
        outcome = cluster.covey("compact", "--json")
        self.assertEqual(outcome.code, 3, outcome.err)
        erased = {x["name"]: x["erased"] for x in json.loads(outcome.out)["nodes"]}
        self.assertEqual(erased, {"n1": True, "n2": True, "n3": False})
        self.assertEqual(self.files_with_secret(*cluster), [])
        cluster["n3"].start()
        self.done(cluster.covey("may-stop", "n1", "--wait-s", 50, via="n2"))
        cluster["n1"].terminate()
        self.assertEqual(run_all(ports["n3"], [["GET", "kept"], ["GET", "key"]]), [b"1", "$-1"])

    def test_a_node_erases_by_itself_within_its_interval(self):
        settings = DATABASES | {"storage.erase-interval-s": 8}
        cluster, ports = self.start_redis(1, KEYSPACES, **settings)
        copy = cluster.home / f"{cluster['n1'].data.name}.lost-5"
        copy.mkdir()
        self.store_secrets(ports["n1"])
        wait_until(lambda: self.files_with_secret(*cluster), WAIT_SECONDS, "the data is stored")
        self.delete_secrets(cluster, ports["n1"])
        wait_until(lambda: not self.files_with_secret(*cluster), WAIT_SECONDS, "it is erased")
        self.assertEqual(cluster.statistic("n1", "engine.erase_interval_s"), 8)
        # However old it is, it may have the only copy of a write.
        self.done(cluster.covey("compact"))
        self.assertTrue(copy.exists())
        self.assertIn(f"old data directory {copy}", self.done(cluster.covey("status")).decode())
        self.assertIn(f"old data directory {copy}", cluster["n1"].log_text())


if __name__ == "__main__":
    unittest.main()
