"""The cases of bench/width.py for the text protocols: those of Redis and Memcached."""

import contextlib
import itertools
import re
import select
import time
from collections.abc import Iterator

import checkout  # noqa: F401
from tests.harness.resp import Connection
from width_cases import FILLS, Case, copies, expand, key_letters, key_name
from width_meter import (MAX_OPERATIONS, PASSWORD, REPLY_SECONDS, Batch, ErrorReply, Row, Server,
                         exchange, measure, numbered)

# The cases with these words have CROWD_SIZE other connections. Each sends the first command at the
# start, and the second whenever it is served.
CROWDS = {
    "PUBLISH crowd": ("SUBSCRIBE crowd", ""),
    "PUBLISH pattern": ("PSUBSCRIBE pattern#i.*", ""),
    "PUSH awaited": ("BLPOP awaited 0", "BLPOP awaited 0"),
    "XADD tailed": ("XREAD BLOCK 0 STREAMS tailed $", "XREAD BLOCK 0 STREAMS tailed $"),
}
CROWD_SIZE = 200
# Clients wait for the replies of cases that start like this, so they are not pipelined.
UNPIPELINED = "WATCH", "AUTH", "RPOP absent"
# These destroy their input, so they run once.
SINGLE_USE = "DEL @h", "FLUSHDB"
# An operation that takes longer is repeated to see how long it delays another connection.
STALL_MICROS = 20_000
# The strings that are always stored, as the neighbours of other keys and for scans to find.
NEIGHBOURS = {("v", 100), ("v", 10**4)}
FILL_STEP = 1000


def encode(server: Server, text: str, n: int, operations: range,
           dumps: dict[str, str] | None = None) -> bytes:
    """`dumps` has the replacements of words such as %h, in Latin-1."""
    lines = []
    for words in expand(text, n, operations):
        if dumps:
            words = [dumps.get(x, x) for x in words]
        if server.is_redis:
            lines += [f"*{len(words)}", *(f"${len(x)}\r\n{x}" for x in words)]
        else:
            lines.append(" ".join(words))
    return "\r\n".join(lines).encode("latin1") + b"\r\n"


def pipeline(server: Server, requests: bytes) -> int:
    """Waits for all replies, and returns the size of the requests."""
    last, end = (b"ECHO the-end\r\n", b"the-end\r\n") if server.is_redis else (b"mn\r\n", b"MN\r\n")
    exchange(server.link, requests + last, end)
    return len(requests)


def fill_requests(server: Server, letter: str, n: int) -> Iterator[bytes]:
    head, _, element = (FILLS[letter] if server.is_redis else "set @v 0 0 #n;#v").partition("|")
    count = copies(letter == "v", n)
    if not element:
        yield encode(server, head, n, range(count))
        return
    for copy, at in itertools.product(range(count), range(0, n, FILL_STEP)):
        key, numbers = key_name(letter, n, copy), range(at, min(at + FILL_STEP, n))
        elements = (element.format(key=key, j=j, r=hash((j, n)) % n) for j in numbers)
        yield f"{head.format(key=key)}{''.join(elements)}\r\n".encode()


def fill(servers: list[Server], cases: list[Case]) -> None:
    """Stores the keys that the cases use. The servers speak the same protocol."""
    for letter, n in sorted({(x, y.n) for y in cases for x in key_letters(y.text)} | NEIGHBOURS):
        for requests in fill_requests(servers[0], letter, n):
            for server in servers:
                pipeline(server, requests)


def add_consumer_groups(server: Server) -> None:
    """The stream `jobs` is empty, and `pending` has 10,000 entries that are not acknowledged."""
    groups = b"XGROUP CREATE jobs g 0 MKSTREAM\r\nXGROUP CREATE pending g 0 MKSTREAM\r\n"
    entries = b"XADD pending * f v\r\n" * 10**4
    pipeline(server, groups + entries + b"XREADGROUP GROUP g c STREAMS pending >\r\n")


def replace_all_keys(server: Server, count: int) -> None:
    """Gives FLUSHDB the same keys to remove, whichever cases have run before."""
    pipeline(server, b"FLUSHDB\r\n")
    for at in range(0, count, FILL_STEP):
        pipeline(server, encode(server, "SET f#i #v", 100, range(at, min(at + FILL_STEP, count))))
    if server.is_covey:
        server.settle()


def read_dumps(server: Server, case: Case) -> dict[str, str]:
    """Each server restores its own dumps, because their versions differ."""
    dumps = {}
    for letter in re.findall("%(.)", case.text):
        with Connection(server.port, REPLY_SECONDS) as connection:
            connection.run(["AUTH", PASSWORD])
            if not isinstance(dump := connection.run(["DUMP", key_name(letter, case.n, 0)]), bytes):
                raise ErrorReply(f"DUMP has replied {dump}")
        dumps[f"%{letter}"] = dump.decode("latin1")
    return dumps


@contextlib.contextmanager
def batches(server: Server, case: Case) -> Iterator[Batch]:
    opening, again = next((y for x, y in CROWDS.items() if x in case.text), ("", ""))
    dumps = read_dumps(server, case)

    def serve_crowd() -> None:
        while crowd and (ready := select.select(crowd, [], [], 0.004)[0]):
            for link in ready:
                if link.recv(1 << 22) and again:
                    link.sendall(again.encode() + b"\r\n")

    def batch(operations: range) -> int:
        if len(operations) > 1 and (again or case.text.startswith(UNPIPELINED)):
            return sum(batch(range(i, i + 1)) for i in operations)
        if case.text.startswith("AUTH"):
            with server.connect():
                return 1
        sent = pipeline(server, encode(server, case.text, case.n, operations, dumps))
        serve_crowd()
        return sent

    with contextlib.ExitStack() as stack:
        crowd = [stack.enter_context(server.connect()) for _ in range(CROWD_SIZE if opening else 0)]
        for i, link in enumerate(crowd):
            link.sendall(encode(server, opening, case.n, range(i, i + 1)))
        if crowd:
            time.sleep(0.5)
        yield batch


def stall_ms(server: Server, requests: bytes, probe: bytes, threads: str) -> float:
    """The most CPU time that these threads spend while another connection waits for `probe`."""
    longest = 0.0
    with server.connect() as other:
        server.link.sendall(requests)
        while not select.select([server.link], [], [], 0)[0]:
            before = server.cpu_seconds(threads)
            exchange(other, probe, b"\r\n")
            longest = max(longest, server.cpu_seconds(threads) - before)
    pipeline(server, b"")
    return longest * 1e3


def compare(node: Server, peer: Server, case: Case, first: int) -> Row:
    is_single_use, flushes = case.text in SINGLE_USE, case.text == "FLUSHDB"
    if flushes:
        for server in peer, node:
            replace_all_keys(server, case.n)
    with batches(node, case) as batch:
        ours = measure(node, batch, first, 1 if is_single_use else MAX_OPERATIONS, is_single_use)
    with batches(peer, case) as batch:
        theirs = measure(peer, batch, first, ours.operations)
    notes = str(ours)
    if ours.micros > STALL_MICROS and not is_single_use:
        requests = encode(node, case.text, case.n, range(first, first + 1), read_dumps(node, case))
        for probe, threads in (b"PING\r\n", "worker"), (b"GET absent\r\n", ""):
            notes += f" {stall_ms(node, requests, probe, threads):5.0f}"
        node.settle()
    return Row(case, ours.micros, theirs.micros, notes)


def run(servers: list[Server], cases: list[Case], has_streams: bool = False) -> Iterator[Row]:
    node, peer = servers
    fill(servers, cases)
    if has_streams:
        for server in servers:
            add_consumer_groups(server)
    node.learn_idle_cost()
    for first, case in numbered(cases):
        try:
            yield compare(node, peer, case, first)
        except ErrorReply as error:
            yield Row.failed(case, error)
