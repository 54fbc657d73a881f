"""The Redis port: thousands of random commands are answered as by a Redis server."""

import random
import shutil
import socket
import subprocess
import tempfile
import unittest
from collections.abc import Callable
from typing import Any

from cluster import PORT_POOL, wait_until
from redis_test import RedisCase

# The server itself, as redis-tools has it: its name says what it is to do.
SERVER = shutil.which("redis-check-rdb")
COMMANDS = 6_000

KEYS = ["a", "b", "n", "s1", "s2", "h"]
NUMBERS = ["0", "1", "-1", "2", "5", "7", "8", "15", "16", "63", "64", "-3", "-8", "255", "256"]
NUMBERS += ["-129", "1099511627776", "-9223372036854775808", "9223372036854775807", "", "1.5", "x"]
TEXTS = ["", "12", "-7", "3.25", "foobar", "a much longer one"]
TEXTS += ["\xff\xff", "\x00\x00", "\xff\xf0\x0f"]
# Milliseconds: long after this test.
LATER = ["4102444800000", "4102444800001", "0", "x"]
# These name their keys in any order.
UNORDERED = {"SMEMBERS", "SINTER", "SUNION", "SDIFF", "HGETALL", "HKEYS", "HVALS", "HRANDFIELD"}
UNORDERED |= {"KEYS"}
SCRIPTS = [
    "return {redis.call('incr', KEYS[1]), redis.call('decr', KEYS[2])}",
    "redis.call('rename', KEYS[1], KEYS[2]); return redis.call('mget', KEYS[1], KEYS[2], 'n')",
    "redis.call('sunionstore', 's1', KEYS[1], KEYS[2]); return redis.call('dbsize')",
    "return {redis.pcall('hincrby', KEYS[1], 'f', 1), redis.call('del', KEYS[2], 'b')}",
]


class Connection:
    """Sends one command after the other, and reads answers as they are."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), 20)
        self.answers = self.socket.makefile("rb")

    def close(self) -> None:
        self.answers.close()
        self.socket.close()

    def run(self, words: list[str]) -> Any:
        parts = [word.encode("latin1") for word in words]
        text = b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)
        self.socket.sendall(b"*%d\r\n" % len(parts) + text)
        return self.read()

    def read(self) -> Any:
        line = self.answers.readline()
        kind, rest = line[:1], line[1:-2]
        if kind in (b"+", b"-", b":"):
            # Where in a script something is wrong they say in words of their own.
            return (kind + rest).decode("latin1").split(" script: ")[0]
        if kind == b"_" or rest == b"-1":
            return None
        if kind == b"$":
            return self.answers.read(int(rest) + 2)[:-2]
        if kind in (b"*", b"~", b"%"):
            return [self.read() for _ in range(int(rest) * (2 if kind == b"%" else 1))]
        raise AssertionError(f"no answer: {line!r}")


class Author:
    """Writes commands; some make no sense."""

    def __init__(self, seed: int) -> None:
        self.draw = random.Random(seed)

    def some(self, choices: list[str], most: int = 3) -> list[str]:
        return [self.draw.choice(choices) for _ in range(self.draw.randrange(1, most + 1))]

    def maybe(self, *choices: list[str]) -> list[str]:
        return self.draw.choice([[], *choices])

    def place(self) -> str:
        near = str(self.draw.randrange(90))
        return self.draw.choice([near, near, "#" + str(self.draw.randrange(9)), self.number()])

    def number(self) -> str:
        return self.draw.choice(NUMBERS)

    def span(self) -> list[str]:
        ends = [self.number(), self.number()]
        return self.maybe([ends[0]], ends, [*ends, self.draw.choice(["BYTE", "bit", "no"])])

    def fields(self) -> list[str]:
        result: list[str] = []
        for _ in range(self.draw.randrange(5)):
            types = ["u1", "u8", "i8", "i5", "u63", "i64", "u64", "i0"]
            where = [self.draw.choice(types), self.place()]
            result += self.draw.choice(
                [
                    ["GET", *where],
                    ["SET", *where, self.number()],
                    ["incrby", *where, self.number()],
                    ["OVERFLOW", self.draw.choice(["WRAP", "sat", "FAIL", "no"])],
                ]
            )
        return result

    def command(self) -> list[str]:
        one = self.draw.choice
        key, other = one(KEYS), one(KEYS)
        text, number = one(TEXTS), self.number()
        when = [one(["PXAT", "pxat", "EXAT"]), one(LATER)]
        names = ["f", "g", "12"]
        all_of: list[Callable[[], list[str]]] = [
            lambda: ["SET", key, text, *self.maybe(["NX"], ["xx"], ["GET"], ["KEEPTTL"], when)],
            lambda: [one(["GET", "STRLEN", "TYPE", "GETDEL", "GETSET", "PERSIST"]), key],
            lambda: [one(["APPEND", "SETNX", "GETSET"]), key, text],
            lambda: [one(["MSET", "MSETNX"]), key, text, *self.maybe([other, number], ["x"])],
            lambda: ["GETEX", key, *self.maybe(when, ["PERSIST"], ["no"])],
            lambda: ["PEXPIREAT", key, one(LATER), *self.maybe(["NX"], ["gt"], ["LT"])],
            lambda: [one(["PEXPIRETIME", "EXPIRETIME"]), key],
            lambda: [one(["INCR", "DECR"]), key],
            lambda: [one(["INCRBY", "DECRBY", "INCRBYFLOAT"]), key, number],
            lambda: ["GETRANGE", key, number, self.number()],
            lambda: ["SETRANGE", key, one(["0", "3", "-1", "x"]), text],
            lambda: ["SETBIT", key, self.place(), one(["0", "1", "2"])],
            lambda: ["GETBIT", key, self.place()],
            lambda: ["BITCOUNT", key, *self.span()],
            lambda: ["BITPOS", key, one(["0", "1", "2", "x"]), *self.span()],
            lambda: [one(["BITFIELD", "BITFIELD_RO"]), key, *self.fields()],
            lambda: ["BITOP", one(["AND", "or", "XOR", "not", "no"]), key, *self.some(KEYS)],
            lambda: [one(["DEL", "EXISTS", "TOUCH", "UNLINK", "MGET"]), *self.some(KEYS)],
            lambda: [one(["SADD", "SREM", "SMISMEMBER"]), key, *self.some(NUMBERS, 6)],
            lambda: [one(["SCARD", "SMEMBERS", "HGETALL", "HLEN", "HKEYS", "HVALS"]), key],
            lambda: [one(["SINTER", "SUNION", "SDIFF"]), *self.some(KEYS)],
            lambda: [one(["SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE"]), *self.some(KEYS, 4)],
            lambda: ["SINTERCARD", "2", key, other, *self.maybe(["LIMIT", number], ["LIMIT"])],
            lambda: [one(["HSET", "HSETNX"]), key, one(names), text],
            lambda: [one(["HDEL", "HMGET"]), key, *self.some(names)],
            lambda: [one(["HGET", "HEXISTS", "HSTRLEN"]), key, one(names)],
            lambda: [one(["HINCRBY", "HINCRBYFLOAT"]), key, one(names), number],
            lambda: ["HRANDFIELD", key, "9", *self.maybe(["WITHVALUES"], ["no"])],
            lambda: [one(["RENAME", "RENAMENX"]), key, other],
            lambda: ["COPY", key, other, *self.maybe(["REPLACE"], ["DB", "0", "replace"], ["no"])],
            lambda: ["EVAL_RO", "return redis.call('get', KEYS[1])", "1", key],
            lambda: ["EVAL", "return redis.call('set', KEYS[1], ARGV[1])", "1", key, text],
        ]
        return one(all_of)()

    def single_command(self) -> list[list[str]]:
        return [self.command()]

    def command_on_any_keys(self) -> list[str]:
        """Includes what only a linearizable keyspace allows in scripts and transactions."""
        script = ["EVAL", self.draw.choice(SCRIPTS), "2", *self.draw.choices(KEYS, k=2)]
        choices = [self.command(), script, ["DBSIZE"], ["KEYS", "[abs]*"], ["FLUSHDB"]]
        return self.draw.choices(choices, [180, 14, 2, 2, 1])[0]

    def command_or_transaction(self) -> list[list[str]]:
        if self.draw.random() < 0.7:
            return [self.command_on_any_keys()]
        queued = [self.command_on_any_keys() for _ in range(self.draw.randrange(6))]
        # covey refuses a transaction that names a database.
        queued = [words for words in queued if "DB" not in words]
        watch = [["WATCH", *self.some(KEYS)], ["MSET", self.draw.choice(KEYS), self.number()]]
        end = self.draw.choices(["EXEC", "DISCARD"], [9, 1])
        return [*watch[: self.draw.choice([0, 0, 1, 2])], ["MULTI"], *queued, end]


def changed_since_7_0(words: list[str], reply: Any) -> bool:
    """covey follows Redis 7.0. Later versions validate these arguments before the key."""
    return words[0] in ("BITCOUNT", "BITPOS") and str(reply).startswith("-ERR")


def run_all(connection: Connection, commands: list[list[str]]) -> list[tuple[list[str], Any]]:
    """Each command with its reply, followed by the queued ones with their parts of EXEC's."""
    results = [(words, connection.run(words)) for words in commands]
    if commands[-1] == ["EXEC"] and isinstance(results[-1][1], list):
        queued = [words for words, reply in results if reply == "+QUEUED"]
        results += zip(queued, results.pop()[1], strict=True)
    return [
        (words, sorted(map(str, x)) if words[0] in UNORDERED and isinstance(x, list) else x)
        for words, x in results
    ]


@unittest.skipIf(SERVER is None, "redis-tools is not installed")
class RedisCompareTest(RedisCase):
    def start_server(self) -> int:
        port = int(PORT_POOL.take())
        home = tempfile.TemporaryDirectory(prefix="covey-redis-")
        self.addCleanup(home.cleanup)
        options = ["--port", str(port), "--bind", "127.0.0.1", "--dir", home.name, "--save", ""]
        process = subprocess.Popen(
            ["redis-server", *options], executable=SERVER, stdout=subprocess.DEVNULL
        )
        self.addCleanup(process.wait, 20)
        self.addCleanup(process.terminate)

        def answers() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        wait_until(answers, 20, "redis-server answers")
        return port

    def compare(self, policy: str, write: Callable[[Author], list[list[str]]]) -> None:
        server = self.start_server()
        probe = Connection(server)
        self.addCleanup(probe.close)
        newer = b"redis_version:7.0." not in probe.run(["INFO", "server"])
        _, ports = self.start_redis(1, {"default": {"policy": policy}})
        for protocol in ("2", "3"):
            author = Author(int(protocol))
            both = [Connection(server), Connection(ports["n1"])]
            for connection in both:
                self.addCleanup(connection.close)
                connection.run(["HELLO", protocol])
                connection.run(["FLUSHALL"])
            sent = 0
            while sent < COMMANDS // 2:
                commands = write(author)
                sent += len(commands)
                results = [run_all(connection, commands) for connection in both]
                for (words, expected), (_, found) in zip(*results, strict=True):
                    if not (newer and changed_since_7_0(words, expected)):
                        self.assertEqual(found, expected, f"{words} in {commands}")

    def test_commands_are_answered_as_by_redis(self) -> None:
        self.compare("siblings", Author.single_command)

    def test_a_linearizable_keyspace_also_runs_transactions_and_scripts_as_redis(self) -> None:
        self.compare("linearizable", Author.command_or_transaction)


if __name__ == "__main__":
    unittest.main()
