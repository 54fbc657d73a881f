"""DynamoDB libraries and tools run unchanged. `make test-dynamodb-apps` runs this file."""

import os
import unittest
from pathlib import Path
from typing import Any

from tests.harness.apps import App, node_home
from tests.harness.dynamodb import DynamoDBCase, endpoint_of
from tests.harness.loopback import is_isolated, isolate

# A conda environment with PynamoDB and OpenTofu.
TOOLS = Path(os.environ.get("COVEY_DYNAMODB_TOOLS", "build/dynamodb-tools")).resolve()
SCENARIO_SECONDS = 120


class ScenariosTest(DynamoDBCase):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        assert is_isolated(), "run this file as a program"
        cls.cluster = cls.share_dynamodb(3)

    def scenario(self, file: str) -> None:
        endpoints = map(endpoint_of, self.cluster)
        with App(file, "scenario", *endpoints, python=TOOLS / "bin/python") as app:
            app.finish(SCENARIO_SECONDS)

    def test_connect_dynamodb(self) -> None:
        self.scenario("dynamodb_sessions.js")

    def test_electrodb(self) -> None:
        self.scenario("dynamodb_electrodb.js")

    def test_javascript_sdk(self) -> None:
        self.scenario("dynamodb_sdk.js")

    def test_opentofu(self) -> None:
        self.scenario("dynamodb_opentofu.py")

    def test_pynamodb(self) -> None:
        self.scenario("dynamodb_pynamodb.py")


if __name__ == "__main__":
    # This may need the npm registry.
    node_home()
    isolate()
    unittest.main()
