"""Overload, the loss of a node and larger data, in an lww keyspace on three local nodes."""

import contextlib
import json
import statistics
import subprocess
import threading
from collections.abc import Iterator
from typing import Any

import checkout  # noqa: F401
from tables import Table
from tests.harness.cluster import BIN, start_cluster
from tests.harness.resources import memory_mb


class Loaded:
    """A cluster that holds `keys` keys."""

    def __init__(self, cluster: Any, keys: int) -> None:
        self.cluster, self.keys = cluster, keys
        if failed := self.bench("--load --clients 512", 0)["load"]["error_count"]:
            raise RuntimeError(f"{failed} keys were not loaded; retry on an idle machine")

    def bench(self, options: str, seconds: int) -> Any:
        command = [str(BIN / "covey-bench"), "--json", "--node", self.cluster.addresses()]
        command += ["--keys", str(self.keys), "--distribution", "uniform"]
        command += ["--duration-s", str(seconds), *options.split()]
        done = subprocess.run(command, stdout=subprocess.PIPE, check=False)
        # Failed requests give a report and a nonzero exit code.
        if not done.stdout:
            raise RuntimeError(f"covey-bench {options} exited with {done.returncode}")
        return json.loads(done.stdout)

    def memory_mb(self) -> int:
        """The highest peak resident memory of a node."""
        return max(map(memory_mb, self.cluster))


@contextlib.contextmanager
def loaded_cluster(keys: int) -> Iterator[Loaded]:
    with contextlib.closing(start_cluster(3, {"default": {"policy": "lww"}}, {})) as cluster:
        yield Loaded(cluster, keys)


def overload(loaded: Loaded, seconds: int) -> Table:
    """Offers a quarter of the closed-loop throughput, and then ten times that throughput."""
    table = Table(["Offered/s", "Served/s", "Failed", "p50, ms", "p99, ms", "Memory, MB"])
    rate = loaded.bench("--clients 64", seconds)["run"]["throughput"]
    for offered in rate / 4, rate * 10:
        options = f"--rate {offered} --max-in-flight 16000 --timeout-ms 2000"
        run = loaded.bench(options, seconds)["run"]
        counts = (f"{x:,.0f}" for x in (offered, run["throughput"], run["error_count"]))
        latencies = (f"{run['latency_ms']['all'][x]:,.2f}" for x in ("p50", "p99"))
        table.add(*counts, *latencies, f"{loaded.memory_mb():,}", samples=run)
    return table


def failover(loaded: Loaded, seconds: int) -> Table:
    """Kills a node halfway through the run, and leaves it down."""
    table = Table(["Requests", "Failed", "Median p99, ms", "Slowest request, ms"])
    timer = threading.Timer(1 + seconds / 2, loaded.cluster["n3"].kill)
    timer.start()
    try:
        run = loaded.bench("--rate 1000 --warm-up-s 1", seconds)["run"]
    finally:
        timer.cancel()
        timer.join()
    p99 = statistics.median(x["p99_ms"] for x in run["series"])
    counts = f"{run['operations']:,}", f"{run['error_count']:,}"
    table.add(*counts, f"{p99:.2f}", f"{run['latency_ms']['all']['max']:,.2f}", samples=run)
    return table


def disk_mb(node: Any) -> int:
    # du fails if the engine removes a log file meanwhile, but still prints the total.
    usage = subprocess.run(["du", "-sm", node.data], capture_output=True, check=False)
    return int(usage.stdout.split()[0])


def sizing(loaded: Loaded, seconds: int) -> Table:
    table = Table(["Keys", "Puts/s", "Gets/s", "Memory, MB", "Disk, MB", "Disk per key, bytes"])
    runs = [loaded.bench(f"--workload {x}", seconds)["run"] for x in "WC"]
    if failed := sum(x["error_count"] for x in runs):
        raise RuntimeError(f"{failed} requests have failed; retry on an idle machine")
    disk = max(map(disk_mb, loaded.cluster))
    rates = (x["throughput"] for x in runs)
    figures = loaded.keys, *rates, loaded.memory_mb(), disk, (disk << 20) / loaded.keys
    table.add(*(f"{x:,.0f}" for x in figures), samples=runs)
    return table
