"""Nodes whose rows are in sorted runs, and damage to their files."""

import contextlib
import os
from collections.abc import Iterable
from pathlib import Path
from random import Random
from typing import Any

from tests.harness.cluster import wait_until
from tests.harness.node import Node
from tests.harness.resp import Connection

WAIT_SECONDS = 120
# With this cache, 12 MB of rows fill several segments.
SMALL_CACHE = {"storage.cache-mb": 16, "redis.cluster": "false"}
COLD_KEYS = 3000


def cold_value(number: int) -> bytes:
    return f"<cold {number}>".encode().ljust(4000, b"v")


def run_all(port: int, commands: Iterable[list[Any]], database: int = 0) -> list[Any]:
    lines, replies = list(commands), []
    with Connection(port, WAIT_SECONDS) as connection:
        wait_until(
            lambda: connection.run(["SELECT", database]) == "+OK"
            and not str(connection.run(["EXISTS", "any"])).startswith("-"),
            WAIT_SECONDS,
            "the database is served",
        )
        for first in range(0, len(lines), 50):
            replies += connection.run_pipeline(lines[first:first + 50])
    return replies


def store_cold_keys(port: int, database: int = 0) -> None:
    writes = (["SET", f"cold:{i}", cold_value(i)] for i in range(COLD_KEYS))
    if (replies := set(run_all(port, writes, database))) != {"+OK"}:
        raise AssertionError(f"the cold keys were not stored: {replies}")


def flip_bit(path: Path, offset: int) -> None:
    file = os.open(path, os.O_RDWR)
    try:
        if byte := os.pread(file, 1, offset):
            os.pwrite(file, bytes([byte[0] ^ 1]), offset)
    finally:
        os.close(file)


def flip_random_bit(node: Node, random: Random) -> None:
    """In a segment, unless a merge has just removed it."""
    with contextlib.suppress(FileNotFoundError):
        path = random.choice(sorted(node.data.glob("run.*")))
        flip_bit(path, random.randrange(max(path.stat().st_size, 1)))


def find_in_files(node: Node, text: bytes, pattern: str = "*") -> list[tuple[Path, int]]:
    found = []
    for path in sorted(node.data.glob(pattern)):
        with contextlib.suppress(FileNotFoundError):
            if (offset := path.read_bytes().find(text)) >= 0:
                found.append((path, offset))
    return found


def blocks_of(path: Path) -> list[tuple[int, bytes]]:
    """The offsets and bytes of a segment's blocks. Each has its size at offset 28."""
    content, offset, blocks = path.read_bytes(), 4096, []
    while offset < len(content):
        size = int.from_bytes(content[offset + 28:offset + 32], "little")
        blocks.append((offset, content[offset:offset + size]))
        offset += size
    return blocks


def misplace_block(node: Node, text: bytes) -> None:
    """Overwrites the block that has `text` with another of its file, like a misdirected write."""
    path, _ = find_in_files(node, text, "run.*")[0]
    blocks = blocks_of(path)
    offset, old = next(x for x in blocks if text in x[1])
    with path.open("r+b") as file:
        file.seek(offset)
        file.write(next(x for _, x in blocks if len(x) == len(old) and x != old))


def damage_cold_key(node: Node, number: int) -> None:
    found = find_in_files(node, cold_value(number), "run.*")
    if not found:
        raise AssertionError(f"no segment of {node.name} has cold:{number}")
    for path, offset in found:
        flip_bit(path, offset + 100)
