"""A node's disk that can hang, be slow or fill up."""

import errno
import shutil
import subprocess
from pathlib import Path

from tests.harness.injectors import Fault
from tests.harness.programs import COMMAND_SECONDS, wait_until


class Disk:
    """The node needs `environment`, and must preload `links.HINDRANCE`."""

    def __init__(self, root: Path) -> None:
        self.root = root
        # The disk model ignores hidden files.
        self.filler = root / ".filler"
        # 0 unless the disk has a file system of its own.
        self.size_mb = 0
        # tests/chaos/hindrance.c has the effects of these files.
        self.markers = {x: root.with_suffix(f".{x.lower()}") for x in ("STALL", "SLOW", "FULL")}
        self.environment = {f"COVEY_CHAOS_{name}": str(x) for name, x in self.markers.items()}
        root.mkdir(exist_ok=True)

    def mount(self, size_mb: int) -> str:
        """Mounts a tmpfs, or returns the error. The test needs its own mount namespace."""
        error = self.run_mount("-t", "tmpfs", "-o", f"size={size_mb}m", "none")
        self.size_mb = 0 if error else size_mb
        return error

    def run_mount(self, *options: str) -> str:
        done = subprocess.run(["mount", *options, self.root], capture_output=True, text=True)
        return f"mount has failed: {done.stderr.strip()}" if done.returncode else ""

    def mark(self, name: str) -> Fault:
        return Fault(self.markers[name].touch, self.markers[name].unlink)

    def hang(self) -> Fault:
        return self.mark("STALL")

    def slow(self) -> Fault:
        return self.mark("SLOW")

    def shrink(self, free_mb: int) -> Fault:
        """Leaves this much space. Without a tmpfs, it only makes statvfs report that none is."""
        if not self.size_mb:
            return self.mark("FULL")

        def resize(size_mb: int) -> bool:
            return not self.run_mount("-o", f"remount,size={size_mb}m")

        def shrinks() -> bool:
            """Fails if the node takes the remaining space meanwhile."""
            return resize((shutil.disk_usage(self.root).used >> 20) + free_mb)

        def heal() -> None:
            self.filler.unlink(missing_ok=True)
            assert resize(self.size_mb), f"{self.root} does not grow"

        return Fault(lambda: wait_until(shrinks, COMMAND_SECONDS, f"{self.root} shrinks"), heal)

    def fill(self) -> None:
        """Takes every free block of a shrunken tmpfs until it heals, so writes fail with ENOSPC."""
        assert self.size_mb, f"{self.root} shares its file system"
        with open(self.filler, "ab", buffering=0) as filler:
            try:
                while filler.write(bytes(1 << 20)):
                    pass
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def close(self) -> None:
        if self.size_mb:
            subprocess.run(["umount", "--lazy", self.root], check=True)
