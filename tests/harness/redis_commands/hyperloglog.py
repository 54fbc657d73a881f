"""Random commands on HyperLogLog sketches, both sparse and dense."""

from typing import Any

from tests.harness.redis_differential import Author, Line

KEYS = ["p1", "p2", "p3", "p4"]
# The last byte marks the cached count as stale.
DENSE = "HYLL" + "\x00" * 11 + "\x80"
SPARSE = "HYLL\x01" + "\x00" * 10 + "\x80"


def elements(a: Author) -> Line:
    count = a.draw.choices([0, 1, 5, 200, 2500], [5, 30, 30, 5, 1])[0]
    return [str(a.draw.randrange(a.one(5, 10**6))) * a.one(0, 1, 1, 2, 4) for _ in range(count)]


def foreign_value(a: Author) -> list[Line]:
    """Redis finds malformed registers only when it reads them all."""
    registers = "".join(a.draw.choices("\x00\x01\x41\x04", k=12288))
    values = ["", "text", DENSE, "HYLL\x02" + SPARSE[5:], DENSE + registers]
    opcodes = ["\x7f\xff", "\x7f\xfb\x8b", "\xfc\x3f\x7f\xbe", "", "\x7f\xfe", "\x7f\xff\x80"]
    values += [SPARSE + x for x in opcodes]
    store = a.draw.choices([["SET", "odd", a.one(*values)], ["SADD", "odd", "x"]], [9, 1])[0]
    read = a.one(["PFCOUNT", "odd"], ["PFCOUNT", "p1", "odd"], ["PFMERGE", "p4", "odd"])
    return [store, read, ["SET", "odd", "text"], ["PFADD", "odd"], ["DEL", "odd"]]


def command(a: Author) -> Any:
    key = a.one(*KEYS)
    other = a.one(["DEL", key], ["PEXPIREAT", key, "4102444800000"], ["PEXPIRETIME", key])
    choices = [
        lambda: ["PFADD", key, *elements(a)],
        lambda: ["PFCOUNT", *a.some(KEYS)],
        lambda: ["PFMERGE", *a.some(KEYS)],
        lambda: a.one(other, ["DEL", *KEYS], other, ["GETRANGE", key, "0", "3"]),
        lambda: foreign_value(a),
    ]
    return a.draw.choices(choices, [10, 10, 2, 3, 1])[0]()
