"""Memcached libraries with their default settings work, also when a node is killed."""

import shutil
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cache_apps import Application, running_applications
from tests.harness.cluster import wait_until
from tests.harness.memcached import (
    CACHE,
    LINEARIZABLE,
    WAIT_SECONDS,
    MemcachedCase,
    port_of,
    wait_until_writable,
)


@unittest.skipUnless(shutil.which("memcached"), "run scripts/setup-debian.sh apps")
class ClientsTest(MemcachedCase):
    def kill_a_node(self, keyspaces: Any) -> tuple[Any, list[Application]]:
        """All keys have the value "old" when n3 dies. The applications use n1 and n2."""
        cluster = self.start_memcached(3, keyspaces)
        ports = [port_of(cluster[x]) for x in ("n1", "n2")]
        applications = self.enterContext(running_applications(ports))
        cluster["n3"].kill()
        return cluster, applications

    def test_a_cache_loses_only_the_items_of_the_killed_node(self) -> None:
        cluster, applications = self.kill_a_node(CACHE)
        for x in applications:
            found = {key: x.ask(key).split()[0] for key in x.keys}
            self.assertIn("old", found.values(), x.name)
            self.assertLessEqual(set(found.values()), {"old", "missing", "failed"}, x.name)
            for key in found:
                if found[key] == "old":
                    self.assertEqual(x.ask(key, "new"), "new", x.name)
        self.check_all_are_writable(cluster, applications)

    def test_a_linearizable_keyspace_loses_nothing(self) -> None:
        cluster, applications = self.kill_a_node(LINEARIZABLE)
        for x in applications:
            for key in x.keys:
                # Only a request in the moment of the failover may fail, and none may miss.
                def read() -> str:
                    return "" if (found := x.ask(key)).startswith("failed") else found

                self.assertEqual(wait_until(read, WAIT_SECONDS, key), "old", x.name)
        self.check_all_are_writable(cluster, applications)

    def check_all_are_writable(self, cluster: Any, applications: list[Application]) -> None:
        for name in "n1", "n2":
            wait_until_writable(self.connect(cluster[name]))
        for x in applications:
            for key in x.keys:
                wait_until(lambda: x.ask(key, "last") == "last", WAIT_SECONDS, key)


if __name__ == "__main__":
    skips.main()
