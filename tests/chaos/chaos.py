#!/usr/bin/env python3
"""Five real nodes under a load and faults; a checker judges what the clients saw.

Prints what is injected and when, the requests of each second, what failed, how long
recovery took, and the verdict. Exit code 1 if something must not be: an acknowledged
write lost, a read that goes backwards, a false sibling, a node that ends by itself or
does not recover. Then the nodes' logs are kept. See docs/internals/chaos.md.
"""

import argparse
import collections
import math
import os
import random
import shutil
import signal
import subprocess
import sys
import time

import checkout  # noqa: F401
from clients import Load
from faults import KINDS, LOAD, SHORT, SMALL_DISK_MB, ChaosCluster, Incident
from tests.harness.cluster import be_quick, wait_until
from tests.harness.injectors import check_running, watch

NODES = 5
RECOVERY_SECONDS = 60
# The short run: faults of a few seconds, and nodes that take less of them for one.
SHORT_HOLD_SECONDS = 3
SHORT_KNOBS = {
    "gossip.suspect-pause-ms": 500,
    "gossip.accuse-pause-ms": 1500,
    "gossip.stalled-ms": 1500,
}
# Times the least of the kind, in the long run.
MOST_HOLD = 2.5
CALM_SECONDS = 2
SHORT_CALM_SECONDS = 1


def tell(at_s, text):
    print(f"----- {at_s:7.1f} s  {text}", flush=True)


class Run:
    def __init__(self, cluster, options):
        self.cluster = cluster
        self.options = options
        self.random = random.Random(options.seed)
        self.load = None
        self.windows = []  # (text, injected, healed, recovered), in seconds of the load

    def plan(self):
        """The faults of each step, one or two."""
        kinds = self.options.only or (list(SHORT) if self.options.short else list(KINDS))
        if self.options.short:
            self.random.shuffle(kinds)
            for kind in kinds:
                yield [Incident(kind, self.cluster, self.random)]
            return
        until = time.monotonic() + self.options.seconds
        while time.monotonic() < until:
            first = Incident(self.random.choice(kinds), self.cluster, self.random)
            faults = [first]
            others = [x for x in kinds if not KINDS[x].alone]
            if not first.kind.alone and others and self.random.random() < 0.3:
                second = self.random.choice(others)
                faults.append(Incident(second, self.cluster, self.random, first.names))
            yield faults

    def load_command(self):
        options = self.options
        return [
            *[LOAD, "--nodes", self.cluster.addresses(), "--seed", str(options.seed)],
            *["--rate", str(options.rate), "--patience-s", str(options.patience_s)],
            *(["--all-retry"] if options.all_retry else []),
            *["--history", str(self.cluster.home / "history.txt")],
        ]

    def run(self):
        home = self.cluster.home
        self.load = Load(self.load_command(), self.options.patience_s, home / "load.log")
        self.recover(self.load.time())
        self.rest()
        for faults in self.plan():
            self.step(faults)
            self.rest()
        self.load.label = ""
        return self.load.finish()

    def step(self, faults):
        injected = self.load.time()
        text = "; ".join(x.text for x in faults)
        self.load.label = text
        tell(injected, text)
        for incident in faults:
            incident.fault.inject()
        hold_s = max(x.kind.hold_s for x in faults)
        if self.options.short:
            watch(self.cluster, min(hold_s, SHORT_HOLD_SECONDS))
        else:
            watch(self.cluster, hold_s * self.random.uniform(1, MOST_HOLD))
        for incident in faults:
            incident.fault.heal()
        healed = self.load.time()
        tell(healed, "healed")
        self.load.label = "after: " + text
        recovered = self.recover(healed)
        tell(recovered, f"recovered, {recovered - healed:.1f} s later")
        self.windows.append((text, injected, healed, recovered))

    def recover(self, since):
        """All nodes see each other, and a whole second without a failure has passed."""
        self.cluster.wait_until_whole()

        def whole_second():
            check_running(self.cluster)
            after = [x for x in self.load.seconds if x["second"] >= math.ceil(since)]
            good = [x["second"] for x in after if x["ok"] and not x["failed"]]
            return good and [good[0]]

        first = wait_until(whole_second, RECOVERY_SECONDS, "a second without a failure")[0]
        return max(float(first), since)

    def rest(self):
        self.load.label = ""
        watch(self.cluster, SHORT_CALM_SECONDS if self.options.short else CALM_SECONDS)

    def report(self, verdict):
        print("\nfaults: injected at, for how long, until recovered; requests meanwhile")
        for text, injected, healed, recovered in self.windows:
            inside = [
                x for x in self.load.seconds if int(injected) <= x["second"] <= int(recovered)
            ]
            total, failed = count(inside)
            print(
                f"{injected:7.1f} s {healed - injected:5.1f} s {recovered - healed:5.1f} s"
                f"  {total:6} requests, {describe(failed, total)}  {text}"
            )
        total, failed = count(self.load.seconds)
        bad = sum(1 for x in self.load.seconds if x["failed"])
        print(f"\nrequests: {total}, {describe(failed, total)}")
        print(f"seconds: {len(self.load.seconds)}, {bad} with a failure")
        print(
            "writes: {puts}, {acknowledged} acknowledged, {refused} refused, {unknown} of "
            "unknown outcome; {gets} gets of {keys} keys".format(**verdict)
        )


def count(seconds):
    failed = collections.Counter()
    for x in seconds:
        failed.update(x["failed"])
    return sum(x["ok"] for x in seconds) + sum(failed.values()), failed


def describe(failed, total):
    kinds = ", ".join(f"{n} {kind}" for kind, n in failed.most_common())
    share = 100 * sum(failed.values()) / max(total, 1)
    return f"{sum(failed.values())} failed ({share:.2f} %{': ' + kinds if kinds else ''})"


def parse():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    parser.add_argument("--seconds", type=int, default=600, help="how long faults go on")
    parser.add_argument("--short", action="store_true", help="each kind of fault once")
    parser.add_argument("--rate", type=int, default=300, help="requests a second")
    parser.add_argument(
        "--only", type=lambda x: x.split(","), help=f"kinds of faults, of {','.join(KINDS)}"
    )
    parser.add_argument(
        "--all-retry", action="store_true", help="all clients repeat what is safe, not only half"
    )
    parser.add_argument(
        "--patience-s",
        type=int,
        default=60,
        help="how long values may take to show up when the faults are over",
    )
    parser.add_argument(
        "--durability", default="fsync", help="of the nodes; periodic must lose writes"
    )
    parser.add_argument(
        "--expect-lost", action="store_true", help="fails unless lost writes are found"
    )
    options = parser.parse_args()
    unknown = set(options.only or []) - set(KINDS)
    if unknown:
        parser.error(f"no such fault: {', '.join(unknown)}")
    return options


def own_mounts():
    """Starts over in a mount namespace of our own, which takes its mounts along."""
    if os.geteuid() != 0 or os.environ.get("COVEY_CHAOS_MOUNTS"):
        return
    enter = ["unshare", "--mount", "--propagation", "private"]
    if subprocess.run([*enter, "true"], capture_output=True, check=False).returncode == 0:
        os.environ["COVEY_CHAOS_MOUNTS"] = "own"
        os.execvp(enter[0], [*enter, sys.executable, "-B", *sys.argv])


def end(cluster, kept):
    cluster.end()
    for node in cluster:
        for folder in node.disk.root, node.disk.model:
            shutil.rmtree(folder, ignore_errors=True)
    if kept:
        print(f"logs, configurations and history are in {cluster.home}")
    else:
        shutil.rmtree(cluster.home)


def chaos(options):
    """True if nothing was violated."""
    knobs = {"storage.durability": options.durability}
    if options.short:
        be_quick()
        knobs |= SHORT_KNOBS
    cluster = ChaosCluster(NODES, knobs)
    if options.expect_lost:
        cluster.tear = "lost"
    run = Run(cluster, options)
    sound = False
    try:
        disk = "a small tmpfs"
        if os.environ.get("COVEY_CHAOS_MOUNTS"):
            refused = cluster.disks[f"n{NODES}"].mount(SMALL_DISK_MB)
        else:
            refused = "there is no mount namespace of our own"
        if refused:
            disk = f"pretended (statvfs), since {refused}"
        print(f"chaos: {NODES} nodes, seed {options.seed}; the full disk is {disk}", flush=True)
        cluster.start()
        verdict = run.run()
        run.report(verdict)
        for line in verdict["violations"][:50]:
            print(f"VIOLATION: {line}")
        sound = not verdict["violations"]
        lost = any("misses" in x for x in verdict["violations"])
        print(f"verdict: {verdict['verdict']}, {len(verdict['violations'])} violations")
        if options.expect_lost:
            sound = lost
            print("lost writes were " + ("found, as they must" if lost else "NOT FOUND"))
    except AssertionError as failure:
        print(f"VIOLATION: {failure}\n{cluster.tails()}")
    finally:
        if run.load:
            run.load.close()
        end(cluster, not sound)
    return sound


def main():
    options = parse()
    own_mounts()
    # Ends as after Ctrl-C, with all that it has started.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    sound = chaos(options)
    if not sound:
        print(f"repeat with: tests/chaos/chaos.py {' '.join(sys.argv[1:])} (seed {options.seed})")
    return 0 if sound else 1


if __name__ == "__main__":
    sys.exit(main())
