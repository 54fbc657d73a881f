"""A current redis-py: counts, scans, messages, events, functions and expiring fields."""

import itertools
import sys
import time
import traceback
from collections.abc import Callable
from typing import Any

import redis

ROUND_SECONDS = 10
KEYS = [f"key{i}" for i in range(30)]
LIBRARY = """#!lua name=counters
redis.register_function('add', function(keys, args)
  return redis.call('INCRBY', keys[1], args[1])
end)
"""
EXPIRED = "__keyevent@0__:expired"


def expect(actual: object, expected: object) -> None:
    assert actual == expected, f"{actual!r} instead of {expected!r}"


class Application:
    def __init__(self, mode: str, ports: list[int]) -> None:
        self.is_cluster = mode == "cluster"
        self.ports = ports
        self.everywhere = {"target_nodes": "primaries"} if self.is_cluster else {}
        self.deadline = 0.0
        self.client = self.connect()
        # Loaded once, so that it must survive the failure.
        self.client.function_load(LIBRARY)
        self.script = self.client.register_script("return redis.call('GET', KEYS[1])")

    def connect(self) -> Any:
        if self.is_cluster:
            nodes = [redis.cluster.ClusterNode("127.0.0.1", x) for x in self.ports]
            return redis.RedisCluster(startup_nodes=nodes, decode_responses=True)
        return redis.Redis("127.0.0.1", self.ports[0], decode_responses=True)

    def until(self, condition: Callable[[], object], what: str) -> None:
        while not condition():
            assert time.monotonic() < self.deadline, f"waited until {what}"
            time.sleep(0.02)

    def masters(self) -> list[Any]:
        if self.is_cluster:
            return [self.client.get_redis_connection(x) for x in self.client.get_primaries()]
        return [self.client]

    def check_keys(self, number: int) -> None:
        pipeline = self.client.pipeline()
        for key in KEYS:
            pipeline.set(key, number)
        pipeline.execute()
        expect(self.client.hsetex("session", "token", "x", ex=1000), 1)
        assert self.client.httl("session", "token")[0] > 0
        expect(self.client.hgetdel("session", "token"), ["x"])
        expect(self.client.dbsize(**self.everywhere), len(KEYS))
        expect(sorted(self.client.scan_iter()), sorted(KEYS))

    def check_functions(self, number: int) -> None:
        for key in KEYS[:6]:
            expect(self.client.fcall("add", 1, key, 2), number + 2)
            expect(self.script([key]), str(number + 2))

    def check_messages(self, number: int) -> None:
        """Subscribes on every master, because each reports only the events of its own keys."""
        listeners = [x.pubsub(ignore_subscribe_messages=True) for x in self.masters()]
        heard: list[str] = []

        def subscribers() -> int:
            return int(dict(self.client.pubsub_numsub(EXPIRED, **self.everywhere))[EXPIRED])

        def hears(count: int) -> bool:
            for listener in listeners:
                while message := listener.get_message(timeout=0.02):
                    heard.append(message["data"])
            return len(heard) >= count

        try:
            for listener in listeners:
                listener.subscribe(f"news{number}", EXPIRED)
            self.until(lambda: subscribers() == len(listeners), "all have subscribed")
            timers = [f"timer{number}-{i}" for i in range(10)]
            for key in timers:
                self.client.set(key, "x", px=50)
            self.until(lambda: hears(len(timers)), "all keys have expired")
            expect(self.client.publish(f"news{number}", "end"), 1)
            self.until(lambda: hears(0) and heard.count("end") == len(listeners), "all have heard")
            expect(sorted(heard), ["end"] * len(listeners) + timers)
        finally:
            for listener in listeners:
                listener.close()


def rounds(mode: str, *ports: str) -> None:
    application = Application(mode, [*map(int, ports)])
    for number in itertools.count():
        application.deadline = time.monotonic() + ROUND_SECONDS
        try:
            application.check_keys(number)
            application.check_functions(number)
            application.check_messages(number)
            print("acknowledged", number, flush=True)
        except (AssertionError, redis.RedisError, redis.exceptions.RedisClusterException):
            print(f"round {number} failed:", traceback.format_exc(), flush=True)
        time.sleep(0.2)


if __name__ == "__main__":
    {"rounds": rounds}[sys.argv[1]](*sys.argv[2:])
