#!/usr/bin/env python3
"""Compares the Memcached port of one node with memcached, with the same threads and memory.

  throughput  get, set and multi-get from 64 connections, with memcaslap; runs alternate
  hits        the hit rate of a look-aside cache under a Zipf load that is larger than the cache

`scripts/setup-debian.sh apps` installs memcached and memcaslap.
"""

import argparse
import contextlib
import itertools
import random
import re
import statistics
import subprocess
import tempfile
from collections.abc import Iterator

import checkout  # noqa: F401
from tables import Table
from tests.harness import memcached
from tests.harness.cluster import Cluster

# The share of sets, and the keys in one get.
LOADS = {"get": (0.0, 1), "set": (1.0, 1), "get of 20 keys": (0.0, 20)}
ZIPF_KEYS = 1_000_000
BATCH = 100


@contextlib.contextmanager
def covey_port(threads: int, memory_mb: int) -> Iterator[int]:
    keyspaces = {"default": {"policy": "cache", "cache-mb": memory_mb}}
    with contextlib.closing(Cluster(1, keyspaces, {"runtime.workers": threads})) as cluster:
        memcached.add_ports(cluster)
        cluster.start()
        yield memcached.port_of(cluster["n1"])


@contextlib.contextmanager
def memcached_port(threads: int, memory_mb: int) -> Iterator[int]:
    with memcached.reference_server("-t", str(threads), "-m", str(memory_mb)) as port:
        yield port


def keys_per_second(port: int, sets: float, keys: int, seconds: int) -> float:
    with tempfile.NamedTemporaryFile("w") as settings:
        settings.write(f"key\n32 32 1\nvalue\n100 100 1\ncmd\n0 {sets}\n1 {1 - sets}\n")
        settings.flush()
        command = ["memcaslap", "-s", f"127.0.0.1:{port}", "-F", settings.name, "-T", "1"]
        command += ["-c", "64", "-w", "1k", "-d", str(keys), "-t", f"{seconds}s"]
        output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    if re.search(r"get_misses: [1-9]", output):
        raise SystemExit(f"the gets have missed:\n{output}")
    # The reported TPS of a load of gets also counts the sets that fill the cache beforehand.
    count = re.findall(rf"cmd_{'set' if sets else 'get'}: (\d+)", output)[-1]
    return int(count) / float(re.findall(r"Run time: ([\d.]+)s", output)[-1])


def throughput(options: argparse.Namespace) -> Table:
    table = Table(["Load", "covey, keys/s", "memcached, keys/s", "Ratio"])
    with covey_port(options.threads, 1024) as ours, memcached_port(options.threads, 1024) as theirs:
        for name, load in LOADS.items():
            runs = [
                [keys_per_second(port, *load, options.seconds) for port in (ours, theirs)]
                for _ in range(options.runs)
            ]
            covey = statistics.median(x[0] for x in runs)
            reference = statistics.median(x[1] for x in runs)
            rates = f"{covey:,.0f}", f"{reference:,.0f}"
            table.add(name, *rates, f"{covey / reference:.2f}", samples=runs)
    return table


def hit_rate(port: int, requests: list[int], largest: int) -> float:
    """Of the second half of the requests. Each key has a size of its own."""
    connection, hits = memcached.Connection(port), 0
    for start in range(0, len(requests), BATCH):
        keys = {f"key:{x}": x * 7919 % largest for x in requests[start : start + BATCH]}
        found = set(
            re.findall(r"HD k(\S+)", connection.text("\r\n".join(f"mg {x} k q" for x in keys)))
        )
        missed = [(key, size) for key, size in keys.items() if key not in found]
        connection.text("\r\n".join(f"ms {key} {size} q\r\n{'x' * size}" for key, size in missed))
        hits += BATCH - len(missed) if start >= len(requests) // 2 else 0
    connection.close()
    return hits / (len(requests) // 2)


def hit_rates(options: argparse.Namespace) -> Table:
    weights = list(itertools.accumulate(1 / rank**0.99 for rank in range(1, ZIPF_KEYS + 1)))
    requests = random.Random(1).choices(range(ZIPF_KEYS), cum_weights=weights, k=options.requests)
    table = Table(["Values", "covey, hits", "memcached, hits"])
    for largest in options.largest:
        rates = []
        for server in covey_port, memcached_port:
            with server(options.threads, 64) as port:
                rates.append(hit_rate(port, requests, largest))
        table.add(f"Up to {largest:,} bytes", *(f"{x:.1%}" for x in rates), samples=rates)
    return table


def main() -> None:
    sections = {"throughput": throughput, "hits": hit_rates}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--sections", nargs="+", choices=sections, default=sections)
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--seconds", type=int, default=5, help="of each run")
    parser.add_argument("--runs", type=int, default=3, help="the median is reported")
    parser.add_argument("--requests", type=int, default=3_000_000, help="for a hit rate")
    parser.add_argument("--largest", type=int, nargs="+", default=[400, 4000], help="value sizes")
    options = parser.parse_args()
    for name in options.sections:
        print(sections[name](options), end="\n\n", flush=True)


if __name__ == "__main__":
    main()
