"""Random commands on strings, hashes, sets and keys, with transactions and scripts."""

from collections.abc import Callable
from typing import Any

from tests.harness.redis_differential import NUMBERS, Author, Line

KEYS = ["a", "b", "n", "s1", "s2", "h"]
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


def place(a: Author) -> str:
    near = str(a.draw.randrange(90))
    return a.draw.choice([near, near, "#" + str(a.draw.randrange(9)), a.number()])


def span(a: Author) -> list[str]:
    ends = [a.number(), a.number()]
    return a.maybe([ends[0]], ends, [*ends, a.draw.choice(["BYTE", "bit", "no"])])


def fields(a: Author) -> list[str]:
    result: list[str] = []
    for _ in range(a.draw.randrange(5)):
        types = ["u1", "u8", "i8", "i5", "u63", "i64", "u64", "i0"]
        where = [a.draw.choice(types), place(a)]
        result += a.draw.choice(
            [
                ["GET", *where],
                ["SET", *where, a.number()],
                ["incrby", *where, a.number()],
                ["OVERFLOW", a.draw.choice(["WRAP", "sat", "FAIL", "no"])],
            ]
        )
    return result


def single_command(a: Author) -> list[str]:
    one = a.draw.choice
    key, other = one(KEYS), one(KEYS)
    text, number = one(TEXTS), a.number()
    when = [one(["PXAT", "pxat", "EXAT"]), one(LATER)]
    names = ["f", "g", "12"]
    all_of: list[Callable[[], list[str]]] = [
        lambda: ["SET", key, text, *a.maybe(["NX"], ["xx"], ["GET"], ["KEEPTTL"], when)],
        lambda: [one(["GET", "STRLEN", "TYPE", "GETDEL", "GETSET", "PERSIST"]), key],
        lambda: [one(["APPEND", "SETNX", "GETSET"]), key, text],
        lambda: [one(["MSET", "MSETNX"]), key, text, *a.maybe([other, number], ["x"])],
        lambda: ["GETEX", key, *a.maybe(when, ["PERSIST"], ["no"])],
        lambda: ["PEXPIREAT", key, one(LATER), *a.maybe(["NX"], ["gt"], ["LT"])],
        lambda: [one(["PEXPIRETIME", "EXPIRETIME"]), key],
        lambda: [one(["INCR", "DECR"]), key],
        lambda: [one(["INCRBY", "DECRBY", "INCRBYFLOAT"]), key, number],
        lambda: ["GETRANGE", key, number, a.number()],
        lambda: ["SETRANGE", key, one(["0", "3", "-1", "x"]), text],
        lambda: ["SETBIT", key, place(a), one(["0", "1", "2"])],
        lambda: ["GETBIT", key, place(a)],
        lambda: ["BITCOUNT", key, *span(a)],
        lambda: ["BITPOS", key, one(["0", "1", "2", "x"]), *span(a)],
        lambda: [one(["BITFIELD", "BITFIELD_RO"]), key, *fields(a)],
        lambda: ["BITOP", one(["AND", "or", "XOR", "not", "no"]), key, *a.some(KEYS)],
        lambda: [one(["DEL", "EXISTS", "TOUCH", "UNLINK", "MGET"]), *a.some(KEYS)],
        lambda: [one(["SADD", "SREM", "SMISMEMBER"]), key, *a.some(NUMBERS, 6)],
        lambda: [one(["SCARD", "SMEMBERS", "HGETALL", "HLEN", "HKEYS", "HVALS"]), key],
        lambda: [one(["SINTER", "SUNION", "SDIFF"]), *a.some(KEYS)],
        lambda: [one(["SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE"]), *a.some(KEYS, 4)],
        lambda: ["SINTERCARD", "2", key, other, *a.maybe(["LIMIT", number], ["LIMIT"])],
        lambda: [one(["HSET", "HSETNX"]), key, one(names), text],
        lambda: [one(["HDEL", "HMGET"]), key, *a.some(names)],
        lambda: [one(["HGET", "HEXISTS", "HSTRLEN"]), key, one(names)],
        lambda: [one(["HINCRBY", "HINCRBYFLOAT"]), key, one(names), number],
        lambda: ["HRANDFIELD", key, "9", *a.maybe(["WITHVALUES"], ["no"])],
        lambda: [one(["RENAME", "RENAMENX"]), key, other],
        lambda: ["COPY", key, other, *a.maybe(["REPLACE"], ["DB", "0", "replace"], ["no"])],
        lambda: ["EVAL_RO", "return redis.call('get', KEYS[1])", "1", key],
        lambda: ["EVAL", "return redis.call('set', KEYS[1], ARGV[1])", "1", key, text],
    ]
    return one(all_of)()


def command_on_any_keys(a: Author) -> list[str]:
    """Includes what only a linearizable keyspace allows in scripts and transactions."""
    script = ["EVAL", a.draw.choice(SCRIPTS), "2", *a.draw.choices(KEYS, k=2)]
    choices = [single_command(a), script, ["DBSIZE"], ["KEYS", "[abs]*"], ["FLUSHDB"]]
    return a.draw.choices(choices, [180, 14, 2, 2, 1])[0]


def command(a: Author) -> list[list[str]]:
    if a.draw.random() < 0.7:
        return [command_on_any_keys(a)]
    queued = [command_on_any_keys(a) for _ in range(a.draw.randrange(6))]
    # covey refuses a transaction that names a database.
    queued = [words for words in queued if "DB" not in words]
    watch = [["WATCH", *a.some(KEYS)], ["MSET", a.draw.choice(KEYS), a.number()]]
    end = a.draw.choices(["EXEC", "DISCARD"], [9, 1])
    return [*watch[: a.draw.choice([0, 0, 1, 2])], ["MULTI"], *queued, end]


def normalize(words: Line, reply: Any) -> Any:
    return sorted(map(str, reply)) if words[0] in UNORDERED and isinstance(reply, list) else reply
