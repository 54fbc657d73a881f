"""Clusters of real coveyd processes on 127.0.0.1, and the test case that owns them."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from tests.harness.node import PORT_POOL, Node
from tests.harness.programs import (  # noqa: F401  tests take from here what they need
    BIN,
    COMMAND_SECONDS,
    COVEY,
    COVEYD,
    ROOT,
    START_SECONDS,
    json_lines,
    record_bytes,
    run_program,
    to_base64,
    wait_until,
)

KEYSPACES = {"default": {"policy": "siblings"}, "lww": {"policy": "lww"}}
# Twice the default of limits.drain-timeout-ms, and half of the node's own alarm.
PROMPT_STOP_SECONDS = 20

TLS_OPTIONS = "--tls-cert", "--tls-key", "--tls-ca"
# With these limits, nodes purge a deleted key within seconds.
QUICK_PURGE = {
    "limits.default-timeout-ms": 1000,
    "limits.max-timeout-ms": 1000,
    "limits.clock-drift-ms": 10,
    "repair.record-timeout-ms": 150,
    "repair.interval-s": 1,
}


def issue_certificates(folder, nodes):
    """Leaves only a CA, and the certificates and keys of the nodes and of `client`."""
    command = [COVEY, "certs", folder, "--client=client", *(f"{x}={x}" for x in nodes)]
    subprocess.run(command, stdout=subprocess.DEVNULL, check=True)
    for name in "admin.crt", "admin.key", "hosts", "nodes":
        (folder / name).unlink()


class Certificates:
    """The files that tests/certificates.sh lists, or only the good ones, in a temporary folder."""

    def __init__(self, only_good: bool = False, nodes=("n1", "n2", "n3")):
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="covey-certs-"))
        issue_certificates(self.home, nodes)
        if not only_good:
            issue_certificates(self.home / "foreign", nodes)
            subprocess.run([ROOT / "tests/certificates.sh", self.home], check=True)

    def path(self, name):
        return str(self.home / name)

    def knobs(self, certificate, key, ca="ca.crt"):
        """The section `security` of a node."""
        return {
            "security.certificate": self.path(certificate),
            "security.key": self.path(key),
            "security.ca-file": self.path(ca),
        }

    def options(self, certificate="client.crt", key="client.key", ca="ca.crt"):
        """The options of `covey`."""
        files = self.path(certificate), self.path(key), self.path(ca)
        return [x for o, f in zip(TLS_OPTIONS, files) for x in (o, f)]

    def close(self):
        shutil.rmtree(self.home)


class Cluster:
    """Nodes n1, n2, ... of one cluster, with what they need in a temporary directory."""

    node_type = Node
    # Empty for tests: they run with the shipped defaults, apart from `Node.workers`.
    common_knobs: dict = {}

    def __init__(self, size=3, keyspaces=None, knobs=None, certificates=None):
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="covey-process-"))
        self.nodes = {}
        # What every command is given: with certificates, how to be let in.
        self.options = certificates.options() if certificates else []
        for i in range(1, size + 1):
            node = self.node_type(f"n{i}", PORT_POOL.take(), self.home)
            node.knobs = self.common_knobs | (knobs or {})
            if certificates:
                node.knobs |= certificates.knobs(f"n{i}.crt", f"n{i}.key")
            self.nodes[node.name] = node
        for node in self.nodes.values():
            self.write_config(node, keyspaces or KEYSPACES)
        self.last_words = ""

    def __getitem__(self, name):
        return self.nodes[name]

    def __iter__(self):
        return iter(self.nodes.values())

    def write_config(self, node, keyspaces):
        members = ", ".join(f'"{x.name}={x.address} rack={x.name}"' for x in self)
        lines = [
            "[cluster]",
            'name = "process-test"',
            f"members = [{members}]",
            "[node]",
            f'name = "{node.name}"',
            f'data-directory = "{node.data}"',
            f"port = {node.port}",
            f'rack = "{node.name}"',
        ]
        for name, knobs in keyspaces.items():
            lines.append(f"[keyspaces.{name}]")
            # None leaves the policy to the node, whose default depends on its ports.
            knobs = {"policy": "siblings"} | knobs
            lines += [f"{key} = {json.dumps(x)}" for key, x in knobs.items() if x is not None]
        node.config.write_text("\n".join(lines) + "\n")

    def add_joiner(self, name, via="n1 n2 n3", **knobs):
        """Another node, not started yet, that asks the nodes `via` for a place."""
        node = self.node_type(name, PORT_POOL.take(), self.home)
        node.knobs = self["n1"].knobs | knobs
        asked = ", ".join(f'"{self[x].address}"' for x in via.split())
        lines = [
            "[cluster]",
            'name = "process-test"',
            f"join = [{asked}]",
            "[node]",
            f'name = "{node.name}"',
            f'data-directory = "{node.data}"',
            f"port = {node.port}",
            f'rack = "{node.name}"',
        ]
        node.config.write_text("\n".join(lines) + "\n")
        self.nodes[name] = node
        return node

    def start(self):
        for node in self:
            node.start()
        self.wait_until_whole()
        for node in self:
            wait_until(lambda node=node: self.knows_versions(node), START_SECONDS, "gossip arrives")

    def knows_versions(self, node):
        """Whether gossip has brought the rows of all connected members."""
        asked = self.covey("members", "--json", via=node.name)
        return asked.code == 0 and all(
            x.get("version") or x["heartbeat"] > 1 or not x["connected"]
            for x in json.loads(asked.out)["members"]
        )

    def wait_until_whole(self):
        """Waits until every node that runs sees every node that runs."""
        for node in self:
            if node.process:
                wait_until(
                    lambda node=node: node.is_ready() or node.ended_by_itself(),
                    START_SECONDS,
                    f"{node.name} is ready",
                )
        for node in self:
            if node.process:
                wait_until(
                    lambda node=node: self.sees_all(node),
                    START_SECONDS,
                    f"{node.name} sees all nodes that run",
                )

    def sees_all(self, node):
        if node.ended_by_itself():
            raise AssertionError(f"{node.name} ended by itself: {node.log_text()}")
        if (status := self.status(node.name)) is None:
            return False
        up = {x["name"] for x in status["members"] if x["up"]}
        # The cache slots of a node return to it a moment after its start.
        suspended = status.get("statistics", {}).get("cache.suspended_members", 0)
        down = len(status["members"]) - len(up)
        return all(x.name in up for x in self if x.process) and (suspended == 0 or down > 0)

    def status(self, name):
        """What `covey status` of a node tells; nothing if it does not answer."""
        asked = self.covey("status", "--json", "--timeout-ms", "2000", via=name)
        return json.loads(asked.out) if asked.code == 0 else None

    def statistic(self, name, statistic):
        status = wait_until(lambda: self.status(name), START_SECONDS, f"{name} reports its status")
        return status["statistics"][statistic]

    def client_labels(self, name, agent):
        """The user, name, library and version of each client that begins with that agent."""
        listed = self.covey("clients", "--json", via=name)
        assert listed.code == 0, listed.err
        return sorted(
            (x["user"], x["name"], x["library"], x["library_version"])
            for x in json.loads(listed.out)["clients"]
            if x["agent"].startswith(agent)
        )

    def members_up(self, name):
        status = self.status(name)
        return status and {x["name"] for x in status["members"] if x["up"]}

    def addresses(self, *names):
        return ",".join(self[name].address for name in names or self.nodes)

    def covey(self, *arguments, via="n1", stdin=b""):
        """Runs the command line client against the nodes `via`: "n1" or "n1 n2"."""
        nodes = self.addresses(*via.split())
        return run_program(
            [COVEY, "--node", nodes, *self.options, *map(str, arguments)], stdin
        )

    def start_covey(self, *arguments, via="n1", stdin=subprocess.DEVNULL):
        """Starts the client and leaves it running."""
        return subprocess.Popen(
            [
                COVEY,
                "--node",
                self.addresses(*via.split()),
                *self.options,
                *map(str, arguments),
            ],
            stdin=stdin,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )

    def kill_all(self):
        """All that run at once, as a power cut would."""
        running = [node for node in self if node.process]
        for node in running:
            node.signal(signal.SIGKILL)
        for node in running:
            node.wait()

    def terminate_all(self):
        """Like `Node.terminate`, for all running nodes at once."""
        running = [node for node in self if node.process]
        for node in running:
            node.ask_to_stop()
        return [node.wait_for_clean_exit() for node in running]

    def tails(self):
        """The end of each node's log."""
        parts = []
        for node in self:
            lines = node.log_text().splitlines()[-25:]
            parts.append("\n".join([f"--- the log of {node.name} ends so:", *lines]))
        return "\n".join(parts)

    def close(self):
        """Stops and removes everything; fails if a node crashed or does not stop cleanly."""
        crashed = [
            f"{node.name} with code {node.process.returncode}"
            # A sanitizer's report is longer than the end of the log that a failure shows.
            + "".join(f" ({x})" for x in node.log_text().splitlines() if x.startswith("SUMMARY:"))
            for node in self
            if node.ended_by_itself()
        ]
        try:
            if crashed:
                raise AssertionError("ended by itself: " + ", ".join(crashed))
            self.terminate_all()
        finally:
            self.kill_all()
            self.last_words = self.tails()
            shutil.rmtree(self.home)


def use_small_log_files() -> None:
    """The engine preallocates its log files, so smaller ones shorten each start."""
    os.environ.setdefault("WIREDTIGER_CONFIG", "log=(file_max=4MB)")


def be_quick() -> None:
    """Shortens failure detection in all later clusters, for chaos runs with short faults."""
    Cluster.common_knobs |= {
        "gossip.heartbeat-ms": 250,
        "gossip.probe-ms": 250,
        "links.retry-max-ms": 250,
    }
    use_small_log_files()


def start_cluster(*args, **kwargs):
    cluster = Cluster(*args, **kwargs)
    try:
        cluster.start()
    except AssertionError as failure:
        words = cluster.tails()
        cluster.kill_all()
        cluster.close()
        raise AssertionError(f"{failure}\n{words}") from None
    return cluster


class ProcessTest(unittest.TestCase):
    """A test of clusters: prints the end of their logs when it fails."""

    # Failures are read whole.
    maxDiff = None
    longMessage = True

    def __init_subclass__(cls, **kwargs):
        super().__init_subclass__(**kwargs)
        Node.stop_seconds = PROMPT_STOP_SECONDS
        use_small_log_files()
        cls.shared_starts = {}

    @classmethod
    def share_cluster(cls, *args, **kwargs):
        """Starts a cluster for all tests of the class; they use keys of their own."""
        cluster = start_cluster(*args, **kwargs)
        cls.addClassCleanup(cluster.close)
        cls.shared = [cluster]
        return cluster

    shared: list = []
    # For each call of `share`: its result, and the attributes that it has set.
    shared_starts: dict
    is_sharing = False

    def share(self, start, *args, **kwargs):
        """Calls the method `start` once for all tests of the class that pass the same arguments.

        The cluster runs until the class ends, so these tests must not break or reconfigure it.
        Each of them gets the result of `start`, and the attributes that it has set on the test.
        """
        call = repr((start.__name__, args, kwargs))
        if call not in self.shared_starts:
            self.is_sharing = True
            before = dict(vars(self))
            result = start(*args, **kwargs)
            attributes = {name: x for name, x in vars(self).items() if before.get(name) is not x}
            self.shared_starts[call] = result, attributes
            self.is_sharing = False
        result, attributes = self.shared_starts[call]
        vars(self).update(attributes)
        return result

    def run(self, result=None):
        self.clusters = list(self.shared)
        before = len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > before:
            # A failed test may leave a shared cluster in any state, so `share` starts new ones.
            self.shared_starts.clear()
            for cluster in self.clusters:
                print(f"=== {self.id()}", file=sys.stderr)
                print(cluster.last_words or cluster.tails(), file=sys.stderr)
        return result

    def start_cluster(self, *args, **kwargs):
        cluster = start_cluster(*args, **kwargs)
        self.own(cluster)
        return cluster

    def own(self, cluster):
        self.clusters.append(cluster)
        if self.is_sharing:
            type(self).shared = [*self.shared, cluster]
            self.addClassCleanup(cluster.close)
        else:
            self.addCleanup(cluster.close)

    def done(self, outcome):
        """The stdout of a command that must have succeeded."""
        self.assertEqual(outcome.code, 0, outcome.err)
        return outcome.out

    def refused(self, outcome, code, *words):
        """A command that must have failed with `code` and `words`, in one line beside warnings."""
        self.assertEqual(outcome.code, code, outcome)
        for word in words:
            self.assertIn(word, outcome.err)
        self.assertEqual(outcome.err.count("\n"), 1 + outcome.err.count(": warning: "), outcome.err)
        return outcome.err
