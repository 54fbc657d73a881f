"""The Redis port: transactions, also of keys that are watched."""

import threading
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.redis_case import RedisCase, redis


def in_parallel(runs: list[Any]) -> None:
    threads = [threading.Thread(target=run) for run in runs]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


@unittest.skipIf(redis is None, "python3-redis is not installed")
class RedisTransactionsTest(RedisCase):
    def test_watched_keys_change_only_from_what_was_seen(self) -> None:
        _, ports = self.share_redis()
        clients = [redis.Redis(port=port) for port in ports.values()]

        def count(client: Any) -> None:
            def add(pipe: Any) -> None:
                n = int(pipe.get("n") or 0)
                pipe.multi()
                pipe.set("n", n + 1)
                pipe.hset("last", "n", n + 1)

            for _ in range(20):
                client.transaction(add, "n")

        in_parallel([lambda c=c: count(c) for c in clients])
        self.assertEqual(clients[0].get("n"), b"60")
        self.assertEqual(clients[0].hget("last", "n"), b"60")
        with clients[0].pipeline() as pipe:
            pipe.watch("n")
            clients[1].set("n", 1)
            pipe.multi()
            pipe.incr("n")
            with self.assertRaises(redis.WatchError):
                pipe.execute()
            pipe.watch("n", "other")
            pipe.multi()
            pipe.get("n").set("third", 3).expire("n", 100).incr("n").ttl("n")
            self.assertEqual(pipe.execute(), [b"1", True, True, 2, 100])
            pipe.watch("n", "other")
            pipe.multi()
            pipe.incr("n").incr("other")
            with self.assertRaisesRegex(redis.ResponseError, "one of the watched keys"):
                pipe.execute()
            for words in ["MGET", "n", "a"], ["DEL", "n", "a"], ["SELECT", "1"]:
                pipe.watch("n")
                pipe.multi()
                pipe.set("n", 3).execute_command(*words)
                with self.assertRaisesRegex(redis.ResponseError, "after WATCH"):
                    pipe.execute()
            pipe.watch("other")
            pipe.multi()
            pipe.execute_command("SETRANGE", "other", 2**62, "x")
            with self.assertRaises(redis.ResponseError):
                pipe.execute()
        self.assertEqual(clients[0].get("n"), b"2")

    def test_the_last_command_of_a_transaction_comes_last(self) -> None:
        _, ports = self.share_redis()
        writer, reader = (redis.Redis(port=ports[name]) for name in ("n1", "n2"))
        keys = [f"k{i}" for i in range(300)]
        done = threading.Event()
        wrong: list[int | None] = []

        def look() -> None:
            while not done.is_set():
                flag = int(reader.get("flag") or 0)
                wrong.extend(x for x in reader.mget(keys[::50]) if int(x or 0) < flag)

        thread = threading.Thread(target=look)
        thread.start()
        for n in range(1, 6):
            with writer.pipeline(transaction=True) as pipe:
                for key in keys:
                    pipe.set(key, n)
                pipe.incr(keys[0]).decr(keys[0]).set("flag", n)
                answers = pipe.execute()
            self.assertEqual(answers, [True] * 300 + [n + 1, n, True])
        done.set()
        thread.join()
        self.assertEqual(wrong, [])


if __name__ == "__main__":
    skips.main()
