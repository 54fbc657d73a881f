#!/usr/bin/env python3
"""Measures covey copy-table between two clusters of three nodes, at two table sizes.

Items have about 250 bytes. The rate is compared with `covey import --table` of the same
items. The pause is the run of `--finish`, from the moment when a steady writer has stopped.
"""

import argparse
import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile
import threading
import time
from typing import Any

from tables import Table
from tests.harness.cluster import COVEY, wait_until
from tests.harness.dynamodb import Connection, dynamodb_cluster, endpoint_of, port_of, start_serving

KEYS = {
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    "BillingMode": "PAY_PER_REQUEST",
}
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}


def item(number: int) -> dict[str, Any]:
    return {"id": {"S": f"item{number}"}, "text": {"S": os.urandom(115).hex()}}


def run(*arguments: object) -> tuple[float, float]:
    """Returns the seconds and the peak memory in MiB."""
    began = time.monotonic()
    peak_kib = 0
    with subprocess.Popen([COVEY, *map(str, arguments)], stdout=subprocess.DEVNULL) as process:
        while process.poll() is None:
            status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
            peak_kib = max([peak_kib, *map(int, re.findall(r"VmHWM:\s*(\d+)", status))])
            time.sleep(0.02)
    if process.returncode != 0:
        raise SystemExit(f"covey {arguments[0]} has failed")
    return time.monotonic() - began, peak_kib / 1024


def pause_of_switch(source: Connection, name: str, copy: list[Any], state: pathlib.Path) -> float:
    stopping = threading.Event()

    def write() -> None:
        while not stopping.wait(0.005):
            source.call("PutItem", TableName=name, Item=item(int(time.time() * 1000) % 1000))

    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    with subprocess.Popen([COVEY, *map(str, copy), "--follow"],
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as follower:
        try:
            wait_until(lambda: json.loads(state.read_text())["changes"] > 500, 120, "it follows")
            stopping.set()
            writer.join()
            return run(*copy, "--finish")[0]
        finally:
            follower.kill()


def measure(nodes: list[Any], count: int, home: pathlib.Path, table: Table) -> None:
    name, urls = f"items{count}", [endpoint_of(x) for x in nodes]
    source, target = (Connection(port_of(x)) for x in nodes)
    lines = home / "items.json"
    with lines.open("w") as out:
        out.writelines(json.dumps({"Item": item(x)}) + "\n" for x in range(count))
    source.call("CreateTable", TableName=name, **KEYS)
    run("import", lines, "--table", name, "--endpoint-url", urls[0])
    source.call("UpdateTable", TableName=name, StreamSpecification=STREAM)
    target.call("CreateTable", TableName=f"{name}-imported", **KEYS)
    imported, _ = run("import", lines, "--table", f"{name}-imported", "--endpoint-url", urls[1])
    state = home / f"{name}.json"
    copy = ["copy-table", name, "--from", urls[0], "--to", urls[1], "--state", state]
    copied, memory = run(*copy)
    pause = pause_of_switch(source, name, copy, state)
    _, verify_memory = run(*copy, "--verify")
    table.add(f"{count:,}", f"{count / copied:,.0f}", f"{imported / copied:.2f}", f"{memory:.0f}",
              f"{verify_memory:.0f}", f"{pause:.1f}", samples=[imported, copied])
    source.close()
    target.close()


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--items", type=int, nargs="+", default=[50_000, 500_000])
    asked = parser.parse_args()
    table = Table(["Items", "Copied a second", "Against import", "Copy, MiB", "Verify, MiB",
                   "Pause, s"])
    with contextlib.ExitStack() as stack:
        home = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        clusters = [stack.enter_context(contextlib.closing(dynamodb_cluster(3))) for _ in range(2)]
        for cluster in clusters:
            start_serving(cluster)
        for count in asked.items:
            print(f"copying {count:,} items", flush=True)
            measure([x["n1"] for x in clusters], count, home, table)
    print(f"\n{table}")


if __name__ == "__main__":
    main()
