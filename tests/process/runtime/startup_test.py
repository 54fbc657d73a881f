"""What a node reports, remembers and waits for when it starts."""

import contextlib
import json
import os
import pathlib
import signal
from unittest import mock

from tests.harness import skips
from tests.harness.cluster import (
    COVEYD,
    PORT_POOL,
    START_SECONDS,
    Cluster,
    ProcessTest,
    run_program,
    wait_until,
)

RESTART_ME = 70
UNSHARE = ["unshare"] + ([] if os.geteuid() == 0 else ["--map-root-user"])
AS_PROCESS_ONE = [*UNSHARE, "--pid", "--fork", "--kill-child"]
NO_NETWORK = [*UNSHARE, "--net"]
# Until an interface is up, Linux lets a process bind any address.
NO_NETWORK += ["sh", "-c", 'ip link set lo up && exec "$@"', "-"]


class StartupTest(ProcessTest):
    def wait_for_versions(self, cluster: Cluster, via: str) -> str:
        _, version, _, commit = self.done(run_program([COVEYD, "--version"])).decode().split()
        build = f"{version}-{commit.rstrip(')')}"

        def versions() -> set[str]:
            told = json.loads(self.done(cluster.covey("members", "--json", via=via)))
            return {member["version"] for member in told["members"]}

        wait_until(lambda: versions() == {build}, START_SECONDS, f"all members run {build}")
        return build

    def test_members_shows_the_version_of_each_node(self) -> None:
        cluster = self.start_cluster(2)
        build = self.wait_for_versions(cluster, "n1")
        self.assertEqual(self.done(cluster.covey("members")).decode().count(build), 2)

    def test_a_restarted_majority_can_empty_a_keyspace(self) -> None:
        cluster = self.start_cluster(3)
        self.done(cluster.covey("put", "key", "value"))
        cluster.terminate_all()
        cluster["n1"].start()
        cluster["n2"].start()
        cluster.wait_until_whole()
        self.done(cluster.covey("keyspace", "empty", "default", "--yes", "--timeout-ms", 30_000))
        self.assertEqual(cluster.covey("get", "key").code, 1)

    def test_keyspace_settings_that_no_longer_apply_are_logged(self) -> None:
        cluster = self.start_cluster(1)
        node = cluster["n1"]
        self.done(cluster.covey("keyspace", "empty", "default", "--yes"))
        node.terminate()
        cluster.start()
        node.terminate()
        self.assertNotIn("is ignored", node.log_text())
        cluster.write_config(node, {"default": {"ttl-s": 600, "policy": "lww"}, "photos": {}})
        cluster.start()
        self.assertRegex(node.log_text(), "ttl-s = 600 is ignored.*covey keyspace alter default")
        self.assertRegex(node.log_text(), "is ignored.*covey keyspace add photos")
        self.assertRegex(node.log_text(), 'policy = "lww" is ignored.*cannot be changed')

    def test_a_second_sigterm_ends_process_one(self) -> None:
        cluster = Cluster(2, None, {"links.timeout-ms": 60_000})
        self.own(cluster)
        node = cluster["n1"]
        command = [*AS_PROCESS_ONE, *node.command()]
        with mock.patch.object(node, "command", return_value=command):
            cluster.start()
        self.addCleanup(lambda: node.process and node.kill())
        parent = node.process.pid
        pid = int(pathlib.Path(f"/proc/{parent}/task/{parent}/children").read_text())
        # The node has a request to drain, because the other replica does not respond.
        cluster["n2"].freeze()
        put = "put", "key", "value", "--consistency", "ALL", "--timeout-ms", 60_000
        with cluster.start_covey(*put) as client:
            local = "get", "key", "--consistency", "ONE"
            wait_until(lambda: cluster.covey(*local).code == 0, START_SECONDS, "n1 has the write")

            def has_ended() -> bool:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGTERM)
                return node.process.poll() is not None

            wait_until(has_ended, START_SECONDS, "repeated signals end the node")
            client.kill()
        self.assertEqual(node.wait(), 128 + signal.SIGTERM)

    def test_an_address_that_is_not_there_yet_asks_for_a_restart(self) -> None:
        if run_program([*NO_NETWORK, "true"]).code != 0:
            self.skipTest("needs permission to create a network namespace")
        for address, reason in ("192.0.2.1", "no network interface"), ("n1.invalid", "resolved"):
            for redis_port in 0, PORT_POOL.take():
                with self.subTest(address=address, redis_port=redis_port):
                    cluster = Cluster(1)
                    self.own(cluster)
                    settings = {
                        "cluster.members": "[]",
                        "node.address": address,
                        "security.insecure": "true",
                        "redis.port": redis_port,
                    }
                    outcome = run_program(NO_NETWORK + cluster["n1"].command(**settings))
                    self.assertEqual(outcome.code, RESTART_ME, outcome.err)
                    self.assertIn(reason, outcome.err)

    def test_joiners_that_died_while_waiting_do_not_block_another(self) -> None:
        cluster = self.start_cluster(1, knobs={"moves.join-window-ms": 1000})
        self.done(cluster.covey("joins", "hold"))

        def wait_for_log(name: str, words: str) -> None:
            wait_until(lambda: words in cluster[name].log_text(), START_SECONDS, words)

        for i in range(3):
            joiner = cluster.add_joiner(f"j{i}", via="n1")
            joiner.start()
            wait_for_log(joiner.name, "is a member")
            joiner.kill()
        self.done(cluster.covey("joins", "start", "--no-wait"))
        cluster.add_joiner("last", via="n1").start()
        wait_for_log("n1", "member last is up")


if __name__ == "__main__":
    skips.main()
