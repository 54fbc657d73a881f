#!/usr/bin/env python3
"""Measures how the autoscaler follows a rising and falling load.

usage: bench/autoscale.py [--low 300] [--high 5000] [--seconds 90] [--goal 12] [--svg FILE]

Starts three nodes on loopback with autoscaling (configs/scaling/local.sh) and delays
of seconds instead of minutes. Runs an open-loop load at a low, a high and again a low
rate. Prints the scaling events and plots requests, latency and node count per second.
"""

import argparse
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import threading
import time
from typing import Any

from nodes import process_tests, start_cluster
from series import HEIGHT, MARGIN, STYLE, WIDTH, chart

cluster_module = process_tests("cluster")
PROGRAM = pathlib.Path(__file__).resolve().parents[1] / "configs/scaling/local.sh"
FIRST_PORT = 29500


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--low", type=int, default=300, help="initial requests per second")
    parser.add_argument("--high", type=int, default=5000, help="peak requests per second")
    parser.add_argument("--seconds", type=int, default=90, help="duration of each phase")
    parser.add_argument("--goal", type=int, default=12, help="autoscale.busy-percent")
    parser.add_argument("--svg", help="output file for the chart")
    return parser.parse_args()


class Watch:
    """Counts the members once a second."""

    def __init__(self, cluster: Any) -> None:
        self.cluster = cluster
        self.nodes: list[int] = []
        self.busy: list[float] = []
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self) -> None:
        while not self.ended.wait(1):
            told = self.cluster.covey("autoscale", "plan", "--json", via="n1 n2 n3")
            if told.code == 0:
                members = json.loads(told.out)["members"]
                self.nodes.append(len(members))
                self.busy.append(max(x["busy"] for x in members))

    def end(self) -> None:
        self.ended.set()
        self.thread.join()


def load(cluster: Any, rate: int, seconds: int) -> Any:
    command = [cluster_module.BIN / "covey-bench", "--node", cluster.addresses("n1", "n2", "n3")]
    command += ["--keys", "20000", "--rate", str(rate), "--duration-s", str(seconds)]
    command += ["--warm-up-s", "0", "--series", "--json", "--load"]
    command += ["--keyspace", "lww"]
    # Requests that fail are part of what is shown.
    done = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    return json.loads(done.stdout)["run"]


def draw(runs: list[Any], watch: Watch, svg: str) -> None:
    seconds = [x for run in runs for x in run["series"]]
    curves = [
        ("successes/s", "#2060c0", [x["operations"] for x in seconds]),
        ("errors/s", "#c02020", [x["errors"] for x in seconds]),
    ]
    right = WIDTH + 3 * MARGIN
    below = MARGIN + HEIGHT + MARGIN
    length = len(seconds)
    parts = [
        chart(MARGIN + 20, MARGIN, "requests", length, curves),
        chart(right, MARGIN, "p99", length, [("ms", "#c08020", [x["p99_ms"] for x in seconds])]),
        chart(MARGIN + 20, below, "nodes", length, [("", "#208040", watch.nodes)]),
        chart(right, below, "busiest node", length, [("utilisation", "#804080", watch.busy)]),
    ]
    width, height = 2 * WIDTH + 4 * MARGIN, 2 * (HEIGHT + 2 * MARGIN) - MARGIN
    pathlib.Path(svg).write_text(
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}">'
        f'<style>{STYLE}</style><rect width="100%" height="100%" fill="#fff"/>'
        + "".join(parts)
        + "</svg>\n"
    )


def main() -> None:
    asked = arguments()
    knobs = {
        "autoscale.program": PROGRAM,
        "autoscale.busy-percent": asked.goal,
        "autoscale.most-nodes": 5,
        "autoscale.every-s": 2,
        "autoscale.add-after-s": 6,
        "autoscale.retire-after-s": 10,
        "autoscale.rest-s": 4,
        "limits.drain-timeout-ms": 1000,
    }
    with tempfile.TemporaryDirectory(prefix="covey-scaling-") as home:
        os.environ |= {
            "PATH": f"{cluster_module.BIN}:{os.environ['PATH']}",
            "COVEY_SCALING_HOME": home,
            "COVEY_SCALING_CLUSTER": "process-test",
            "COVEY_SCALING_PORT": str(FIRST_PORT),
        }
        cluster = start_cluster(3, cluster_module.KEYSPACES, knobs)
        watch = Watch(cluster)
        began = time.monotonic()
        try:
            runs = [load(cluster, x, asked.seconds) for x in (asked.low, asked.high, asked.low)]
            news = json.loads(
                cluster.covey("autoscale", "status", "--json", via="n1 n2 n3").out
            )["news"]
        finally:
            watch.end()
            for pid in pathlib.Path(home).glob("s*/pid"):
                try:
                    os.kill(int(pid.read_text()), signal.SIGKILL)
                except ProcessLookupError:
                    pass
            cluster.close()
    for x in news:
        print(x["time"], x["text"])
    answered = sum(run["latency_ms"]["all"]["count"] for run in runs)
    failed = sum(run["error_count"] for run in runs)
    kinds = {kind for run in runs for kind in run["errors"]}
    print(f"{answered} answered, {failed} failed{': ' * bool(kinds)}{', '.join(sorted(kinds))}")
    print(f"{min(watch.nodes)} to {max(watch.nodes)} nodes, {watch.nodes[-1]} at the end,", end=" ")
    print(f"after {time.monotonic() - began:.0f} s")
    if asked.svg:
        draw(runs, watch, asked.svg)


if __name__ == "__main__":
    main()
