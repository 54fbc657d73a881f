"""A node whose logs take no lines keeps serving, counts the lines and stops in time."""

import fcntl
import os
import signal
import unittest

from tests.harness import resp
from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest
from tests.harness.programs import json_lines, wait_until

WAIT_SECONDS = 60


class UnreadLogsTest(ProcessTest):
    def setUp(self):
        self.cluster = Cluster(1, knobs={"redis.port": PORT_POOL.take()})
        self.own(self.cluster)
        self.node = self.cluster["n1"]

    def act(self, times):
        """Each command adds a line to both logs."""
        with resp.Connection(self.node.knobs["redis.port"], WAIT_SECONDS) as client:
            self.assertEqual(client.run_pipeline([["SCRIPT", "FLUSH"]] * times), ["+OK"] * times)

    def test_a_collector_that_stops_reading_stops_neither_requests_nor_the_shutdown(self):
        pipe = self.cluster.home / "pipe"
        os.mkfifo(pipe)
        reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, reader)
        fcntl.fcntl(reader, fcntl.F_SETPIPE_SZ, 4096)
        self.node.start(f"--log.file={pipe}", f"--log.audit-file={pipe}")
        wait_until(lambda: self.cluster.status("n1"), WAIT_SECONDS, "n1 serves")
        self.act(1000)
        self.node.signal(signal.SIGHUP)
        self.done(self.cluster.covey("put", "key", "value"))
        self.node.terminate()

    def test_lines_that_a_full_disk_refuses_are_counted_and_reported_in_both_logs(self):
        audit = self.cluster.home / "audit"
        audit.symlink_to("/dev/full")
        self.node.knobs["log.audit-file"] = audit
        self.cluster.start()
        self.act(3)
        metric = "n1", "log.dropped_audit_lines"
        wait_until(lambda: self.cluster.statistic(*metric) == 3, WAIT_SECONDS, "they are counted")
        self.assertEqual(self.cluster.statistic("n1", "log.dropped_lines"), 0)
        self.assertRegex(self.node.log_text(), r"dropped \d lines of the audit log")
        audit.unlink()
        self.node.signal(signal.SIGHUP)
        wait_until(lambda: audit.exists() and audit.read_text(), WAIT_SECONDS, "a notice follows")
        [line] = json_lines(audit.read_text())
        self.assertEqual((line["node"], line["event"], line["dropped"]), ("n1", "dropped", 3))


if __name__ == "__main__":
    unittest.main()
