"""The Memcached port replies as Debian's memcached does, and passes memccapable."""

import os
import random
import re
import shutil
import struct
import subprocess
import time
import unittest
from collections.abc import Iterator
from typing import Any

from tests.harness import skips
from tests.harness.memcached import (
    CACHE,
    CLIENT_SHARDED,
    LINEARIZABLE,
    Connection,
    MemcachedCase,
    Packet,
    packet,
    port_of,
    reference_server,
)

STEPS = int(os.environ.get("COVEY_COMMANDS", 2500))
KEYS = ["a", "b", "c", "d", "k" * 250]
# No counter gets shorter, because memcached would pad it with spaces, and covey does not.
VALUES = [
    "",
    "text",
    "two\r\nlines",
    "5000",
    "5999",
    "18446744073709551616",
    "-1",
]
LARGE = "x" * (2 << 20)
# Stands for the key's CAS token on the server that gets the command.
TOKEN = "<token>"
FIXED_LINES = [
    "bogus", "", "g", "get", "gets", "gat", "gat 10", "gat x a", "get " + "k" * 251,
    "get a " + "k" * 251, "get  a   b ", "set a", "set a 0 0", "set a x 0 1", "set a 0 x 1",
    "set a 0 0 -1", "set a 0 0 x", "set a 0 0 1 noreply extra", "set a 0 0 1\r\nxyz",
    "cas a 0 0 1", "cas a 0 0 1 x", f"set {'k' * 251} 0 0 1", "delete", "delete a 0",
    "delete a 1", "delete a 0 noreply", "delete a 1 noreply", "delete a 0 0 0", "delete noreply",
    "incr a", "incr a x", "incr a -1", "incr a 18446744073709551616", "touch a", "touch a x",
    "flush_all x", "flush_all noreply", "flush_all 0", "flush_all 0 0 0", "verbosity",
    "verbosity 0", "verbosity x", "verbosity 0 noreply", "stats bogus", "mg", "mx a",
    "mg a v v", "mg a !", "mg a Tx", "mg a! b", "ms a", "ms a x", "ms a 1 Mx\r\nx",
    "ms a 1 MSS\r\nx", "ms a 1 Fx\r\nx", "ms a 1 !\r\nx", "ms a 1\r\nxyz", "md a !", "ma a Mx",
    "ma a Dx", "ms t 1\r\nx\r\nma t",
    f"mg a O{'o' * 32}", f"mg {'k' * 251}", "ms AAE= 1 b k\r\nx", "mg AAE= b k v",
    "md AAE= b k", "set n 0 0 20\r\n18446744073709551615", "incr n 2", "decr n 5",
    "set a 0 0 1\r\nx", f"append a 0 0 {len(LARGE)}\r\n{LARGE}", "get a",
    f"set a 0 0 {len(LARGE)}\r\n{LARGE}", "get a", "set a 0 0 1\r\nx",
    f"ms a {len(LARGE)}\r\n{LARGE}", "get a", "set a 0 4294967295 1\r\nx", "get a",
    # The value starts like the envelope of an item with flags.
    "set a 0 0 18\r\n" + "\0\xc0~Y\xfe\x1e" * 3, "get a",
]  # fmt: skip


def some_expiry(draw: random.Random) -> int:
    now = int(time.time())
    return draw.choice([0, 0, 1000, 1000, 20_000, -1, now + 3000, now - 3000])


def text_commands(draw: random.Random) -> Iterator[tuple[str, str]]:
    """Each with its first key."""
    while True:
        key, value, ttl = draw.choice(KEYS), draw.choice(VALUES), some_expiry(draw)
        quiet = draw.choice(["", "", "", " noreply"])
        token = draw.choice([TOKEN, TOKEN, "0", str(2**62)])
        item = f"{key} {draw.choice([0, 1, 2**32 - 1])} {ttl} {len(value)}"
        keys = " ".join([key, *draw.choices(KEYS, k=draw.randrange(4))])
        storing = draw.choice(["set", "set", "add", "replace", "append", "prepend"])
        yield key, draw.choice(
            [f"{storing} {item}{quiet}\r\n{value}"] * 4
            + [
                f"cas {item} {token}{quiet}\r\n{value}",
                f"{draw.choice(['get', 'gets'])} {keys}",
                f"{draw.choice(['get', 'gets'])} {keys}",
                f"{draw.choice(['gat', 'gats'])} {ttl} {keys}",
                f"{draw.choice(['incr', 'decr'])} {key} {draw.randrange(9)}{quiet}",
                f"touch {key} {ttl}{quiet}",
                f"delete {key}{quiet}",
                "flush_all" if draw.random() < 0.1 else "verbosity 0",
            ]
        )


def meta_commands(draw: random.Random, tracks_reads: bool) -> Iterator[tuple[str, str]]:
    def some(*flags: str, chance: float = 0.3) -> str:
        chosen = [x for x in (*flags, "k", "Oopaque", "q") if x and draw.random() < chance]
        return " ".join(draw.sample(chosen, len(chosen)))

    while True:
        key, value = draw.choice(KEYS), draw.choice(VALUES)
        ttl = f"T{draw.choice([0, 1000, 20_000])}"
        token = "C" + draw.choice([TOKEN, TOKEN, "1", str(2**62)])
        mode = draw.choice(["MS", "ME", "MR", "MA", "MP"])
        # The order of T, N and R decides which expiry memcached uses, so one is sent at a time.
        timing = draw.choice([ttl, "N3000", "R10000"])
        # Counters have a key of their own: whether memcached keeps one stale depends on timing.
        command = draw.choice(
            [
                f"mg {key} {some('v', 'c', 'f', 's', 't', timing, chance=0.5)}",
                f"mg {key} v t f",
                f"ms {key} 1\r\nx\r\nmg {key} {some('u')}\r\nmg {key} h l"
                if tracks_reads
                else "verbosity 0",
                f"ms {key} {len(value)} {some('c', 'F9', 'I', ttl, token, mode)}\r\n{value}",
                f"ms {key} {len(value)} {ttl}\r\n{value}",
                f"md {key} {some('I', ttl, token, chance=0.5)}",
                f"ma counter {some('v', 'c', 't', 'D3', 'MD', token)}",
                # Without q, which memcached ignores if it creates the counter.
                "md counter" if draw.random() < 0.3 else "ma counter N3000 J5000 v t c",
            ]
        )
        yield command.split()[1], command


def binary_commands(draw: random.Random) -> Iterator[tuple[str, tuple[Any, ...]]]:
    """The arguments of `packet`, whose last is the CAS token."""
    while True:
        name = draw.choice(KEYS)
        key, value = name.encode(), draw.choice(VALUES).encode("latin-1")
        ttl = struct.pack(">I", max(some_expiry(draw), 0))
        flags = struct.pack(">I", draw.choice([0, 1, 2**32 - 1]))
        counter = struct.pack(">QQ", draw.randrange(9), 5000) + draw.choice([ttl, b"\xff" * 4])
        token = draw.choice([0, 0, 0, TOKEN, 2**62])
        yield name, draw.choice(
            [(draw.choice([0x01, 0x02, 0x03, 0x11, 0x12, 0x13]), key, value, flags + ttl, token)]
            * 4
            + [(draw.choice([0x00, 0x09, 0x0C, 0x0D]), key, b"", b"", 0)] * 2
            + [
                (draw.choice([0x1C, 0x1D, 0x1E, 0x23, 0x24]), key, b"", ttl, 0),
                (draw.choice([0x0E, 0x0F, 0x19, 0x1A]), key, value, b"", token),
                (draw.choice([0x05, 0x06, 0x15, 0x16]), key, b"", counter, token),
                (draw.choice([0x04, 0x14]), key, b"", b"", token),
                (draw.choice([0x08, 0x18]) if draw.random() < 0.1 else 0x7F, b"", b"", b"", 0),
                (draw.choice([0x20, 0x1B]), b"", b"", b"", 0),
            ]
        )


def comparable_text(replies: str) -> str:
    """Without the values of CAS tokens, and with times in whole ten minutes."""
    replies = re.sub(r"(?m)^(VALUE \S+ \d+ \d+) \d+", r"\1 <cas>", replies)
    replies = re.sub(r" c[1-9]\d*", " c<cas>", replies)
    return re.sub(r" ([tl])(\d+)", lambda x: f" {x[1]}{(int(x[2]) + 300) // 600}", replies)


def comparable_packets(replies: list[Packet]) -> list[Packet]:
    return [x._replace(cas=min(x.cas, 1)) for x in replies]


def token_of(connection: Connection, key: str) -> str:
    """`gets` leaves the marks of the meta protocol alone."""
    words = connection.text(f"gets {key}").split()
    return words[4] if len(words) > 4 else "5"


@unittest.skipUnless(shutil.which("memcached"), "memcached is not installed")
class CacheComparisonTest(MemcachedCase):
    keyspaces: Any = CACHE

    def pair(self) -> list[Connection]:
        result = [Connection(port) for port in self.ports]
        for x in result:
            self.addCleanup(x.close)
        return result

    def compare_text(self, commands: Iterator[tuple[str, str]]) -> None:
        def run(server: Connection, key: str, command: str) -> str:
            if TOKEN in command:
                command = command.replace(TOKEN, token_of(server, key))
            return comparable_text(server.text(command.encode("latin-1")))

        ours, theirs = self.pair()
        recent: list[str] = []
        for _, (key, command) in zip(range(STEPS), commands):
            recent = [*recent[-15:], command[:300]]
            self.assertEqual(run(ours, key, command), run(theirs, key, command), recent)

    def compare_binary(self, commands: Iterator[tuple[str, tuple[Any, ...]]]) -> None:
        def run(server: Connection, text: Connection, key: str, parts: Any) -> list[Packet]:
            cas = int(token_of(text, key)) if parts[-1] == TOKEN else parts[-1]
            return comparable_packets(
                server.binary(packet(parts[0], parts[1], parts[2], parts[3], cas))
            )

        ours, theirs = zip(self.pair(), self.pair())
        recent: list[str] = []
        for _, (key, parts) in zip(range(STEPS), commands):
            recent = [*recent[-15:], str(parts)[:300]]
            self.assertEqual(run(*ours, key, parts), run(*theirs, key, parts), recent)

    def compare_closing(self) -> None:
        bad_lengths = bytearray(packet(0x00, b"key"))
        bad_lengths[11] = 1
        for sent in [
            b"quit\r\nversion\r\n",
            packet(0x07) + packet(0x0B),
            packet(0x17),
            packet(0x00),
            packet(0x00, b"k" * 251),
            packet(0x01, b"key", b"value"),
            packet(0x04, b"key", b"value"),
            bytes(bad_lengths),
        ]:
            servers = self.pair()
            for x in servers:
                x.socket.sendall(sent)
            self.assertEqual(servers[0].rest(), servers[1].rest(), sent)

    def test_replies_match_and_memccapable_passes(self) -> None:
        # Two of three keys are forwarded, unless the clients shard them.
        cluster = self.start_memcached(3, self.keyspaces)
        self.ports = [
            port_of(cluster["n1"]),
            self.enterContext(
                reference_server("-t", "1", "-o", "no_lru_maintainer,no_lru_crawler")
            ),
        ]
        large = (0x01, b"a", LARGE.encode(), bytes(8), 0)
        self.compare_text(("a", line) for line in [*FIXED_LINES, "flush_all"])
        self.compare_binary(iter([("a", large), ("a", (0x00, b"a", b"", b"", 0))]))
        self.compare_closing()
        self.compare_text(text_commands(random.Random(1)))
        self.compare_binary(binary_commands(random.Random(2)))
        self.compare_text(meta_commands(random.Random(3), self.keyspaces is not LINEARIZABLE))
        command = ["memccapable", "-h", "127.0.0.1", "-p", str(self.ports[0]), "-t", "60"]
        checked = subprocess.run(command, capture_output=True, text=True, timeout=300)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)
        for passed in "ascii cas noreply", "binary getkq":
            self.assertRegex(checked.stdout, passed + r" +\[pass\]")


class ClientShardedComparisonTest(CacheComparisonTest):
    keyspaces = CLIENT_SHARDED


class LinearizableComparisonTest(CacheComparisonTest):
    keyspaces = LINEARIZABLE


if __name__ == "__main__":
    skips.main()
