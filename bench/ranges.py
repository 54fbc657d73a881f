#!/usr/bin/env python3
"""Measures whether a range scan slows down as an ordered keyspace grows, on one local node.

A small and a large keyspace take turns. Each sample is one `covey export` of 100 keys from a
random key, forwards or backwards. Starting the command takes far longer than the scan and would
hide any difference, so a relay times the scan's requests and responses on their way.
"""

import argparse
import itertools
import random
import select
import socket
import statistics
import subprocess
import tempfile
import time
from typing import Any

import checkout  # noqa: F401
from partitions import WAIT_SECONDS, wait_until_healthy
from tests.harness.cluster import BIN, PORT_POOL, Cluster
from tests.harness.resp import Connection

RANGE_KEYS = 100
BATCH_KEYS = 1000
KEY_PREFIX = "item:"


def key_at(number: int) -> str:
    return f"{KEY_PREFIX}{number:010}"


def fill(port: int, database: int, keys: int, value_bytes: int) -> None:
    with Connection(port, WAIT_SECONDS) as connection:

        def call(*words: object) -> None:
            if (reply := connection.run(words)) != "+OK":
                raise SystemExit(f"ranges: {words[0]} failed with {reply!r}")

        call("SELECT", database)
        for first in range(0, keys, BATCH_KEYS):
            pairs = ((key_at(i), random.randbytes(value_bytes))
                     for i in range(first, min(first + BATCH_KEYS, keys)))
            call("MSET", *itertools.chain.from_iterable(pairs))


def relay(client: socket.socket, node: socket.socket) -> float:
    """Returns the seconds from the first request that has a key to the last response with one."""
    start = end = 0.0
    while ready := select.select([client, node], [], [], WAIT_SECONDS)[0]:
        source = ready[0]
        if not (data := source.recv(1 << 20)):
            break
        if KEY_PREFIX.encode() in data:
            end = time.monotonic()
            start = start or end
        (node if source is client else client).sendall(data)
    return end - start


def scan_ms(node: Any, keyspace: str, first: int, is_reverse: bool) -> float:
    """Only the near end of the range is given, so the scan must stop at its limit."""
    bound = ["--from", key_at(first)]
    if is_reverse:
        bound = ["--reverse", "--to", key_at(first + RANGE_KEYS)]
    with socket.create_server(("127.0.0.1", 0)) as listener, tempfile.TemporaryFile() as output:
        listener.settimeout(WAIT_SECONDS)
        command = [str(BIN / "covey"), "--node", f"127.0.0.1:{listener.getsockname()[1]}"]
        command += ["--keyspace", keyspace, "export", "--limit", str(RANGE_KEYS), *bound]
        with subprocess.Popen(command, stdout=output, stderr=subprocess.PIPE) as process:
            client, _ = listener.accept()
            with client, socket.create_connection(("127.0.0.1", node.port)) as upstream:
                for x in client, upstream:
                    x.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                seconds = relay(client, upstream)
            _, errors = process.communicate()
        output.seek(0)
        out = output.read()
    if out.count(b"\n") != RANGE_KEYS or key_at(first).encode() not in out or not seconds:
        raise SystemExit(f"ranges: the scan has failed or bypassed the relay: {errors!r}")
    return 1000 * seconds


def print_scans(node: Any, sizes: dict[str, int], samples: int) -> None:
    print("| p50 in ms |", *(f"{x:,} keys |" for x in sizes.values()), "Ratio |")
    print("| --- " * 4 + "|")
    for label, is_reverse in ("Forwards", False), ("Backwards", True):
        turns = [[scan_ms(node, name, random.randint(0, keys - RANGE_KEYS), is_reverse)
                  for name, keys in sizes.items()] for _ in range(samples)]
        small, large = (statistics.median(x[i] for x in turns) for i in range(2))
        print(f"| {label} | {small:.2f} | {large:.2f} | {large / small:.2f} |", flush=True)
    print("\nTarget: a ratio of at most 3")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--small", type=int, default=10_000, help="keys")
    parser.add_argument("--large", type=int, default=10_000_000, help="keys")
    parser.add_argument("--value-bytes", type=int, default=100)
    parser.add_argument("--samples", type=int, default=200, help="of each size and direction")
    asked = parser.parse_args()
    sizes = {"default": asked.small, "large": asked.large}
    cluster = Cluster(1, {name: {"policy": "linearizable", "ordered": True} for name in sizes})
    node, port = cluster["n1"], PORT_POOL.take()
    node.knobs = node.knobs | {"redis.port": port, "redis.databases": ",".join(sizes)}
    try:
        cluster.start()
        wait_until_healthy(cluster, len(sizes))
        for database, keys in enumerate(sizes.values()):
            fill(port, database, keys, asked.value_bytes)
        print_scans(node, sizes, asked.samples)
    finally:
        cluster.kill_all()
        cluster.close()


if __name__ == "__main__":
    main()
