#!/usr/bin/env python3
"""Runs clang-tidy on the C++ files whose current content has not been accepted yet.

tests/tidy/accepted.txt holds a hash of each accepted file together with .clang-tidy. Every run
updates that record; commit it so that CI does not repeat the work. Run from the repository root.

Parsing library headers dominates the cost, so the selected files of each build target are
checked as one translation unit.
"""

import argparse
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

RECORD = Path("tests/tidy/accepted.txt")
INCLUDE = re.compile(r'^#include ["<](.*)[">]', re.MULTILINE)
LOCATION = re.compile(r"^(\S.*?):\d+:\d+: (?:error|warning|note): ", re.MULTILINE)
FINDING_START = re.compile(r"^(?=\S.*:\d+:\d+: (?:error|warning): )", re.MULTILINE)
ANONYMOUS_NAMESPACE = re.compile(r"^namespace \{$(.*?)^\} // namespace$", re.MULTILINE | re.DOTALL)
DECLARED_NAME = re.compile(r"^(?!using|template)(?=\w).*?(\w+)(?:[({]|\s+[={:])", re.MULTILINE)
NAME_CLASH = re.compile(r"(redefinition|ambiguous|overloaded).*\[clang-diagnostic-error\]")


@dataclass
class Result:
    findings: list[str]
    rejected: set[Path]


def current_entries() -> dict[Path, str]:
    """The record line that each C++ file would have, including files not yet added to git."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.[ch]pp"]
    files = sorted(map(Path, subprocess.check_output(command, text=True).split("\0")))
    config = Path(".clang-tidy").read_bytes()
    return {
        file: f"{hashlib.sha256(config + file.read_bytes()).hexdigest()[:16]} {file}"
        for file in files
        if file.is_file()
    }


def relative(path: str) -> Path:
    return Path(os.path.relpath(os.path.realpath(path)))


def includes(source: Path, header: Path) -> bool:
    return any(Path(x).name == header.name for x in INCLUDE.findall(source.read_text()))


def read_build(build: Path) -> tuple[dict[Path, str], list[str]]:
    """The target of each source, and compiler flags that suit every target."""
    targets = {}
    flags = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        file = entry["file"]
        if not file.endswith((".cpp", ".cxx")):
            continue
        words = shlex.split(entry["command"].replace("-isystem ", "-isystem"))
        flags += [x for x in words if x.startswith(("-I", "-isystem", "-D", "-std="))]
        for source in INCLUDE.findall(Path(file).read_text()) if "/Unity/" in file else [file]:
            targets[relative(source)] = words[words.index("-o") + 1].split(".dir/")[0]
    return targets, list(dict.fromkeys(flags))


def source_for(header: Path, sources: list[Path], selected: set[Path]) -> Path:
    """The source to check a header with, so that the header's templates are instantiated."""
    if header.with_suffix(".cpp") in sources:
        return header.with_suffix(".cpp")
    return max(
        (x for x in sources if x.parts[0] == header.parts[0]),
        key=lambda x: (includes(x, header), x.parent == header.parent, x in selected),
        default=header,
    )


def private_names(source: Path) -> set[str]:
    """An estimate of the names that could clash with those of another source."""
    if source.name.endswith("_test.cpp"):  # Each test suite has its own namespace.
        return set()
    return set(DECLARED_NAME.findall("".join(ANONYMOUS_NAMESPACE.findall(source.read_text()))))


def plan_units(files: list[Path], selected: set[Path], targets: dict[Path, str]) -> list[set[Path]]:
    """Groups the selected files by target, largest first. A source without a target is alone."""
    sources = [x for x in files if x.suffix == ".cpp"]
    by_source: dict[Path, set[Path]] = {}
    for file in sorted(selected):
        source = file if file.suffix == ".cpp" else source_for(file, sources, selected)
        by_source.setdefault(source, {source}).add(file)
    units: dict[tuple[str, int], set[Path]] = defaultdict(set)
    taken: dict[tuple[str, int], set[str]] = defaultdict(set)
    for source, group in by_source.items():
        target, part, names = targets.get(source, str(source)), 0, private_names(source)
        while names & taken[target, part]:
            part += 1
        units[target, part] |= group
        taken[target, part] |= names
    return sorted(units.values(), key=len, reverse=True)


def disabled_checks(file: Path) -> str:
    """The static analyzer is too slow on CAF's templates, and tests need not be fast."""
    if file.parts[0] in ("core", "storage"):
        return ""
    return "-clang-analyzer-*" + (",-performance-*" if file.parts[0] == "tests" else "")


def implicated(finding: str, unit: set[Path]) -> set[Path]:
    """The files to check again because of a finding."""
    named = [relative(x) for x in LOCATION.findall(finding)]
    if not named or named[0].parts[0] in ("..", "build") or "[clang-diagnostic-error]" in finding:
        return unit
    # A finding in a template may appear only with the source that instantiates it.
    return {*named, *(x for x in unit if includes(x, named[0]))}


def check(unit: set[Path], flags: list[str]) -> Result:
    files = sorted(unit, key=lambda x: (x.suffix, x))
    started = time.monotonic()
    # The static analyzer covers included sources only if the including file has this name.
    with tempfile.NamedTemporaryFile("w", dir="build", prefix="UnifiedSource", suffix=".cpp") as f:
        f.writelines(f'#include "{x.resolve()}"\n#undef CAF_SUITE\n' for x in files)
        f.flush()
        command = ["clang-tidy", "--quiet", f"--checks={disabled_checks(files[0])}", f.name]
        command += ["--", "-w", "-ferror-limit=0", *flags]
        run = subprocess.run(command, capture_output=True, text=True, errors="replace")
    seconds = time.monotonic() - started
    print(f"tidy: {files[0]} and {len(files) - 1} more: {seconds:.0f} s", flush=True)
    if run.returncode == 0:
        return Result([], set())
    sources = [x for x in files if x.suffix == ".cpp"]
    clash = NAME_CLASH.search(run.stdout)
    if clash and len(sources) > 1:
        print(f"tidy: splitting the unit because of a name clash: {clash[0]}", flush=True)
        half = set(sources[: len(sources) // 2])
        half |= {x for x in unit - set(sources) if source_for(x, sources, unit) in half}
        first, second = check(half, flags), check(unit - half, flags)
        return Result(first.findings + second.findings, first.rejected | second.rejected)
    findings = [x for x in FINDING_START.split(run.stdout) if x.strip()]
    if run.returncode != 1 or not findings:
        return Result([*findings, f"clang-tidy failed on {files[0]}:\n{run.stderr}"], unit)
    return Result(findings, {x for finding in findings for x in implicated(finding, unit)})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="a build directory with the generated headers")
    parser.add_argument("paths", type=Path, nargs="*", help="check only these files or folders")
    parser.add_argument("--jobs", type=int, default=1, help="parallel clang-tidy processes")
    parser.add_argument("--all", action="store_true", help="check accepted files too")
    options = parser.parse_args()

    entries = current_entries()
    recorded = set(RECORD.read_text().splitlines())
    accepted = {file for file, entry in entries.items() if entry in recorded}
    selected = set(entries) if options.all else set(entries) - accepted
    if options.paths:
        selected = {x for x in selected if any(map(x.is_relative_to, options.paths))}
    targets, flags = read_build(options.build)
    units = plan_units(list(entries), selected, targets)
    print(f"tidy: checking {len(selected)} files in {len(units)} units", flush=True)

    Path("build").mkdir(exist_ok=True)
    reported: set[str] = set()
    rejected: set[Path] = set()
    with ThreadPoolExecutor(options.jobs) as pool:
        for unit, result in zip(units, pool.map(lambda x: check(x, flags), units)):
            for finding in result.findings:
                if finding not in reported:
                    reported.add(finding)
                    print(finding.rstrip(), flush=True)
            rejected |= result.rejected
            accepted = (accepted | unit) - rejected
            # Saved after each unit, so that an interrupted run can resume.
            RECORD.write_text("".join(f"{entries[x]}\n" for x in sorted(accepted)))
    if units:
        print(f"tidy: {len(reported)} findings; commit {RECORD} to skip the files that passed")
    return 1 if reported else 0


if __name__ == "__main__":
    sys.exit(main())
