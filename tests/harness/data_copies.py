"""Copies the data directory of a stopped node, and puts the outdated copy back."""

import re
import shutil
import time

from tests.harness.cluster import wait_until
from tests.harness.node import Node
from tests.harness.programs import START_SECONDS


def copy_data(node: Node) -> None:
    shutil.copytree(node.data, node.data.with_suffix(".copy"))


def wait_for_new_boot_generation(node: Node) -> None:
    """Two copies of a disk that start within one second get the same boot generation."""
    last = max(map(int, re.findall(r" is ready at .*, run (\d+)", node.log_text())))
    wait_until(lambda: time.time() >= last + 1, START_SECONDS, "the next second")


def restore_data(node: Node) -> None:
    wait_for_new_boot_generation(node)
    shutil.rmtree(node.data)
    node.data.with_suffix(".copy").rename(node.data)
