"""Everything that spans Redis connections behaves the same on a node with several workers."""

import hashlib
import json
import signal
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cluster import Cluster, ProcessTest, wait_until
from tests.harness.linearizable_case import DEFAULT, KEYSPACES, LWW, WAIT_SECONDS, wait_until_served
from tests.harness.redis_case import redis, with_redis
from tests.harness.resp import Connection

WORKERS = 4
# A new connection goes to the worker with the fewest, so this many reach every worker.
SPREAD = 2 * WORKERS


def fields(text: bytes) -> dict[str, str]:
    """The lines of INFO."""
    return dict(x.split(":", 1) for x in text.decode().splitlines()[1:] if ":" in x)


def listed(text: bytes) -> list[dict[str, str]]:
    """The rows of CLIENT LIST."""
    return [dict(x.split("=") for x in row.split()) for row in text.decode().splitlines()]


class WorkersCase(ProcessTest):
    ports: dict[str, int]

    def connect(self, *commands: str, node: str = "n1") -> Connection:
        connection = Connection(self.ports[node])
        self.addCleanup(connection.close)
        for command in commands:
            connection.run(command.split())
        return connection

    def spread(self, *commands: str) -> list[Connection]:
        return [self.connect(*commands) for _ in range(SPREAD)]

    def assert_all_reply(self, connections: list[Connection], command: str, reply: Any) -> None:
        self.assertEqual([x.run(command.split()) for x in connections], [reply] * len(connections))


@unittest.skipIf(redis is None, "python3-redis is not installed")
class SharedStateTest(WorkersCase):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Cluster(2, KEYSPACES)
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        cls.ports = with_redis(cls.cluster, **{"redis.databases": json.dumps([*KEYSPACES])})
        cls.cluster["n1"].knobs |= {"runtime.workers": WORKERS}
        cls.cluster.start()
        for port in cls.ports.values():
            wait_until_served(port)

    def setUp(self) -> None:
        self.admin = self.connect(f"SELECT {DEFAULT}")
        self.wait_for_info("connected_clients", 1)

    def info(self, section: str) -> dict[str, str]:
        return fields(self.admin.run(["INFO", section]))

    def wait_for_info(self, field: str, value: int) -> None:
        wait_until(lambda: self.info("clients")[field] == str(value), WAIT_SECONDS, field)

    def test_publish_counts_and_reaches_all_subscribers(self) -> None:
        kinds = [
            (self.spread("SUBSCRIBE k.1"), [b"message", b"k.1", b"x"]),
            (self.spread("PSUBSCRIBE k.*"), [b"pmessage", b"k.*", b"k.1", b"x"]),
            (self.spread("SSUBSCRIBE k.1"), [b"smessage", b"k.1", b"y"]),
        ]
        publishers = self.spread()
        self.assert_all_reply(publishers, "PUBLISH k.1 x", f":{2 * SPREAD}")
        self.assert_all_reply(publishers, "SPUBLISH k.1 y", f":{SPREAD}")
        for subscribers, message in kinds:
            for subscriber in subscribers:
                self.assertEqual([subscriber.read() for _ in publishers], [message] * SPREAD)
        askers = [*publishers, self.connect(node="n2")]
        self.assert_all_reply(askers, "PUBSUB NUMSUB k.1", [b"k.1", f":{SPREAD}"])
        self.assert_all_reply(askers, "PUBSUB NUMPAT", ":1")
        self.assert_all_reply(askers, "PUBSUB SHARDCHANNELS", [b"k.1"])
        stats = self.info("stats")
        self.assertEqual((stats["pubsub_channels"], stats["pubsub_patterns"]), ("1", "1"))

    def test_the_subscribers_of_a_node_see_one_order(self) -> None:
        count = 500
        subscribers = [*self.spread("SUBSCRIBE order"), self.connect("SUBSCRIBE order", node="n2")]
        publishers = [*self.spread(), self.connect(node="n2")]
        receivers = f":{len(subscribers)}"
        wait_until(
            lambda: self.admin.run(["PUBSUB", "NUMSUB", "order"])[1] == receivers,
            WAIT_SECONDS,
            "n1 counts all subscribers",
        )
        for n, publisher in enumerate(publishers):
            lines = (b"PUBLISH order %d:%d\r\n" % (n, i) for i in range(count))
            publisher.socket.sendall(b"".join(lines))
        seen = [[x.read()[-1] for _ in range(count * len(publishers))] for x in subscribers]
        self.assertTrue(all(x == seen[0] for x in seen[:SPREAD]))
        for messages in seen[0], seen[-1]:
            for n in range(len(publishers)):
                own = [x for x in messages if x.startswith(b"%d:" % n)]
                self.assertEqual(own, [b"%d:%d" % (n, i) for i in range(count)])
        for publisher in publishers[:SPREAD]:
            self.assertEqual({publisher.read() for _ in range(count)}, {receivers})

    def test_a_transaction_sees_all_connections(self) -> None:
        subscribers = self.spread("SUBSCRIBE t")
        commands = "MULTI", "PUBLISH t x", "SET t 1", "PUBSUB NUMSUB t", "CLIENT LIST TYPE pubsub"
        for database in DEFAULT, LWW:
            for client in self.spread(f"SELECT {database}", *commands):
                *replies, clients = client.run(["EXEC"])
                self.assertEqual(replies, [f":{SPREAD}", "+OK", [b"t", f":{SPREAD}"]])
                self.assertEqual(len(listed(clients)), SPREAD)
                self.assertEqual({x.read()[-1] for x in subscribers}, {b"x"})

    def test_the_limit_on_patterns_is_for_the_node(self) -> None:
        patterns = [f"*{i:03}" + "x" * 996 for i in range(33)]
        replies = [self.connect().run(["PSUBSCRIBE", x]) for x in patterns]
        self.assertEqual([x[-1] for x in replies[:-1]], [":1"] * 32)
        self.assertRegex(replies[-1], "^-OOM")
        self.assertEqual(self.connect().run(["PSUBSCRIBE", patterns[0]])[-1], ":1")

    def block(self, command: str) -> list[Connection]:
        waiters = self.spread(f"SELECT {DEFAULT}")
        for count, waiter in enumerate(waiters, 1):
            waiter.send(command.split())
            self.wait_for_info("blocked_clients", count)
        # A node's writes can overtake one batch of attempts, but these wait for all.
        for _ in range(2):
            self.admin.run(["DEL", "barrier"])
        return waiters

    def test_waiters_are_served_in_the_order_of_arrival(self) -> None:
        for pusher in self.connect(f"SELECT {DEFAULT}", node="n2"), self.admin:
            waiters = self.block("BLPOP fifo 0")
            elements = [str(i) for i in range(SPREAD)]
            pusher.run(["RPUSH", "fifo", *elements])
            self.assertEqual([x.read()[1].decode() for x in waiters], elements)

    def test_any_waiter_can_be_unblocked_or_killed(self) -> None:
        waiters = self.block("BLPOP jobs 0")
        ids = [x["id"] for x in listed(self.admin.run(["CLIENT", "LIST"])) if x["flags"] == "b"]
        self.assertEqual(len(ids), SPREAD)
        for waiter, number in zip(waiters[:WORKERS], ids):
            self.assertEqual(self.admin.run(["CLIENT", "UNBLOCK", number]), ":1")
            self.assertEqual(waiter.read(), "*-1")
            self.assertEqual(self.admin.run(["CLIENT", "UNBLOCK", number]), ":0")
        for waiter, number in zip(waiters[WORKERS:], ids[WORKERS:]):
            self.assertEqual(self.admin.run(["CLIENT", "KILL", "ID", number]), ":1")
            self.assertEqual(waiter.replies.read(), b"")
        self.wait_for_info("blocked_clients", 0)

    def test_client_ids_increase_and_every_client_is_listed(self) -> None:
        clients = [self.admin, *self.spread("PING")]
        ids = [int(x.run(["CLIENT", "ID"])[1:]) for x in clients]
        self.assertEqual(ids, sorted(set(ids)))
        for client in clients:
            self.assertEqual([int(x["id"]) for x in listed(client.run(["CLIENT", "LIST"]))], ids)
        self.assertEqual(clients[2].run(["CLIENT", "KILL", "TYPE", "normal"]), f":{SPREAD}")
        self.assertEqual(len(listed(clients[2].run(["CLIENT", "LIST"]))), 1)

    def test_all_connections_share_the_script_cache(self) -> None:
        clients = self.spread(f"SELECT {LWW}")
        sha = hashlib.sha1(b"return(7)").hexdigest()
        for i, client in enumerate(clients):
            client.run(["SCRIPT", "LOAD", "return(7)"] if i % 2 else ["EVAL", "return(7)", "0"])
            self.assert_all_reply(clients, f"EVALSHA {sha} 0", ":7")
            client.run(["SCRIPT", "FLUSH"])
            self.assert_all_reply(clients, f"SCRIPT EXISTS {sha}", [":0"])

    def test_statistics_cover_all_connections(self) -> None:
        clients = self.spread("ECHO before")
        for client in clients:
            self.assertEqual(client.run(["CONFIG", "RESETSTAT"]), "+OK")
            for other in clients:
                other.run(["ECHO", "x"])
                other.run(["NONSENSE"])
            info = fields(client.run(["INFO", "commandstats", "errorstats", "clients"]))
            self.assertRegex(info["cmdstat_echo"], f"^calls={SPREAD},")
            self.assertEqual(info["errorstat_ERR"], f"count={SPREAD}")
            self.assertEqual(info["connected_clients"], str(SPREAD + 1))

    def test_the_slow_log_has_one_order_and_one_setting(self) -> None:
        clients = self.spread()
        setting = "slowlog-log-slower-than"
        self.addCleanup(self.admin.run, ["CONFIG", "SET", setting, "10000"])
        clients[1].run(["CONFIG", "SET", setting, "0"])
        self.assert_all_reply(clients, f"CONFIG GET {setting}", [setting.encode(), b"0"])
        clients[2].run(["SLOWLOG", "RESET"])
        for i, client in enumerate(clients):
            client.run(["ECHO", str(i)])
        entries = clients[3].run(["SLOWLOG", "GET", "-1"])[::-1]
        echoes = [[b"ECHO", b"%d" % i] for i in range(SPREAD)]
        self.assertEqual([x[3] for x in entries], [[b"SLOWLOG", b"RESET"], *echoes])
        ids = [int(x[0][1:]) for x in entries]
        self.assertEqual(ids, list(range(ids[0], ids[0] + len(ids))))


class AdmissionTest(WorkersCase):
    def start(self, **knobs: Any) -> None:
        self.cluster = Cluster(1)
        self.own(self.cluster)
        self.write_users("alice", "bob")
        knobs |= {"runtime.workers": WORKERS, "redis.users-file": self.cluster.home / "users"}
        self.ports = with_redis(self.cluster, **knobs)
        self.cluster.start()

    def write_users(self, *names: str) -> None:
        digest = hashlib.sha256(b"secret").hexdigest()
        (self.cluster.home / "users").write_text("".join(f"{x} {digest}\n" for x in names))

    def test_the_limit_on_clients_is_for_the_node(self) -> None:
        self.start(**{"redis.clients": WORKERS + 1})
        clients = [self.connect("AUTH alice secret") for _ in range(WORKERS + 1)]
        # A port that requires a login keeps an eighth more for other users.
        clients += [self.connect("AUTH bob secret") for _ in range((WORKERS + 8) // 8)]
        for _ in range(WORKERS):
            self.assertEqual(self.connect().read(), "-ERR max number of clients reached")
        stats = fields(clients[0].run(["INFO", "stats"]))
        self.assertEqual(stats["rejected_connections"], str(WORKERS))
        self.assertEqual(clients[1].run(["QUIT"]), "+OK")
        left = len(clients) - 1
        wait_until(lambda: len(listed(clients[0].run(["CLIENT", "LIST"]))) == left, 20, "QUIT")
        self.assertEqual(self.connect().run(["AUTH", "bob", "secret"]), "+OK")

    def test_users_and_failed_logins_are_shared(self) -> None:
        self.start()
        kept, revoked = self.spread("AUTH alice secret"), self.spread("AUTH bob secret")
        self.write_users("alice", "carol")
        self.cluster["n1"].process.send_signal(signal.SIGHUP)
        self.assertEqual({x.replies.read() for x in revoked}, {b""})
        self.assert_all_reply(kept, "AUTH carol secret", "+OK")
        replies = [x.run(["AUTH", "alice", f"wrong{i}"]) for i, x in enumerate(kept * 3)]
        # Ten at once, and then one every five seconds.
        self.assertIn(sum(x.startswith("-WRONGPASS") for x in replies), range(10, 14))


if __name__ == "__main__":
    skips.main()
