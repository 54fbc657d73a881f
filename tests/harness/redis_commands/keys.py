"""Random commands on expiry, iteration, random elements, databases and the connection."""

from typing import Any

from tests.harness.redis_differential import Author, Line

KEYS = ["a", "b", "set", "hash"]
# In any unit, far from the end of the test, or invalid.
LIFETIMES = ["100000000", "200000000", "0", "-5", "x", "9223372036854775807"]
CONNECTION = [
    # Without an argument covey accepts these three even if it is not in cluster mode.
    "ASKING x",
    "READONLY x",
    "READWRITE x",
    "CLUSTER INFO",
    "ACL WHOAMI",
    "ACL WHOAMI x",
    "AUTH secret",
    "AUTH default secret",
    "AUTH a b c",
    "HELLO 4",
    "HELLO x",
    "HELLO 3 SETNAME name",
    "HELLO 2 other",
    "ECHO text",
    "ECHO",
    "TIME",
    "TIME 1",
    "RESET",
    "UNWATCH",
    "WAIT 0 0",
    "WAIT x 0",
    "WAIT 0 -1",
    "SELECT 2",
    "SELECT x",
    "FLUSHALL later",
]


def scan_options(a: Author) -> Line:
    """The count is high enough for one page."""
    return [a.one("0", "0", "0", "x"), "COUNT", a.one("1000", "1000", "0", "x")] + a.maybe(
        ["MATCH", a.one("*", "[a1]*")], ["MATCH"]
    )


def expiry(a: Author, key: str) -> list[Line]:
    """Leaves no relative expiry behind, since those differ by the time between the servers."""
    lifetime, condition = a.draw.choice(LIFETIMES), a.maybe(["NX"], ["XX"], ["NX", "GT"], ["no"])
    change = a.one(
        [a.one("EXPIRE", "PEXPIRE"), key, lifetime, *condition],
        ["EXPIREAT", key, a.one("4102444800", "1", "x"), *condition],
        [a.one("SETEX", "PSETEX"), key, lifetime, "value"],
    )
    return [change, [a.one("TTL", "PTTL"), key], ["PERSIST", key]]


def command(a: Author) -> Any:
    key = a.draw.choice(KEYS)
    count = a.maybe([a.one("0", "2", "-2", "9", "x")], ["1", "2"])
    return a.one(
        ["SET", a.one("a", "b"), "text"],
        ["SADD", "set", *a.some(["1", "2", "a"])],
        ["HMSET", a.one("hash", key), "a", "1", *a.maybe(["b"], ["b", "2"])],
        ["SUBSTR", key, a.one("0", "1", "-2", "x"), a.one("-1", "2", "9")],
        expiry(a, key),
        ["SCAN", *scan_options(a), *a.maybe(["TYPE", "set"])],
        [a.one("SSCAN", "HSCAN"), key, *scan_options(a)],
        [["SRANDMEMBER", key, *count], ["RANDOMKEY"]],
        [["SPOP", key, *count], ["DEL", key]],
        [["MOVE", key, a.one("1", "1", "0", "2", "x")], ["SELECT", a.one("0", "1")]],
        a.draw.choice(CONNECTION).split(),
        a.draw.choice(CONNECTION).split(),
        a.draw.choices([["DBSIZE"], ["FLUSHALL", *a.maybe(["async"])]], [9, 1])[0],
    )


def normalize(words: Line, reply: Any) -> Any:
    if words[0] in ("TTL", "PTTL") and reply[1] != "-":
        return f"{int(reply[1:]):.2g}"
    if isinstance(reply, str):
        return reply
    if words[0].endswith("SCAN"):
        return reply[0], sorted(reply[1])
    if words[0] == "HELLO":
        # Only Valkey has this field.
        return [x for x in reply[::2] if x != b"availability_zone"]
    if words[0] in ("SPOP", "SRANDMEMBER", "RANDOMKEY", "TIME"):
        return len(reply) if isinstance(reply, list) else "one element"
    return reply
