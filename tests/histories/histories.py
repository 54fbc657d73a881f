#!/usr/bin/env python3
"""Checks the Redis port of real nodes for linearizability while faults are injected.

In each history three clients, each on another node, send a few commands to fresh keys. New
histories begin at a fixed rate even if older ones are stuck, and each ends with reads after the
faults have healed. Short histories keep the search exact, and keys that fall idle during a fault
show damage that further writes would cover up. All workloads and policies share one cluster.
In the keyspaces `hashed` and `ordered`, transactions span partitions that split and merge.

COVEY_BIN is the folder of the programs. Exit code 0: no anomaly, and enough progress.
"""

import argparse
import asyncio
import itertools
import os
import random
import resource
import sys
from collections import Counter
from pathlib import Path
from time import monotonic

import checkout  # noqa: F401
from history import POLICIES, SPANNING, History
from nemesis import FAULTS, inject
from recording_client import Client
from reshaper import Reshaper
from testbed import Testbed
from tests.harness import skips
from tests.harness.bridge import UNSHARE, can_isolate
from verdict import Verdict
from workloads import WORKLOADS

CLIENTS = 3
MAX_TURNS = 10
FINAL_READERS = 32
# For each workload and policy, so that a short or slow run still makes enough writes.
MIN_HISTORIES = 15
# Beyond this the machine is too slow for the rate, and new histories wait.
MAX_OPEN_HISTORIES = 400


class Phase:
    """All workloads side by side under one kind of fault."""

    def __init__(self, cluster: Testbed, fault: str, options: argparse.Namespace) -> None:
        self.cluster, self.fault, self.options = cluster, fault, options
        self.cases = [
            (workload, policy)
            for workload, policy in itertools.product(options.workloads, options.policies)
            if WORKLOADS[workload].is_guaranteed(policy, fault)
        ]
        self.histories: list[History] = []
        self.room = asyncio.Semaphore(MAX_OPEN_HISTORIES)
        self.over = False

    async def play(self, history: History) -> None:
        """Most histories are a burst; some have think time, so that they span a fault."""
        think_s, turns = random.choice([0, 0, 0, 1.5]), random.randint(1, MAX_TURNS)

        async def run_client(client: Client) -> None:
            for _ in range(turns):
                await asyncio.sleep(0.5 if client.failed else random.uniform(0, think_s))
                await WORKLOADS[history.workload].turn(client)
                if self.over:
                    break
            client.release()

        nodes = self.cluster.shuffled()[:CLIENTS]
        await asyncio.gather(*(run_client(Client(node.redis, history)) for node in nodes))
        self.room.release()

    async def read_finally(self, histories: list[History]) -> None:
        for history, node in itertools.product(histories, self.cluster.members):
            read = WORKLOADS[history.workload].final_read
            history.extra_ops.append(await Client(node.redis, history).insist(read))

    async def run(self) -> None:
        await self.cluster.serves(*self.cluster.members)
        async with asyncio.TaskGroup() as tasks:
            faults = tasks.create_task(inject(self.cluster, self.fault, self.options.seconds))
            due = monotonic()
            for i, (workload, policy) in enumerate(itertools.cycle(self.cases)):
                await self.room.acquire()
                if faults.done() and i >= MIN_HISTORIES * len(self.cases):
                    break
                self.histories.append(History(workload, policy, f"{self.fault}:{i}"))
                tasks.create_task(self.play(self.histories[-1]))
                due = max(due + 1 / self.options.rate, monotonic() - 0.1)
                await asyncio.sleep(due - monotonic())
            self.over = True
        shares = [self.histories[i::FINAL_READERS] for i in range(FINAL_READERS)]
        await asyncio.gather(*map(self.read_finally, shares))

    def report(self) -> bool:
        """Prints the verdicts and the shortest anomalous history; true if all is well."""
        passed, found = True, []
        for workload, policy in self.cases:
            own = [x for x in self.histories if (x.workload, x.policy) == (workload, policy)]
            verdict = Verdict(own, with_faults=self.fault != "none")
            print(f"{self.fault:7}{workload:16}{policy:13}{verdict}")
            passed = passed and not verdict.problems
            for kind, x in verdict.anomalies:
                title = f"# {kind}: {workload}, {policy}, key {x.key}"
                found.append(f"{title}\n{x.describe(self.cluster.events)}")
        errors = Counter(op.reply.split()[0] for x in self.histories for op in x.ops if not op.done)
        print(f"{self.fault}: {len(self.histories)} histories, errors: {dict(errors)}")
        found.sort(key=len)
        print(*found[:1], flush=True)
        if self.options.out:
            self.options.out.mkdir(parents=True, exist_ok=True)
            (self.options.out / f"{self.fault}.txt").write_text("\n".join(found))
        return passed


async def run_phases(cluster: Testbed, options: argparse.Namespace) -> bool:
    results = []
    await cluster.serves(*cluster.members)
    reshapers = [Reshaper(cluster, x) for x in SPANNING if x in options.policies]
    for reshaper in reshapers:
        await reshaper.start()
    for fault in dict.fromkeys(options.faults):
        phase = Phase(cluster, fault, options)
        if phase.cases:
            async with asyncio.TaskGroup() as tasks:
                reshaping = [tasks.create_task(x.run(phase.histories)) for x in reshapers]
                await phase.run()
                for task in reshaping:
                    task.cancel()
            results.append(phase.report())
            print("so far:", "; ".join(map(str, reshapers)) or "no splits", flush=True)
    for reshaper in reshapers:
        if not reshaper.merges:
            print(f"{reshaper}: too few splits and merges")
            results.append(False)
    for node in cluster:
        node.redis.close()
    return bool(results) and all(results)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    lists = {"workloads": [*WORKLOADS], "policies": [*POLICIES], "faults": ["none", *FAULTS]}
    for name, every in lists.items():
        add(f"--{name}", nargs="+", choices=every, default=every, help="default: all")
    add("--nodes", type=int, choices=(3, 5), default=3)
    add("--seconds", type=float, default=20, help="for each kind of fault")
    add("--rate", type=float, default=60, help="new histories per second, in total")
    add("--out", type=Path, help="folder for all anomalous histories, shortest first")
    add("--cut-if-able", action="store_true", help="leave out cut if namespaces are not permitted")
    add("--isolated", action="store_true", help=argparse.SUPPRESS)
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    code_if_passed = 0
    if "cut" in options.faults and not options.isolated:
        if can_isolate():  # never touch the machine's own network
            os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, "-B", *sys.argv, "--isolated"])
        print("cut needs iproute2 and network namespaces: run as root, or choose other --faults")
        if not options.cut_if_able:
            return 2
        options.faults.remove("cut")
        code_if_passed = skips.exit_code_of_skip()
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    cluster = Testbed(options.nodes, options.isolated)
    try:
        cluster.start()
        passed = asyncio.run(run_phases(cluster, options))
    except Exception:
        print(cluster.tails(), file=sys.stderr)
        raise
    finally:
        cluster.close()
    print("histories:", "passed" if passed else "FAILED")
    return code_if_passed if passed else 1


if __name__ == "__main__":
    sys.exit(main())
