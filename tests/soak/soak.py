"""Runs three applications through an upgrade, rounds of faults and a restore."""

import argparse
import random
import shutil
import time
from contextlib import ExitStack, closing
from pathlib import Path

import checkout  # noqa: F401
from tests.harness.apps import node_home
from tests.harness.cluster import use_small_log_files
from tests.harness.loopback import isolate
from tests.harness.programs import BIN, wait_until
import faults
from backup import Backup
from bank import Bank
from deployment import RELEASE, WAIT_SECONDS, Deployment, SecureCluster
from job_queue import JobQueue
from monitoring import Monitoring
from page_cache import PageCache
from resource_use import ResourceUse

LOGS = BIN / "soak-logs"
STEPS_PER_PHASE = 5


def report(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)


def save_logs(folder: Path, prefix: str = "") -> None:
    for log in folder.glob("*.log"):
        shutil.copy(log, LOGS / (prefix + log.name))


class Soak:
    def __init__(self, stack: ExitStack, seed: int) -> None:
        self.stack = stack
        self.rng = random.Random(seed)
        self.cluster = stack.enter_context(closing(Deployment()))
        stack.callback(save_logs, self.cluster.home)
        self.cluster.start_release()
        self.bank = Bank(self.cluster, self.cluster.add_users(), seed)
        stack.callback(self.bank.stop)
        self.cache = PageCache(self.cluster, seed)
        stack.callback(self.cache.stop)
        self.queue = JobQueue(self.cluster, stack)
        for name, app in self.queue.apps.items():
            stack.callback(shutil.copy, app.log.name, LOGS / f"bullmq-{name}.log")
        self.resources = ResourceUse()
        # A restart hides leaks, so one node is never killed.
        self.killable = self.rng.sample(self.cluster.founders, 2)

    def progress(self, victim: str = "") -> dict[str, int]:
        """Fails if an application has seen a broken guarantee."""
        return self.bank.progress() | self.cache.progress(victim) | self.queue.progress(victim)

    def wait_for_progress(self, victim: str = "") -> None:
        for name, count in self.progress(victim).items():
            goal = count + STEPS_PER_PHASE
            what = f"the count of '{name}' reaches {goal}"
            wait_until(lambda: self.progress(victim)[name] >= goal, WAIT_SECONDS, what)

    def upgrade(self) -> None:
        self.wait_for_progress()
        for node in self.rng.sample(self.cluster.founders, 3):
            report(f"upgrade {node.name} from {RELEASE}")
            self.cluster.upgrade(node)
            self.wait_for_progress()
        report("finish the upgrade")
        self.cluster.finish_upgrade()
        self.wait_for_progress()

    def run_round(self, monitoring: Monitoring, backup: Backup) -> None:
        plan = [
            (faults.kill, self.rng.choice(self.killable)),
            (faults.pause, self.rng.choice(self.cluster.founders)),
            (faults.cut_off, self.rng.choice(self.cluster.founders)),
            (faults.fill_disk, self.rng.choice(self.cluster.founders)),
            (faults.add_and_remove, self.cluster.spare),
        ]
        self.rng.shuffle(plan)
        for fault, node in plan:
            report(f"{fault.__name__} {node.name}")
            with fault(self.cluster, monitoring, node):
                report("  reported")
                self.wait_for_progress(node.name)
                backup.wait_for_points(1)
                report("  the applications and the backup continue")
            monitoring.wait_until_clear()
            report("  cleared")
            self.wait_for_progress()
            self.queue.check()
            self.resources.sample(self.cluster.founders)

    def check_restore(self, backup: Backup, moment: float) -> None:
        report(f"restore to {time.strftime('%H:%M:%S', time.localtime(moment))}")
        target = self.stack.enter_context(closing(SecureCluster(1)))
        self.stack.callback(save_logs, target.home, "restored-")
        target.start()
        backup.restore(target, moment)
        self.bank.check_restored(target, *backup.snapshot_interval("dynamodb", moment))
        self.queue.check_restored(target, *backup.snapshot_interval("default", moment))

    def run(self, seconds: int) -> None:
        restore_share = self.rng.random()
        self.upgrade()
        self.queue.check()
        report("apply users and quotas, and start the backup and Prometheus")
        self.cluster.apply_description()
        self.cluster.split_table()
        self.bank.limit_stream()
        monitoring = self.stack.enter_context(closing(Monitoring(self.cluster)))
        backup = self.stack.enter_context(closing(Backup(self.cluster)))
        backup.wait_for_points(2)
        backup.wait_until_archived(0)
        monitoring.wait_until_clear()
        start = time.time()
        self.run_round(monitoring, backup)
        while (elapsed := time.time() - start) < seconds:
            self.run_round(monitoring, backup)
        report(f"check the applications: {self.progress()}")
        self.cache.stop()
        self.bank.finish()
        self.queue.finish()
        self.check_restore(backup, start + restore_share * elapsed)
        self.resources.judge(elapsed, {x.name for x in self.killable})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=3600, help="0 applies each fault once")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    options = parser.parse_args()
    # The isolated process cannot install packages.
    node_home()
    isolate()
    use_small_log_files()
    shutil.rmtree(LOGS, ignore_errors=True)
    LOGS.mkdir()
    report(f"seed {options.seed}; the logs will be saved in {LOGS}")
    with ExitStack() as stack:
        Soak(stack, options.seed).run(options.seconds)
    report(f"passed with seed {options.seed}")


if __name__ == "__main__":
    main()
