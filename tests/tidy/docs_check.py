#!/usr/bin/env python3
"""Checks that everything the documentation refers to exists.

- Relative links and their anchors lead to files and headings.
- Repository paths, settings, statistics and tests in backticks exist.
- Every page is reachable from README.md through index pages (README.md files).
- Pages that sources and configurations mention exist.
- Every guarantee cites a test of `make test-all` (guarantees.py).

It also keeps commits other than releases out of how-to pages.
"""

import os
import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import guarantees

ROOT = Path(__file__).resolve().parents[2]
SOURCE_FOLDERS = (
    "core actors client messages storage runtime tests configs bench scripts examples"
).split()
FENCE = re.compile(r"\s*(```|~~~)")
LINK = re.compile(r"\]\(([^)\s]+)[^)]*\)")
CODE = re.compile(r"`([^`]+)`")
URL = re.compile(r"[a-z]+:")
# A path, optionally with wildcards or followed by ":function".
PATH = re.compile(rf"((?:{'|'.join(SOURCE_FOLDERS)}|docs)/[\w./*-]*?)[.,;]?(?::([A-Za-z_]\w*))?")
# A setting, statistic or test, also in the form "--section.key=value".
DOTTED_NAME = re.compile(r"(?:--)?([a-z]+(?:\.[\w-]+)+)(?:=.*)?")
FILE_NAME = re.compile(r".*\.([ch]pp|py|sh|md|proto|conf|crt|log|json|svg|wt)")
PAGE_MENTION = re.compile(r"\bdocs/[\w./-]+\.md(?:#[\w-]+)?")
# An abbreviated or full hash. Words such as "defaced" have no digit.
COMMIT = re.compile(r"(?<![\w.-])(?=[a-f]*\d)(?:[0-9a-f]{7}|[0-9a-f]{40})(?![\w-])")


def prose(page: Path) -> Iterator[tuple[int, str]]:
    """The numbered lines of a page that are not in blocks of code."""
    in_code = False
    for number, line in enumerate(page.read_text().splitlines(), start=1):
        if FENCE.match(line):
            in_code = not in_code
        elif not in_code:
            yield number, line


def anchors(page: Path) -> set[str]:
    """The anchors that GitHub gives the headings of a page."""
    found: set[str] = set()
    for _, line in prose(page):
        if not line.startswith("#"):
            continue
        title = re.sub(r"[^\w\- ]", "", line.lstrip("#").strip().lower())
        slug = title.replace(" ", "-")
        anchor, times = slug, 0
        while anchor in found:
            times += 1
            anchor = f"{slug}-{times}"
        found.add(anchor)
    return found


def target_of(page: Path, link: str) -> Path:
    """The file that a link of this page leads to."""
    path = link.partition("#")[0]
    return Path(os.path.normpath(page.parent / path)) if path else page


def why_broken(page: Path, link: str) -> str:
    """What is wrong with a link; empty if nothing is."""
    if URL.match(link):
        return ""
    target = target_of(page, link)
    if not target.exists():
        return f"the link {link} leads nowhere"
    anchor = link.partition("#")[2]
    if anchor and target.suffix == ".md" and anchor not in anchors(target):
        return f"the link {link} leads to a heading that is not there"
    return ""


def why_missing(word: str) -> str:
    """What is wrong with a word of code, if it is a path of ours."""
    match = PATH.fullmatch(word)
    if match is None:
        return ""
    path, function = match.groups()
    files = list(ROOT.glob(path)) if "*" in path else [ROOT / path]
    # Without an ending it stands for a header and its source.
    files += [ROOT / f"{path}{ending}" for ending in (".hpp", ".cpp")]
    files = [x for x in files if x.exists()]
    if not files:
        return f"{path} does not exist"
    call = re.compile(rf"\b{function}\(")
    if function and not any(call.search(x.read_text()) for x in files):
        return f"{path} has no function {function}"
    return ""


def setting_names() -> Iterator[str]:
    """Read from the annotated configuration, which another test keeps complete."""
    section = ""
    for line in (ROOT / "configs/annotated.conf").read_text().splitlines():
        if line.startswith("["):
            section = line.strip("[]").replace(".default", ".NAME")
            yield section
        elif key := re.match(r"(?:; )?([\w-]+) = \S+$|([\w-]+) =", line):
            yield f"{section}.{key[1] or key[2]}"


def statistic_names() -> list[str]:
    """Read from the reference that is generated from the code."""
    reference = (ROOT / "docs/reference/metrics.md").read_text()
    return re.findall(r"^\| `([a-z]+\.[\w.]+)`", reference, re.MULTILINE)


def tier_rows() -> list[guarantees.TierRow]:
    return guarantees.parse_tiers((ROOT / "tests/tiers.txt").read_text())


def test_names() -> Iterator[str]:
    """The names that ctest uses, derived without a build."""
    tests = ROOT / "tests"
    for file in tests.glob("*/**/*_test.cpp"):
        yield from re.findall(r"#define CAF_SUITE (\S+)", file.read_text())
    for file in tests.glob("process/**/*_test.py"):
        yield f"process.{file.stem.removesuffix('_test')}"
    for file in tests.glob("storage/faults/*_test.py"):
        yield f"storage.faults.{file.stem.removesuffix('_test')}"
    yield from (x.pattern for x in tier_rows() if x.method)
    yield from (f"tidy.{x.stem}" for x in tests.glob("tidy/*.py"))
    for file in tests.rglob("CMakeLists.txt"):
        text = file.read_text()
        yield from re.findall(r"\b(?:NAME |covey_\w+\()(\w+\.[\w.]+)\s", text)
        yield from (f"chaos.{x}" for x in re.findall(r"covey_chaos_run\((\w+)", text))
        yield from (f"process.{x}" for x in re.findall(r"covey_process_test\(process (\w+)", text))


@cache
def known_names() -> set[str]:
    """One set, because prefixes such as "storage" and "hints" are shared."""
    return {*setting_names(), *statistic_names(), *test_names()}


def why_unknown(word: str) -> str:
    """Reports a word that starts like a setting, statistic or test but is none of them."""
    match = DOTTED_NAME.fullmatch(word)
    if match is None or FILE_NAME.fullmatch(word):
        return ""
    name = re.sub(r"^keyspaces\.[\w-]+", "keyspaces.NAME", match[1])
    prefix = name[: name.index(".") + 1]
    if name in known_names() or not any(x.startswith(prefix) for x in known_names()):
        return ""
    return f"{name} is not a setting, statistic or test"


def page_problems(page: Path) -> Iterator[str]:
    for number, line in prose(page):
        reasons = [why_broken(page, link) for link in LINK.findall(line)]
        for word in " ".join(CODE.findall(line)).split():
            reasons += [why_missing(word), why_unknown(word)]
        yield from (f"{page.relative_to(ROOT)}:{number}: {x}" for x in reasons if x)


def indexed_pages() -> set[Path]:
    """The files linked from README.md, or from an index page that is reached in this way."""
    pending = [ROOT / "README.md"]
    reached = set(pending)
    while pending:
        index = pending.pop()
        linked = {target_of(index, x) for _, line in prose(index) for x in LINK.findall(line)}
        pending += [x for x in linked - reached if x.name == "README.md" and x.exists()]
        reached |= linked
    return reached


def source_problems() -> Iterator[str]:
    files = [ROOT / "Makefile", ROOT / "CMakeLists.txt"]
    files += [x for folder in [*SOURCE_FOLDERS, ".ci"] for x in (ROOT / folder).rglob("*")]
    for file in sorted(files):
        # Files of earlier releases and of other projects refer to their own documentation.
        foreign = {"released", "node_modules", "__pycache__"} & set(file.relative_to(ROOT).parts)
        if foreign or not file.is_file():
            continue
        for number, line in enumerate(file.read_text(errors="replace").splitlines(), start=1):
            for mention in PAGE_MENTION.findall(line):
                if reason := why_broken(ROOT / "README.md", mention):
                    yield f"{file.relative_to(ROOT)}:{number}: {reason}"


def commit_problems() -> Iterator[str]:
    """Each release has a folder of stored data that is named after its commit."""
    releases = {x.name for x in (ROOT / "tests/released").iterdir()}
    for page in sorted((ROOT / "docs/how-to").glob("*.md")):
        for number, line in prose(page):
            for commit in sorted(set(COMMIT.findall(line)) - releases):
                yield f"{page.relative_to(ROOT)}:{number}: {commit} is not a release; name one"


def guarantee_problems() -> Iterator[str]:
    page = "docs/reference/guarantees.md"
    tests = guarantees.always_run(test_names(), tier_rows())
    for number in guarantees.untested_lines(prose(ROOT / page), set(test_names()), tests):
        yield f"{page}:{number}: cite a test of `make test-all`; see tests/tiers.txt"


def main() -> int:
    """Prints one line per problem, and returns 1 if there are any."""
    pages = [ROOT / x for x in ("README.md", "CHANGELOG.md", "bench/README.md")]
    pages += sorted((ROOT / "docs").rglob("*.md"))
    problems = [problem for page in pages for problem in page_problems(page)]
    problems += [
        f"{page.relative_to(ROOT)}:1: no index links to this page; add it to a README.md"
        for page in sorted(set(pages) - indexed_pages())
    ]
    problems += [*source_problems(), *commit_problems(), *guarantee_problems()]
    print("\n".join(problems) or f"checked {len(pages)} pages")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
