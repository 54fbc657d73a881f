#!/usr/bin/env python3
"""Measures continuous backup with its default settings, on three local nodes and a directory.

Writes: redis-benchmark runs with and without the archiver and its feed, in turns. The loss is
the longest time from one point's instant until the next point is stored.
Size: memory is the peak resident size of each command, with --keys and with a tenth of them.
Table: one table has 1% of --items, and is restored alone and with all others.
Queue: a list has --keys jobs, and then gains and loses 100.
Verify: --points points in a bucket whose requests take 30 ms each.
Presets: the standby has TLS and the 17 stored keyspaces of the combined presets.
"""

import argparse
import concurrent.futures
import contextlib
import datetime
import json
import os
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

import checkout  # noqa: F401
from feed import alter, leader_port, partitions
from tests.harness import dynamodb
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.loopback import isolate
from tests.harness.preset_cluster import PresetCluster
from tests.harness.resources import memory_mb
from tests.harness.resp import Connection
from tests.harness.s3 import BUCKET, FaultyProxy, S3Server

WAIT_SECONDS = 600


def show(label: str, result: str) -> None:
    print(f"{label:56}{result}", flush=True)


@contextlib.contextmanager
def running_cluster() -> Iterator[Any]:
    keyspaces = dynamodb.TABLES | {"default": {"policy": "linearizable", "splits": "manual"}}
    with contextlib.closing(dynamodb.dynamodb_cluster(3, keyspaces)) as cluster:
        for node in cluster:
            node.knobs |= {"redis.port": PORT_POOL.take(), "runtime.workers": 1}
        dynamodb.start_serving(cluster)
        wait_until(lambda: partitions(cluster)[0]["leader"], WAIT_SECONDS, "it has a leader")
        yield cluster


def run(cluster: Any, *arguments: object) -> tuple[float, float]:
    """Returns the command's seconds and peak megabytes."""
    start, peak_mb = time.monotonic(), 0
    command = argparse.Namespace(process=cluster.start_covey(*arguments))
    while command.process.poll() is None:
        # The process may have just ended.
        with contextlib.suppress(Exception):
            peak_mb = memory_mb(command)
        time.sleep(0.01)
    if command.process.returncode != 0:
        raise SystemExit(f"backup: {command.process.stderr.read().decode()}")
    return time.monotonic() - start, peak_mb


class Follower:
    """An archiver or a standby's follower, once it has printed a point of `default`."""

    def __init__(self, cluster: Any, command: str, location: os.PathLike) -> None:
        self.process = cluster.start_covey(command, location, "--follow", "--json")
        self.points: list[Any] = []
        threading.Thread(target=self.read, daemon=True).start()
        wait_until(lambda: self.points, WAIT_SECONDS, "the first point")

    def read(self) -> None:
        for point in map(json.loads, self.process.stdout):
            if point["keyspace"] == "default":
                instant = datetime.datetime.fromisoformat(point["time"]).timestamp()
                self.points.append(point | {"instant": instant, "stored": time.time()})

    def __enter__(self) -> "Follower":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait()


def write(cluster: Any, writes: int, keys: int, pipeline: int = 1) -> float:
    """Returns the writes per second."""
    command = f"redis-benchmark -h 127.0.0.1 -p {leader_port(cluster)} -t set --csv -c 50"
    command += f" -r {keys} -d 100 -n {writes} -P {pipeline}"
    report = subprocess.run(command.split(), capture_output=True, text=True, check=True)
    fields = report.stdout.splitlines()[-1].replace('"', "").split(",")
    return float(fields[1])


def write_and_probe(cluster: Any, writes: int) -> tuple[float, list[tuple[float, float]]]:
    """Also returns the start and end of each write of one more client."""
    probes = []
    with concurrent.futures.ThreadPoolExecutor() as pool, Connection(leader_port(cluster)) as redis:
        rate = pool.submit(write, cluster, writes, 100_000)
        while not rate.done():
            start = time.time()
            redis.run(["SET", "probe", 1])
            probes.append((start, time.time()))
            time.sleep(0.003)
    return rate.result(), probes


def measure_writes(asked: argparse.Namespace) -> None:
    off, on, losses = [], [], []
    waits: dict[str, list[float]] = {"during": [], "between": []}
    with running_cluster() as cluster:
        writes = int(asked.seconds * write(cluster, 100_000, 100_000))
        for _ in range(asked.rounds):
            alter(cluster, "--feed", "off")
            off.append(write_and_probe(cluster, writes)[0])
            with Follower(cluster, "backup", cluster.home / "archive") as archiver:
                rate, probes = write_and_probe(cluster, writes)
            on.append(rate)
            points = archiver.points
            for start, end in probes:
                is_in_point = any(x["instant"] - 0.1 < end and start < x["stored"] for x in points)
                waits["during" if is_in_point else "between"].append(end - start)
            losses += [y["stored"] - x["instant"] for x, y in zip(points, points[1:])]
    ratio = statistics.median(x / y for x, y in zip(on, off))
    show("Write throughput, on against off", f"{ratio:.2f}")
    for when, seconds in waits.items():
        show(f"Slowest probe {when} points, ms", f"{1000 * max(seconds):.0f}")
    show("Longest possible loss, s", f"{max(losses):.1f}")


def promote(standby: Any, location: os.PathLike) -> str:
    with Follower(standby, "restore", location):
        newest = "n1", "backup.newest_point_s"
        wait_until(lambda: standby.statistic(*newest), WAIT_SECONDS, "the standby is loaded")
        seconds = run(standby, "restore", location, "--promote")[0]
        return f"{seconds + run(standby, 'set', 'first', 'write')[0]:.1f}"


def measure_size(asked: argparse.Namespace) -> None:
    for keys in asked.keys // 10, asked.keys:
        with running_cluster() as cluster, running_cluster() as standby:
            location = cluster.home / "archive"
            write(cluster, keys, 2**31 - 1, 16)
            with Follower(cluster, "backup", location) as archiver:
                write(cluster, 100, 2**31 - 1)
                wait_until(lambda: archiver.points[1:], WAIT_SECONDS, "the second point")
                show(f"{keys:,} keys: read after 100 writes", str(archiver.points[1]["keys_read"]))
                show(f"{keys:,} keys: archiver, MB", str(memory_mb(archiver)))
            restore = run(cluster, "--keyspace", "default", "restore", location, "--as", "copy")
            show(f"{keys:,} keys: restore, s; MB", "{:.1f}; {}".format(*restore))
            cluster.kill_all()
            show(f"{keys:,} keys: promotion until the first write, s", promote(standby, location))


def measure_table(asked: argparse.Namespace) -> None:
    with running_cluster() as cluster:
        port = dynamodb.Connection(dynamodb.port_of(cluster["n1"]))
        for name, percent in ("Before", 50), ("Small", 1), ("After", 49):
            port.call(
                "CreateTable",
                TableName=name,
                BillingMode="PAY_PER_REQUEST",
                KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
                AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "N"}],
            )
            for first in range(0, asked.items * percent // 100, 25):
                items = [{"id": {"N": str(first + i)}, "text": {"S": "x" * 100}} for i in range(25)]
                puts = [{"PutRequest": {"Item": x}} for x in items]
                port.call("BatchWriteItem", RequestItems={name: puts})
        location = cluster.home / "archive"
        run(cluster, "backup", location)
        one = run(cluster, "restore", location, "--table", "Small", "--as", "Copy")[0]
        whole = run(cluster, "--keyspace", "dynamodb", "restore", location, "--as", "copy")[0]
        show("Restoring a table of 1%, against all", f"{one / whole:.3f}")


def measure_queue(asked: argparse.Namespace) -> None:
    def jobs(first: int, count: int) -> list[str]:
        numbers = range(first, first + count)
        return [json.dumps({"id": i, "args": os.urandom(80).hex()}) for i in numbers]

    with running_cluster() as cluster, Connection(leader_port(cluster), WAIT_SECONDS) as redis:
        for first in range(0, asked.keys, 5000):
            redis.run(["RPUSH", "queue", *jobs(first, 5000)])
        with Follower(cluster, "backup", cluster.home / "archive") as archiver:
            added = jobs(asked.keys, 100)
            pairs = [(["RPUSH", "queue", job], ["LPOP", "queue"]) for job in added]
            redis.run_pipeline([x for pair in pairs for x in pair])
            point = wait_until(lambda: archiver.points[1:], WAIT_SECONDS, "the second point")[0]
        for figure, label in ("bytes_read", "read"), ("bytes", "stored"):
            ratio = point[figure] / sum(map(len, added))
            show(f"Bytes {label} for 100 pushes and pops, against the jobs", f"{ratio:.2f}")


def measure_verify(asked: argparse.Namespace) -> None:
    with running_cluster() as cluster, contextlib.closing(S3Server()) as s3:
        location = cluster.home / "archive"
        with Follower(cluster, "backup", location) as archiver:
            write(cluster, 100, 100)
            wait_until(lambda: archiver.points[1:], WAIT_SECONDS, "the second point")
        for path in location.rglob("*.*"):
            s3.put(str(path.relative_to(location)), path.read_bytes())
        # Real points would take a day, so the second one is repeated.
        series = location / "points/keyspace-default/0000000000"
        second = json.loads((series / "0000000002.json").read_text())
        del second["checksum"]
        names = [x["name"] for x in second["keyspaces"][0]["files"]]
        files = {name: (series / name).read_bytes() for name in names}

        def add_point(number: int) -> None:
            folder = f"points/keyspace-default/{number - number % 200:010}"
            point = second | {"id": f"{folder}/{number:010}", "time_ms": second["time_ms"] + number}
            point["point"] = {"number": number, "origin": number}
            s3.put(f"{point['id']}.json", json.dumps(point).encode())
            for name, content in files.items() if number % 200 in (0, 3) else ():
                s3.put(f"{folder}/{name}", content)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(add_point, range(3, asked.points + 1)))
        with FaultyProxy(s3, lambda *_: time.sleep(0.03)) as proxy:
            seconds = run(cluster, "verify", f"s3://{BUCKET}", proxy.option)[0]
        show(f"Verifying {asked.points:,} points, s", f"{seconds:.0f}")


def measure_presets(asked: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        primary, standby = (
            stack.enter_context(contextlib.closing(PresetCluster(3, True))) for _ in range(2)
        )
        primary.start()
        standby.start()
        location = primary.home / "archive"
        with Follower(primary, "backup", location):
            newest = "n1", "backup.newest_point_s"
            wait_until(lambda: primary.statistic(*newest), WAIT_SECONDS, "all have a point")
        primary.kill_all()
        show("All presets: promotion until the first write, s", promote(standby, location))


def main() -> None:
    parts = {"writes": measure_writes, "size": measure_size, "table": measure_table}
    parts |= {"queue": measure_queue, "verify": measure_verify, "presets": measure_presets}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--only", choices=parts)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=22, help="of each measurement of writes")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--items", type=int, default=300_000)
    parser.add_argument("--points", type=int, default=10_000)
    asked = parser.parse_args()
    for name, measure in parts.items():
        if asked.only in (None, name):
            measure(asked)


if __name__ == "__main__":
    isolate()
    main()
