#!/usr/bin/env python3
"""Measures a backup's effect on request latency and verifies a restore.

usage: bench/backup.py [--keys 2] [--rate 4000] [--backup-rate MB]

Loads --keys million 100-byte values into three new nodes. Runs gets and puts at a fixed
rate, alternating three times between runs without and with a backup. Then stops writing,
takes an incremental backup, restores it into a new keyspace and compares every key.
"""

import argparse
import hashlib
import json
import pathlib
import shutil
import statistics
import subprocess
import tempfile
import time
from typing import Any

from nodes import BIN, start_cluster

KEYSPACES = {"default": {"policy": "lww"}}
RUN_SECONDS = 15
TURNS = 3


def bench(cluster: Any, keys: int, *options: str) -> Any:
    done = subprocess.run(
        [str(BIN / "covey-bench"), "--json", "--node", cluster.addresses(), "--keys", str(keys)]
        + list(options),
        stdout=subprocess.PIPE, check=False,
    )
    return json.loads(done.stdout)


def covey(cluster: Any, *words: str) -> list[str]:
    return [str(BIN / "covey"), "--node", cluster.addresses(), *words]


def p99_ms(cluster: Any, keys: int, rate: int) -> float:
    run = bench(cluster, keys, "--rate", str(rate), "--duration-s", str(RUN_SECONDS))["run"]
    return float(run["latency_ms"]["all"]["p99"])


def fingerprint(cluster: Any, keyspace: str) -> tuple[int, int]:
    """Number and sum of the lines of an export, whose order does not matter."""
    count = total = 0
    with subprocess.Popen(
        covey(cluster, "--keyspace", keyspace, "export"), stdout=subprocess.PIPE
    ) as export:
        assert export.stdout is not None
        for line in export.stdout:
            count += 1
            total += int.from_bytes(hashlib.blake2b(line, digest_size=8).digest(), "big")
    return count, total % 2**64


def timed(command: list[str]) -> tuple[float, str]:
    began = time.monotonic()
    done = subprocess.run(command, stdout=subprocess.PIPE, check=True)
    return time.monotonic() - began, done.stdout.decode().strip()


def measure(cluster: Any, keys: int, asked: argparse.Namespace, folder: pathlib.Path) -> None:
    bench(cluster, keys, "--load", "--duration-s", "0", "--clients", "256")
    options = ["--rate", asked.backup_rate] if asked.backup_rate else []
    # The engine still writes what was loaded.
    p99_ms(cluster, keys, asked.rate)
    alone, beside = [], []
    for turn in range(TURNS):
        alone.append(p99_ms(cluster, keys, asked.rate))
        # One after the other until the clients are done: they have it all the time.
        with subprocess.Popen(
            covey(cluster, "backup", str(folder / str(turn)), *options), stdout=subprocess.PIPE
        ) as backup:
            beside.append(p99_ms(cluster, keys, asked.rate))
            assert backup.stdout is not None
            print(backup.stdout.read().decode().strip(), flush=True)
    print(f"p99 at {asked.rate} requests/s, ms: baseline {statistics.median(alone):.1f} "
          f"({min(alone):.1f} to {max(alone):.1f}), during a backup "
          f"{statistics.median(beside):.1f} ({min(beside):.1f} to {max(beside):.1f})")
    last = str(folder / str(TURNS - 1))
    seconds, said = timed(covey(cluster, "backup", last, "--rate", "100000"))
    print(f"incremental backup in {seconds:.1f} s: {said}", flush=True)
    seconds, said = timed(covey(cluster, "restore", last, "--keyspace", "default", "--as", "copy"))
    print(f"restored in {seconds:.1f} s: {said}", flush=True)
    same = fingerprint(cluster, "default") == fingerprint(cluster, "copy")
    print("restored data matches the original" if same else "RESTORED DATA DIFFERS")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--keys", type=float, default=2, help="millions")
    parser.add_argument("--rate", type=int, default=4000, help="requests per second")
    parser.add_argument("--backup-rate", help="MB/s (default: as in covey backup)")
    asked = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="covey-backup-"))
    cluster = start_cluster(3, KEYSPACES)
    try:
        measure(cluster, int(asked.keys * 1e6), asked, folder)
    finally:
        cluster.close()
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
