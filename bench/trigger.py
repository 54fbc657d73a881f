#!/usr/bin/env python3
"""Measures the time from a write to the request of `covey trigger`, on an idle local cluster.

Three nodes and the trigger have their default settings. Each PutItem follows a random pause, so
that writes fall anywhere between two polls. The time runs from just before PutItem is sent until
the function has read the whole event.
"""

import argparse
import contextlib
import queue
import random
import statistics
import time

import checkout  # noqa: F401
from tests.harness import dynamodb
from tests.harness.loopback import isolate
from tests.harness.triggers import STREAM, Function, Trigger

WARM_UP_WRITES = 5


def measure(writes: int, shards: int) -> list[float]:
    """In milliseconds."""
    arrivals: queue.Queue[float] = queue.Queue()
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(contextlib.closing(dynamodb.dynamodb_cluster(3)))
        dynamodb.start_serving(cluster)
        writer = dynamodb.Connection(dynamodb.port_of(cluster["n1"]))
        stack.callback(writer.close)
        writer.call(
            "CreateTable",
            TableName="Orders",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
            StreamSpecification=STREAM,
            Tags=[{"Key": "covey:stream-shards", "Value": str(shards)}],
        )
        function = Function(lambda event, context: arrivals.put(time.monotonic()))
        stack.callback(function.close)
        function.start()
        target = "--endpoint-url", dynamodb.endpoint_of(cluster["n2"]), "--post", function.url
        trigger = Trigger(cluster.home / "trigger.log", "Orders", *target)
        stack.callback(trigger.kill)
        trigger.wait_for_output("delivering")
        result = []
        for i in range(WARM_UP_WRITES + writes):
            time.sleep(random.uniform(0.1, 0.3))
            sent = time.monotonic()
            writer.call("PutItem", TableName="Orders", Item={"id": {"S": str(i)}})
            result.append(1000 * (arrivals.get(timeout=dynamodb.WAIT_SECONDS) - sent))
    return result[WARM_UP_WRITES:]


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--writes", type=int, default=200)
    parser.add_argument("--shards", type=int, default=1, help="of the stream")
    asked = parser.parse_args()
    if asked.writes < 2:
        parser.error("--writes must be at least 2")
    cuts = statistics.quantiles(measure(asked.writes, asked.shards), n=100, method="inclusive")
    print("| From a write to the trigger's request | p50 | p90 | p99 |\n| --- | --- | --- | --- |")
    figures = " | ".join(f"{cuts[x - 1]:.0f} ms" for x in (50, 90, 99))
    print(f"| {asked.writes} writes, covey:stream-shards={asked.shards} | {figures} |")


if __name__ == "__main__":
    isolate()
    main()
