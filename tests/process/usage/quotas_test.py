"""Usage and quotas of keyspaces, through every port."""

import json
import struct
import time
import unittest
import uuid
from typing import Any

from tests.harness import dynamodb, memcached
from tests.harness.cluster import PORT_POOL, Certificates, Cluster, ProcessTest, wait_until
from tests.harness.programs import COVEY, REJECTED, run_program
from tests.harness.quota_case import DATABASES, KEYS, OOM, STORED, VALUE, WAIT_SECONDS, QuotaCase
from tests.harness.resp import Connection as RedisConnection


class SizeTest(QuotaCase):
    def fill_items_and_table(self) -> tuple[Any, Any]:
        items = self.closing(memcached.Connection(memcached.port_of(self.cluster["n2"])))
        memcached.wait_until_writable(items)
        for key in KEYS:
            # This keyspace has had its quota from the start.
            if items.set(key, VALUE) != "STORED":
                break
        tables = self.closing(dynamodb.Connection(dynamodb.port_of(self.cluster["n2"])))
        tables.call(
            "CreateTable", TableName="things", BillingMode="PAY_PER_REQUEST",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
        wait_until(lambda: tables.send(self.put_item("key:0")).status == 200, WAIT_SECONDS, "table")
        for key in KEYS:
            self.assertEqual(tables.send(self.put_item(key)).status, 200)
        return items, tables

    def put_item(self, key: str) -> bytes:
        item = {"id": {"S": key}, "value": {"S": VALUE}}
        return dynamodb.request("PutItem", {"TableName": "things", "Item": item})

    def check_full_database(self, name: str, redis: Any) -> None:
        for line in ["SET", "new", "1"], ["INCR", "new"], ["HSET", "hash", "new", "1"]:
            self.assertRegex(redis.run(line), f"^{OOM}", name)
        self.refused(self.cluster.covey("--keyspace", name, "put", "new", "1", via="n3"),
                     REJECTED, "size quota")
        self.assertEqual(redis.run(["GET", "new"]), "$-1")
        self.assertEqual(redis.run(["GET", "key:0"]), VALUE.encode())
        self.assertEqual(redis.run(["EXPIRE", "key:0", "900"]), ":1")
        self.assertEqual(redis.run(["HDEL", "hash", "a"]), ":1")
        labels = f'keyspace="{name}",quota="size"'
        wait_until(lambda: self.metric("quota_rejections_total", labels, "n2", "n3") >= 4,
                   WAIT_SECONDS, "the refusals are counted")
        self.assertEqual(self.metric("quota_bytes", f'keyspace="{name}"', "n3"), 1 << 20)
        self.assertAlmostEqual(
            self.metric("bytes", f'keyspace="{name}"', "n3") / len(VALUE), len(KEYS), delta=1)

    def test_a_full_keyspace_refuses_only_new_data_until_some_is_deleted(self) -> None:
        self.start()
        redis = {name: self.redis(name) for name in DATABASES}
        for connection in redis.values():
            for key in KEYS:
                self.assertEqual(connection.run(["SET", key, VALUE]), "+OK")
            self.assertEqual(connection.run(["HSET", "hash", "a", "1", "b", "2"]), ":2")
        items, tables = self.fill_items_and_table()
        exact = {"keys": len(KEYS) + 1, "complete": True, "estimated": False, "over_quota": False}
        self.wait_for_usage("n1 n2 n3", **{name: exact for name in DATABASES})
        for name in *STORED, "dynamodb":
            self.alter(name, "--max-mb", 1)
        self.refused(self.cluster.covey("keyspace", "alter", "cache", "--max-mb", 1),
                     REJECTED, "cache-mb")

        # The first member collects the counts, and its own must stop counting.
        self.cluster["n1"].kill()
        limited = *STORED, "dynamodb", "items"
        self.wait_for_usage("n2 n3", **{name: {"over_quota": True} for name in limited})
        self.assertRegex(self.done(self.cluster.covey("keyspace", "list", via="n2")).decode(),
                         r"(?s)\nlww [^\n]* 31 +1.4 MB +\d+\n.*lww has a quota of 1 MB; it is full")
        for name in STORED:
            self.check_full_database(name, self.redis(name))
        script = "return redis.call('set', KEYS[1], 1)"
        self.assertIn("size quota", redis["linearizable"].run(["EVAL", script, "1", "new"]))
        self.assertEqual(redis["other"].run(["SET", "new", VALUE]), "+OK")
        memcached.wait_until_writable(items)
        self.assertEqual(items.set("new", "1"), "SERVER_ERROR out of memory storing object")
        binary = self.closing(memcached.Connection(memcached.port_of(self.cluster["n3"])))
        stored = binary.binary(memcached.packet(0x01, b"new", b"1", struct.pack(">II", 0, 0)))
        self.assertEqual([x.status for x in stored], [0x82])
        self.assertEqual(items.get("key:0"), VALUE)
        dynamodb.wait_until_serving(self.cluster["n2"])
        refusal = tables.send(self.put_item("new"))
        self.assertEqual((refusal.status, refusal.error()),
                         (400, "ItemCollectionSizeLimitExceededException"))

        keys = [{"id": {"S": key}} for key in KEYS]
        tables.call("BatchWriteItem",
                    RequestItems={"things": [{"DeleteRequest": {"Key": keys[10]}}]})
        tables.call("TransactWriteItems", ClientRequestToken="once", TransactItems=[
            {"Delete": {"TableName": "things", "Key": key}} for key in keys[11:13]])
        for name in STORED:
            self.done(self.cluster.covey("--keyspace", name, "delete", KEYS[-1], via="n3"))
        for key in KEYS[10:-1]:
            for name in STORED:
                self.assertEqual(redis[name].run(["DEL", key]), ":1")
            self.assertIn(items.text(f"delete {key}"), ("DELETED", "NOT_FOUND"))
            tables.call("DeleteItem", TableName="things", Key={"id": {"S": key}})
        self.wait_for_usage("n2 n3", **{name: {"over_quota": False} for name in limited})
        self.wait_for_usage("n2", **{name: {"keys": 11} for name in STORED})
        for name in STORED:
            self.assertEqual(redis[name].run(["SET", "new", "1"]), "+OK")
        self.assertEqual(items.set("new", "1"), "STORED")
        self.assertEqual(tables.send(self.put_item("new")).status, 200)

        backups = self.cluster.home / "backups"
        self.done(self.cluster.covey("--keyspace", "linearizable", "backup", backups, via="n2"))
        restored = self.cluster.covey("restore", backups, "--as", "copy", via="n2")
        self.done(restored)
        self.assertIn("covey keyspace alter copy --max-mb 1 --max-rate 0", restored.err)
        for name in STORED:
            self.assertEqual(redis[name].run(["FLUSHDB"]), "+OK")
        self.wait_for_usage("n2", **{name: {"keys": 0, "bytes": 0} for name in STORED})


class RecoveryTest(QuotaCase):
    def test_expiry_alone_frees_a_keyspace(self) -> None:
        self.start()
        for name in "lww", "mergeable":
            redis = self.redis(name)
            for key in KEYS:
                self.assertEqual(redis.run(["SET", key, VALUE]), "+OK")
            self.alter(name, "--max-mb", 1)
        self.wait_for_usage("n2", lww={"over_quota": True}, mergeable={"over_quota": True})
        for name in "lww", "mergeable":
            redis = self.redis(name)
            for key in KEYS:
                self.assertEqual(redis.run(["EXPIRE", key, "2"]), ":1")
        self.wait_for_usage("n2", lww={"keys": 0}, mergeable={"keys": 0})

    def test_a_full_keyspace_splits_and_can_be_trimmed_and_drained(self) -> None:
        self.start()
        redis = self.redis("linearizable")
        for key in KEYS:
            self.assertEqual(redis.run(["SET", key, VALUE]), "+OK")
        members = [str(i) for i in range(3000) for _ in range(2)]
        self.assertEqual(redis.run(["ZADD", "scores", *members]), ":3000")
        self.assertEqual(redis.run(["XADD", "jobs", "1-1", "job", "1"]), b"1-1")
        self.assertEqual(redis.run(["XGROUP", "CREATE", "jobs", "workers", "0"]), "+OK")
        self.alter("linearizable", "--max-mb", 1, "--splits", "manual")
        full = {"keys": len(KEYS) + 2, "over_quota": True, "complete": True}
        self.wait_for_usage("n1 n2 n3", linearizable=full)
        self.done(self.cluster.covey("keyspace", "split", "linearizable"))
        self.assertEqual(redis.run(["ZREMRANGEBYSCORE", "scores", "0", "1999"]), ":2000")
        self.assertEqual(redis.run("XREADGROUP GROUP workers new STREAMS jobs >".split()),
                         [[b"jobs", [[b"1-1", [b"job", b"1"]]]]])
        for line in ["MULTI"], ["XACK", "jobs", "workers", "1-1"], ["XTRIM", "jobs", "MAXLEN", "0"]:
            redis.run(line)
        self.assertEqual(redis.run(["EXEC"]), [":1", ":1"])
        script = "return redis.call('del', KEYS[1])"
        self.assertEqual(redis.run(["EVAL", script, "1", "scores"]), ":1")
        self.wait_for_usage("n1 n2 n3", linearizable=full | {"keys": len(KEYS) + 1})
        wait_until(lambda: abs(self.metric("bytes", 'keyspace="linearizable"', "n2") / len(VALUE)
                               - len(KEYS)) < 1, WAIT_SECONDS, "only the strings count")


class BoundsTest(QuotaCase):
    """One node, whose `default` keyspace has a quota of 1 MB."""

    def start_with(self, **settings: Any) -> Any:
        keyspaces = {"default": {"replication": 1, "max-mb": 1} | settings}
        self.cluster = Cluster(1, keyspaces, {"redis.cluster": "false"})
        self.own(self.cluster)
        for port in "redis", "http":
            self.cluster["n1"].knobs[f"{port}.port"] = PORT_POOL.take()
        self.cluster.start()
        return self.connect()

    def connect(self) -> Any:
        result = self.closing(RedisConnection(self.cluster["n1"].knobs["redis.port"]))
        wait_until(lambda: result.run(["DEL", "absent"]) == ":0", WAIT_SECONDS, "the port")
        return result

    def fill(self, redis: Any, prefix: str = "") -> None:
        for key in KEYS:
            self.assertRegex(redis.run(["SET", prefix + key, VALUE]), f"^(.OK|{OOM})")
        self.wait_for_usage("n1", default={"over_quota": True})

    def test_a_split_between_small_and_large_keys_does_not_reach_the_quota(self) -> None:
        options = {"policy": "linearizable", "ordered": True, "splits": "manual", "max-mb": 48}
        redis = self.start_with(**options)
        # The source needs some seconds to delete the large keys, which it has given away.
        for batch in range(450):
            prefix, value = ("a", "v") if batch < 300 else ("z", "v" * 200)
            pairs = [x for i in range(1000) for x in (f"{prefix}{batch:03}{i:03}", value)]
            self.assertEqual(redis.run(["MSET", *pairs]), "+OK")
        self.wait_for_usage("n1", default={"keys": 450_000, "complete": True})
        self.done(self.cluster.covey("keyspace", "split", "default", "--after", "m", "--no-wait"))
        for _ in range(100):
            self.assertEqual(redis.run(["SET", "b", "1"]), "+OK")
            time.sleep(0.1)
        self.wait_for_usage("n1", default={"keys": 450_001, "complete": True, "over_quota": False})

    def test_expired_values_fill_a_quota(self) -> None:
        redis = self.start_with(policy="lww")

        def is_full_without_keys() -> bool:
            redis.run(["SET", str(uuid.uuid4()), VALUE * 4, "PX", "1"])
            return self.has_usage("n1", default={"keys": 0, "over_quota": True})

        wait_until(is_full_without_keys, WAIT_SECONDS, "expired values fill the quota")
        self.assertEqual(redis.run(["FLUSHDB"]), "+OK")
        self.wait_for_usage("n1", default={"bytes": 0})

    def test_every_range_of_an_ordered_keyspace_counts(self) -> None:
        redis = self.start_with(policy="linearizable", ordered=True)
        # The partition between the two keys has a higher ID than the next one.
        for key in "m", "f":
            self.done(self.cluster.covey("keyspace", "split", "default", "--after", key))
        self.fill(redis, "h")
        self.wait_for_usage("n1", default={"complete": True})

    def test_a_restart_keeps_the_counts(self) -> None:
        for policy in "lww", "linearizable":
            self.fill(self.start_with(policy=policy))
            node = self.cluster["n1"]
            node.terminate()
            # A scan would now stop after its first step, which reads a megabyte.
            node.knobs["storage.count-rows-per-s"] = 1
            self.cluster.start()
            self.wait_for_usage("n1", default={"over_quota": True, "estimated": False})
            node.kill()
            del node.knobs["storage.count-rows-per-s"]
            self.cluster.start()
            self.wait_for_usage("n1", default={"over_quota": True, "estimated": False})

    def test_a_script_that_drains_a_full_keyspace_may_store(self) -> None:
        redis = self.start_with(policy="linearizable")
        self.assertEqual(redis.run(["RPUSH", "jobs", "a", "b", "c"]), ":3")
        self.fill(redis)
        take = "redis.call('lpop', 'jobs') "
        store = "return redis.call('set', ARGV[1], ARGV[2])"
        for script in take + store, "#!lua flags=allow-oom\n" + store:
            self.assertEqual(redis.run(["EVAL", script, "0", "lock", "1"]), "+OK")
        for script in store, "#!lua\n" + take + store:
            self.assertIn("size quota", redis.run(["EVAL", script, "0", "lock", "1"]))
        wait_until(lambda: redis.run(["EVAL", take + store, "0", str(uuid.uuid4()), VALUE * 20])
                   != "+OK", WAIT_SECONDS, "the end of the margin")
        self.assertIn("size quota", redis.run(["XGROUP", "CREATE", "new", "g", "0", "MKSTREAM"]))


class RateTest(QuotaCase):
    def test_connections_pause_and_lose_nothing(self) -> None:
        self.start()
        limited = self.redis("linearizable")
        items = self.closing(memcached.Connection(memcached.port_of(self.cluster["n2"])))
        memcached.wait_until_writable(items)
        for name in "linearizable", "items":
            self.alter(name, "--max-rate", 50)
        for line in ["MULTI"], *[["INCR", "counter"]] * 150, ["EXEC"]:
            limited.send(line)
        items.socket.sendall(b"".join(b"set k%d 0 0 1 noreply\r\nv\r\n" % i for i in range(100)))
        self.assertEqual([limited.read() for _ in range(152)][-1][-1], ":150")
        keys = " ".join(f"k{i}" for i in range(100))
        self.assertEqual(items.text(f"get {keys}").count("VALUE"), 100)
        for name in "linearizable", "items":
            self.assertGreater(
                self.metric("quota_rejections_total", f'keyspace="{name}",quota="rate"', "n2"), 0)

    def test_requests_beyond_the_rate_fail_without_effect_on_every_port(self) -> None:
        self.start()
        # Each has one command admitted before it pauses, and together they exceed the pauses.
        crowd = [self.redis("linearizable") for _ in range(60)]
        other = self.redis("other")
        items = [self.closing(memcached.Connection(memcached.port_of(self.cluster["n2"])))
                 for _ in range(60)]
        memcached.wait_until_writable(items[0])
        tables = self.closing(dynamodb.Connection(dynamodb.port_of(self.cluster["n2"])))
        for name in "linearizable", "items", "dynamodb", "lww":
            self.alter(name, "--max-rate", 1)

        for connection in crowd:
            connection.send(["INCR", "counter"])
        replies = [connection.read() for connection in crowd]
        admitted = sum(x.startswith(":") for x in replies)
        refusals = {x for x in replies if not x.startswith(":")}
        self.assertEqual(len(refusals), 1)
        self.assertRegex(refusals.pop(), "^-TRYAGAIN .*quota of 1 requests per second")
        for i in range(200):
            self.assertEqual(other.run(["SET", "key", str(i)]), "+OK")
        for connection in items:
            connection.socket.sendall(b"get key\r\n")
        self.assertRegex(b"".join(x.line() for x in items), b"SERVER_ERROR .*quota of 1 ")
        listing = dynamodb.request("ListTables", {})
        tables.socket.sendall(listing * 100)
        responses = [tables.response() for _ in range(100)]
        self.assertEqual({(x.status, x.error()) for x in responses if x.status != 200},
                         {(400, "ThrottlingException")})

        lines = "".join(json.dumps({"key": f"k{i}", "value": "1"}) + "\n" for i in range(50))

        def import_is_refused() -> bool:
            """On a busy machine, the requests may time out before they reach the node."""
            importer = self.cluster.covey("--keyspace", "lww", "--timeout-ms", 200, "import", "-",
                                          via="n2", stdin=lines.encode())
            return "quota of 1 requests per second" in importer.err

        wait_until(import_is_refused, WAIT_SECONDS, "the import names the quota")
        # A backup reads many pages, and the quota does not apply to them.
        self.done(self.cluster.covey("--keyspace", "lww", "backup", self.cluster.home / "backups"))

        self.alter("linearizable", "--max-rate", 0)
        self.assertEqual(crowd[0].run(["INCR", "counter"]), f":{admitted + 1}")

        def shows_load() -> bool:
            for _ in range(20):
                other.run(["GET", "key"])
            return self.metric("requests_per_second", 'keyspace="other"', "n3") > 0

        wait_until(shows_load, WAIT_SECONDS, "n3 knows of the requests to n2")


class RightsTest(ProcessTest):
    def test_the_administrator_of_a_keyspace_cannot_change_its_quota(self) -> None:
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        cluster = self.start_cluster(1, {"shop": {"replication": 1, "max-mb": 5}},
                                     {"security.client-certificate": "optional"}, certificates)
        password = cluster.home / "password"
        password.write_text("secret")
        self.done(cluster.covey("user", "add", "shop", "--password-stdin", "--grant", "shop=admin",
                                stdin=b"secret"))
        alter = [COVEY, "--node", cluster.addresses(), "--tls-ca", certificates.path("ca.crt"),
                 "--user", "shop", "--password-file", password, "keyspace", "alter", "shop"]
        self.done(run_program([*alter, "--ttl-s", "60", "--delete-data"]))
        for option in "--max-mb", "--max-rate":
            self.refused(run_program([*alter, option, "0"]), REJECTED, "lacks the role")
        self.done(cluster.covey("keyspace", "empty", "shop", "--yes"))
        cluster["n1"].terminate()
        cluster.start()
        self.assertIn(b"shop has a quota of 5 MB", self.done(cluster.covey("keyspace", "list")))


if __name__ == "__main__":
    unittest.main()
