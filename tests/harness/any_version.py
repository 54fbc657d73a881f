"""Clusters in which each node can run the coveyd of an earlier release."""

from typing import Any

from tests.harness.cluster import COVEYD, Cluster
from tests.harness.node import Node


class NodeOfAnyVersion(Node):
    program = COVEYD

    def command(self, **replaced: Any) -> list[str]:
        return [self.program, *super().command(**replaced)[1:]]


class ClusterOfAnyVersion(Cluster):
    node_type = NodeOfAnyVersion
