"""The example programs that start and free machines, with stand-ins of what they call."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from tests.harness.programs import ROOT

SCALING = ROOT / "configs/scaling"
ADD = {
    "COVEY_SCALING": "add",
    "COVEY_SCALING_ID": "shop-1.7-4",
    "COVEY_DATA_CENTRE": "dc1",
    "COVEY_RACK": "r1",
    "COVEY_RACK_NODES": "2",
    "COVEY_CLUSTER": "shop",
    "COVEY_NODES": "10.0.0.1:7101",
    "COVEY_MEMBERS": "covey-r1-0,covey-r2-0",
}
RETIRED = {
    "COVEY_MEMBERS": "covey-r1-0,covey-r2-0",
    "COVEY_SCALING": "retired",
    "COVEY_CLUSTER": "shop",
    "COVEY_NODES": "10.0.0.1:7101",
    "COVEY_NODE": "covey-r1-1",
    "COVEY_ADDRESS": "10.0.0.9:7101",
    "COVEY_DATA_CENTRE": "dc1",
    "COVEY_RACK": "r1",
    "COVEY_RACK_NODES": "1",
}


class ScalingProgramsTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="covey-scaling-")
        self.addCleanup(directory.cleanup)
        self.home = pathlib.Path(directory.name)

    def stand_in(self, name: str, answer: str = "") -> None:
        """A command that notes its arguments, one a line, and prints `answer`."""
        path = self.home / name
        path.write_text(
            f'#!/bin/sh\nprintf "%s\\n" "$@" >>{self.home}/asked\nprintf "%s" "{answer}"\n'
        )
        path.chmod(0o755)

    def call(self, program: str, environment: dict[str, str]) -> tuple[int, list[str]]:
        """Its exit code, and what it has asked for."""
        asked = self.home / "asked"
        asked.write_text("")
        told = environment | {"PATH": f"{self.home}:{os.environ['PATH']}"}
        done = subprocess.run(
            [SCALING / program], env=told, capture_output=True, timeout=60, check=False
        )
        return done.returncode, asked.read_text().splitlines()

    def test_a_cloud_starts_one_machine_for_one_order(self) -> None:
        self.stand_in("aws")
        code, asked = self.call("cloud.sh", ADD)
        self.assertEqual(code, 0)
        self.assertEqual(asked[:2], ["ec2", "run-instances"])
        self.assertEqual(asked[asked.index("--client-token") + 1], "shop-1.7-4")
        self.assertIn("LaunchTemplateName=covey-r1", asked)

    def test_a_cloud_frees_the_machine_of_a_node(self) -> None:
        self.stand_in("aws", "i-0123")
        code, asked = self.call("cloud.sh", RETIRED)
        self.assertEqual(code, 0)
        self.assertIn("Name=private-ip-address,Values=10.0.0.9", asked)
        self.assertIn("Name=tag:covey,Values=shop", asked)
        self.assertEqual(asked[-3:], ["terminate-instances", "--instance-ids", "i-0123"])
        # Nobody is there any more.
        self.stand_in("aws")
        code, asked = self.call("cloud.sh", RETIRED)
        self.assertEqual((code, "terminate-instances" in asked), (0, False))
        # Another member has its address.
        self.assertEqual(
            self.call("cloud.sh", RETIRED | {"COVEY_NODES": "10.0.0.1:7101,10.0.0.9:7101"}),
            (1, []),
        )

    def test_a_machine_whose_node_never_joined_is_known_by_its_order(self) -> None:
        lost = RETIRED | {"COVEY_NODE": "", "COVEY_ADDRESS": "", "COVEY_SCALING_ID": "7"}
        self.stand_in("aws", "i-0123")
        code, asked = self.call("cloud.sh", lost)
        self.assertEqual((code, "Name=client-token,Values=7" in asked), (0, True))
        self.assertEqual(asked[-3:], ["terminate-instances", "--instance-ids", "i-0123"])
        self.stand_in("kubectl", "2")
        code, asked = self.call("kubernetes.sh", lost)
        self.assertEqual((code, "--replicas=1" in asked), (0, True))
        self.assertIn("data-covey-r1-1", asked)
        # On this machine: a node of another name stays.
        self.stand_in("coveyd")
        told = ADD | {"COVEY_SCALING_ID": "7", "COVEY_SCALING_HOME": str(self.home)}
        for order in "6", "7":
            self.assertEqual(self.call("local.sh", told | {"COVEY_SCALING_ID": order})[0], 0)
        self.assertIn('name = "shop"', (self.home / "s2/covey.conf").read_text())
        self.assertEqual(self.call("local.sh", told | lost)[0], 0)
        self.assertEqual([x.name for x in self.home.glob("s?")], ["s1"])

    def test_a_stateful_set_has_as_many_pods_as_the_rack_nodes(self) -> None:
        get = ["get", "statefulset", "covey-r1", "-o", "jsonpath={.spec.replicas}"]
        scale = ["scale", "statefulset", "covey-r1"]
        self.stand_in("kubectl", "1")
        self.assertEqual(
            self.call("kubernetes.sh", ADD),
            (0, [*get, *scale, "--current-replicas=1", "--replicas=2"]),
        )
        self.stand_in("kubectl", "2")
        self.assertEqual(self.call("kubernetes.sh", ADD), (0, get))
        code, asked = self.call("kubernetes.sh", RETIRED)
        self.assertEqual(code, 0)
        self.assertEqual(asked[5:10], [*scale, "--current-replicas=2", "--replicas=1"])
        self.assertIn("data-covey-r1-1", asked)
        # Another one has been added since.
        self.stand_in("kubectl", "3")
        self.assertEqual(self.call("kubernetes.sh", RETIRED), (0, get))
        # It would free another pod.
        other = RETIRED | {"COVEY_NODE": "covey-r1-0"}
        self.assertEqual(self.call("kubernetes.sh", other), (1, []))

    def test_the_pod_and_volume_of_a_member_are_never_deleted(self) -> None:
        self.stand_in("kubectl", "3")
        never_joined = RETIRED | {"COVEY_NODE": "", "COVEY_RACK_NODES": "2"}
        # A gap, a last pod that is leaving, names that are not the pods', no members.
        for members in "covey-r1-0,covey-r1-2", "covey-r1-0,covey-r1-1,covey-r1-2", "a,b", "":
            told = never_joined | {"COVEY_MEMBERS": members}
            self.assertEqual(self.call("kubernetes.sh", told), (1, []), members)
        gap = ADD | {"COVEY_RACK_NODES": "3", "COVEY_MEMBERS": "covey-r1-0,covey-r1-2"}
        self.assertEqual(self.call("kubernetes.sh", gap), (1, []))

    def test_a_failure_of_the_command_is_one_of_the_program(self) -> None:
        for command, program in ("aws", "cloud.sh"), ("kubectl", "kubernetes.sh"):
            (self.home / command).write_text("#!/bin/sh\nexit 3\n")
            (self.home / command).chmod(0o755)
            for what in ADD, RETIRED:
                self.assertNotEqual(self.call(program, what)[0], 0)

    def test_what_is_unknown_is_refused(self) -> None:
        for program in SCALING.glob("*.sh"):
            environment = ADD | {"COVEY_SCALING": "more", "COVEY_SCALING_HOME": str(self.home)}
            self.assertEqual(self.call(program.name, environment), (2, []))


if __name__ == "__main__":
    unittest.main()
