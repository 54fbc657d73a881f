"""What clients and load balancers are told about the nodes: Sentinel, slot maps and health."""

import time
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest, run_program, wait_until
from tests.harness.failover import WAIT_SECONDS, FailoverCluster
from tests.harness.node import CLUSTER_PORT_OFFSET
from tests.harness.redis_case import connect, redis, reply_or_error, with_redis


@unittest.skipIf(redis is None, "python3-redis is not installed")
class DiscoveryTest(ProcessTest):
    def start(self) -> list[Any]:
        self.cluster = FailoverCluster()
        self.own(self.cluster)
        self.cluster.start()
        return self.cluster.leader_first()

    def port(self, node: Any) -> int:
        return self.cluster.ports[node.name]

    def client(self, node: Any) -> Any:
        return self.enterContext(connect(self.port(node), 0))

    def wait_for_master(self, asked: Any) -> Any:
        """Returns the leader once `asked` names it. It can move soon after the start."""
        client = self.client(asked)

        def named_leader() -> Any:
            leader = self.cluster.leader_first()[0]
            port = self.port(leader)
            replicas = [x["port"] for x in client.sentinel_slaves("mymaster")]
            return (
                client.sentinel_get_master_addr_by_name("mymaster") == ("127.0.0.1", port)
                and client.sentinel_master("mymaster")["port"] == port
                and sorted([port, *replicas]) == sorted(self.cluster.ports.values())
                and leader
            )

        return wait_until(named_leader, WAIT_SECONDS, f"{asked.name} names the leader")

    def test_every_node_is_a_sentinel_that_names_the_leader(self) -> None:
        nodes = self.share(self.start)
        for node in nodes:
            leader = self.wait_for_master(node)
            client = self.client(node)
            self.assertIn("mymaster", client.sentinel_masters())
            self.assertCountEqual(
                [x["port"] for x in client.sentinel_sentinels("mymaster")],
                [self.port(x) for x in nodes if x is not node],
            )
            self.assertRegex(client.execute_command("SENTINEL", "CKQUORUM", "mymaster"), "^OK")
            for arguments in ("MASTER",), ("NONSENSE",), ():
                reply = reply_or_error(client, "SENTINEL", *arguments)
                self.assertIsInstance(reply, redis.ResponseError, arguments)
        ids = {self.client(x).execute_command("SENTINEL", "MYID") for x in nodes}
        self.assertEqual(len(ids), 3)
        self.assertEqual(self.client(leader).execute_command("ROLE")[0], "master")

    def test_the_sentinel_port_identifies_itself_and_names_a_redis_port(self) -> None:
        self.cluster = FailoverCluster()
        self.own(self.cluster)
        for node in self.cluster:
            node.knobs["redis.sentinel-port"] = PORT_POOL.take()
        self.cluster.start()
        sentinel = self.enterContext(connect(self.cluster["n1"].knobs["redis.sentinel-port"], 0))
        self.assertEqual(sentinel.info()["redis_mode"], "sentinel")
        self.assertNotIn("role", sentinel.info())
        self.assertEqual(sentinel.execute_command("ROLE")[0], "sentinel")
        clients = {self.port(x): self.client(x) for x in self.cluster}

        def has_one_master() -> bool:
            try:
                masters = [port for port, x in clients.items() if x.info()["role"] == "master"]
            except redis.ConnectionError:
                return False
            return masters == [sentinel.sentinel_get_master_addr_by_name("mymaster")[1]]

        wait_until(has_one_master, WAIT_SECONDS, "only the named master reports that role")

    def test_a_node_that_cannot_reach_an_owner_of_a_cache_fails_its_check(self) -> None:
        first, second, _ = self.start()
        self.done(self.cluster.covey("keyspace", "add", "items", "--policy", "cache"))
        self.cluster.links.cut((first.name, second.name), (second.name, first.name))
        wait_until(
            lambda: {self.cluster.health(x, "serving") for x in (first, second)} == {200, 503},
            WAIT_SECONDS,
            "one of the two fails its check",
        )

    def test_a_new_leader_is_announced(self) -> None:
        notices = {x: self.enterContext(self.client(x).pubsub()) for x in self.start()}
        for subscriber in notices.values():
            subscriber.subscribe("+switch-master")
            self.assertEqual(subscriber.get_message(timeout=WAIT_SECONDS)["type"], "subscribe")
        # A node with subscribers looks for a new leader every 100 ms, and must see the old one.
        time.sleep(0.5)
        for node in notices:
            leader = self.wait_for_master(node)
        follower, other = (x for x in notices if x is not leader)
        kill, _ = self.cluster.fault("kill", leader)
        kill()
        expected = [f"127.0.0.1 {self.port(x)}" for x in (follower, other)]
        while True:
            notice = notices[follower].get_message(timeout=WAIT_SECONDS)["data"]
            self.assertRegex(notice, r"^mymaster( 127\.0\.0\.1 \d+){2}$")
            if notice.split(" ", 3)[3] in expected:
                break

    def test_slot_maps_list_every_node(self) -> None:
        nodes = self.share(self.start)
        ports = {self.port(x) + CLUSTER_PORT_OFFSET for x in nodes}
        for node in nodes:
            client = self.client(node)
            client.response_callbacks.clear()

            def masters() -> set[int]:
                return {x[2][1] for x in client.execute_command("CLUSTER", "SLOTS")}

            wait_until(lambda: masters() == ports, WAIT_SECONDS, "every node has a slot")
            self.assertEqual(len(client.execute_command("CLUSTER", "SHARDS")), 3)
            lines = client.execute_command("CLUSTER", "NODES").splitlines()
            self.assertEqual(sorted("myself" in x for x in lines), [False, False, True])
        check = ["redis-cli", "--cluster", "check", f"127.0.0.1:{max(ports)}"]
        wait_until(lambda: run_program(check).code == 0, WAIT_SECONDS, "redis-cli accepts the maps")

    def test_a_node_that_is_cut_off_fails_its_check_and_closes_its_connections(self) -> None:
        node, other, _ = self.start()

        def wait_for_health(asked: Any, path: str, status: int) -> None:
            wait_until(lambda: self.cluster.health(asked, path) == status, WAIT_SECONDS, path)

        wait_for_health(node, "serving", 200)
        wait_for_health(node, "serving/default", 200)
        self.assertNotEqual(self.cluster.health(node, "serving/unknown"), 200)
        idle = self.client(node).connection_pool.get_connection("PING")
        idle.send_command("PING")
        self.assertEqual(idle.read_response(), "PONG")

        cut, heal = self.cluster.fault("cut", node)
        cut()
        wait_for_health(node, "serving", 503)
        wait_for_health(other, "serving", 200)
        self.assertEqual(self.cluster.health(node, "live"), 200)
        self.assertRaises(redis.ConnectionError, idle.read_response)
        heal()
        wait_for_health(node, "serving", 200)
        self.assertEqual(self.client(node).incr("visits"), 1)

    def test_the_preset_gives_one_node_lists_databases_and_large_values(self) -> None:
        cluster = Cluster(1, {"default": {"policy": None}}, {"preset": "redis"})
        self.own(cluster)
        node = cluster["n1"]
        node.config.write_text(node.config.read_text().replace("[keyspaces.default]\n", ""))
        port = with_redis(cluster)["n1"]
        cluster.start()
        for database in 0, 15:
            client = self.enterContext(connect(port, database))
            wait_until(lambda: reply_or_error(client, "DBSIZE") == 0, WAIT_SECONDS, "a leader")
            self.assertEqual(client.lpush("jobs", "a"), 1)
        self.assertEqual(client.info()["redis_mode"], "standalone")
        value = "x" * 16_000_000
        client.set("large", value)
        self.assertTrue(client.get("large") == value)


if __name__ == "__main__":
    skips.main()
