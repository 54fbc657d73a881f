"""Each fault yields once the console and an alert report it, and is repaired afterwards."""

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from deployment import CENTRES, Deployment
from monitoring import Monitoring


@contextmanager
def kill(cluster: Deployment, monitoring: Monitoring, node: Any) -> Iterator[None]:
    cluster.kill(node)
    monitoring.wait_for_report(node, f"Down: {node.name}", "CoveyNodeSilent", instance=node.name)
    yield
    cluster.start_node(node)


@contextmanager
def pause(cluster: Deployment, monitoring: Monitoring, node: Any) -> Iterator[None]:
    node.freeze()
    monitoring.wait_for_report(node, f"Down: {node.name}", "CoveyNodeSilent", instance=node.name)
    yield
    node.thaw()


@contextmanager
def cut_off(cluster: Deployment, monitoring: Monitoring, node: Any) -> Iterator[None]:
    centre = CENTRES[node.name]
    cluster.set_cut_off(centre, True)
    problem = f"Data centre unreachable: {centre}"
    monitoring.wait_for_report(node, problem, "CoveyDataCentreGone", data_centre=centre)
    yield
    cluster.set_cut_off(centre, False)


@contextmanager
def fill_disk(cluster: Deployment, monitoring: Monitoring, node: Any) -> Iterator[None]:
    """The file system reports no free space, although writes to it would succeed."""
    cluster.full_disk_marker(node).touch()
    problem = f"Disk full: {node.name}"
    monitoring.wait_for_report(node, problem, "CoveyDiskFillsUp", instance=node.name)
    yield
    cluster.full_disk_marker(node).unlink()


@contextmanager
def add_and_remove(cluster: Deployment, monitoring: Monitoring, node: Any) -> Iterator[None]:
    """A new node takes its share of the data, and is then lost with its disk."""
    cluster.nodes[node.name] = node
    cluster.start_node(node)
    monitoring.wait_for_members()
    monitoring.wait_until_clear()
    cluster.kill(node)
    shutil.rmtree(node.data)
    problem = f"Down: {node.name}"
    monitoring.wait_for_report(node, problem, "CoveyMemberUnreachable", member=node.name)
    yield
    cluster.run("remove", node.name, "--no-wait")
    del cluster.nodes[node.name]
    monitoring.wait_for_members()
