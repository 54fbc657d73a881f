#!/usr/bin/env python3
"""Measures the figures of docs/reference/performance.md, and writes them there.

The figures in README.md are copied from that page's throughput table.
`make performance` builds and installs what this needs, and runs it. Use an idle machine.
The results are kept in build/performance/COMMIT, so an interrupted run resumes.
To repeat a measurement, delete its file there.

With --only, the other tables stay as they are, and each new table names its own commit.
"""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import platform
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable

import checkout  # noqa: F401
from figures import FULL, MEASUREMENTS, SMOKE, THROUGHPUT, Measurement, Tables, missing_programs
from tables import Table, parse_table, read_blocks, replace_blocks
from tests.harness.cluster import BIN
from tests.harness.programs import ROOT

PAGES = "docs/reference/performance.md", "README.md"
PROGRAMS = "coveyd", "covey", "covey-bench"
# These measurements run only the first two programs.
WITHOUT_COVEY_BENCH = {"valkey", "width"}
# The options of --only. The throughput table can only be measured as a whole.
SELECTIONS = ["throughput", *(x for x in MEASUREMENTS if x not in THROUGHPUT)]
# The protocol and policy of the throughput table's rows that the README shows.
HEADLINES = ["Redis", "`linearizable`"], ["DynamoDB", "`linearizable`"], ["Native", "`lww`"]


def output(*command: object) -> str:
    return subprocess.check_output(list(map(str, command)), text=True).strip()


def clean_commit(root: pathlib.Path) -> str:
    """In the form in which the programs print it (core/commit.cmake)."""
    if changed := output("git", "-C", root, "status", "--porcelain", "-uno"):
        raise RuntimeError(f"figures belong to a commit; commit these changes first:\n{changed}")
    return output("git", "-C", root, "rev-parse", "HEAD")[:7]


def check_programs(folder: pathlib.Path, commit: str, measurements: Iterable[str]) -> None:
    for name in PROGRAMS[:2] if WITHOUT_COVEY_BENCH.issuperset(measurements) else PROGRAMS:
        if f"(commit {commit})" not in (version := output(folder / name, "--version")):
            raise RuntimeError(f"{version} is not of commit {commit}; run make performance")


def describe_machine(data: pathlib.Path) -> str:
    """Has no names or addresses. `data` is on the disk that the servers use."""
    processors = pathlib.Path("/proc/cpuinfo").read_text()
    models = re.findall(r"^model name\s*: (.*)", processors, re.MULTILINE) or [platform.machine()]
    kind = "virtual machine" if " hypervisor" in processors else "machine"
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / (1 << 30)
    file_system = output("df", "--output=fstype", data).split()[-1]
    system = platform.freedesktop_os_release()["PRETTY_NAME"]
    return (
        f"a {kind} with {len(os.sched_getaffinity(0))} cores ({' '.join(models[0].split())}), "
        f"{memory:.0f} GB of memory, {file_system} and {system}"
    )


def measure_or_resume(file: pathlib.Path, machine: str, programs: pathlib.Path,
                      measure: Measurement) -> Tables:
    """`file` is in a folder that is named after the commit, and has the measurement's name."""
    if not file.exists() or json.loads(file.read_text())["machine"] != machine:
        with open(file.with_suffix(".log"), "w") as log, contextlib.redirect_stdout(log):
            tables = {name: dataclasses.asdict(x) for name, x in measure(FULL).items()}
        # A build may have replaced them meanwhile.
        check_programs(programs, file.parent.name, [file.stem])
        partial = file.with_suffix(".partial")
        partial.write_text(json.dumps({"machine": machine, "tables": tables}, indent=1))
        partial.replace(file)
    return {name: Table(**x) for name, x in json.loads(file.read_text())["tables"].items()}


def join(results: Iterable[Tables]) -> Tables:
    joined: Tables = {}
    for tables in results:
        for name, table in tables.items():
            whole = joined.setdefault(name, Table(table.columns, caption=table.caption))
            for row, samples in zip(table.rows, table.samples):
                whole.add(*row, samples=samples)
    return joined


def headlines(throughput_block: str) -> str:
    """Returns the README's excerpt of the throughput block, with the same caption and origin."""
    caption, markdown, origin = throughput_block.split("\n\n")
    table = parse_table(markdown)
    kept = [i for i, name in enumerate(table.columns) if "p99" not in name]
    rows = [[row[i] for i in kept] for row in table.rows if row[:2] in HEADLINES]
    return f"{Table([table.columns[i] for i in kept], rows, caption=caption)}\n\n{origin}"


def filled_pages(root: pathlib.Path, tables: Tables, origin: str,
                 is_partial: bool = False) -> dict[pathlib.Path, str]:
    """Raises ValueError unless every block has a table, and every table a block.

    With `is_partial`, the blocks without a table stay, and each table names its own origin.
    """
    pages = {root / x: (root / x).read_text() for x in PAGES}
    present = read_blocks(pages[root / PAGES[0]])
    if unused := set(tables).difference(present):
        raise ValueError(f"add markers for these blocks to {PAGES[0]}: {', '.join(sorted(unused))}")
    blocks = present if is_partial else {"origin": origin}
    for name, table in tables.items():
        # The README quotes the origin of the throughput table.
        blocks[name] = f"{table}\n\n{origin}" if is_partial or name == "throughput" else str(table)
    blocks["headlines"] = headlines(blocks["throughput"])
    return {file: replace_blocks(text, blocks) for file, text in pages.items()}


def publish(root: pathlib.Path, programs: pathlib.Path,
            measurements: dict[str, Measurement], is_partial: bool = False) -> None:
    commit = clean_commit(root)
    check_programs(programs, commit, measurements)
    folder = root / "build/performance" / commit
    folder.mkdir(parents=True, exist_ok=True)
    machine = describe_machine(folder)
    print(f"Measuring commit {commit} on {machine}. The results go to {folder}.")
    results, start = [], time.monotonic()
    for number, (name, measure) in enumerate(measurements.items(), start=1):
        minutes, seconds = divmod(int(time.monotonic() - start), 60)
        print(f"{minutes:2}:{seconds:02} [{number}/{len(measurements)}] {name}", flush=True)
        results.append(measure_or_resume(folder / f"{name}.json", machine, programs, measure))
    origin = f"Measured at commit {commit} on {machine}."
    for file, text in filled_pages(root, join(results), origin, is_partial).items():
        file.write_text(text)
    print(f"Wrote {' and '.join(PAGES)} after {(time.monotonic() - start) / 60:.1f} minutes.")


def selected(names: list[str]) -> dict[str, Measurement]:
    """`names` are of SELECTIONS."""
    wanted = [*names, *(THROUGHPUT if "throughput" in names else [])]
    return {name: x for name, x in MEASUREMENTS.items() if name in wanted}


def smoke(names: list[str]) -> None:
    results = []
    for number, name in enumerate(names, start=1):
        print(f"[{number}/{len(names)}] {name}", flush=True)
        with open(os.devnull, "w") as nowhere, contextlib.redirect_stdout(nowhere):
            results.append(MEASUREMENTS[name](SMOKE))
        print(*(f"\n{x}\n" for x in results[-1].values()), sep="", flush=True)
    if names == list(MEASUREMENTS):
        filled_pages(ROOT, join(results), "")
    print("The measurements work. These figures mean nothing, and no page has changed.")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--smoke", nargs="*", choices=MEASUREMENTS, metavar="NAME",
        help="only check that these measurements, or all, work with any build: %(choices)s",
    )
    parser.add_argument(
        "--only", nargs="+", choices=SELECTIONS, metavar="NAME",
        help="measure and rewrite only the tables of these measurements: %(choices)s",
    )
    asked = parser.parse_args()
    if not (asked.only or asked.smoke) and (missing := missing_programs()):
        sys.exit(f"performance: {', '.join(missing)} not found; run make performance")
    measurements = selected(asked.only or SELECTIONS)
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, signal.default_int_handler)
    # /tmp may be in memory, where a sync costs nothing.
    (ROOT / "build").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="performance-", dir=ROOT / "build") as data:
        tempfile.tempdir = data
        try:
            if asked.smoke is not None:
                smoke(asked.smoke or list(measurements))
            else:
                publish(ROOT, BIN, measurements, bool(asked.only))
        except KeyboardInterrupt:
            sys.exit("performance: interrupted; run it again to continue")
        except (AssertionError, OSError, RuntimeError, ValueError,
                subprocess.SubprocessError) as failure:
            sys.exit(f"performance: {failure}")


if __name__ == "__main__":
    main()
