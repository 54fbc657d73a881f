"""The Redis port: clients and frameworks of Node.js do their jobs while a node is killed."""

from tests.harness import skips
from tests.harness.apps import App, require_node_packages, url
from tests.harness.cluster import wait_until
from tests.harness.redis_case import RedisCase


class RedisClientsTest(RedisCase):
    @classmethod
    def setUpClass(cls) -> None:
        require_node_packages()

    def test_clients_find_what_they_know(self) -> None:
        _, ports = self.start_redis()
        with App("clients.js", "scenario", url(ports["n1"])) as app:
            app.finish(60)

    def test_sessions_limits_and_locks_hold_while_a_node_is_killed(self) -> None:
        cluster, ports = self.start_redis()
        with App("frameworks.js", "scenario", url(ports["n1"]), url(ports["n2"])) as app:
            wait_until(lambda: "half" in app.output() or app.process.poll(), 120, "half is done")
            cluster["n3"].kill()
            app.finish(120)


if __name__ == "__main__":
    skips.main()
