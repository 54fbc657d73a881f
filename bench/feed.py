#!/usr/bin/env python3
"""Measures the cost and the delay of a change feed on three local nodes.

Throughput: redis-benchmark writes to one partition. The feed's settings take turns within
each round, and the report has each setting's median, and its ratio to the feed being off.
With a size limit of 1 MB, the feed is trimmed as fast as it is written.

Delay: a client writes one key at a time, with pauses in which `covey changes --follow`
starts to wait. The delay runs from sending a write until its line has been read.
"""

import argparse
import json
import statistics
import subprocess
import time
from typing import Any

import checkout  # noqa: F401
from partitions import WAIT_SECONDS, linearizable_cluster, partitions
from tables import Table
from tests.harness.resp import Connection

SETTINGS = {
    "off": ["--feed", "off"],
    "keys": ["--feed", "keys"],
    "new": ["--feed", "new"],
    "both": ["--feed", "both"],
    "both, trimming": ["--feed", "both", "--feed-mb", "1"],
}
PAUSE_SECONDS = 0.01


def alter(cluster: Any, *options: str) -> None:
    altered = cluster.covey("keyspace", "alter", "default", "--delete-data", *options)
    if altered.code != 0 and "already" not in altered.err:
        raise SystemExit(f"feed: {altered.err}")


def leader_port(cluster: Any) -> int:
    return int(cluster[partitions(cluster)[0]["leader"]].knobs["redis.port"])


def writes_per_second(cluster: Any, asked: argparse.Namespace) -> float:
    command = f"redis-benchmark -h 127.0.0.1 -p {leader_port(cluster)} -t set --csv -c 64"
    command += f" -r 100000 -d 100 -n {asked.writes} -P {asked.pipeline}"
    report = subprocess.run(command.split(), capture_output=True, text=True, check=True)
    return float(report.stdout.splitlines()[-1].split(",")[1].strip('"'))


def throughput(cluster: Any, asked: argparse.Namespace) -> Table:
    writes_per_second(cluster, asked)
    rates: dict[str, list[float]] = {name: [] for name in SETTINGS}
    for _ in range(asked.rounds):
        for name, options in SETTINGS.items():
            alter(cluster, *options)
            rates[name].append(writes_per_second(cluster, asked))
    table = Table(["Feed", "Writes/s", "Ratio to off"])
    for name, values in rates.items():
        ratio = statistics.median(values) / statistics.median(rates["off"])
        table.add(name, f"{statistics.median(values):,.0f}", f"{ratio:.2f}", samples=values)
    return table


def delay(cluster: Any, samples: int) -> Table:
    alter(cluster, "--feed", "off")
    alter(cluster, "--feed", "new")
    follower = cluster.start_covey("changes", "--follow")
    delays = []
    with Connection(leader_port(cluster), WAIT_SECONDS) as connection:
        try:
            for i in range(samples + 1):
                start = time.monotonic()
                connection.send(["SET", "key", i])
                if json.loads(follower.stdout.readline())["value"] != str(i):
                    raise SystemExit("feed: the follower has printed another change")
                delays.append(1000 * (time.monotonic() - start))
                connection.read()
                time.sleep(PAUSE_SECONDS)
        finally:
            follower.kill()
            follower.wait()
    # The first sample includes the follower's start.
    cuts = statistics.quantiles(delays[1:], n=100)
    table = Table(["Delay p50, ms", "Delay p99, ms"])
    table.add(f"{cuts[49]:.2f}", f"{cuts[98]:.2f}", samples=delays[1:])
    return table


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--writes", type=int, default=200_000, help="of each measurement")
    parser.add_argument("--pipeline", type=int, default=1)
    parser.add_argument("--samples", type=int, default=1000, help="of the delay")
    asked = parser.parse_args()
    with linearizable_cluster() as cluster:
        print(throughput(cluster, asked), end="\n\n", flush=True)
        print(delay(cluster, asked.samples))


if __name__ == "__main__":
    main()
