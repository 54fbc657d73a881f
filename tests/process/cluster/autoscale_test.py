"""Nodes are added while there is much to do, and retired afterwards."""

import json
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest
from typing import Any

from tests.harness.cluster import BIN, KEYSPACES, PORT_POOL, ProcessTest, wait_until
from tests.harness.programs import ROOT

PROGRAM = ROOT / "configs/scaling/local.sh"
PATIENCE = 90
# The load is that of a machine whose processors others use, too.
KNOBS = {
    "autoscale.program": PROGRAM,
    "autoscale.busy-percent": 8,
    "autoscale.most-nodes": 4,
    "autoscale.every-s": 1,
    "autoscale.add-after-s": 2,
    "autoscale.retire-after-s": 3,
    "autoscale.rest-s": 1,
    "autoscale.limit-s": 60,
    "limits.drain-timeout-ms": 1000,
}


class AutoscaleTest(ProcessTest):
    def start_scaled(self) -> tuple[Any, pathlib.Path]:
        """Three nodes, and where they have others started."""
        directory = tempfile.TemporaryDirectory(prefix="covey-scaling-", ignore_cleanup_errors=True)
        self.addCleanup(directory.cleanup)
        home = pathlib.Path(directory.name)
        environment = {
            "PATH": f"{BIN}:{os.environ['PATH']}",
            "COVEY_SCALING_HOME": str(home),
            # The first node takes the port after it.
            "COVEY_SCALING_PORT": str(int(PORT_POOL.take()) - 1),
        }
        os.environ.update(environment)
        self.addCleanup(self.end_joined, home)
        keyspaces = KEYSPACES | {"locks": {"policy": "linearizable", "partitions": 8}}
        return self.start_cluster(3, keyspaces, KNOBS), home

    def start_load(self, cluster: Any) -> Any:
        load = subprocess.Popen(
            [BIN / "covey-bench", "--node", cluster.addresses(), "--json", "--keyspace", "lww"]
            + ["--load", "--keys", "2000", "--duration-s", "600", "--clients", "32"],
            stdout=subprocess.PIPE,
        )
        self.addCleanup(load.wait)
        self.addCleanup(load.kill)
        return load

    def end_joined(self, home: pathlib.Path) -> None:
        for pid in home.glob("s*/pid"):
            try:
                os.kill(int(pid.read_text()), signal.SIGKILL)
            except ProcessLookupError:
                pass

    def status(self, cluster: Any, via: str = "n1 n2 n3") -> Any:
        return json.loads(self.done(cluster.covey("autoscale", "status", "--json", via=via)))

    def members(self, cluster: Any) -> list[str]:
        told = json.loads(self.done(cluster.covey("members", "--json", via="n2")))
        return sorted(x["name"] for x in told["members"])

    def test_the_cluster_grows_under_load_and_shrinks_without(self) -> None:
        cluster, home = self.start_scaled()
        watch = cluster.start_covey("watch", "--json")
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        wait_until(lambda: self.status(cluster)["member"], PATIENCE, "one of them is named")
        locks = "--keyspace", "locks"
        wait_until(lambda: cluster.covey(*locks, "put", "k", "v").code == 0, PATIENCE, "a write")
        load = self.start_load(cluster)
        wait_until(lambda: "s1" in self.members(cluster), PATIENCE, "a node joins")
        wait_until(lambda: self.status(cluster)["order"] == "stay", PATIENCE, "it has joined")
        # Whoever scaled is dead: another one sees to the rest.
        first = self.status(cluster)["member"]
        load.send_signal(signal.SIGINT)
        run = json.loads(load.communicate()[0])["run"]
        self.assertEqual(run["errors"], {})
        self.done(cluster.covey("autoscale", "pause"))
        cluster[first].kill()
        cluster[first].start()
        self.done(cluster.covey("autoscale", "resume", via="n1 n2 n3"))
        wait_until(lambda: "s1" not in self.members(cluster), PATIENCE, "a node goes")
        wait_until(lambda: not (home / "s1").exists(), PATIENCE, "its machine is free")
        self.assertEqual(self.members(cluster), ["n1", "n2", "n3"])
        wait_until(lambda: self.status(cluster)["order"] == "stay", PATIENCE, "it is done")
        wait_until(lambda: cluster.covey(*locks, "get", "k").out == b"v", PATIENCE, "a read")
        watch.send_signal(signal.SIGINT)
        events = [json.loads(x) for x in watch.communicate()[0].splitlines()]
        told = " ".join(x["reason"] for x in events if x["event"] == "scaling")
        self.assertIn("a node will be added", told)

    def test_a_machine_whose_node_never_joins_is_freed(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="covey-scaling-")
        self.addCleanup(directory.cleanup)
        program, calls = (pathlib.Path(directory.name) / x for x in ("program", "calls"))
        program.write_text(f'#!/bin/sh\necho "$COVEY_SCALING $COVEY_SCALING_ID" >>{calls}\n')
        program.chmod(0o755)
        knobs = {"autoscale.program": program, "autoscale.least-nodes": 4, "autoscale.limit-s": 2}
        cluster = self.start_cluster(3, knobs=KNOBS | knobs)

        def asked() -> list[str]:
            return calls.read_text().split() if calls.exists() else []

        wait_until(lambda: len(asked()) == 4, PATIENCE, "it is started, and freed")
        self.assertEqual(asked()[::2], ["add", "retired"])
        self.assertEqual(asked()[1], asked()[3])
        # The next one waits, and what is so already is no failure.
        wait_until(lambda: self.status(cluster)["order"] == "stay", PATIENCE, "it is given up")
        plan = json.loads(self.done(cluster.covey("autoscale", "plan", "--json")))
        self.assertEqual((plan["advice"], plan["goals"]["least_nodes"]), ("add", 4))
        for action in "resume", "pause", "pause":
            self.done(cluster.covey("autoscale", action))
        told = self.status(cluster)
        self.assertTrue(told["acts"] and told["paused"])
        self.assertIn("no node joined", " ".join(x["text"] for x in told["news"]))
        # Who scales is dead, and another one has not taken over yet.
        others = " ".join(sorted({"n1", "n2", "n3"} - {told["member"]}))
        cluster[told["member"]].kill()
        text = self.done(cluster.covey("autoscale", "status", via=others)).decode()
        self.assertIn(f"{told['member']} is not responding", text)
        node = cluster[told["member"]]
        node.knobs = {k: v for k, v in node.knobs.items() if k != "autoscale.program"}
        node.start()

        def says_why() -> bool:
            text = self.done(cluster.covey("autoscale", "status", via=others)).decode()
            return "no longer has autoscale.program set" in text

        wait_until(says_why, 20, "it says that it has no program")
        self.done(cluster.covey("autoscale", "end", via=others))
        self.assertEqual(len(asked()), 4)

    def test_a_plan_says_what_it_was_seen_from(self) -> None:
        cluster = self.start_cluster(3, knobs={"autoscale.every-s": 1})
        plan = ["autoscale", "plan", "--json", "--busy", "90"]

        def advice() -> Any:
            return json.loads(self.done(cluster.covey(*plan)))

        wait_until(lambda: "minimum size" in advice()["why"], 20, "all have told their load")
        self.assertEqual(advice()["advice"], "stay")
        self.assertEqual([x["name"] for x in advice()["members"]], ["n1", "n2", "n3"])
        cluster["n3"].kill()
        wait_until(lambda: "n3 is not up" in advice()["why"], 20, "it is missed")
        self.refused(cluster.covey("autoscale", "pause"), 5, "autoscale.program")
        text = self.done(cluster.covey("autoscale", "status")).decode()
        self.assertIn("no autoscaler is active", text)


if __name__ == "__main__":
    unittest.main()
