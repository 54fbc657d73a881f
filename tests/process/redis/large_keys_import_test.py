"""covey import copies and compares keys that are too large for DUMP in pages."""

from typing import Any

from tests.harness import skips
from tests.harness.apps import url
from tests.harness.migration_case import EXPIRY_S
from tests.harness.redis_servers import SERVER
from tests.harness.replay_case import RESTRICTED, PartitionedCase, port_of, run

# Such keys have more than 8 MB.
COUNT = 4500
FILL = f"""
for i = 1, {COUNT} do
  local text = i .. string.rep('x', 2000)
  redis.call('hset', 'hash', i, text)
  redis.call('sadd', 'set', text)
  redis.call('zadd', 'zset', i / 3, text)
  redis.call('rpush', 'list', text)
  redis.call('xadd', 'stream', i .. '-1', 'text', text)
end"""


class LargeKeysTest(PartitionedCase):
    def restricted_source(self, *options: str) -> Any:
        server = self.start_server(SERVER, *RESTRICTED, "--notify-keyspace-events", "EA", *options)
        self.url = url(port_of(server))
        return server

    def test_every_type_is_copied_without_psync(self) -> None:
        server = self.restricted_source()
        server.eval(FILL, 0)
        run(server, "XGROUP CREATE stream busy 0", "XGROUP CREATE stream idle $")
        server.xreadgroup("busy", "a", {"stream": ">"}, 1500)
        server.xreadgroup("busy", "b", {"stream": ">"}, 1500)
        # These entries stay pending.
        run(server, "XTRIM stream MINID 20", "XDEL stream 700-1", f"XDEL stream {COUNT}-1")
        run(server, "XACK stream busy 30-1", "XGROUP CREATECONSUMER stream idle new")
        server.expireat("zset", EXPIRY_S)
        self.assert_says(self.replay(self.url), 0, "5 keys compared, 0 different", "is complete")
        self.assertEqual(self.default.dbsize(), 5)
        self.assertEqual(self.default.execute_command("EXPIRETIME", "zset"), EXPIRY_S)
        for read in (
            lambda x: x.hgetall("hash"),
            lambda x: x.smembers("set"),
            lambda x: x.zrange("zset", 0, -1, withscores=True),
            lambda x: x.lrange("list", 0, -1),
            lambda x: x.xrange("stream"),
            lambda x: x.xinfo_groups("stream"),
            lambda x: x.xpending("stream", "busy"),
            lambda x: x.xinfo_stream("stream")["max-deleted-entry-id"],
            lambda x: x.xinfo_stream("stream")["entries-added"],
        ):
            self.assertTrue(read(self.default) == read(server), read)

    def test_a_key_that_changes_during_its_copy_ends_up_equal(self) -> None:
        # A list of this length is paged even if the source hides its size.
        server = self.restricted_source("--rename-command", "MEMORY", "")
        for key in "queue", "replaced":
            server.rpush(key, *range(30_000))
        follower = self.follow(until="with SCAN")

        def rotate() -> bool:
            server.lmove("queue", "queue")
            return "following" in self.said()

        self.await_follower(rotate, "the first copy ends")
        server.rpush("replaced", "more")
        server.set("replaced", "small")
        self.await_write(server, "other")
        server.lmove("queue", "queue")
        follower.kill()
        self.finish()
        self.assert_copied(server)

    def test_verification_finds_one_wrong_element(self) -> None:
        server = self.source()
        server.eval(FILL, 0)
        self.assert_says(self.replay(self.url, "--verify"), 0, "5 keys compared, 0 different")
        self.default.hset("hash", "4000", "wrong")
        self.default.sadd("set", "surplus")
        self.default.zincrby("zset", 1, "77" + "x" * 2000)
        self.default.lset("list", 4321, "wrong")
        self.default.xgroup_create("stream", "surplus")
        self.assert_says(self.replay(self.url, "--verify"), 5, "5 keys compared, 5 different")

    def test_a_string_above_the_limit_on_values_is_named(self) -> None:
        server = self.restricted_source()
        server.mset({"huge": bytes(9 << 20), "fine": 1})
        phrases = "the copy of 'huge'", "key 'huge' of database 0 differs"
        self.assert_says(self.replay(self.url), 5, *phrases)
        self.assertEqual(set(self.default.keys()) - {b"covey:import"}, {b"fine"})


if __name__ == "__main__":
    skips.main()
