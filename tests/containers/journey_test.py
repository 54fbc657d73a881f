"""The README's three commands on three machines, and a restore after the loss of all of them.

Tests the installation whose bin directory is COVEY_BIN; tests/package/in_place.sh runs it for the
Debian packages. Each machine is a network namespace and a directory outside the checkout.
"""

import os
import pathlib
import secrets
import shutil
import tempfile
import unittest

import redis
from botocore.exceptions import ClientError
from machines import ORDER, Applications, Site, eventually
from network import Network, isolate
from pymemcache import MemcacheError  # type: ignore[import]
from support import skips, wait_until
from tests.harness.loopback import DUMMY_SETTINGS
from tests.harness.programs import BIN

SHARE = BIN.parent / "share/covey"


class JourneyTest(unittest.TestCase):
    def test_the_installation_has_the_example_the_alerts_and_the_dashboard(self) -> None:
        for name in "cluster.conf", "alerts.yml", "grafana.json":
            self.assertTrue((SHARE / name).is_file(), name)

    def check_applications(self, site: Site, folder: pathlib.Path) -> None:
        for host in site.hosts:
            apps = Applications(site, host, folder)
            eventually(lambda: apps.redis("ACL", "WHOAMI") == b"jobs")
            self.assertEqual(eventually(lambda: apps.redis("GET", "job")), b"queued")
            eventually(lambda: apps.redis("SET", "worker", host))
            eventually(apps.caches_a_page)
            found = eventually(lambda: apps.dynamodb("get_item", Key=ORDER, ConsistentRead=True))
            self.assertEqual(found["Item"], ORDER)
            eventually(lambda: apps.dynamodb("put_item", Item={"id": {"S": host}}))

            with self.assertRaises(redis.exceptions.NoPermissionError):
                apps.redis("GET", "job", user="pages")
            with self.assertRaisesRegex(MemcacheError, "jobs"):
                apps.caches_a_page(user="jobs")
            with self.assertRaisesRegex(ClientError, "InvalidSignature"):
                apps.dynamodb("get_item", secret="x" * 40, Key=ORDER)

    def set_up_cluster(self, site: Site) -> None:
        site.start()
        shutil.copy(SHARE / "cluster.conf", site.home)
        site.run(*site.readme_command("covey --certs"))
        apps = Applications(site, site.hosts[0], site.home)
        eventually(lambda: apps.redis("SET", "job", "queued"))
        eventually(apps.has_table)
        eventually(lambda: apps.dynamodb("put_item", Item=ORDER))
        self.check_applications(site, site.home)
        self.assertEqual(site.covey("apply", "cluster.conf"), "no changes\n")

    def move_by_backup(self, old: Site, new: Site) -> None:
        description = old.covey("describe", "--all")
        for line in "enabled = true", "[users.shop]", "max-rate = 50000":
            self.assertIn(line, description.splitlines())
        backup, key = old.home / "backup", old.home / "backup.key"
        key.write_text(secrets.token_hex(32))
        old.wait_for_replicas()
        old.covey("backup", backup, "--secrets-key-file", key)
        old.destroy()

        new.start()
        wait_until(lambda: all("is ready at" in x for x in new.logs()), "the nodes are ready")
        new.wait_for_replicas()
        new.covey("restore", backup, "--secrets-key-file", key)
        self.check_applications(new, old.home)
        self.assertEqual(new.covey("describe", "--all"), description)

    def test_applications_keep_their_data_and_credentials_in_a_restored_cluster(self) -> None:
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="covey-journey-")))
        network = Network(home)
        old, new = Site(network, home / "old"), Site(network, home / "new")
        for site in old, new:
            for host in site.hosts:
                self.addCleanup(network.detach, host)
            self.addCleanup(site.destroy)
        try:
            self.set_up_cluster(old)
            self.move_by_backup(old, new)
        except Exception:
            print(*(x[-4000:] for x in old.logs() + new.logs()), sep="\n---\n")
            raise


if __name__ == "__main__":
    isolate()
    for variable in [x for x in os.environ if x.startswith("AWS_")]:
        del os.environ[variable]
    os.environ.update(DUMMY_SETTINGS)
    skips.main()
