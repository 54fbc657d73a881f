#!/usr/bin/env python3
"""Measures every figure of docs/reference/performance.md and prints its tables.

Starts three nodes on loopback with default settings. Takes about four minutes,
and needs an otherwise idle machine.
"""

import argparse
import json
import pathlib
import statistics
import subprocess
import threading
from typing import Any

from nodes import BIN, start_cluster

WORKLOADS = {"put": "W", "get": "C", "50% get, 50% put": "A"}


def row(*cells: object) -> None:
    print("| " + " | ".join(map(str, cells)) + " |", flush=True)


def table(title: str, *columns: str) -> None:
    print(f"\n## {title}\n")
    row(*columns)
    row(*["---"] * len(columns))


def percentiles(run: Any) -> list[str]:
    return [f"{run['latency_ms']['all'][name]:,.2f}" for name in ("p50", "p99")]


class Summary:
    """The measurements, in the order in which they can share one cluster."""

    def __init__(self, cluster: Any, keys: int, seconds: int) -> None:
        self.cluster = cluster
        self.keys = keys
        self.seconds = seconds

    def bench(self, options: str, seconds: int) -> Any:
        command = [str(BIN / "covey-bench"), "--json", "--node", self.cluster.addresses()]
        command += ["--keys", str(self.keys), "--distribution", "uniform"]
        command += ["--duration-s", str(seconds), "--warm-up-s", str(self.seconds // 2)]
        done = subprocess.run([*command, *options.split()], stdout=subprocess.PIPE)
        # Failed requests give a report and a nonzero exit code.
        if not done.stdout:
            raise SystemExit(f"summary: covey-bench {options} exited with {done.returncode}")
        return json.loads(done.stdout)

    def load(self) -> None:
        failed = self.bench("--load --clients 512", 0)["load"]["error_count"]
        if failed:
            raise SystemExit(f"summary: {failed} keys were not loaded; retry on an idle machine")

    def memory_mb(self) -> int:
        """The highest peak resident memory of a node."""
        files = [pathlib.Path(f"/proc/{x.process.pid}/status") for x in self.cluster]
        return max(int(x.read_text().split("VmHWM:")[1].split()[0]) for x in files) // 1024

    def throughput(self) -> float:
        """Returns the rate of the last row, the mixed workload."""
        table("Throughput and latency", "Workload", "In flight", "Requests/s", "p50, ms", "p99, ms")
        for clients in (1, 64):
            for name, workload in WORKLOADS.items():
                options = f"--workload {workload} --clients {clients}"
                runs = [self.bench(options, self.seconds)["run"] for _ in range(3)]
                median = sorted(runs, key=lambda x: x["throughput"])[1]
                row(name, clients, f"{median['throughput']:,.0f}", *percentiles(median))
        return float(median["throughput"])

    def overload(self, rate: float) -> None:
        table("Overload", "Offered/s", "Served/s", "Failed", "p50, ms", "p99, ms", "Memory, MB")
        for offered in (rate / 4, rate * 10):
            options = f"--rate {offered} --max-in-flight 16000 --timeout-ms 2000"
            run = self.bench(options, self.seconds)["run"]
            rates = f"{offered:,.0f}", f"{run['throughput']:,.0f}"
            row(*rates, f"{run['error_count']:,}", *percentiles(run), self.memory_mb())

    def sizing(self) -> None:
        table("Sizing", "Keys", "Puts/s", "Gets/s", "Memory, MB", "Disk, MB")
        self.keys *= 20
        self.load()
        runs = [self.bench(f"--workload {x}", 3 * self.seconds)["run"] for x in "WC"]
        folder = next(iter(self.cluster)).data
        used = subprocess.run(["du", "-sm", folder], capture_output=True, text=True).stdout
        rates = [f"{x['throughput']:,.0f}" for x in runs]
        row(f"{self.keys:,}", *rates, self.memory_mb(), used.split()[0])

    def failover(self) -> None:
        table("Failover", "Requests", "Failed", "Median p99, ms", "Slowest request, ms")
        victim = list(self.cluster)[-1]
        timer = threading.Timer(2 * self.seconds, victim.kill)
        timer.start()
        run = self.bench("--rate 1000", 4 * self.seconds)["run"]
        timer.join()
        victim.start()
        p99 = statistics.median(x["p99_ms"] for x in run["series"])
        slowest = run["latency_ms"]["all"]["max"]
        row(f"{run['operations']:,}", run["error_count"], f"{p99:.2f}", f"{slowest:.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=100_000, help="sizing uses 20 times as many")
    parser.add_argument("--seconds", type=int, default=3, help="duration of one short run")
    options = parser.parse_args()
    subprocess.run([BIN / "coveyd", "--version"], check=True)
    cluster = start_cluster(3, {"default": {"policy": "lww"}}, {})
    try:
        summary = Summary(cluster, options.keys, options.seconds)
        summary.load()
        summary.overload(summary.throughput())
        summary.failover()
        summary.sizing()
    finally:
        cluster.close()


if __name__ == "__main__":
    main()
