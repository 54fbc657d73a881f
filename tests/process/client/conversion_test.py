"""A store of a release, without sorted runs: it stays as it is until the operator
converts it, and the conversion is online and survives kill -9."""

import errno
import json

from tests.harness import releases, skips
from tests.harness.any_version import ClusterOfAnyVersion
from tests.harness.cluster import BIN, COVEYD, START_SECONDS, ProcessTest, json_lines, wait_until

LAST_WITHOUT_RUNS = "056316c"
# The same release as in the upgrade test, so that only one has to be built.
RELEASE = LAST_WITHOUT_RUNS if LAST_WITHOUT_RUNS in releases.selected() else releases.RELEASES[-1]
FAULT_LIBRARY = BIN / "tests/storage/faults/libcovey_fault.so"
KEYS = 3000


class ConversionTest(ProcessTest):
    def setUp(self) -> None:
        # One node, so that no other replica hides a loss. Its segments have 2 MB.
        knobs = {"storage.cache-mb": 16, "storage.shards": 1}
        self.cluster = ClusterOfAnyVersion(
            1, {"default": {"policy": "lww", "replication": 1}}, knobs
        )
        self.own(self.cluster)
        self.node = self.cluster["n1"]
        try:
            releases.install(RELEASE, self.cluster.home / "release")
        except releases.NotInHistory as missing:
            self.skipTest(str(missing))
        self.release = str(self.cluster.home / "release/coveyd")
        self.expected: dict[str, str] = {}
        self.rounds = 0

    def restart(self, program: str) -> None:
        self.cluster.terminate_all()
        self.node.program = program
        self.cluster.start()

    def create_store(self) -> None:
        self.node.knobs["storage.table-type"] = "btree"
        self.restart(self.release)
        del self.node.knobs["storage.table-type"]

    def write(self, values: dict[str, str]) -> None:
        lines = (json.dumps({"key": key, "value": value}) for key, value in values.items())
        self.done(self.cluster.covey("import", "-", stdin="\n".join(lines).encode()))
        self.expected |= values

    def write_and_read(self) -> None:
        """Adds, overwrites and deletes keys that are spread over all slots, then reads all."""
        self.rounds += 1
        keys = [f"key {i}" for i in range(self.rounds, KEYS, 100)]
        for key in keys[:5]:
            self.done(self.cluster.covey("delete", key))
            del self.expected[key]
        self.write({key: f"round {self.rounds}" for key in [*keys[5:], f"new {self.rounds}"]})
        for key in "key 0", "key 99", keys[5]:
            self.assertEqual(self.done(self.cluster.covey("get", key)).decode(), self.expected[key])
        self.refused(self.cluster.covey("get", keys[0]), 1, "not found")
        found = {x["key"]: x["value"] for x in json_lines(self.done(self.cluster.covey("export")))}
        self.assertEqual(found.keys(), self.expected.keys())
        self.assertEqual([key for key in found if found[key] != self.expected[key]], [])

    def figure(self, name: str) -> int:
        return int(self.cluster.statistic("n1", f"engine.{name}"))

    def convert_partly(self) -> None:
        """The disk refuses the third segment, which holds the conversion there."""
        fault = self.cluster.home / "fault"
        fault.write_text(f"create {errno.ENOSPC} /run.0. 2 {10**9}")
        self.node.environment = {
            "LD_PRELOAD": str(FAULT_LIBRARY),
            "COVEY_FAULT": str(fault),
            "ASAN_OPTIONS": "verify_asan_link_order=0",
        }
        self.node.knobs["storage.table-type"] = "runs"
        self.restart(COVEYD)
        self.node.environment = {}
        wait_until(lambda: self.figure("compaction_failures"), START_SECONDS, "it pauses")
        self.assertEqual((self.figure("unconverted_shards"), self.figure("segments")), (1, 3))

    def check_the_release_refuses(self) -> None:
        self.node.knobs.pop("storage.table-type", None)
        if RELEASE != LAST_WITHOUT_RUNS:
            return
        self.node.program = self.release
        files = sorted(self.node.data.iterdir())
        outcome = self.node.start_refused()
        self.refused(outcome, 1, "covey store 2", "start the coveyd that wrote it")
        self.assertEqual(sorted(self.node.data.iterdir()), files)

    def test_a_store_can_go_back_until_it_is_converted(self) -> None:
        self.create_store()
        self.write({f"key {i}": f"{i:04} " * 800 for i in range(KEYS)})
        layout = (self.node.data / "LAYOUT").read_text()
        for program in COVEYD, self.release:
            self.restart(program)
            self.write_and_read()
            self.assertEqual((self.node.data / "LAYOUT").read_text(), layout)

        self.convert_partly()
        self.write_and_read()
        self.node.kill()
        self.check_the_release_refuses()

        # It continues without the setting.
        self.restart(COVEYD)
        self.write_and_read()
        wait_until(lambda: not any(self.node.data.glob("data.*")), START_SECONDS, "it ends")
        self.assertEqual(self.figure("unconverted_shards"), 0)
        self.node.kill()
        self.check_the_release_refuses()
        self.restart(COVEYD)
        self.write_and_read()

    def test_a_store_of_the_release_is_rewritten_after_a_crash(self) -> None:
        self.create_store()
        self.write({f"key {i}": f"value {i}" for i in range(KEYS)})
        self.node.kill()
        self.node.knobs["storage.shards"] = 3
        # The table type stays, so the release can still open the store.
        for program in COVEYD, self.release:
            self.restart(program)
            self.write_and_read()
        self.assertEqual(len(list(self.node.data.glob("data.*"))), 3)


if __name__ == "__main__":
    skips.main()
