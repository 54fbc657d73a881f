"""Small stores in the storage layouts that only release 0.6.0 or an earlier one can write.

tests/released/README.md describes the stores. This module defines their contents, and as a program
it writes them again.
"""

import errno
import json
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.harness import releases
from tests.harness.any_version import ClusterOfAnyVersion
from tests.harness.cluster import use_small_log_files
from tests.harness.programs import BIN, ROOT, START_SECONDS, wait_until
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

WRITER = "aa2b48a5"
FOLDER = ROOT / "tests/released" / WRITER / "layouts"
KEYSPACES = {
    "default": {"policy": "lww", "replication": 1},
    "rows": {"policy": "linearizable", "replication": 1},
}
SETTINGS = {
    "storage.cache-mb": 32,
    "storage.shards": 1,
    "storage.checkpoint-log-mb": 1,
    "redis.cluster": "false",
    "redis.databases": json.dumps(list(KEYSPACES)),
}
KEYS = 2500
FIELDS = 300


def first_value(number: int) -> str:
    return f"{number:04} " * 800


def final_values() -> dict[str, str]:
    """The strings of both keyspaces. A tenth of the first ones is changed, and a tenth deleted."""
    kept = (i for i in range(KEYS) if i % 10 != 1)
    return {f"key {i}": f"changed {i}" if i % 10 == 0 else first_value(i) for i in kept}


class Store:
    """One node, whose Redis databases are the keyspaces."""

    def __init__(self) -> None:
        self.cluster = ClusterOfAnyVersion(1, KEYSPACES, SETTINGS)
        self.node = self.cluster["n1"]
        self.port = with_redis(self.cluster)["n1"]

    def start(self) -> None:
        self.cluster.start()
        with Connection(self.port, START_SECONDS) as link:
            link.run(["SELECT", 1])
            wait_until(lambda: link.run(["EXISTS", "none"]) == ":0", START_SECONDS, "a leader")

    def run(self, keyspace: str, commands: list[list[Any]]) -> list[Any]:
        replies = []
        with Connection(self.port, START_SECONDS) as link:
            link.run(["SELECT", list(KEYSPACES).index(keyspace)])
            for i in range(0, len(commands), 100):
                replies += link.run_pipeline(commands[i : i + 100])
        errors = [x for x in replies if str(x).startswith("-")]
        assert not errors, errors[0]
        return replies

    def figure(self, name: str) -> int:
        """A store without sorted runs lacks their statistics."""
        status = wait_until(lambda: self.cluster.status("n1"), START_SECONDS, "the node responds")
        return int(status["statistics"].get(f"engine.{name}", 0))


def fill(store: Store, **settings: str) -> None:
    store.node.knobs |= {f"storage.{x.replace('_', '-')}": y for x, y in settings.items()}
    store.start()
    for keyspace in KEYSPACES:
        store.run(keyspace, [["SET", f"key {i}", first_value(i)] for i in range(KEYS)])
    store.run("rows", [["HSET", "hash", i, i] for i in range(FIELDS)])
    store.run("rows", [["RPUSH", "list", *range(FIELDS)], ["SADD", "set", "a", "b"]])


def change(store: Store) -> None:
    for keyspace in KEYSPACES:
        store.run(keyspace, [["SET", f"key {i}", f"changed {i}"] for i in range(0, KEYS, 10)])
        store.run(keyspace, [["DEL", f"key {i}"] for i in range(1, KEYS, 10)])


def convert_partly(store: Store, segments: str, unconverted: str) -> None:
    """The disk refuses the third segment, which holds the conversion there."""
    fault = store.cluster.home / "fault"
    fault.write_text(f"create {errno.ENOSPC} {segments} 2 {10**9}")
    library = BIN / "tests/storage/faults/libcovey_fault.so"
    store.node.terminate()
    # With this cache, a segment has 2 MB.
    store.node.knobs["storage.cache-mb"] = 16
    store.node.environment = {"LD_PRELOAD": str(library), "COVEY_FAULT": str(fault)}
    store.start()
    wait_until(lambda: store.figure("compaction_failures"), START_SECONDS, "the conversion pauses")
    change(store)
    assert store.figure(unconverted) > 0
    store.node.kill()


def write_lsm_tables(store: Store) -> None:
    fill(store, table_type="lsm")
    change(store)
    store.node.terminate()


def write_rows_in_btree(store: Store) -> None:
    fill(store, linearizable_runs="false")
    change(store)
    store.node.terminate()


def write_half_converted_shard(store: Store) -> None:
    fill(store, table_type="btree")
    store.node.knobs["storage.table-type"] = "runs"
    convert_partly(store, "/run.0.", "unconverted_shards")


def write_half_converted_rows(store: Store) -> None:
    fill(store, linearizable_runs="false")
    del store.node.knobs["storage.linearizable-runs"]
    convert_partly(store, "/run.rows.", "unconverted_row_bytes")


LAYOUTS: dict[str, Callable[[Store], None]] = {
    "lsm-tables": write_lsm_tables,
    "rows-in-btree": write_rows_in_btree,
    "half-converted-shard": write_half_converted_shard,
    "half-converted-rows": write_half_converted_rows,
}


def archive_of(layout: str) -> Path:
    return Path(FOLDER / f"{layout}.tar.xz")


def write_stores() -> None:
    use_small_log_files()
    FOLDER.mkdir(exist_ok=True)
    for layout, write in LAYOUTS.items():
        store = Store()
        try:
            home = store.cluster.home
            releases.install(WRITER, home / "release")
            store.node.program = str(home / "release/coveyd")
            write(store)
            command = ["tar", "-cJf", str(archive_of(layout)), "--owner=0", "--group=0", "n1"]
            subprocess.run(command, cwd=home, check=True)
        finally:
            store.cluster.close()


if __name__ == "__main__":
    write_stores()
