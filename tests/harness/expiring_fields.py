"""Writes and reads hashes with expiring fields."""

from typing import Any

from tests.harness.resp import Connection

# A time that no test reaches.
FAR_MS = 4_000_000_000_000


def times_of(client: Connection, key: str) -> dict[bytes, Any]:
    fields = client.run(["HGETALL", key])
    names = fields[::2]
    times = client.run(["HPEXPIRETIME", key, "FIELDS", len(names), *names])
    return dict(zip(names, zip(fields[1::2], times, strict=True)))


def fill(client: Connection, key: str, count: int, *expiry: object) -> None:
    for first in range(0, count, 1000):
        numbers = range(first, min(first + 1000, count))
        pairs = [x for i in numbers for x in (f"f{i}", i)]
        assert client.run(["HSETEX", key, *expiry, "FIELDS", len(numbers), *pairs]) == ":1"
