"""With the sharding `client`, each node of a cache is like a memcached server of its own."""

import json
import time
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.memcached import (
    CLIENT_SHARDED,
    SPREAD_KEYS,
    WAIT_SECONDS,
    Connection,
    MemcachedCase,
    wait_until_writable,
)
from tests.harness.resp import Connection as RedisConnection


class ClientShardingTest(MemcachedCase):
    def fill(self, client: Connection, value: str) -> None:
        self.assertEqual({client.set(key, value) for key in SPREAD_KEYS}, {"STORED"})

    def values(self, *clients: Connection) -> list[set[str | None]]:
        return [set(map(x.get, SPREAD_KEYS)) for x in clients]

    def wait_for_items(self, client: Connection, count: int) -> None:
        wait_until(
            lambda: client.statistics()["curr_items"] == str(count), WAIT_SECONDS, f"{count} items"
        )

    def test_a_node_has_what_it_was_sent_whatever_happens_to_the_others(self) -> None:
        cluster = self.start_memcached(3, CLIENT_SHARDED, knobs={})
        clients = [self.connect(x) for x in cluster]
        for node, client in zip(cluster, clients):
            self.fill(client, node.name)
        self.assertEqual(self.values(*clients), [{"n1"}, {"n2"}, {"n3"}])
        self.assertEqual(clients[1].text("flush_all"), "OK")
        self.assertEqual(self.values(*clients), [{"n1"}, {None}, {"n3"}])
        self.fill(clients[1], "n2")
        # The count is updated periodically, so it can still be 0 from before the node was filled.
        self.wait_for_items(clients[2], len(SPREAD_KEYS))
        self.assertEqual(clients[2].text("flush_all 1"), "OK")
        self.wait_for_items(clients[2], 0)
        self.wait_for_items(clients[0], len(SPREAD_KEYS))
        self.assertEqual(self.values(*clients), [{"n1"}, {"n2"}, {None}])

        cluster["n2"].kill()
        cluster["n3"].kill()
        # A cache with the sharding cluster would drop these writes, and lose its lease.
        cluster["n1"].freeze()
        clients[0].socket.sendall(b"set paused 0 0 1 noreply\r\nx\r\n")
        time.sleep(3)
        cluster["n1"].thaw()
        self.assertEqual(clients[0].get("paused"), "x")
        self.assertEqual(self.values(clients[0]), [{"n1"}])
        self.assertEqual(clients[0].text("flush_all"), "OK")
        self.fill(clients[0], "alone")

        cluster["n1"].terminate()
        cluster["n1"].start()
        cluster.wait_until_whole()
        client = self.connect(cluster["n1"])
        self.assertEqual(self.values(client), [{None}])
        self.fill(client, "again")

    def alter(self, cluster: Any, sharding: str) -> str:
        change = "default", "--sharding", sharding, "--delete-data"
        outcome = cluster.covey("keyspace", "alter", *change)
        self.done(outcome)
        return str(outcome.err)

    def test_only_administrators_empty_it_on_all_nodes(self) -> None:
        cluster = self.start_memcached(2)
        clients = [self.connect(x) for x in cluster]
        self.fill(clients[0], "shared")
        self.assertIn("all cached items are dropped", self.alter(cluster, "client"))
        self.assertEqual(self.values(*clients), [{None}, {None}])
        self.assertIn('sharding = "client"', self.done(cluster.covey("describe")).decode())
        for node, client in zip(cluster, clients):
            self.fill(client, node.name)
        for command in ["get", "key"], ["put", "key", "x"], ["delete", SPREAD_KEYS[0]]:
            self.assertIn("use the Memcached port", cluster.covey(*command).err)
        refused = cluster.covey("keyspace", "alter", "default", "--serves", "redis:0")
        self.assertIn("must have the sharding cluster", refused.err)

        redis_port = PORT_POOL.take()
        ports = {"memcached.port": PORT_POOL.take(), "redis.port": redis_port}
        cluster.add_joiner("n3", via="n1", **ports).start()

        def has_joined() -> bool:
            listed = json.loads(self.done(cluster.covey("members", "--json")))
            return len(listed["members"]) == 3 and not listed["changes"]

        wait_until(has_joined, WAIT_SECONDS, "n3 has joined")
        cluster.wait_until_whole()
        clients.append(self.connect(cluster["n3"]))
        self.assertEqual(self.values(*clients), [{"n1"}, {"n2"}, {None}])
        with RedisConnection(redis_port) as redis:
            for command in ["GET", "key"], ["SET", "key", "x"], ["DBSIZE"], ["SCAN", "0"]:
                self.assertIn("use the Memcached port", redis.run(command))

        self.done(cluster.covey("keyspace", "empty", "default", "--yes"))
        self.assertEqual(self.values(*clients), [{None}] * 3)
        for client in clients:
            self.fill(client, "local")
        self.alter(cluster, "cluster")
        self.assertEqual(self.values(*clients), [{None}] * 3)
        wait_until_writable(clients[0])
        self.fill(clients[0], "shared")
        self.assertEqual(self.values(*clients), [{"shared"}] * 3)
        self.assertIn(b'sharding = "cluster"', self.done(cluster.covey("describe")))


if __name__ == "__main__":
    skips.main()
