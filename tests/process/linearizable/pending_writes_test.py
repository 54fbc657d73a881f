"""While a write waits for its sync, reads return the committed values."""

import contextlib
import select
import time
from collections.abc import Iterator
from typing import Any

from tests.harness import dynamodb, skips
from tests.harness.cluster import wait_until
from tests.harness.links import HINDRANCE
from tests.harness.partition_cases import LINEARIZABLE, WAIT_SECONDS, TransactionCase
from tests.harness.redis_case import with_redis

# Nothing tells a client that its write has been executed, so the reads are repeated.
READS = 100


class PendingWritesTest(TransactionCase):
    def setUp(self) -> None:
        keyspaces: dict[str, Any] = {"default": LINEARIZABLE, **dynamodb.TABLES}
        # On a busy machine, the write must not time out while the reads run.
        self.cluster = dynamodb.dynamodb_cluster(1, keyspaces, {"limits.default-timeout-ms": 60000})
        self.own(self.cluster)
        self.ports = with_redis(self.cluster)
        self.stall = self.cluster.home / "stall"
        self.cluster["n1"].environment = {
            "LD_PRELOAD": str(HINDRANCE),
            "COVEY_CHAOS_STALL": str(self.stall),
            "ASAN_OPTIONS": "verify_asan_link_order=0",
        }
        dynamodb.start_serving(self.cluster)

    @contextlib.contextmanager
    def held_syncs(self) -> Iterator[None]:
        self.stall.touch()
        try:
            yield
        finally:
            self.stall.unlink()

    def assert_unanswered(self, *connections: Any) -> None:
        self.assertEqual(select.select([x.socket for x in connections], [], [], 0)[0], [])

    def test_redis_and_native_reads_come_before_a_pending_write(self) -> None:
        writer, reader = self.open(), self.open()
        wait_until(lambda: writer.run(["SET", "other", "old"]) == "+OK", WAIT_SECONDS, "a leader")
        self.replies("MSET changed old deleted old; HSET hash f old; ZADD ranks 1 old", writer)
        script = "return redis.call('get', 'changed')"
        reads: list[tuple[Any, Any, Any]] = [
            (["GET", "other"], b"old", b"old"),
            (["GET", "changed"], b"old", b"new"),
            (["MGET", "deleted", "added"], [b"old", "$-1"], ["$-1", b"new"]),
            (["HGETALL", "hash"], [b"f", b"old"], [b"f", b"new"]),
            (["ZRANGE", "ranks", 0, -1], [b"old"], [b"old", b"new"]),
            (["EVAL_RO", script, 0], b"old", b"new"),
        ]
        commands, before, after = ([x[i] for x in reads] for i in range(3))
        block = "MULTI; MSET changed new added new; DEL deleted; HSET hash f new; ZADD ranks 2 new"
        self.replies(block, writer)
        watchers = [self.open() for _ in range(4)]
        with self.held_syncs():
            writer.send(["EXEC"])
            writer.send(["GET", "changed"])
            for _ in range(READS):
                self.assertEqual(reader.run_pipeline(commands), before)
            # These wait for the log, and must not occupy the lanes of plain reads.
            for i, watcher in enumerate(watchers):
                watcher.send(["WATCH", "added"] if i % 2 else ["DBSIZE"])
                self.assertEqual([reader.run(x) for x in commands], before)
            block = "MULTI; GET changed; GET deleted; EXEC"
            self.assertEqual(self.replies(block, reader)[-1], [b"old", b"old"])
            self.assertEqual(self.done(self.cluster.covey("get", "changed")), b"old")
            self.assert_unanswered(writer)
        self.assertEqual([writer.read(), writer.read()], [["+OK", ":1", ":0", ":1"], b"new"])
        self.assertEqual([x.read() for x in watchers], [":5", "+OK"] * 2)
        self.assertEqual(reader.run_pipeline(commands), after)

    def test_a_read_of_an_expired_key_delays_no_other_connection(self) -> None:
        node, reader = self.cluster["n1"], self.open()
        wait_until(lambda: reader.run(["SET", "live", "x"]) == "+OK", WAIT_SECONDS, "a leader")
        others = [self.open() for _ in range(4)]
        for other in others:
            other.run(["PING"])
        reader.run(["SET", "expired", "x", "PX", 500])
        with self.held_syncs():
            time.sleep(0.6)
            for other in others:
                # Both GETs then arrive in one turn, and share a request.
                node.freeze()
                other.send(["GET", "expired"])
                reader.send(["GET", "live"])
                node.thaw()
                self.assertEqual(reader.read(), b"x")
        self.assertEqual([x.read() for x in others], ["$-1"] * len(others))

    def test_a_consistent_get_item_comes_before_a_pending_put_item(self) -> None:
        port = dynamodb.port_of(self.cluster["n1"])
        writer, reader = (
            self.enterContext(contextlib.closing(dynamodb.Connection(port))) for _ in range(2)
        )
        writer.call(
            "CreateTable",
            TableName="items",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
        )
        key = {"id": {"S": "k"}}
        old, new = (key | {"value": {"S": x}} for x in ("old", "new"))

        def put(item: Any) -> bytes:
            return dynamodb.request("PutItem", {"TableName": "items", "Item": item})

        def get() -> Any:
            return reader.call("GetItem", TableName="items", Key=key, ConsistentRead=True)["Item"]

        wait_until(lambda: writer.send(put(old)).status == 200, WAIT_SECONDS, "the table is active")
        self.assertEqual(get(), old)
        with self.held_syncs():
            writer.socket.sendall(put(new))
            for _ in range(READS):
                self.assertEqual(get(), old)
            self.assert_unanswered(writer)
        self.assertEqual(writer.response().status, 200)
        self.assertEqual(get(), new)


if __name__ == "__main__":
    skips.main()
