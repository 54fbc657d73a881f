"""Writers and readers that go on while members change, and what must be found afterwards."""

import collections
import json
import signal
import subprocess
import threading

from tests.harness.cluster import BIN, COMMAND_SECONDS, record_bytes, run_program

KEYSPACES = {"default": {"policy": "siblings"}, "lww": {"policy": "lww"}}

# Longer than any test: the load is ended by a signal.
ENDLESS_SECONDS = 3600
CONNECTIONS = 4


class LastingLoad:
    """Two loads at QUORUM, through the nodes `via` and those that they tell of.

    One replaces the values of all keys of keyspace "default", round by round: each key is
    read, and written with the context of that read. Of a read that misses what was
    acknowledged, a sibling stays behind. The other, of a fixed rate, gets and puts keys of
    keyspace "lww".
    """

    def __init__(self, cluster, via, keys, value_size, rate):
        self.cluster = cluster
        self.via = via
        self.keys = keys
        self.value_size = value_size
        # Rounds of which some or all writes were acknowledged.
        self.begun = self.ended = 0
        self.failures = []
        self.stopping = threading.Event()
        self.replace_all()
        bench = [str(BIN / "covey-bench"), "--json", "--node", cluster.addresses(*via.split())]
        bench += ["--keyspace", "lww", "--consistency", "QUORUM", "--workload", "A"]
        bench += ["--distribution", "uniform", "--keys", str(keys)]
        filled = run_program([*bench, "--load", "--duration-s", "0"])
        if filled.code != 0:
            raise AssertionError(f"the keys cannot be written: {filled}")
        self.bench = subprocess.Popen(
            [*bench, "--rate", str(rate), "--duration-s", str(ENDLESS_SECONDS), "--warm-up-s", "0"]
            + ["--connections", str(CONNECTIONS)],
            stdout=subprocess.PIPE,
        )
        self.thread = threading.Thread(target=self.replace_until_stopped)
        self.thread.start()

    def value(self, round_):
        return f"{round_} ".ljust(self.value_size, "x")

    def replace_all(self):
        """One round; notes what fails."""
        self.begun += 1
        value = self.value(self.begun)
        lines = "\n".join(
            json.dumps({"key": f"key {i}", "value": value}) for i in range(self.keys)
        )
        done = self.cluster.covey(
            "--consistency", "QUORUM", "import", "-", "--overwrite", "--in-flight", 16,
            via=self.via, stdin=lines.encode(),
        )
        if done.code == 0:
            self.ended = self.begun
        else:
            self.failures.append(done.err)

    def replace_until_stopped(self):
        while not self.stopping.is_set():
            try:
                self.replace_all()
            except AssertionError as failure:
                self.failures.append(str(failure))

    def stop(self):
        """Ends both and waits for what is under way; returns the report of covey-bench."""
        self.stopping.set()
        self.thread.join()
        if self.bench.poll() is None:
            self.bench.send_signal(signal.SIGINT)
        out, _ = self.bench.communicate(timeout=COMMAND_SECONDS)
        run = json.loads(out)["run"]
        # The first load has no limit on its rate, so nodes on a busy machine rightly shed some.
        if shed := run["errors"].pop("overloaded", 0):
            print(f"{shed} requests were refused as overloaded")
        return run

    def close(self):
        """For a test that fails: leaves nothing behind."""
        self.stopping.set()
        if self.bench.poll() is None:
            self.bench.kill()
        self.bench.communicate()
        self.thread.join()

    def wrong(self, name):
        """Keys that have not what was written last, as ALL homes tell through node `name`."""
        got = self.cluster.covey("--consistency", "ALL", "export", via=name)
        if got.code != 0:
            raise AssertionError(f"through {name}: {got.err}")
        values = collections.defaultdict(list)
        for key, value in map(record_bytes, map(json.loads, got.out.splitlines())):
            values[key.decode()].append(int(value.split()[0]))
        # Of a round that failed nobody knows what was written.
        allowed = [[x] for x in range(self.ended, self.begun + 1)]
        found = {f"key {i}": values[f"key {i}"] for i in range(self.keys)}
        return {key: rounds for key, rounds in found.items() if rounds not in allowed}
