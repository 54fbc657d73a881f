"""The programs of released versions, built from git history and cached.

COVEY_RELEASE_PROGRAMS  a folder with COMMIT/coveyd and COMMIT/covey, plain or .xz, to use instead

`python3 -m tests.harness.releases` puts the last release into the cache.
"""

import fcntl
import lzma
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.harness import skips
from tests.harness.programs import COVEYD, ROOT, run_program

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "covey/releases"
# Oldest first.
RELEASES = ["6568954", "056316c", "71a5e4d", "19a2068", "8519a4f5", "aa2b48a5"]
LAST_VERSION = "0.6.0"
PROGRAMS = "coveyd", "covey"


class NotInHistory(Exception):
    """A shallow clone, or a source archive."""


def current_version() -> str:
    """The version of the programs under test, such as "0.7.0"."""
    return str(run_program([COVEYD, "--version"]).out.decode().split()[1])


def extract(commit: str, source: Path) -> None:
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit], capture_output=True)
    if archive.returncode != 0:
        raise NotInHistory(
            f"release {commit} is not in the git history of {ROOT}: use a full clone "
            "(git fetch --unshallow), or set COVEY_RELEASE_PROGRAMS to a folder with "
            f"{commit}/coveyd and {commit}/covey"
        )
    subprocess.run(["tar", "-x", "-C", source], input=archive.stdout, check=True)


def compile_into(folder: Path, commit: str) -> None:
    """Only a release build compiles many sources at once, which makes it the fastest."""
    with tempfile.TemporaryDirectory(dir=CACHE) as temporary:
        source = Path(temporary)
        extract(commit, source)
        options = ["-DCMAKE_BUILD_TYPE=Release", "-DCMAKE_CXX_FLAGS=-w", "-DBUILD_TESTING=OFF"]
        options += [f"-DCMAKE_RUNTIME_OUTPUT_DIRECTORY={source}/bin", "-DCMAKE_EXE_LINKER_FLAGS=-s"]
        subprocess.run(["cmake", "-GNinja", "-Bbuild", *options], cwd=source, check=True)
        jobs = f"-j{len(os.sched_getaffinity(0))}"
        subprocess.run(["ninja", "-Cbuild", jobs, *PROGRAMS], cwd=source, check=True)
        (source / "bin").rename(folder)


def build(commit: str) -> Path:
    """If tests that run in parallel need one release, the first compiles it and the others wait."""
    folder = CACHE / commit
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{commit}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.exists():
            compile_into(folder, commit)
    return folder


def locate(commit: str) -> Path:
    given = os.environ.get("COVEY_RELEASE_PROGRAMS")
    return Path(given) / commit if given else build(commit)


def install(commit: str, target: Path) -> None:
    """Puts the programs of a release into a new folder."""
    folder = locate(commit)
    target.mkdir()
    for name in PROGRAMS:
        packed = folder / f"{name}.xz"
        if packed.exists():
            (target / name).write_bytes(lzma.decompress(packed.read_bytes()))
        else:
            shutil.copyfile(folder / name, target / name)
        (target / name).chmod(0o755)


if __name__ == "__main__":
    try:
        print(f"release {RELEASES[-1]}: {locate(RELEASES[-1])}")
    except NotInHistory as missing:
        print(missing, file=sys.stderr)
        sys.exit(skips.exit_code_of_skip())
