"""Nodes are told apart by what they are: neither by their names, nor by where they are."""

import shutil
import unittest

from tests.harness.cluster import (
    KEYSPACES,
    PORT_POOL,
    START_SECONDS,
    Cluster,
    ProcessTest,
    wait_until,
)

NOTICE_SECONDS = 30
ALL = "--consistency", "ALL"


def move(cluster: Cluster, *names: str) -> None:
    """Gives nodes that are down another port, in the configurations of all."""
    for name in names:
        node = cluster[name]
        node.port = PORT_POOL.take()
        node.address = f"127.0.0.1:{node.port}"
    for node in cluster:
        cluster.write_config(node, KEYSPACES)


class IdentityTest(ProcessTest):
    def wait_for_value(self, cluster: Cluster, value: bytes, *options: str) -> None:
        """Until each node that runs reads it."""
        for node in cluster:
            if node.process:
                wait_until(
                    lambda name=node.name: cluster.covey("get", "city", *options, via=name).out
                    == value,
                    NOTICE_SECONDS,
                    f"{node.name} reads {value!r}",
                )

    def test_two_clusters_of_one_name_stay_apart(self) -> None:
        cluster = self.start_cluster(3)
        self.done(cluster.covey("put", "city", "Paris", *ALL))
        self.done(cluster.covey("keyspace", "add", "photos", "--replication", "3"))
        cluster["n3"].terminate()
        # The configuration was copied for another cluster, and one address forgotten.
        strangers = Cluster(3)
        self.own(strangers)
        strangers["n3"].address = cluster["n3"].address
        for node in strangers:
            strangers.write_config(node, KEYSPACES)
        for name in "n1", "n2":
            strangers[name].start()
        strangers.wait_until_whole()
        self.done(strangers.covey("put", "city", "Oslo"))
        cluster["n3"].start()
        wait_until(
            lambda: "another cluster named process-test" in strangers["n1"].log_text(),
            NOTICE_SECONDS,
            "a stranger hears why it is refused",
        )
        cluster.wait_until_whole()
        self.wait_for_value(cluster, b"Paris", *ALL)
        self.wait_for_value(strangers, b"Oslo")
        for both in cluster, strangers:
            self.assertEqual(list(both.home.glob("*.lost-*")), [])
            self.assertEqual(list(both.home.glob("*/DOUBT")), [])

    def test_members_move_all_at_once_and_one_by_one(self) -> None:
        cluster = self.start_cluster(3)
        self.done(cluster.covey("put", "city", "Paris", *ALL))
        self.done(cluster.covey("keyspace", "add", "photos", "--replication", "3"))
        joiner = cluster.add_joiner("n4")
        joiner.start()
        cluster.wait_until_whole()
        cluster.terminate_all()
        old = joiner.config.read_text()
        move(cluster, "n1", "n2", "n3")
        # It knows no names: those that it asked are elsewhere, too.
        joiner.config.write_text(old)
        joiner.knobs["cluster.join"] = f'["{cluster["n1"].address}"]'
        # Twice: what the first start has learnt must do for the second.
        for _ in range(2):
            cluster.start()
            self.wait_for_value(cluster, b"Paris", *ALL)
            cluster.terminate_all()
        cluster.start()
        for name in "n1", "n3":
            cluster[name].terminate()
            move(cluster, name)
            joiner.config.write_text(old)
            cluster[name].start()
            cluster.wait_until_whole()
            self.wait_for_value(cluster, b"Paris", *ALL)

    def test_a_wrong_address_may_be_corrected_before_a_node_first_starts(self) -> None:
        cluster = Cluster(3)
        self.own(cluster)
        right = cluster["n3"].address
        cluster["n3"].address = f"127.0.0.1:{PORT_POOL.take()}"
        for node in cluster:
            cluster.write_config(node, KEYSPACES)
        for name in "n1", "n2":
            cluster[name].start()
        cluster.wait_until_whole()
        for name in "n1", "n2":
            cluster[name].terminate()
        cluster["n3"].address = right
        for node in cluster:
            cluster.write_config(node, KEYSPACES)
        cluster.start()
        self.done(cluster.covey("put", "city", "Paris", *ALL))
        # What one of them has decided is for all.
        self.done(cluster.covey("keyspace", "add", "photos", "--replication", "3", via="n3"))
        cluster.terminate_all()
        cluster.start()
        self.wait_for_value(cluster, b"Paris", *ALL)

    def test_a_snapshot_of_a_running_node_gets_what_it_missed(self) -> None:
        cluster = self.start_cluster(3)
        n1, n2, n3 = cluster
        n1.freeze()
        copy = cluster.home / "copy"
        shutil.copytree(n1.data, copy)
        n1.thaw()
        n3.kill()
        self.done(cluster.covey("put", "city", "Paris"))
        told = cluster.statistic("n1", "gossip.messages_sent")
        wait_until(
            lambda: cluster.statistic("n1", "gossip.messages_sent") > told + 12,
            NOTICE_SECONDS,
            "n1 tells n2 how much it has written",
        )
        n1.kill()
        shutil.rmtree(n1.data)
        copy.rename(n1.data)
        n1.start()
        doubt = n1.data / "DOUBT"
        wait_until(doubt.exists, START_SECONDS, "n1 knows that its disk is an old copy")
        # With the one that has missed the write it must not say that there is none.
        n2.kill()
        n3.start()
        cluster.wait_until_whole()
        self.refused(cluster.covey("get", "city", "--timeout-ms", "1000"), 3)
        n2.start()
        cluster.wait_until_whole()
        self.wait_for_value(cluster, b"Paris")
        wait_until(lambda: cluster.covey("repair", via="n1").code == 0, 60, "a complete repair")
        wait_until(lambda: not doubt.exists(), NOTICE_SECONDS, "n1 has all again")
        self.wait_for_value(cluster, b"Paris", *ALL)
        self.assertEqual(list(cluster.home.glob("*.lost-*")), [])


if __name__ == "__main__":
    unittest.main()
