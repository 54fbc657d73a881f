"""A size quota on a cluster with a restored node and with full disks."""

import shutil
import unittest

from tests.harness.cluster import wait_until
from tests.harness.data_copies import copy_data, restore_data
from tests.harness.quota_case import KEYS, OOM, STORED, VALUE, WAIT_SECONDS, QuotaCase


class QuotaFaultsTest(QuotaCase):
    def restart_with_reserve(self, megabytes: int) -> None:
        for node in self.cluster:
            node.terminate()
            node.knobs["storage.min-free-mb"] = megabytes
        self.cluster.start()

    def test_usage_stays_right_through_a_restored_node_and_full_disks(self) -> None:
        self.start()
        # The first member collects the counts. Its copy has neither the data nor the quotas.
        n1 = self.cluster["n1"]
        n1.terminate()
        copy_data(n1)
        n1.start()
        self.cluster.wait_until_whole()
        for name in STORED:
            redis = self.redis(name)
            for key in KEYS:
                self.assertEqual(redis.run(["SET", key, VALUE]), "+OK")
            self.alter(name, "--max-mb", 1)
        full = {"keys": len(KEYS), "over_quota": True, "complete": True}
        self.wait_for_usage("n2", **dict.fromkeys(STORED, full))

        n1.kill()
        restore_data(n1)
        n1.start("--restored")
        # Its peers have seen a later start, so it rejoins as a new member.
        wait_until(lambda: "finished copying" in n1.log_text(), WAIT_SECONDS, "n1 is rebuilt")
        wait_until(lambda: len(self.cluster.status("n2")["members"]) == 3, WAIT_SECONDS,
                   "the old member has left")
        self.wait_for_usage("n1 n2 n3", **dict.fromkeys(STORED, full))
        for name in STORED:
            self.assertRegex(self.redis(name, "n1").run(["SET", "new", "1"]), f"^{OOM}", name)

        self.restart_with_reserve(shutil.disk_usage(n1.data).free * 7 // 5 >> 20)
        self.wait_for_usage("n2", **dict.fromkeys(STORED, full))
        for name in STORED:
            redis = self.redis(name)
            for key in KEYS[10:]:
                self.assertEqual(redis.run(["DEL", key]), ":1", name)
        freed = {"keys": 10, "over_quota": False, "complete": True}
        self.wait_for_usage("n1 n2 n3", **dict.fromkeys(STORED, freed))
        for name in STORED:
            refusal = self.redis(name).run(["SET", "new", "1"])
            self.assertRegex(refusal, "^-.*disk(_| is )full", name)


if __name__ == "__main__":
    unittest.main()
