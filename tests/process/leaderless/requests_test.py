"""What becomes of puts while a home is frozen or dead."""

import json
import subprocess
import time
import unittest

from tests.harness.cluster import KEYSPACES, ProcessTest, wait_until

KEYS = [f"key-{i:02}" for i in range(60)]
# A copy that lies in a frozen home's sockets is executed within this after it goes on.
LATE_SECONDS = 3


def lines(value: str) -> bytes:
    return b"".join(json.dumps({"key": key, "value": value}).encode() + b"\n" for key in KEYS)


class RequestsTest(ProcessTest):
    def values(self, cluster, via):
        exported = self.done(cluster.covey("--keyspace", "lww", "export", via=via))
        found = {row["key"]: row["value"] for row in map(json.loads, exported.splitlines())}
        return {found.get(key) for key in KEYS}

    def test_a_copy_that_a_frozen_home_executes_late_undoes_nothing(self):
        cluster = self.start_cluster(3, KEYSPACES)
        put_all = ["--keyspace", "lww", "--timeout-ms", "30000", "import", "-"]
        # One client all the while: it has sent to the home before it knows that it is frozen.
        first = cluster.start_covey(*put_all, "--in-flight", "60", stdin=subprocess.PIPE)
        first.stdin.write(lines("oldest"))
        first.stdin.flush()
        wait_until(lambda: self.values(cluster, "n2") == {"oldest"}, 20, "the first values")
        cluster["n1"].freeze()
        out, err = first.communicate(lines("old"), timeout=60)
        self.assertEqual(first.returncode, 0, out + err)
        self.done(cluster.covey(*put_all, via="n2 n3", stdin=lines("new")))
        cluster["n1"].thaw()
        until = time.monotonic() + LATE_SECONDS
        while time.monotonic() < until:
            self.assertEqual(self.values(cluster, "n2"), {"new"})

    def test_a_put_repeated_early_is_not_newer_for_it(self):
        """A lost connection sends puts elsewhere that the frozen home may still begin."""
        cluster = self.start_cluster(3, KEYSPACES)
        put_all = ["--keyspace", "lww", "--timeout-ms", "30000", "import", "-", "--in-flight", "60"]
        old = cluster.start_covey(*put_all, stdin=subprocess.PIPE)
        new = cluster.start_covey(*put_all, stdin=subprocess.PIPE, via="n2 n3")
        for client, value in (old, "first"), (new, "second"):
            client.stdin.write(lines(value))
            client.stdin.flush()
            wait_until(lambda v=value: self.values(cluster, "n2") == {v}, 20, value)
        cluster["n1"].freeze()
        # Most of what it takes until its connections count as lost.
        time.sleep(2)
        for client, value in (old, "old"), (new, "new"):
            out, err = client.communicate(lines(value), timeout=60)
            self.assertEqual(client.returncode, 0, out + err)
        cluster["n1"].thaw()
        until = time.monotonic() + LATE_SECONDS
        while time.monotonic() < until:
            self.assertEqual(self.values(cluster, "n2"), {"new"})

    def test_stand_ins_count_only_where_homes_cannot_meet_the_level(self):
        cluster = self.start_cluster(5, KEYSPACES)
        self.done(cluster.covey("may-stop", "n5", "--wait-s", "30"))
        cluster["n5"].kill()
        self.refused(cluster.covey("may-stop", "n1", via="n2"), 3, "n5 ")
        well = {"n1", "n2", "n3", "n4"}
        wait_until(lambda: cluster.members_up("n1") == well, 30, "n5 is known to be dead")
        for key in KEYS:
            answer = json.loads(self.done(cluster.covey("put", key, "value", "--json")))
            self.assertTrue(answer["homes"], answer)


if __name__ == "__main__":
    unittest.main()
