"""The scripts that name the commit of a build and install its dependencies."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

from tests.harness import skips
from tests.harness.programs import ROOT, run_program


class BuildScriptsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output = self.home / "commit.cpp"

    def git(self, *arguments: str) -> str:
        identity = ["-c", "user.name=test", "-c", "user.email=test@localhost"]
        return subprocess.check_output(["git", *identity, *arguments], cwd=self.home, text=True)

    def commit_of(self, tree: pathlib.Path) -> str:
        script = tree / "core/commit.cmake"
        subprocess.run(["cmake", f"-DOUTPUT={self.output}", "-P", script], check=True)
        return self.output.read_text().split('"')[-2]

    @unittest.skipUnless((ROOT / ".git").exists(), "an archive has its commit filled in")
    def test_checkouts_and_archives_know_their_commit(self) -> None:
        for tree in self.home, self.home / "vendored":
            (tree / "core").mkdir(parents=True)
            for name in ".gitattributes", "core/commit.cmake":
                shutil.copy(ROOT / name, tree / name)
        self.git("init", "-q", "-b", "main")
        self.git("add", ".")
        self.git("commit", "-q", "-m", "First")
        commit = self.git("rev-parse", "HEAD")[:7]
        self.assertEqual(self.commit_of(self.home), commit)
        written = self.output.stat().st_mtime_ns

        self.git("archive", "-o", "archive.zip", "HEAD")
        shutil.unpack_archive(self.home / "archive.zip", self.home / "archive")
        self.assertEqual(self.commit_of(self.home / "archive"), commit)
        self.assertEqual(self.output.stat().st_mtime_ns, written, "needless recompilation")

        self.assertEqual(self.commit_of(self.home / "vendored"), "unknown")
        (self.home / ".gitattributes").unlink()
        self.assertEqual(self.commit_of(self.home), commit + "-dirty")

    def test_setup_says_what_to_do_on_an_unsupported_system(self) -> None:
        system = self.home / "os-release"
        system.write_text('ID=debian\nVERSION_ID="11"\nPRETTY_NAME="Debian 11"\n')
        setup = [f"COVEY_OS_RELEASE={system}", ROOT / "scripts/setup-debian.sh"]
        refused = run_program(["env", "COVEY_SETUP=", *setup])
        self.assertEqual(refused.code, 1)
        self.assertRegex(refused.err, "(?s)Debian 11 is not supported.*COVEY_SETUP=skip")
        self.assertEqual(run_program(["env", "COVEY_SETUP=skip", *setup]).code, 0)


if __name__ == "__main__":
    skips.main()
