"""A node whose data directory is on a disk that can lose power."""

from pathlib import Path
from typing import Any

from tests.harness.disk_model import ModelDisk
from tests.harness.node import Node
from tests.harness.programs import BIN

POWER_LOSS = BIN / "tests/storage/crash/libcovey_power_loss.so"


class ModelDiskNode(Node):
    def __init__(self, name: str, port: int, home: Path) -> None:
        super().__init__(name, port, home)
        self.disk = ModelDisk(home / f"{name}.disk")
        self.data = self.disk.root / name

    def disk_environment(self) -> dict[str, Any]:
        return self.disk.environment | {
            "LD_PRELOAD": POWER_LOSS,
            "ASAN_OPTIONS": "verify_asan_link_order=0:detect_leaks=0",
        }

    def command(self, **replaced: Any) -> list[str]:
        variables = [f"{name}={value}" for name, value in self.disk_environment().items()]
        return ["env", *variables, *super().command(**replaced)]
