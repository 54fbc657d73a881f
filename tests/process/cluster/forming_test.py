"""Nodes that start without a configuration file, and pods that share one set of settings."""

import json
import os
import shutil
import subprocess
import unittest
import urllib.error
import urllib.request

from tests.harness.cluster import (
    COMMAND_SECONDS,
    COVEY,
    COVEYD,
    PORT_POOL,
    START_SECONDS,
    Certificates,
    Cluster,
    ProcessTest,
    run_program,
    wait_until,
)
from tests.harness.node import Node

NO_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Pod(Node):
    """A node without a configuration file."""

    def command(self, **replaced: object) -> list[str]:
        return [COVEYD] + [f"--{name}={value}" for name, value in self.knobs.items()]

    def probe(self, path: str) -> tuple[int, str]:
        url = f"http://127.0.0.1:{self.knobs['http.port']}/health/{path}"
        try:
            with NO_PROXY.open(url, timeout=COMMAND_SECONDS) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as refusal:
            return refusal.code, refusal.read().decode()
        except OSError:
            return 0, ""

    def lose_volume(self) -> None:
        self.kill()
        shutil.rmtree(self.data)


class Pods(Cluster):
    """The first three are founders. `cluster.join` lists the first `listed` pods."""

    node_type = Pod

    def __init__(self, size: int, listed: int, certificates: Certificates | None = None) -> None:
        super().__init__(size, certificates=certificates)
        pods = list(self)
        for pod in pods:
            pod.environment = {
                "COVEYD_CLUSTER_MEMBERS": ",".join(f"{x.name}={x.address}" for x in pods[:3]),
                "COVEYD_CLUSTER_JOIN": ",".join(x.address for x in pods[:listed]),
                "COVEYD_KEYSPACES_DEFAULT_POLICY": "lww",
                "COVEYD_KEYSPACES_STRICT_POLICY": "linearizable",
                "COVEYD_GOSSIP_HEARTBEAT_MS": "250",
                "COVEYD_GOSSIP_PROBE_MS": "250",
            }
            pod.knobs |= {
                "node.name": pod.name,
                "node.port": pod.port,
                "node.data-directory": pod.data,
                "http.port": PORT_POOL.take(),
                "redis.port": PORT_POOL.take(),
            }


class FormingTest(ProcessTest):
    def pods(self, size: int, listed: int) -> Pods:
        pods = Pods(size, listed)
        self.own(pods)
        return pods

    def expect_waiting(self, pod: Pod, reason: str) -> None:
        wait_until(lambda: reason in pod.probe("ready")[1], START_SECONDS, f"{pod.name}: {reason}")
        self.assertEqual((pod.probe("live")[0], pod.probe("ready")[0]), (200, 503))

    def settled_ids(self, pods: Pods, count: int) -> dict[str, str]:
        """Waits until there are so many members, and none is joining or leaving."""
        pods.wait_until_whole()

        def ids() -> dict[str, str]:
            text = self.done(pods.covey("members", "--json")).decode()
            members = json.loads(text)["members"]
            settled = len(members) == count and "joining" not in text and "leaving" not in text
            return {x["name"]: x["id"] for x in members} if settled else {}

        result: dict[str, str] = wait_until(ids, START_SECONDS, f"{count} settled members")
        return result

    def test_a_waiting_pod_joins_members_that_enforce_access_control(self) -> None:
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        pods = Pods(3, 3, certificates)
        self.own(pods)
        for pod in pods:
            pod.knobs["security.client-certificate"] = "optional"
        pods.start()
        before = self.settled_ids(pods, 3)
        self.done(pods.covey("user", "add", "client", "--certificate", "--role", "admin"))
        self.done(pods.covey("user", "enable"))
        pods.terminate_all()
        shutil.rmtree(pods["n3"].data)
        pods["n3"].start()
        self.expect_waiting(pods["n3"], "no member is reachable")
        # They dial the waiting pod, which then asks them over that connection.
        for name in "n1", "n2":
            pods[name].start()
        self.assertNotEqual(self.settled_ids(pods, 3)["n3"], before["n3"])

    def test_founding_waits_for_everyone_and_never_happens_twice(self) -> None:
        pods = self.pods(4, listed=4)
        for name in "n3", "n1", "n2":
            pods[name].start()
        self.expect_waiting(pods["n1"], f"{pods['n4'].address} did not respond")
        pods["n2"].lose_volume()
        pods["n3"].kill()
        for name in "n4", "n3", "n2":
            pods[name].start()
        self.settled_ids(pods, 4)
        pods["n4"].terminate()
        for name in "n1", "n2", "n3":
            pods[name].lose_volume()
        for name in "n1", "n2", "n3":
            pods[name].start()
        self.expect_waiting(pods["n1"], f"{pods['n4'].address} did not respond")
        pods["n4"].start()
        self.expect_waiting(pods["n1"], "cannot join cluster")
        self.assertEqual(sum(x.log_text().count("founds cluster") for x in pods), 1)

    def test_a_founder_that_lost_its_volume_replaces_itself(self) -> None:
        pods = self.pods(3, listed=3)
        pods.start()
        before = self.settled_ids(pods, 3)

        def run_on_strict(*arguments: str) -> bytes:
            def attempt() -> list[bytes]:
                outcome = pods.covey(*arguments, "--keyspace", "strict")
                return [outcome.out] if outcome.code == 0 else []

            return bytes(wait_until(attempt, START_SECONDS, arguments[0])[0])

        run_on_strict("put", "key", "value")
        pods["n1"].lose_volume()
        pods["n1"].start()
        after = self.settled_ids(pods, 3)
        self.assertEqual([x for x in sorted(after) if after[x] != before[x]], ["n1"])
        self.assertIn(b"value", run_on_strict("get", "key"))

    def test_a_decommissioned_pod_idles_and_joins_again_at_its_next_start(self) -> None:
        pods = self.pods(4, listed=3)
        pods.start()
        before = self.settled_ids(pods, 4)
        self.done(pods.covey("decommission", "n4"))
        self.expect_waiting(pods["n4"], "is idle")
        pods["n4"].terminate()
        pods["n4"].start()
        self.assertNotEqual(self.settled_ids(pods, 4)["n4"], before["n4"])

    def test_every_node_reports_the_announced_redis_addresses(self) -> None:
        pods = self.pods(3, listed=3)
        for i, pod in enumerate(pods):
            pod.knobs |= {"redis.announce-address": f"{pod.name}.invalid"}
            pod.knobs |= {"redis.announce-port": 1000 + i}
        pods.start()
        client = ["redis-cli", "-h", "127.0.0.1", "-p", str(pods["n1"].knobs["redis.port"])]
        for command in "slots", "shards", "nodes":

            def names_all(command: str = command) -> bool:
                reply = run_program([*client, "cluster", command]).out.decode()
                expected = [f"{x.name}.invalid" for x in pods] + ["1000", "1001", "1002"]
                return all(x in reply for x in expected) and "127.0.0.1" not in reply

            wait_until(names_all, START_SECONDS, f"CLUSTER {command} has the announced addresses")

    def test_a_node_without_arguments_prints_how_to_connect(self) -> None:
        home = self.pods(0, listed=0).home
        # The default ports may be in use on this machine.
        ports = {f"COVEYD_{x}_PORT": str(PORT_POOL.take()) for x in ("NODE", "REDIS", "HTTP")}
        output = home / "output"
        with open(output, "wb") as file:
            command = ["setpriv", "--pdeathsig", "KILL", COVEYD]
            process = subprocess.Popen(
                command, cwd=home, env=os.environ | ports, stdout=file, stderr=file
            )
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_until(lambda: "covey-data\n" in output.read_text(), START_SECONDS, "the directory")
        for port in ports.values():
            self.assertIn(f"127.0.0.1:{port}", output.read_text())
        address = f"127.0.0.1:{ports['COVEYD_NODE_PORT']}"
        self.done(run_program([COVEY, "--node", address, "put", "key", "value"]))


if __name__ == "__main__":
    unittest.main()
