"""A bad year in an hour: applications run through an upgrade, faults, chores and a failover."""

import argparse
import functools
import itertools
import logging
import math
import random
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

import checkout  # noqa: F401
from tests.harness.apps import node_home
from tests.harness.cluster import use_small_log_files
from tests.harness.links import HINDRANCE
from tests.harness.loopback import isolate
from tests.harness.programs import BIN, COVEYD
import faults
from backup import Backup
from bank import Bank
from checks import MAX_UNREPORTED_SECONDS, check_same_items
from chores import Chores
from consumers import TableCopy, TableTrigger
from deployment import RELEASE, Deployment, SecureCluster
from documents import Documents
from job_queue import JobQueue
from monitoring import Monitoring
from page_cache import PageCache
from resource_use import ResourceUse
from watcher import Watcher

LOGS = BIN / "soak-logs"
# A fault lasts long enough for an outage, and is followed by a calm period.
MIN_FAULT_SECONDS = MAX_UNREPORTED_SECONDS + 5
# A calm period begins without pending alerts, so it must outlast their usual delay of 15 s.
CALM_SECONDS = 20


def report(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)


def save_logs(folder: Path, prefix: str) -> None:
    for log in folder.glob("*.log"):
        shutil.copy(log, LOGS / (prefix + log.name))


class Soak:
    def __init__(self, stack: ExitStack, seed: int) -> None:
        self.stack = stack
        self.rng = random.Random(seed)
        self.cluster = self.own(Deployment())
        stack.callback(save_logs, self.cluster.home, "")
        self.cluster.start_release()
        self.standby = self.start_single("standby")
        self.copy_target = self.start_single("copy", is_leaking=True)
        self.start_applications(seed)
        self.start_services()
        self.site = faults.Site(self.cluster, self.monitoring, self.documents, self.rng)
        self.chores = Chores(self.cluster, self.deploy)
        others = {"standby": self.standby["n1"], "copy": self.copy_target["n1"]}
        self.resources = ResourceUse(self.cluster.nodes, others, LOGS / "resources.jsonl")
        # A restart hides leaks, so one node never restarts after the upgrade.
        self.restartable = self.rng.sample(self.cluster.founders, 2)

    def own(self, thing: Any) -> Any:
        return self.stack.enter_context(closing(thing))

    def start_single(self, name: str, is_leaking: bool = False) -> SecureCluster:
        cluster: SecureCluster = self.own(SecureCluster(1))
        self.stack.callback(save_logs, cluster.home, f"{name}-")
        node = cluster["n1"]
        node.knobs["storage.cache-mb"] = 32
        if is_leaking:
            node.environment = {"LD_PRELOAD": str(HINDRANCE), "COVEY_CHAOS_LEAK": str(node.data)}
        cluster.start()
        return cluster

    def start_applications(self, seed: int) -> None:
        self.documents = Documents(self.cluster, seed)
        self.stack.callback(self.documents.stop)
        self.bank = Bank(self.cluster, seed)
        self.stack.callback(self.bank.stop)
        self.cache = PageCache(self.cluster, seed)
        self.stack.callback(self.cache.stop)
        self.queue = JobQueue(self.cluster, self.stack)
        for name, app in self.queue.apps.items():
            self.stack.callback(shutil.copy, app.log.name, LOGS / f"bullmq-{name}.log")

    def start_services(self) -> None:
        self.monitoring = self.own(Monitoring(self.cluster))
        self.backup = self.own(Backup(self.cluster, self.standby))
        self.trigger = self.own(TableTrigger(self.cluster))
        self.copy = self.own(TableCopy(self.cluster, self.copy_target))
        services = {"archiver": self.backup.archiver, "follower": self.backup.follower}
        services |= {"trigger": self.trigger.service, "copy-table": self.copy.service}
        for name, service in services.items():
            self.stack.callback(shutil.copy, service.home / "err", LOGS / f"{name}.log")
        self.monitoring.wait_until_calm()
        self.watcher = Watcher(self.progress, self.monitoring, LOGS / "timeline.jsonl")
        self.stack.callback(self.watcher.stop)

    def progress(self) -> dict[str, int]:
        applications = self.documents, self.bank, self.cache, self.queue, self.trigger
        return {name: count for x in applications for name, count in x.progress().items()}

    def deploy(self) -> None:
        for user in self.documents, self.cache, self.backup, self.trigger, self.copy:
            user.deploy()
        self.watcher.wait_for_progress()

    def rest(self) -> None:
        """Waits until everything works, and then for a calm period."""
        self.watcher.wait_for_progress()
        self.monitoring.wait_until_calm()
        end = time.monotonic() + CALM_SECONDS
        self.queue.check()
        self.copy.check_running()
        self.bank.wait_until_copied(self.copy_target)
        self.backup.wait_for_standby()
        time.sleep(max(0, end - time.monotonic()))
        self.watcher.check()
        report(f"  calm; the longest waits: {self.watcher.take_longest_stalls()}")

    def upgrade(self, rolls_back: bool) -> None:
        self.watcher.wait_for_progress()
        self.cluster.split_table()
        steps = {f"upgrade from {RELEASE}": COVEYD}
        if rolls_back:
            steps |= {"roll back": self.cluster.old_program, "upgrade again": COVEYD}
        for title, program in steps.items():
            report(title)
            for node in self.rng.sample(self.cluster.founders, 3):
                self.site.allow_down(node)
                self.cluster.install(node, program)
                self.watcher.wait_for_progress()
            self.rest()
        report("finish the upgrade")
        self.cluster.finish_upgrade()
        self.rest()

    def inject(self, fault: Any) -> None:
        nodes = self.restartable if fault in faults.RESTARTING else self.cluster.founders
        # A fault of the queue's leader matters most.
        leader = self.cluster.leader("default")
        node = self.rng.choice(nodes + [leader] * 2 * (leader in nodes))
        report(f"{fault.__name__} {node.name}" + " (the leader)" * (node is leader))
        end = time.monotonic() + MIN_FAULT_SECONDS
        with fault(self.site, node) as excused:
            self.watcher.wait_for_progress(excused)
            self.backup.wait_for_points(1)
            report("  the applications and the backup continue")
            time.sleep(max(0, end - time.monotonic()))

    def do_chore(self, chore: Callable[[], None]) -> None:
        report(chore.__name__)
        chore()
        self.chores.check_drift()

    def rounds(self, seconds: int, only: list[str]) -> Iterator[Callable[[], None]]:
        """Each round has every fault and chore once. The first round is always completed."""
        events = {x.__name__: functools.partial(self.inject, x) for x in faults.ALL}
        events |= {x.__name__: functools.partial(self.do_chore, x) for x in self.chores.all}
        assert set(only) <= set(events), f"--only takes these names: {', '.join(events)}"
        names = only or list(events)
        end = time.time() + seconds
        for number in itertools.count():
            for name in self.rng.sample(names, len(names)):
                if number > 0 and time.time() >= end:
                    return
                yield events[name]

    def check_consumers(self) -> None:
        report("finish the table's copy, and promote the standby")
        table = self.bank.table()
        self.trigger.check_caught_up(table)
        self.copy.finish()
        check_same_items("the copy", self.bank.table(self.copy_target), table)
        self.backup.promote_standby()
        check_same_items("the standby", self.bank.table(self.standby), table)
        self.bank.check_restored(self.standby, math.inf, math.inf)

    def check_restore(self, moment: float) -> None:
        report(f"restore to {time.strftime('%H:%M:%S', time.localtime(moment))}")
        target = self.start_single("restored")
        self.backup.restore(target, moment)
        self.bank.check_restored(target, *self.backup.snapshot_interval("dynamodb", moment))
        self.queue.check_restored(target, *self.backup.snapshot_interval("default", moment))

    def run(self, seconds: int, only: list[str]) -> None:
        self.upgrade(rolls_back=not only)
        start = time.time()
        moments = []
        for event in self.rounds(seconds, only):
            event()
            self.rest()
            self.resources.sample()
            moments.append(time.time())
        elapsed = time.time() - start
        report(f"check the applications: {self.watcher.check()}")
        self.watcher.stop()
        self.cache.stop()
        self.documents.stop()
        self.bank.finish()
        self.queue.finish()
        self.queue.stop()
        self.check_consumers()
        self.check_restore(self.rng.choice(moments))
        self.resources.judge(elapsed, {x.name for x in self.restartable}, "copy")
        self.backup.check_no_repairs()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=3600, help="0 applies each fault once")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--only", nargs="+", default=[], help="names of faults and chores")
    options = parser.parse_args()
    # The isolated process cannot install packages.
    node_home()
    isolate("--mount")
    use_small_log_files()
    shutil.rmtree(LOGS, ignore_errors=True)
    LOGS.mkdir()
    logging.basicConfig(filename=LOGS / "retries.log", format="%(asctime)s %(message)s")
    report(f"seed {options.seed}; the logs will be saved in {LOGS}")
    with ExitStack() as stack:
        Soak(stack, options.seed).run(options.seconds, options.only)
    report(f"passed with seed {options.seed}")


if __name__ == "__main__":
    main()
