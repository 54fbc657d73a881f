"""covey as a part of somebody else's project (tests/package), in the three ways there are."""

import os
import pathlib
import tempfile
import unittest

from tests.harness import skips
from tests.harness.cluster import BIN, run_program
from tests.harness.programs import ROOT

PROJECT = ROOT / "tests" / "package"
# What the client library is made of: nobody else's folders are touched.
LIBRARY = ["CMakeLists.txt", "core", "messages", "client"]
OUTSIDER_OBJECT = "CMakeFiles/outsider.dir/outsider.cpp.o"


class PackageTest(unittest.TestCase):
    def setUp(self) -> None:
        home = tempfile.TemporaryDirectory(prefix="covey-package-")
        self.addCleanup(home.cleanup)
        self.home = pathlib.Path(home.name)

    def must(self, *command: object) -> bytes:
        done = run_program([str(x) for x in command], seconds=600)
        self.assertEqual(done.code, 0, done)
        return bytes(done.out)

    def configure(self, how: str, *options: str) -> pathlib.Path:
        build = self.home / how
        self.must("cmake", "-S", PROJECT, "-B", build, "-G", "Ninja", f"-DHOW={how}", *options)
        return build

    def build(self, how: str, *options: str) -> pathlib.Path:
        """Builds the outsider and runs it: covey's headers and its own do not meet."""
        build = self.configure(how, *options)
        self.must("cmake", "--build", build)
        self.assertEqual(self.must(build / "outsider"), b"mine mine overloaded\n")
        return build

    def copy_library(self) -> pathlib.Path:
        copy = self.home / "covey"
        copy.mkdir()
        for name in LIBRARY:
            self.must("cp", "-r", ROOT / name, copy)
        return copy

    def test_an_installed_covey_is_found_and_has_only_the_client_library(self) -> None:
        prefix = self.home / "prefix"
        self.must("cmake", "--install", BIN, "--prefix", prefix)
        self.build("package", f"-DCMAKE_PREFIX_PATH={prefix}")
        libraries = {x.stem.removeprefix("libcovey_") for x in prefix.rglob("*.a")}
        self.assertEqual(libraries, {"client", "core", "messages", "network"})
        self.assertFalse((prefix / "include/covey/client/command").exists())
        self.assertEqual(self.must(prefix / "bin" / "covey", "--version")[:5], b"covey")

        examples = self.home / "examples"
        self.must("cmake", "-S", ROOT / "examples", "-B", examples, "-G", "Ninja",
                  f"-DCMAKE_PREFIX_PATH={prefix}")
        self.must("cmake", "--build", examples, "--target", "shopping_cart")
        self.assertEqual(run_program([examples / "shopping_cart"]).code, 2)

    def test_a_git_address_is_enough(self) -> None:
        copy = self.copy_library()
        git = ["git", "-C", copy, "-c", "user.name=test", "-c", "user.email=test@localhost"]
        self.must(*git, "init", "-q", "-b", "main")
        self.must(*git, "add", "-A")
        self.must(*git, "commit", "-q", "-m", "A copy")
        build = self.configure("fetch", f"-DCOVEY=file://{copy}")
        # Compiling the library again takes minutes; the installed library covers linking.
        self.must("cmake", "--build", build, "--target", OUTSIDER_OBJECT)

    def test_a_program_compiles_against_a_copy_of_the_sources(self) -> None:
        build = self.configure("subdirectory", f"-DCOVEY={self.copy_library()}")
        self.must("cmake", "--build", build, "--target", OUTSIDER_OBJECT)
        self.assertIn(b"libcovey_client.a", self.must("ninja", "-C", build, "-tquery", "outsider"))

    @unittest.skipUnless(os.environ.get("COVEY_LONG_TESTS"), "runs in make test-long")
    def test_a_copy_of_the_sources_is_enough(self) -> None:
        self.build("subdirectory", f"-DCOVEY={self.copy_library()}")


if __name__ == "__main__":
    skips.main()
