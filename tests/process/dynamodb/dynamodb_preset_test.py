"""Single nodes with the preset dynamodb, on their default ports in a namespace of their own."""

import pathlib
import re
import tempfile
import unittest

from tests.harness.dynamodb import DynamoDBCase, wait_until_serving
from tests.harness.loopback import is_isolated, isolate
from tests.harness.preset_cluster import FlagsNode
from tests.harness.programs import COVEYD, START_SECONDS, run_program, wait_until

TABLE = {
    "TableName": "Secret",
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    "BillingMode": "PAY_PER_REQUEST",
}


class PresetTest(DynamoDBCase):
    def setUp(self):
        assert is_isolated(), "run this file as a program"
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, port):
        node = FlagsNode(f"at{port}", 0, self.home)
        node.knobs = {"preset": "dynamodb", "dynamodb.port": port, "node.data-directory": node.data}
        node.start()
        self.addCleanup(lambda: node.process and node.kill())
        return node

    def native_port(self, node):
        wait_until(lambda: node.is_ready() or node.ended_by_itself(), START_SECONDS, "it starts")
        self.assertTrue(node.is_ready(), node.log_text())
        wait_until_serving(node)
        return int(re.findall(r"is ready at [\d.]+:(\d+)", node.log_text())[-1])

    def test_nodes_that_start_together_need_only_different_client_ports(self):
        nodes = {self.native_port(x): x for x in [self.start(8000), self.start(8001)]}
        self.assertEqual(sorted(nodes), [7101, 7102])
        moved = nodes[7102]
        self.assertIn("port 7101 is in use, so node.port is 7102", moved.log_text())
        self.connect(moved).call("CreateTable", **TABLE)
        self.assertEqual(self.connect(nodes[7101]).call("ListTables")["TableNames"], [])

        other = run_program([COVEYD, f"--node.data-directory={self.home / 'other'}"])
        self.assertNotEqual(other.code, 0, "a node without a DynamoDB port must not move")

        # Alone, it returns to the default port with its data.
        for node in nodes.values():
            node.terminate()
        moved.start()
        self.assertEqual(self.native_port(moved), 7101)
        table = self.connect(moved).call("DescribeTable", TableName="Secret")["Table"]
        self.assertNotIn("SSEDescription", table)

    def test_a_node_does_not_claim_encryption(self):
        node = self.start(8000)
        self.native_port(node)
        encrypted = TABLE | {"SSESpecification": {"Enabled": True}}
        with self.assertRaisesRegex(AssertionError, "encrypted-disks"):
            self.connect(node).call("CreateTable", **encrypted)


if __name__ == "__main__":
    isolate()
    unittest.main()
