#!/usr/bin/env python3
"""Measures mergeable keyspaces through the Redis port. Each section prints ratios from one run.

  throughput  INCR against SET, on three nodes, from 50 connections
  latency     one client at LOCAL_QUORUM, with two data centres of three nodes at several distances
  size        the stored record of one set, after few and after many adds and removes
"""

import argparse
import contextlib
import csv
import importlib
import itertools
import json
import statistics
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

from nodes import PORT_POOL, ROOT, Cluster
from redis_types import connect, encode, exchange, print_header, print_row, throughput

sys.path.append(str(ROOT / "tests/chaos"))
SplitCluster = importlib.import_module("split_cluster").SplitCluster

LEVELS = "QUORUM", "ONE"
KEY_COUNTS = 10_000, 1
ROUND_TRIPS_MS = 0, 20, 80, 300
LOCAL_COMMANDS = "INCR counter:__rand_int__", "SADD set:__rand_int__ member:__rand_int__"
LATENCY_REQUESTS = 500
LASTING_MEMBERS = 100
FEW_CHANGES = 1000
PIPELINE = 200
# The header of a backup file and of its one block, and the slot, key and lengths of the row.
BACKUP_OVERHEAD = 8 + 12 + 2 + 1 + len("set") + 2


@contextlib.contextmanager
def running(cluster: Any) -> Iterator[list[int]]:
    """Starts the cluster and yields its Redis ports."""
    try:
        ports = [node.knobs.setdefault("redis.port", PORT_POOL.take()) for node in cluster]
        cluster.start()
        yield ports
    finally:
        cluster.kill_all()
        cluster.close()


def measure_throughput(asked: argparse.Namespace) -> None:
    keyspaces = {
        f"{policy}-{level.lower()}": {"policy": policy, "read": level, "write": level}
        for policy in ("mergeable", "lww")
        for level in LEVELS
    }
    rates = "INCR/s", "SET/s", "SET/s in lww"
    print_header("Level", "Keys", *rates, "INCR / SET", "INCR / SET in lww")
    with running(Cluster(3, keyspaces, {"redis.databases": json.dumps([*keyspaces])})) as ports:
        for level, keys in itertools.product(LEVELS, KEY_COUNTS):
            merged, lww = ([*keyspaces].index(f"{x}-{level.lower()}") for x in ("mergeable", "lww"))
            commands = [
                f"-r {keys} --dbnum {merged} INCR counter:__rand_int__",
                f"-r {keys} --dbnum {merged} SET string:__rand_int__ 1",
                f"-r {keys} --dbnum {lww} SET string:__rand_int__ 1",
            ]
            rounds = [
                [throughput(ports, x, asked.requests) for x in commands]
                for _ in range(asked.rounds)
            ]
            medians = [statistics.median(x) for x in zip(*rounds)]
            ratios = (f"{medians[0] / x:.2f}" for x in medians[1:])
            print_row(level, f"{keys:,}", *(f"{x:,.0f}" for x in medians), *ratios)


def latency_ms(port: int, command: str) -> tuple[float, float]:
    """Returns p50 and p99."""
    options = f"-h 127.0.0.1 -p {port} -c 1 -n {LATENCY_REQUESTS} -r 100 --csv {command}"
    done = subprocess.run(["redis-benchmark", *options.split()], capture_output=True, text=True)
    if done.returncode != 0:
        raise SystemExit(f"mergeable: redis-benchmark failed: {done.stderr}")
    (row,) = csv.DictReader(done.stdout.splitlines())
    return float(row["p50_latency_ms"]), float(row["p99_latency_ms"])


def measure_latency(asked: argparse.Namespace) -> None:
    cluster = SplitCluster(3, {"default": "mergeable"}, {})
    rounds: dict[tuple[str, int], list[tuple[float, float]]] = {
        x: [] for x in itertools.product(LOCAL_COMMANDS, ROUND_TRIPS_MS)
    }
    with running(cluster) as ports:
        for _, (command, round_trip) in itertools.product(range(asked.rounds), rounds):
            cluster.set_round_trip(round_trip)
            rounds[command, round_trip].append(latency_ms(ports[0], command))
    medians = {case: [statistics.median(x) for x in zip(*rounds[case])] for case in rounds}
    print_header("Command", "Added round trip, ms", "p50, ms", "p99, ms", "p50 / p50 at 0 ms")
    for (command, round_trip), (p50, p99) in medians.items():
        figures = p50, p99, p50 / medians[command, 0][0]
        print_row(command.split()[0], str(round_trip), *(f"{x:.2f}" for x in figures))


def add_and_remove(ports: list[int], first: int, end: int) -> None:
    """Sends changes number `first` to `end`. Each pair adds a new member and removes it."""
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(connect(port)) for port in ports]
        for link, start in zip(itertools.cycle(links), range(first, end, PIPELINE)):
            numbers = range(start, min(start + PIPELINE, end))
            exchange(link, encode(f"{('SADD', 'SREM')[n % 2]} set m{n // 2}" for n in numbers))


def record_bytes(cluster: Any, name: str) -> int:
    """A backup holds the record as it is stored, with its version metadata."""
    folder = cluster.home / name
    done = cluster.covey("backup", folder)
    if done.code != 0:
        raise SystemExit(f"mergeable: the backup failed: {done.err}")
    return int(max(x.stat().st_size for x in folder.glob("*/*.rows"))) - BACKUP_OVERHEAD


def measure_size(asked: argparse.Namespace) -> None:
    cluster = Cluster(3, {"default": {"policy": "mergeable"}})
    with running(cluster) as ports:
        with connect(ports[0]) as link:
            exchange(link, encode(f"SADD set lasting{n}" for n in range(LASTING_MEMBERS)))
        add_and_remove(ports, 0, FEW_CHANGES)
        few = record_bytes(cluster, "few")
        add_and_remove(ports, FEW_CHANGES, asked.changes)
        many = record_bytes(cluster, "many")
    print_header("Adds and removes", f"Bytes of a set of {LASTING_MEMBERS} members", "Ratio")
    for changes, size in (FEW_CHANGES, few), (asked.changes, many):
        print_row(f"{changes:,}", f"{size:,}", f"{size / few:.3f}")


SECTIONS = {"throughput": measure_throughput, "latency": measure_latency, "size": measure_size}


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--only", choices=SECTIONS, action="append", help="run this section")
    parser.add_argument("--rounds", type=int, default=3, help="figures are medians of the rounds")
    parser.add_argument("--requests", type=int, default=12_000, help="per throughput measurement")
    parser.add_argument("--changes", type=int, default=1_000_000, help="adds and removes in all")
    asked = parser.parse_args()
    for name in asked.only or SECTIONS:
        SECTIONS[name](asked)


if __name__ == "__main__":
    main()
