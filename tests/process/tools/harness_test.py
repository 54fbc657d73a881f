"""The harness fails a test whose node does not stop cleanly."""

import unittest

from tests.harness.cluster import START_SECONDS, Cluster, wait_until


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


if __name__ == "__main__":
    unittest.main()
