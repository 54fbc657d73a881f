"""A linearizable keyspace that evicts keys at its size quota."""

import json
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.redis_case import RedisCase, connect, reply_or_error

WAIT_SECONDS = 60
VALUE = "x" * 1000
HOT_KEYS = [f"hot{i}" for i in range(20)]


def keyspace(policy: str, **options: Any) -> Any:
    return {"default": {"policy": "linearizable", "max-mb": 1, "eviction": policy} | options}


class EvictionTest(RedisCase):
    def client_of(self, port: int) -> Any:
        client = connect(port, 0)
        self.addCleanup(client.close)
        wait_until(
            lambda: isinstance(reply_or_error(client, "DBSIZE"), int), WAIT_SECONDS, "leaders"
        )
        return client

    def write(self, client: Any, prefix: str, count: int, **expiry: int) -> None:
        for first in range(0, count, 50):
            batch = client.pipeline(transaction=False)
            for key in HOT_KEYS:
                batch.get(key)
            for i in range(first, first + 50):
                batch.set(f"{prefix}{i}", VALUE, **expiry)
            batch.execute()

    def test_used_keys_stay_and_a_failover_changes_nothing(self) -> None:
        cluster, ports = self.start_redis(3, keyspace("allkeys-lru", partitions=2))
        client = self.client_of(ports["n1"])
        self.assertEqual(
            client.config_get("maxmemory*"),
            {"maxmemory": str(1 << 20), "maxmemory-policy": "allkeys-lru"},
        )
        client.hset("hash", mapping={str(i): VALUE for i in range(50)})
        for key in HOT_KEYS:
            client.set(key, "hot")
        self.write(client, "first", 4000)
        wait_until(lambda: client.dbsize() < 1050, WAIT_SECONDS, "eviction has caught up")
        self.assertEqual(client.exists("hash") + client.exists("first0"), 0)
        self.assertGreater([*map(client.get, HOT_KEYS)].count("hot"), len(HOT_KEYS) // 2)
        wait_until(
            lambda: 0.9 < client.info()["used_memory"] / (1 << 20) < 1,
            WAIT_SECONDS,
            "it is counted",
        )
        keys = set(client.scan_iter(count=1000))
        cluster["n1"].kill()
        client = self.client_of(ports["n2"])
        self.assertEqual(set(client.scan_iter(count=1000)), keys)
        self.write(client, "second", 2000)
        wait_until(lambda: client.dbsize() in range(900, 1100), WAIT_SECONDS, "it is full again")

    def test_uneven_partitions_share_the_quota(self) -> None:
        options = {"partitions": 4, "max-mb": 4, "transactions": True}
        _, ports = self.start_redis(3, keyspace("volatile-lru", **options))
        client = self.client_of(ports["n1"])

        def is_filled(low: float, high: float) -> bool:
            return bool(low < client.info()["used_memory"] / (4 << 20) <= high)

        for _ in range(25):
            client.rpush("{b}queue", *[VALUE] * 100)
        wait_until(lambda: is_filled(0.55, 0.7), WAIT_SECONDS, "the queue is counted")
        locks = [f"lock{i}" for i in range(100)]
        self.assertTrue(all(client.set(x, "held", nx=True, ex=600) for x in locks))
        self.assertEqual(client.exists(*locks), len(locks))
        self.write(client, "{c}cached", 4000, ex=3600)
        wait_until(lambda: client.dbsize() < 1800, WAIT_SECONDS, "the cache has shrunk")
        wait_until(lambda: is_filled(0.95, 1), WAIT_SECONDS, "the quota is used")
        others = [x for x in locks if client.cluster("keyslot", x) // 4096 != 1]
        self.assertEqual(client.exists(*others), len(others))
        self.assertEqual(client.llen("{b}queue"), 2500)

    def test_a_full_keyspace_refuses_a_lock_that_it_could_not_keep(self) -> None:
        _, ports = self.start_redis(1, keyspace("volatile-lru"))
        client = self.client_of(ports["n1"])
        client.rpush("queue", *[VALUE] * 1020)
        replies = {
            x: reply_or_error(client, "SET", x, "held", "NX", "EX", 600)
            for x in (f"lock{i}" for i in range(300))
        }
        granted = [x for x, reply in replies.items() if "quota" not in str(reply)]
        self.assertIn(len(granted), range(1, 300))
        self.assertEqual(client.exists(*granted), len(granted))

    def test_only_keys_with_a_ttl_go_until_the_policy_changes(self) -> None:
        events = {"redis.notify-keyspace-events": "Ee"}
        cluster, ports = self.start_redis(1, keyspace("volatile-lfu"), **events)
        client = self.client_of(ports["n1"])
        subscriber = client.pubsub(ignore_subscribe_messages=True)
        self.addCleanup(subscriber.close)
        subscriber.subscribe("__keyevent@0__:evicted")
        self.write(client, "kept", 500)

        def notification() -> Any:
            self.write(client, "cached", 1000, ex=3600)
            return subscriber.get_message(timeout=1)

        self.assertRegex(
            wait_until(notification, WAIT_SECONDS, "a notification")["data"], "^cached"
        )
        self.assertEqual(len(client.keys("kept*")), 500)
        wait_until(lambda: client.info()["evicted_keys"] > 400, WAIT_SECONDS, "they are counted")
        client.mset({f"more{i}": VALUE for i in range(2500)})
        wait_until(
            lambda: "quota" in str(reply_or_error(client, "SET", "k", "v")), WAIT_SECONDS, "refusal"
        )
        self.assertEqual(client.keys("cached*"), [])
        self.assertGreaterEqual(client.dbsize(), 3000)
        change = "default", "--eviction", "allkeys-lru", "--delete-data"
        self.done(cluster.covey("keyspace", "alter", *change))
        self.assertTrue(client.set("k", "v"))
        wait_until(lambda: client.dbsize() < 1050, WAIT_SECONDS, "it shrinks without writes")
        self.assertEqual(client.info()["maxmemory_policy"], "allkeys-lru")
        listed = json.loads(self.done(cluster.covey("keyspace", "list", "--json")))["keyspaces"]
        self.assertEqual(listed[0]["eviction"], "allkeys-lru")
        for options in ["lww", "--replication", "1"], ["linearizable", "--ordered"]:
            refusal = cluster.covey(
                "keyspace", "add", "x", "--policy", *options, "--eviction", "allkeys-lru"
            )
            self.assertNotEqual(refusal.code, 0)
            self.assertIn("evict", refusal.err)


if __name__ == "__main__":
    skips.main()
