#!/usr/bin/python3 -IS
"""Cuts the power of a modelled disk: see tests/storage/crash/disk_model.h.

As a program, `disk_model.py ROOT SEED` prints how many sectors and names were not synced.
The storage crash tests run it hundreds of times, so it uses the interpreter that starts fastest.
"""

import os
import shutil
import sys
from pathlib import Path
from random import Random

SECTOR = 512
CHUNK = 64 * SECTOR
# What survives of the unsynced sectors of each file: none, the first ones, or any. Unless all is
# lost, any unsynced creations, removals, renames and changes of size survive as well.
TEARS = "lost", "torn", "reordered"

# The inode of a directory and a name in it, to an inode and whether that is a directory.
Entries = dict[tuple[int, str], tuple[int, bool]]


def changed_sectors(old: bytes, new: bytes) -> list[slice]:
    """Both have the same length."""
    return [
        slice(at, at + SECTOR)
        for chunk in range(0, len(new), CHUNK)
        if old[chunk : chunk + CHUNK] != new[chunk : chunk + CHUNK]
        for at in range(chunk, chunk + CHUNK, SECTOR)
        if old[at : at + SECTOR] != new[at : at + SECTOR]
    ]


class Cut:
    """Decides what one power loss leaves, and counts the sectors and names at risk."""

    def __init__(self, tear: str, random: Random) -> None:
        self.tear = tear
        self.random = random
        self.unsynced = 0

    def content(self, durable: bytes, cached: bytes) -> bytes:
        old = durable[: len(cached)].ljust(len(cached), b"\0")
        sectors = changed_sectors(old, cached)
        self.unsynced += len(sectors)
        if self.tear == "lost":
            return durable
        if self.tear == "torn":
            kept = sectors[: self.random.randint(0, len(sectors))]
        else:
            share = self.random.choice((0.5, 0.9))
            kept = [x for x in sectors if self.random.random() < share]
        result = bytearray(old)
        for sector in kept:
            result[sector] = cached[sector]
        size = self.random.choice((len(durable), len(cached)))
        return bytes(result + durable[len(cached) :])[:size]

    def entries(self, durable: Entries, cached: Entries) -> Entries:
        inodes = {
            place: {x[place] for x in (durable, cached) if place in x}
            for place in sorted(durable.keys() | cached.keys(), key=lambda x: x[::-1])
            if durable.get(place) != cached.get(place)
        }
        self.unsynced += len(inodes)
        result = dict(durable)
        while inodes and self.tear != "lost":
            # A rename is atomic, so the names that share a file survive together.
            first, files = inodes.popitem()
            places = [first]
            while linked := [x for x in inodes if inodes[x] & files]:
                places += linked
                files = files.union(*map(inodes.pop, linked))
            if self.random.random() < 0.5:
                result = {k: v for k, v in result.items() if k not in places}
                result |= {x: cached[x] for x in places if x in cached}
        return result


class ModelDisk:
    """A directory of which a power loss keeps only what POSIX promises."""

    def __init__(self, root: Path) -> None:
        self.root = root.resolve()
        self.pins = self.root / ".pins"
        self.model = Path(f"{self.root}.model")
        self.environment = {"COVEY_DISK_MODEL": str(self.root)}
        self.root.mkdir(exist_ok=True)

    def kill_at(self, call: str, name: str, count: int = 1) -> None:
        """The process dies before the `count`-th call that matches both shell patterns."""
        self.model.mkdir(exist_ok=True)
        (self.model / "kill-at").write_text(f"{call} {name} {count}")

    def cancel_kill(self) -> None:
        """Otherwise `kill_at` holds until it has killed a process, or until the next cut."""
        (self.model / "kill-at").unlink(missing_ok=True)

    def ignore_syncs(self) -> None:
        """Until the next cut, which then loses everything that was not synced."""
        self.model.mkdir(exist_ok=True)
        (self.model / "ignore-syncs").touch()

    def cut_power(self, random: Random, tear: str = "") -> int:
        """The process must have ended. Returns the number of unsynced sectors and names."""
        if (self.model / "ignore-syncs").exists():
            tear = "lost"
        cut = Cut(tear or random.choice(TEARS), random)
        if (self.model / "ready").exists():
            entries = cut.entries(self.durable_entries(), self.pin_entries(self.root))
            for path in self.root.glob("[!.]*"):
                if path.is_dir():
                    shutil.rmtree(path)
                else:
                    path.unlink()
            self.rebuild(self.root, self.root.stat().st_ino, entries, cut)
        for folder in self.pins, self.model:
            if folder.exists():
                shutil.rmtree(folder)
        return cut.unsynced

    def durable_entries(self) -> Entries:
        result = {}
        for listing in (self.model / "names").iterdir():
            for line in listing.read_text().splitlines():
                inode, is_directory, name = line.split(" ", 2)
                result[int(listing.name), name] = int(inode), is_directory == "1"
        return result

    def pin_entries(self, directory: Path) -> Entries:
        """Returns the entries that the process saw, and pins their files."""
        result = {}
        for path in directory.glob("[!.]*"):
            inode = path.stat().st_ino
            result[directory.stat().st_ino, path.name] = inode, path.is_dir()
            if path.is_dir():
                result |= self.pin_entries(path)
            elif not (self.pins / str(inode)).exists():
                os.link(path, self.pins / str(inode))
        return result

    def rebuild(self, directory: Path, inode: int, entries: Entries, cut: Cut) -> None:
        for name in sorted(name for parent, name in entries if parent == inode):
            child, is_directory = entries[inode, name]
            path, pin = directory / name, self.pins / str(child)
            if is_directory:
                path.mkdir(0o700)
                self.rebuild(path, child, entries, cut)
            elif pin.stat().st_nlink > 1:
                # The file has moved, and only its new directory was synced.
                shutil.copy(pin, path)
            else:
                os.link(pin, path)
                copy = self.model / "data" / str(child)
                durable, cached = copy.read_bytes() if copy.exists() else b"", pin.read_bytes()
                if durable != cached:
                    path.write_bytes(cut.content(durable, cached))


if __name__ == "__main__":
    print(ModelDisk(Path(sys.argv[1])).cut_power(Random(int(sys.argv[2]))))
