#!/usr/bin/env python3
"""Measures the cost of access control on three nodes with TLS.

One cluster alternates between access control off and on, in short rounds, so that both
see the same machine. The load is half reads and half writes on the native port, and
pipelined GETs on the Redis port. Prints the throughput with access control as a share of
that without, as the geometric mean over the pairs of rounds with its 95 % interval.
"""

import argparse
import json
import math
import statistics
import subprocess
import time
from collections.abc import Callable
from typing import Any

from nodes import BIN, PORT_POOL, Certificates, Cluster

REDIS_REQUESTS = 60_000


def run(command: list[Any]) -> bytes:
    return subprocess.run(list(map(str, command)), capture_output=True, check=True).stdout


def native_rate(cluster: Any) -> float:
    report = run(
        [BIN / "covey-bench", "--json", "--node", cluster.addresses(), *cluster.options]
        + ["--workload", "A", "--keys", 10_000, "--clients", 64]
        + ["--warm-up-s", 0, "--duration-s", 1]
    )
    result = json.loads(report)["run"]
    if result["error_count"]:
        raise AssertionError(f"requests failed: {result['errors']}")
    return float(result["throughput"])


def redis_rate(cluster: Any) -> float:
    certificate, key, authority = cluster.options[1::2]
    began = time.monotonic()
    run(
        ["redis-benchmark", "-h", "127.0.0.1", "-p", cluster["n1"].knobs["redis.port"], "--tls"]
        + ["--cert", certificate, "--key", key, "--cacert", authority]
        + ["-t", "get", "-r", 10_000, "-c", 16, "-P", 16, "-n", REDIS_REQUESTS]
    )
    return REDIS_REQUESTS / (time.monotonic() - began)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=40, help="pairs of rounds")
    rounds = parser.parse_args().rounds
    loads: dict[str, Callable[[Any], float]] = {"native": native_rate, "Redis": redis_rate}
    logarithms = {name: [0.0] * rounds for name in loads}
    certificates = Certificates(only_good=True)
    cluster = Cluster(3, {"default": {"policy": "lww"}}, None, certificates)
    cluster["n1"].knobs["redis.port"] = PORT_POOL.take()
    user = [BIN / "covey", "--node", cluster.addresses(), *certificates.options("n1.crt", "n1.key")]
    user.append("user")
    try:
        cluster.start()
        run([*user, "add", "ops", "--certificate", "--role", "admin"])
        run([*user, "add", "client", "--certificate", "--grant", "default=write"])
        for i in range(rounds):
            for is_on in (False, True) if i % 2 == 0 else (True, False):
                run([*user, "enable" if is_on else "disable"])
                for name, load in loads.items():
                    logarithms[name][i] += math.log(load(cluster)) * (1 if is_on else -1)
            print(f"{i + 1} of {rounds} pairs", end="\r", flush=True)
    finally:
        cluster.close()
        certificates.close()
    for name, values in logarithms.items():
        mean, error = statistics.mean(values), 2 * statistics.stdev(values) / math.sqrt(rounds)
        low, high = math.exp(mean - error), math.exp(mean + error)
        print(f"{name:8} {math.exp(mean):.3f} of the throughput ({low:.3f} to {high:.3f})")


if __name__ == "__main__":
    main()
