"""The harness fails a test whose node does not stop cleanly, and has all that tests share."""

import ast
import re
import unittest

from tests.harness.cluster import START_SECONDS, Cluster, wait_until
from tests.harness.programs import ROOT


class StopTest(unittest.TestCase):
    def cluster_that_does(self, on_sigterm: str) -> Cluster:
        cluster = Cluster(1)
        node = cluster["n1"]
        script = f"trap '{on_sigterm}' TERM; echo ' is ready at '; while :; do sleep 0.1; done"
        node.command = lambda: ["sh", "-c", script]
        node.start()
        wait_until(node.is_ready, START_SECONDS, "the trap is set")
        return cluster

    def test_a_frozen_node_is_resumed_and_stopped(self) -> None:
        cluster = self.cluster_that_does("echo stopped; exit 0")
        cluster["n1"].freeze()
        cluster.close()
        self.assertIn("stopped", cluster.last_words)

    def test_another_exit_code_fails(self) -> None:
        with self.assertRaisesRegex(AssertionError, "exited with 3"):
            self.cluster_that_does("exit 3").close()

    def test_a_hang_fails_and_is_cleaned_up(self) -> None:
        cluster = self.cluster_that_does("")
        cluster["n1"].stop_seconds = 0.2
        with self.assertRaisesRegex(AssertionError, "does not stop"):
            cluster.close()
        self.assertFalse(cluster.home.exists())


def imported_tests(source: str) -> list[str]:
    """Also finds an import by the bare name of a file in the same folder."""
    names = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            package = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
            names += [package + x.name for x in node.names]
    return [x for x in names if re.search(r"^tests\.process\b|_test(\.|$)", x)]


class ImportsTest(unittest.TestCase):
    def test_every_form_of_import_is_noticed(self) -> None:
        for line in (
            "import a_test",
            "from a_test import Case",
            "from . import a_test",
            "def f(): from tests.process.runtime import tls_soak",
        ):
            self.assertTrue(imported_tests(line), line)

    def test_no_file_imports_a_test(self) -> None:
        files = [*ROOT.glob("tests/**/*.py"), *ROOT.glob("bench/*.py")]
        self.assertIn(ROOT / "tests/harness/cluster.py", files)
        found = {str(x): names for x in files if (names := imported_tests(x.read_text()))}
        self.assertEqual(found, {}, "move what they share to a module of tests/harness")


if __name__ == "__main__":
    unittest.main()
