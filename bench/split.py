#!/usr/bin/env python3
"""Measures how long writers wait while their partition splits, on three local nodes.

One partition is filled, and then split in the middle. Meanwhile a client of each node increments
a counter that moves and one that stays, one request at a time. The report has the longest wait
for a reply before the split, during it, and for ten seconds afterwards, while both sides delete
the keys that they no longer serve.

With --load, one node with two workers gets writes until its partition has split by itself. The
report compares its throughput with that of a keyspace that was created with two partitions.
"""

import argparse
import statistics
import subprocess
import threading
import time
from typing import Any

import checkout  # noqa: F401
from partitions import WAIT_SECONDS, linearizable_cluster, partitions, wait_until_healthy
from tests.harness.cluster import PORT_POOL, Cluster
from tests.harness.resp import Connection

PHASES = "before", "during", "after"
QUIET_SECONDS = 10
# Their slots are 15495 and 3300.
KEYS = {"moves": "a", "stays": "b"}


def run(cluster: Any, *arguments: str) -> None:
    process = cluster.start_covey(*arguments)
    _, errors = process.communicate()
    if process.returncode != 0:
        raise SystemExit(f"split: {errors!r}")


def fill(cluster: Any, megabytes: int, value_bytes: int) -> None:
    command = f"redis-benchmark -h 127.0.0.1 -p {cluster['n1'].knobs['redis.port']} -t set -q"
    command += f" -c 8 -P 16 -r 2000000000 -d {value_bytes} -n {(megabytes << 20) // value_bytes}"
    subprocess.run(command.split(), capture_output=True, check=True)


class Writers:
    def __init__(self, cluster: Any) -> None:
        self.phase = PHASES[0]
        self.waits: dict[tuple[str, str], list[float]] = {
            (phase, key): [] for phase in PHASES for key in KEYS
        }
        self.failures: list[str] = []
        self.stop = threading.Event()
        self.threads = [
            threading.Thread(target=self.write, args=(node.knobs["redis.port"], key), daemon=True)
            for node in cluster
            for key in KEYS
        ]
        for thread in self.threads:
            thread.start()

    def write(self, port: int, key: str) -> None:
        with Connection(port, WAIT_SECONDS) as connection:
            while not self.stop.wait(0.001):
                phase, start = self.phase, time.monotonic()
                if not (reply := connection.run(["INCR", KEYS[key]])).startswith(":"):
                    self.failures.append(reply)
                self.waits[phase, key].append(time.monotonic() - start)

    def report(self) -> None:
        self.stop.set()
        for thread in self.threads:
            thread.join()
        print("| Longest wait in ms | " + " | ".join(PHASES) + " |\n| --- | --- | --- | --- |")
        for key in KEYS:
            cells = (f"{1000 * max(self.waits[phase, key]):.0f}" for phase in PHASES)
            print(f"| Key that {key} | {' | '.join(cells)} |")
        total = sum(len(x) for x in self.waits.values())
        print(f"\n{len(self.failures)} of {total} requests failed", *self.failures[:1])


def writes_per_second(cluster: Any) -> float:
    command = f"redis-benchmark -h 127.0.0.1 -p {cluster['n1'].knobs['redis.port']} -t set --csv"
    command += " -c 64 -r 100000 -d 100 -n 200000"
    report = subprocess.run(command.split(), capture_output=True, text=True, check=True)
    return float(report.stdout.splitlines()[-1].split(",")[1].strip('"'))


def compare_after_load() -> None:
    clusters = []
    try:
        both: list[dict[str, Any]] = [{"splits": "auto"}, {"partitions": 2}]
        for settings in both:
            clusters.append(Cluster(1, {"default": {"policy": "linearizable"} | settings}))
            node = clusters[-1]["n1"]
            node.knobs = node.knobs | {"redis.port": PORT_POOL.take(), "runtime.workers": 2}
            clusters[-1].start()
        automatic, by_hand = clusters
        wait_until_healthy(by_hand, 2)
        start = time.monotonic()
        while len(partitions(automatic)) < 2:
            if time.monotonic() > start + WAIT_SECONDS:
                raise SystemExit("split: the load has not split the partition")
            writes_per_second(automatic)
        print(f"The partition had split after {time.monotonic() - start:.0f} s")
        writes_per_second(by_hand)
        ratios = [writes_per_second(automatic) / writes_per_second(by_hand) for _ in range(5)]
        print(f"Ratio to two partitions: median {statistics.median(ratios):.2f},",
              f"{min(ratios):.2f} to {max(ratios):.2f}")
    finally:
        for cluster in clusters:
            cluster.kill_all()
            cluster.close()


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--mb", type=int, default=1024, help="of the partition's values")
    parser.add_argument("--value-bytes", type=int, default=1024)
    parser.add_argument("--rate", default="auto", help="of the copy, as for covey moves")
    parser.add_argument("--load", action="store_true", help="measure a split by load instead")
    asked = parser.parse_args()
    if asked.load:
        return compare_after_load()
    with linearizable_cluster({"splits": "manual"}) as cluster:
        fill(cluster, asked.mb, asked.value_bytes)
        wait_until_healthy(cluster, 1)
        run(cluster, "moves", "--rate", asked.rate)
        time.sleep(QUIET_SECONDS)
        writers = Writers(cluster)
        time.sleep(QUIET_SECONDS)
        writers.phase, start = "during", time.monotonic()
        run(cluster, "keyspace", "split", "default")
        writers.phase, seconds = "after", time.monotonic() - start
        time.sleep(QUIET_SECONDS)
        writers.report()
        print(f"The split took {seconds:.1f} s")


if __name__ == "__main__":
    main()
