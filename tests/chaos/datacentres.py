#!/usr/bin/env python3
"""Three data centres, far apart, each with clients of its own, and one after the other in trouble.

Prints what is injected and when, the requests of each second and data centre, and how long
recovery took. Exit code 1 if something must not be: a request that fails in another data centre,
nodes that do not become equal, an answer that the history of a key cannot explain, or a counter,
set or map that merged wrongly. Linearizable keyspaces must keep serving the connected data centres,
and count exactly. 77 if this machine cannot have networks of its own. See
docs/internals/chaos.md.
"""

import argparse
import contextlib
import pathlib
import random
import shutil
import signal
import sys
import time

import checkout  # noqa: F401
import far_report
import merge_checks
import raft_checks
from clients import Load
from far_cluster import CENTRES, FarCluster
from far_faults import KINDS, FarFault
from merge_load import MergeLoad
from raft_load import RaftLoad
from tests.harness import skips, wide_area
from tests.harness.cluster import be_quick, wait_until
from tests.harness.injectors import check_running, watch

# Nodes without their disks copy one after the other.
RECOVERY_SECONDS = 1800
EQUAL_SECONDS = 180


class Run:
    def __init__(self, cluster: FarCluster, options: argparse.Namespace) -> None:
        self.cluster = cluster
        self.options = options
        self.random = random.Random(options.seed)
        self.loads: dict[str, Load] = {}
        self.merging = MergeLoad(cluster, options.seed)
        self.counting = RaftLoad(cluster, options.seed)
        self.isolations: list[merge_checks.Period] = []
        self.outages: list[merge_checks.Period] = []
        self.windows: list[far_report.Window] = []
        # When the last client was connected, by the time of each load.
        self.began: dict[str, float] = {}

    @property
    def seconds(self) -> far_report.Seconds:
        return {centre: load.seconds for centre, load in self.loads.items()}

    def start_loads(self) -> None:
        for centre in CENTRES:
            home = self.cluster.home
            command = self.cluster.load_command(
                centre,
                *["--seed", self.options.seed, "--rate", self.options.rate],
                *["--patience-s", EQUAL_SECONDS, "--history", home / f"history-{centre}.txt"],
            )
            self.loads[centre] = Load(command, EQUAL_SECONDS, home / f"load-{centre}.log")
            self.loads[centre].label = centre

    def times(self, command: str = "time") -> dict[str, float]:
        return {centre: load.time(command) for centre, load in self.loads.items()}

    def run(self) -> list[str]:
        """What must not be."""
        self.counting.start()
        self.start_loads()
        wait_until(self.is_served, RECOVERY_SECONDS, "the clients have their connections")
        self.began = self.times()
        self.merging.start()
        watch(self.cluster, self.options.calm_s)
        kinds = self.options.only or list(KINDS)
        for _ in range(self.options.rounds):
            for kind in self.random.sample(kinds, len(kinds)):
                self.step(KINDS[kind](self.cluster, self.loads, self.merging, self.random))
                watch(self.cluster, self.options.calm_s)
        self.times("pause")
        self.merging.stop()
        self.counting.wait_for_progress(CENTRES)
        self.counting.stop()
        began = time.monotonic()
        wait_until(self.cluster.is_equal, EQUAL_SECONDS, "all nodes have the same")
        tell(f"all nodes have the same, {time.monotonic() - began:.1f} s after the last request")
        return [
            *self.failures(),
            *self.merge_violations(),
            *self.raft_violations(),
            *self.verdicts(),
        ]

    def is_served(self) -> bool:
        return all(x and x[-1]["ok"] and not x[-1]["failed"] for x in self.seconds.values())

    def step(self, fault: FarFault) -> None:
        tell(fault.text)
        injected = self.times()
        before = time.monotonic()
        with fault.prepare():
            in_effect = time.monotonic()
            watch(self.cluster, self.options.hold_s)
            self.counting.wait_for_progress(fault.connected)
            self.merging.use_new_collections()
            if fault.isolates:
                period = merge_checks.Period(fault.centre, in_effect, time.monotonic())
                self.isolations.append(period)
        tell("healed")
        healed = time.monotonic()
        wait_until(self.is_whole, RECOVERY_SECONDS, "all nodes serve again")
        recovered = self.times("resume")
        if fault.silences:
            self.outages.append(merge_checks.Period(fault.centre, before, time.monotonic()))
        self.merging.resume()
        tell(f"recovered, {time.monotonic() - healed:.1f} s later")
        silenced = fault.centre if fault.silences else ""
        self.windows.append(far_report.Window(fault.text, silenced, injected, recovered))

    def is_whole(self) -> bool:
        check_running(self.cluster)
        return all(self.cluster.sees_all(x) for x in self.cluster)

    def failures(self) -> list[str]:
        """Requests that failed though nodes of their data centre were there."""

        def excused(centre: str, second: int) -> bool:
            return any(w.silenced == centre and w.covers(centre, second) for w in self.windows)

        counted = [
            (centre, x["second"], x["ok"], x["failed"])
            for centre, seconds in self.seconds.items()
            for x in seconds
            if x["second"] >= self.began[centre] and not excused(centre, x["second"])
        ]
        refused = sum(failed.get("overloaded", 0) for _, _, _, failed in counted)
        requests = sum(ok + sum(failed.values()) for _, _, ok, failed in counted)
        forgiven = refused * 100 <= self.options.refused_percent * requests
        if refused:
            print(f"{refused} of {requests} requests were refused as overloaded")
        return [
            f"requests failed in {centre}, second {second}: {failed}"
            for centre, second, _, failed in counted
            if set(failed) - ({"overloaded"} if forgiven else set())
        ]

    def merge_violations(self) -> list[str]:
        """Waits for the mergeable keys to converge, and checks them."""
        replicas: dict[str, merge_checks.Contents] = {}

        def have_converged() -> bool:
            replicas.update(self.merging.read_replicas() or {})
            return bool(replicas) and not merge_checks.differences(replicas)

        with contextlib.suppress(AssertionError):
            wait_until(have_converged, EQUAL_SECONDS, "the mergeable keys converge")
        if not replicas:
            return ["the mergeable keys cannot be read on all nodes"]
        commands = self.merging.commands
        print(
            f"mergeable: {len(commands)} commands, {sum(bool(x.error) for x in commands)} failed, "
            f"{merge_checks.contested_elements(commands, self.isolations)} elements were added "
            "and then removed on the other side of a partition"
        )
        return [
            *merge_checks.differences(replicas),
            *merge_checks.value_violations(commands, replicas["n1"], self.isolations),
            *merge_checks.failures(commands, self.outages, self.options.refused_percent),
        ]

    def raft_violations(self) -> list[str]:
        self.counting.read_final_values()
        operations = self.counting.operations
        failed = sum(x.result is None for x in operations)
        print(f"linearizable: {len(operations)} commands, {failed} failed")
        return raft_checks.violations(operations)

    def verdicts(self) -> list[str]:
        """Has each load read all of its keys at ALL, and check them."""
        for load in self.loads.values():
            load.say("finish")
        told = {centre: load.verdict() for centre, load in self.loads.items()}
        for centre, x in told.items():
            print("{}: {verdict}, {puts} writes, {gets} gets, {keys} keys".format(centre, **x))
        return [f"{centre}: {line}" for centre, x in told.items() for line in x["violations"]]


def tell(text: str) -> None:
    print(f"----- {text}", flush=True)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    parser.add_argument("--each", type=int, default=3, help="nodes in each data centre")
    parser.add_argument("--rate", type=int, default=100, help="requests a second in each")
    parser.add_argument("--rounds", type=int, default=1, help="of all kinds of faults")
    parser.add_argument("--hold-s", type=int, default=20, help="how long a fault lasts")
    parser.add_argument("--calm-s", type=int, default=10, help="between faults")
    parser.add_argument(
        "--refused-percent",
        type=int,
        default=0,
        help="how many requests may be refused as overloaded: on a machine that others use",
    )
    parser.add_argument("--only", type=lambda x: x.split(","), help=f"of {','.join(KINDS)}")
    parser.add_argument("--svg", type=pathlib.Path, help="file to draw")
    parser.add_argument("--keep", action="store_true", help="keeps the logs of a good run, too")
    parser.add_argument(
        "--short", action="store_true", help="two nodes in each, and faults of some seconds"
    )
    options = parser.parse_args()
    if unknown := set(options.only or []) - set(KINDS):
        parser.error(f"no such fault: {', '.join(unknown)}")
    if options.short:
        options.each, options.hold_s, options.calm_s = 2, 8, 2
        # Who comes back without a disk has to fetch 16384 slots from far away.
        options.only = options.only or [x for x in KINDS if x != "lose-disks"]
    return options


def main() -> int:
    options = parse()
    if why := wide_area.why_not():
        print(f"skipped: {why}")
        return skips.exit_code_of_skip()
    # Ends as after Ctrl-C, with all that it has started.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    print(f"three data centres of {options.each} nodes, seed {options.seed}", flush=True)
    be_quick()
    cluster = FarCluster(options.each, {})
    run = Run(cluster, options)
    violations = ["interrupted"]
    try:
        cluster.start()
        violations = run.run()
        print(far_report.table(run.seconds, run.windows))
        if options.svg:
            options.svg.write_text(far_report.draw(run.seconds, run.windows))
    except AssertionError as failure:
        violations = [str(failure)]
        print(cluster.tails())
    finally:
        run.merging.stop()
        run.counting.stop()
        (cluster.home / "history-linearizable.txt").write_text(
            "".join(f"{x}\n" for x in run.counting.operations)
        )
        (cluster.home / "history-mergeable.txt").write_text(
            "".join(f"{x}\n" for x in [*run.isolations, *run.merging.commands])
        )
        for load in run.loads.values():
            load.close()
        cluster.close()
        if violations or options.keep:
            print(f"logs, configurations and histories are in {cluster.home}")
        else:
            shutil.rmtree(cluster.home)
    for line in violations[:50]:
        print(f"VIOLATION: {line}")
    print(f"verdict: {len(violations)} violations")
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
