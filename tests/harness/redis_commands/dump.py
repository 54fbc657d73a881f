"""Random DUMP, RESTORE and MEMORY USAGE commands."""

import struct
from typing import Any

from tests.harness.redis_differential import Author, Line

KEYS = ["d1", "d2", "d3"]
READS = [["GET"], ["LRANGE", "0", "-1"], ["ZRANGE", "0", "-1", "WITHSCORES"], ["HGET", "f"]]
READS += [["SISMEMBER", "7"], ["TYPE"], ["PEXPIRETIME"]]
# A string, a list, a set, a hash and a sorted set.
VALUES = [b"\0\2hi", b"\1\2\1a\xc0\7", b"\2\1\xc0\7", b"\4\1\1f\1v", b"\5\1\1m" + bytes(8)]
# An unknown type, an empty list, a repeated member and a truncated hash.
MALFORMED = [b"\x63\0", b"\1\0", b"\2\2\1a\1a", b"\4\1\1f\x3f"]
FAR_FUTURE_MS = "4102444800000"


def crc64(data: bytes) -> int:
    crc = 0
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x95AC9329AC4BC9B5 if crc & 1 else 0)
    return crc


def payload(a: Author) -> str:
    data = a.one(*VALUES * 5, *MALFORMED) + struct.pack("<H", a.one(9, 9, 10, 10, 10, 99))
    return (data + struct.pack("<Q", crc64(data) ^ a.one(*[0] * 15, 1))).decode("latin1")


def restore(a: Author) -> Line:
    ttl, *options = a.one(*[["0"]] * 6, [FAR_FUTURE_MS, "ABSTTL"], ["1", "absttl"], ["-1"], ["x"])
    options += a.maybe(["REPLACE"], ["replace"])
    for _ in range(a.one(0, 0, 0, 1, 1, 2)):
        options += [a.one("IDLETIME", "FREQ", "no"), *a.maybe(["5"], ["5"], [a.number()])]
    return [a.one("RESTORE", "RESTORE-ASKING"), a.one(*KEYS), ttl, payload(a), *options]


def command(a: Author) -> Any:
    key, (name, *arguments) = a.one(*KEYS), a.one(*READS)
    samples = a.maybe(["SAMPLES", a.number()], ["samples"], ["no", "1"])
    return a.one(
        restore(a),
        restore(a),
        [name, key, *arguments],
        [name, key, *arguments],
        [a.one("DUMP", "DUMP", "DEL"), key],
        ["MEMORY", "USAGE", key, *samples],
    )


def normalize(words: Line, reply: Any) -> Any:
    """Each server has its own encodings and sizes."""
    if words[0] == "DUMP" and isinstance(reply, bytes):
        return "a payload"
    return "a size" if words[0] == "MEMORY" and reply.startswith(":") else reply
