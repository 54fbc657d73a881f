"""With access control, a half-upgraded cluster can be backed up through either version."""

import json

from tests.harness import releases, skips
from tests.harness.any_version import ClusterOfAnyVersion
from tests.harness.cluster import START_SECONDS, Certificates, ProcessTest, wait_until

FIRST_WITH_USERS = "71a5e4d"
# The same release as in the upgrade test, so that only one has to be built.
RELEASE = FIRST_WITH_USERS if FIRST_WITH_USERS in releases.selected() else releases.RELEASES[-1]
KEYS = 3000


class UpgradeBackupTest(ProcessTest):
    def test_a_linearizable_keyspace_is_backed_up_beside_an_older_node(self) -> None:
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        cluster = ClusterOfAnyVersion(3, {"default": {"policy": "linearizable"}}, {}, certificates)
        self.own(cluster)
        try:
            releases.install(RELEASE, cluster.home / "release")
        except releases.NotInHistory as missing:
            self.skipTest(str(missing))
        cluster["n1"].program = str(cluster.home / "release/coveyd")
        cluster.start()
        self.done(cluster.covey("user", "add", "client", "--certificate", "--role", "admin"))
        self.done(cluster.covey("user", "enable"))
        lines = (json.dumps({"key": f"key {i}", "value": f"{i:1000}"}) for i in range(KEYS))
        data = "\n".join(lines).encode()
        wait_until(
            lambda: cluster.covey("import", "-", stdin=data).code == 0, START_SECONDS, "the import"
        )
        for node in cluster:
            backup = cluster.home / f"backup-{node.name}"
            self.done(cluster.covey("backup", backup, via=node.name))
            manifest = json.loads(next(backup.rglob("manifest.json")).read_text())
            self.assertEqual(manifest["keyspaces"][0]["keys"], KEYS)


if __name__ == "__main__":
    skips.main()
