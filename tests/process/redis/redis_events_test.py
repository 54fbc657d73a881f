"""Keyspace notifications, CLIENT TRACKING, MONITOR, and CLIENT and SCAN across nodes."""

import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.linearizable_case import DEFAULT, LWW, SHARDED, WAIT_SECONDS, LinearizableCase
from tests.harness.redis_case import reply_or_error
from tests.harness.redis_differential import DifferentialCase
from tests.harness.redis_servers import has_redis_7_0
from tests.harness.resp import Connection

WRITES = """
SET s 1; SET s 2 EX 100; SET s 3 NX; INCR s; DECRBY s 2; INCRBYFLOAT s 1.5; APPEND s x; GETSET s a;
SETRANGE s 1 b; SETBIT s 0 1; SETEX t 100 v; PERSIST t; PERSIST t; EXPIRE t 100; GETEX t PERSIST;
GETEX t EX 50; EXPIRE t -1; MSET a 1 b 2; RENAME a c; COPY c d; DEL b c none; GETDEL d;
BITOP OR e s; PFADD p a; PFADD p a; PFMERGE q p; HSET h a 1 b 2; HSETNX h a 1; HINCRBY h a 1;
HDEL h none; HDEL h a b; SADD x a b; SADD x a; SMOVE x y a; SUNIONSTORE u x y; SPOP x; SREM y a;
SINTERSTORE u x y; RPUSH l a b c d e f; LPUSHX l z; LPOP l; LSET l 0 y; LINSERT l BEFORE b w;
LREM l 0 w; LREM l 0 none; RPOPLPUSH l m; LMOVE m l LEFT RIGHT; BLPOP l 1; LMPOP 1 l RIGHT;
SORT l ALPHA STORE o; LTRIM l 0 0; LTRIM l 1 0; ZADD z 1 a 2 b 3 c 4 d 5 e; ZADD z 1 a;
ZINCRBY z 1 a; ZADD z INCR 1 a; ZUNIONSTORE v 1 z; ZPOPMIN z; BZPOPMAX z 1; ZMPOP 1 z MIN;
ZREM z none; ZREMRANGEBYRANK z 0 -1; GEOADD g 1 1 a; XADD r 1 a b; XADD r 2 a b;
XGROUP CREATE r g 0; XDEL r 1; XTRIM r MAXLEN 0; XGROUP DESTROY r g; LPUSH s wrong; UNLINK s
"""
INVALIDATE_ALL = [b"invalidate", "_"]


def messages_until_end(subscriber: Connection) -> list[Any]:
    """The channels and payloads before the first event of the key "end"."""
    result = []
    while (message := subscriber.read()[-2:])[1] != b"end":
        result.append(message)
    return result


@unittest.skipUnless(has_redis_7_0(), "redis-tools 7.0 is not installed")
class NotificationNamesTest(DifferentialCase):
    def events(self, port: int) -> list[Any]:
        writer, subscriber = self.connect(port), self.connect(port)
        writer.run(["SET", "end", "1"])
        self.assertEqual(writer.run("CONFIG SET notify-keyspace-events KEAn".split()), "+OK")
        subscriber.run(["PSUBSCRIBE", "__key*"])
        result = []
        for line in WRITES.split(";"):
            writer.run(line.split())
            writer.run(["SET", "end", "1"])
            # Redis reports the keys of a move in another order.
            events = sorted(messages_until_end(subscriber))
            result.append((line.strip(), [x for x in events if not x[0].endswith(b":end")]))
        return result

    def test_commands_have_the_events_of_redis(self) -> None:
        _, ports = self.start_redis(1, {"default": {"policy": "linearizable"}})
        ours, theirs = self.events(ports["n1"]), self.events(self.start_server())
        self.assertEqual([(x, y) for x, y in zip(ours, theirs) if x != y], [])
        self.assertGreater(sum(len(events) for _, events in ours), 150)


class EventsCase(LinearizableCase):
    # One node has no replica of the keyspace "default".
    size = 4

    def open(self, node: str, *commands: str, database: int = DEFAULT) -> Connection:
        connection = self.connection(node)
        for command in f"SELECT {database}", *commands:
            self.assertNotRegex(str(connection.run(command.split())), "^-")
        return connection

    def tracker(self, node: str, options: str = "") -> Connection:
        return self.open(node, "HELLO 3", f"CLIENT TRACKING ON {options}")

    def fetch(self, client: Connection, key: str) -> Any:
        """Skips invalidations of earlier reads."""
        client.send(["GET", key])
        while isinstance(result := client.read(), list):
            pass
        return result

    def expect_invalidation(self, client: Connection, key: str) -> None:
        """A change of leader may invalidate everything instead."""
        self.assertIn(client.read(), [[b"invalidate", [key.encode()]], INVALIDATE_ALL])


class NotificationTest(EventsCase):
    def test_each_subscriber_gets_each_event_once(self) -> None:
        self.client("n2").config_set("notify-keyspace-events", "E$gx")
        self.addCleanup(self.client().config_set, "notify-keyspace-events", "")
        self.assertEqual(
            self.client("n3").config_get("notify*"), {"notify-keyspace-events": "g$xE"}
        )
        subscribers = [self.open(x, f"PSUBSCRIBE __keyevent@{DEFAULT}__:*") for x in self.ports]
        for node in self.ports:
            self.client(node).set(node, 1)
        self.client(database=SHARDED).set("elsewhere", 1)
        with self.fails("too large"):
            script = "redis.call('del', 'n1') redis.call('set', string.rep('k', 20000), 1)"
            self.client().eval(script, 0)
        self.done(self.cluster.covey("put", "native", "1"))
        self.client().set("session", 1, px=50)
        expected = [("set", x) for x in [*self.ports, "native", "session"]]
        expected += [("expire", "session"), ("expired", "session")]
        for subscriber in subscribers:
            events = [subscriber.read()[-2:] for _ in expected]
            self.assertEqual([(x.decode().split(":")[1], y.decode()) for x, y in events], expected)
        self.client().set("end", 1)
        self.assertEqual([messages_until_end(x) for x in subscribers], [[]] * 4)

    def test_an_unknown_class_is_refused(self) -> None:
        with self.fails("Invalid event class"):
            self.client().config_set("notify-keyspace-events", "Ey")


class TrackingTest(EventsCase):
    def test_a_write_through_any_node_invalidates_a_key_that_was_read(self) -> None:
        for reader in map(self.tracker, self.ports):
            for writer in self.ports:
                self.fetch(reader, "cached")
                self.client(writer).incr("cached")
                self.expect_invalidation(reader, "cached")

    def test_expiry_and_flushdb_invalidate(self) -> None:
        reader = self.tracker("n2")
        self.client().set("brief", 1, px=1500)
        if self.fetch(reader, "brief") != "_":
            self.expect_invalidation(reader, "brief")
        self.client().set("other", 1)
        self.fetch(reader, "flushed")
        self.client().flushdb()
        self.assertEqual(reader.read(), INVALIDATE_ALL)

    def test_no_interleaving_leaves_a_stale_value(self) -> None:
        reader, writer = self.tracker("n3"), self.open("n1")
        for i in range(200):
            key = f"race{i}"
            writer.send(["SET", key, "new"])
            if self.fetch(reader, key) != b"new":
                # The invalidation of an earlier key may come first.
                while (push := reader.read()) != INVALIDATE_ALL and key.encode() not in push[1]:
                    self.assertEqual(push[0], b"invalidate")
            writer.read()

    def test_an_own_write_invalidates_before_its_reply(self) -> None:
        reader = self.tracker("n4")
        for write in "INCR own", "EVAL return(redis.call('incr',KEYS[1])) 1 own":
            self.fetch(reader, "own")
            reader.send(write.split())
            self.expect_invalidation(reader, "own")
            while isinstance(reader.read(), list):
                pass

    def test_xread_is_tracked(self) -> None:
        reader = self.tracker("n2")
        self.assertEqual(reader.run("XREAD STREAMS log 0".split()), "_")
        self.client().xadd("log", {"a": 2})
        self.expect_invalidation(reader, "log")

    def test_a_blocking_read_delays_no_invalidation_and_is_not_cached(self) -> None:
        reader = self.tracker("n2")
        self.fetch(reader, "beside")
        reader.send("XREAD BLOCK 0 STREAMS queue 0".split())
        reader.send("XREAD BLOCK 0 STREAMS next 0".split())
        self.client().set("beside", 2)
        self.expect_invalidation(reader, "beside")
        self.client().xadd("queue", {"a": 2})
        self.assertIn("queue", str(reader.read()))
        self.expect_invalidation(reader, "queue")

    def test_tracking_cannot_start_in_a_transaction(self) -> None:
        client = self.open("n1", "MULTI", "CLIENT TRACKING ON")
        self.assertIn("send them before MULTI", str(client.run(["EXEC"])))

    def test_prefixes_and_redirection(self) -> None:
        target = self.open("n2")
        number = target.run(["CLIENT", "ID"])[1:]
        target.run(["SUBSCRIBE", "__redis__:invalidate"])
        self.open("n2", f"CLIENT TRACKING ON REDIRECT {number} BCAST PREFIX user:")
        self.client().mset({"cart:1": 1, "user:1": 1})
        while (message := target.read())[2] == "$-1":
            pass
        self.assertEqual(message, [b"message", b"__redis__:invalidate", [b"user:1"]])
        elsewhere = self.open("n3").run(f"CLIENT TRACKING ON REDIRECT {number}".split())
        self.assertEqual(elsewhere, "+OK")

    def test_optin_tracks_only_the_next_transaction(self) -> None:
        reader = self.tracker("n2", "OPTIN")
        for command in "GET before;CLIENT CACHING YES;MULTI;GET chosen;EXEC;GET after".split(";"):
            reader.run(command.split())
        for key in "before", "after", "chosen":
            self.client().set(key, 1)
        self.expect_invalidation(reader, "chosen")

    def test_nothing_stays_cached_from_a_leaderless_keyspace(self) -> None:
        refusal = self.open("n1", database=LWW).run("CLIENT TRACKING ON".split())
        self.assertIn("needs a keyspace with the policy 'linearizable'", refusal)
        reader = self.tracker("n1")
        reader.run(["SELECT", str(LWW)])
        self.assertEqual(reader.run(["GET", "plain"]), "_")
        self.expect_invalidation(reader, "plain")


class TrackingFailoverTest(EventsCase):
    def test_no_value_stays_cached_after_the_leader_is_lost(self) -> None:
        lost = self.leader()
        readers = [self.tracker(x) for x in self.ports if x != lost]
        for reader in readers:
            self.fetch(reader, "kept")
        self.cluster[lost].kill()
        self.assertEqual([x.read() for x in readers], [INVALIDATE_ALL] * 3)
        writer = self.client(next(x for x in self.ports if x != lost))
        wait_until(lambda: reply_or_error(writer, "SET", "up", 1) is True, WAIT_SECONDS, "a leader")
        for reader in readers:
            self.fetch(reader, "kept")
            writer.incr("kept")
            self.expect_invalidation(reader, "kept")


class OperatorTest(EventsCase):
    def test_monitor_shows_commands_as_text_and_hides_passwords(self) -> None:
        monitor, client = self.open("n1", "MONITOR"), self.open("n1")
        client.run(["SET", "a b", '"\r\n\xff'])
        client.run(["AUTH", "default", "secret"])
        client.run(["ECHO", "x" * 100_000])
        lines = [monitor.read() for _ in range(4)]
        self.assertRegex(lines[1], rf"^\+\d+\.\d{{6}} \[{DEFAULT} 127.0.0.1:\d+\] ")
        self.assertEqual(lines[1].split("] ")[1], r'"SET" "a b" "\"\r\n\xff"')
        self.assertEqual(lines[2].split("] ")[1], '"AUTH" "(redacted)" "(redacted)"')
        self.assertTrue(lines[3].endswith('xx" "(truncated)"'))

    def test_clients_of_other_nodes_are_listed_and_killed(self) -> None:
        workers = [self.open(x, "CLIENT SETNAME worker") for x in self.ports]
        rows = [x for x in self.client().client_list() if x["name"] == "worker"]
        self.assertEqual(len({x["id"] for x in rows}), 4)
        self.assertEqual({int(x["laddr"].split(":")[1]) for x in rows}, {*self.ports.values()})
        number = workers[2].run(["CLIENT", "ID"])[1:]
        self.assertEqual(self.client().client_kill_filter(_id=number), 1)
        self.assertEqual(workers[2].replies.read(), b"")
        self.client().client_kill_filter(_type="normal")
        self.assertEqual(workers[1].replies.read(), b"")

    def test_a_script_scans_every_key_once(self) -> None:
        client = self.client()
        client.mset({f"{prefix}:{i}": i for prefix in ("page", "user") for i in range(300)})
        client.sadd("page:set", 1)
        script = """local at, keys = '0', {}
            repeat
              local page = redis.call('scan', at, 'match', 'page:*', 'type', 'string', 'count', 7)
              at = page[1]
              for _, key in ipairs(page[2]) do keys[#keys + 1] = key end
            until at == '0'
            return keys"""
        self.assertCountEqual(client.eval(script, 0), [f"page:{i}" for i in range(300)])

    def test_errors_of_scripts_count_under_their_own_code(self) -> None:
        with self.fails("OVER_QUOTA"):
            self.client().eval("return redis.error_reply('OVER_QUOTA exceeded')", 0)
        # Newer versions of redis-py parse the value.
        counted = self.client().info("errorstats")["errorstat_OVER_QUOTA"]
        self.assertIn(counted, ["count=1", {"count": 1}])


if __name__ == "__main__":
    skips.main()
