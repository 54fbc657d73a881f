"""Redis clients with default options continue when their node fails, and lose no write.

Every test prints how long each client went without an acknowledged write.
"""

import contextlib
import os
import shutil
import unittest

from tests.harness import skips
from tests.harness.apps import App, require_node_packages
from tests.harness.cluster import ProcessTest, run_program, wait_until
from tests.harness.failover import (
    HAPROXY,
    QUEUES,
    WAIT_SECONDS,
    WRITERS,
    FailoverCluster,
    longest_pauses,
)
from tests.harness.redis_case import connect, redis

ALL_APPS = bool(os.environ.get("COVEY_ALL_APPS"))
MODES = "sentinel", "cluster", "proxy"


class ClientsTest(ProcessTest):
    """The node that leads when the clients start is the one that fails."""

    @classmethod
    def setUpClass(cls) -> None:
        if not ALL_APPS:
            has_phpredis = shutil.which("php") and run_program(["php", "--ri", "redis"]).code == 0
            if not (redis and has_phpredis and shutil.which(HAPROXY) and shutil.which("sidekiq")):
                raise unittest.SkipTest("run scripts/setup-debian.sh apps")
            require_node_packages()

    def survive(self, fault: str, *modes: str) -> dict[str, App]:
        cluster = FailoverCluster()
        self.own(cluster)
        cluster.start()
        nodes = cluster.leader_first()
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        proxy = stack.enter_context(cluster.proxy(nodes))
        # The queues take many processes, so by default they use only the first mode.
        queue_modes = {"proxy", "sentinel"}.intersection(modes if ALL_APPS else modes[:1])
        writers, producers, workers = {}, {}, {}
        for mode in modes:
            ports = [proxy] if mode == "proxy" else [cluster.ports[x.name] for x in nodes]
            for library, program in WRITERS.items():
                key = f"{library}-{mode}"
                writers[key] = stack.enter_context(App(*program, key, mode, *ports))
            for library, file in QUEUES.items() if mode in queue_modes else ():
                key = f"{library}-{mode}"
                producers[key] = stack.enter_context(App(file, "write", key, mode, *ports))
                workers[key] = stack.enter_context(App(file, "consume", key, mode, *ports))
        apps = writers | producers | {f"{key} worker": app for key, app in workers.items()}

        longest_pauses(apps, cluster.wait_until_whole)
        cause, repair = cluster.fault(fault, nodes[0])
        for key, seconds in longest_pauses(apps, cause).items():
            print(f"{fault:5} {key:30} {seconds:4.1f} s", flush=True)
        repair()
        longest_pauses(apps, cluster.wait_until_whole)

        with connect(cluster.ports[nodes[1].name], 0) as client:
            for key, app in writers.items():
                acknowledged = set(app.jobs())
                stored = set(map(int, client.lrange(key, 0, -1)))
                self.assertEqual(acknowledged - stored, set(), f"{key} lost writes")
        for key, worker in workers.items():
            self.check_jobs(key, set(producers[key].jobs()), worker)
        return apps

    def check_jobs(self, key: str, acknowledged: set[int], worker: App) -> None:
        """Sidekiq fetches with BRPOP, so each broken connection can take one job with it."""
        allowed = 2 if key.startswith("sidekiq") else 0
        wait_until(
            lambda: max(worker.jobs()) > max(acknowledged)
            and len(acknowledged - worker.jobs()) <= allowed,
            WAIT_SECONDS,
            f"{key} runs the acknowledged jobs",
        )
        if lost := acknowledged - worker.jobs():
            print(f"{key} lost {len(lost)} fetched job(s)", flush=True)

    def test_clients_continue_when_their_node_is_killed(self) -> None:
        self.survive("kill", *MODES)

    def test_clients_continue_when_their_node_is_cut_off(self) -> None:
        self.survive("cut", *MODES)

    def test_a_planned_restart_gives_no_error_reply(self) -> None:
        for key, app in self.survive("stop", *MODES).items():
            self.assertNotIn("error reply", app.output(), key)

    @unittest.skipUnless(ALL_APPS, "runs in make test-apps")
    def test_clients_with_timeouts_continue_when_their_node_is_paused(self) -> None:
        self.survive("pause", "sentinel+timeouts", "cluster+timeouts")

    def test_clients_of_the_proxy_continue_when_their_node_is_paused(self) -> None:
        self.survive("pause", "proxy")


if __name__ == "__main__":
    skips.main()
