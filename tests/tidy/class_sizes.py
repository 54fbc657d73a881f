#!/usr/bin/env python3
"""Fails if a class of the product has too many methods or files, and prints the larger ones.

Files are the .cpp files that define a member. Lines are those files plus the header.
Constructors, static constants and the members of nested types are not counted.
"""

import argparse
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple


class Size(NamedTuple):
    files: int
    lines: int
    methods: int
    fields: int


FOLDERS = "core", "storage", "messages", "actors", "runtime", "client"
ANY = sys.maxsize
DEFAULT_LIMIT = Size(1, ANY, 30, ANY)

# Lower a limit when its class shrinks.
LIMITS = {
    "coordinator_state": Size(1, 600, 18, 13),
    "shard_dispatcher": Size(1, 350, 13, 15),
    "gateway_state": Size(1, 469, 15, 15),
    "node_context": Size(0, 160, 11, 11),
    "redis_gateway_state": Size(1, ANY, 25, 12),
    "redis_session": Size(1, ANY, 25, 14),
    # These exceed the default. Split one before a feature would grow it.
    "changer": Size(1, ANY, 40, ANY),
    "client": Size(4, ANY, 39, ANY),
    "database": Size(1, ANY, 35, ANY),
    "exchange": Size(3, ANY, 35, ANY),
    "get_core": Size(1, ANY, 35, ANY),
    "gossiper_state": Size(3, ANY, 30, ANY),
    "hint_store_state": Size(2, ANY, 30, ANY),
    "leader": Size(1, ANY, 34, ANY),
    "membership": Size(2, ANY, 33, ANY),
    "scaler": Size(2, ANY, 30, ANY),
    "supervisor_state": Size(3, ANY, 30, ANY),
}

COMMENT_OR_LITERAL = re.compile(r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])'""", re.S)
CLASS_START = re.compile(r"^(?:struct|class) (\w+)\b(?!::)[^;{]*\{", re.MULTILINE)
MEMBER_DEFINITION = re.compile(r"^(?:\w[^(=\n]*[ *&:])?(\w+)::~?\w+\(", re.MULTILINE)
NOT_A_MEMBER = re.compile(r"\b(using|typedef|friend|struct|class|enum|union|static_assert)\b")


def declarations(body: str) -> list[str]:
    """Splits the text after a class's opening brace, dropping the contents of all brackets."""
    outline = ""
    depth = 0
    for character in body:
        if character in "})":
            depth -= 1
        if depth < 0:
            break
        if depth == 0:
            outline += character
        if character in "{(":
            depth += 1
    outline = re.sub(r"\boperator\b[^(]*", "operator", outline)
    replaced = 1
    while replaced:
        outline, replaced = re.subn(r"<[^<>;]*>", "", outline)
    return [x for x in re.split(r";|\{\}(?!\s*[,;{])", outline) if x.strip()]


class Sources:
    """The classes at namespace scope in a set of files."""

    def __init__(self, texts: dict[Path, str]) -> None:
        self.lines = {path: text.count("\n") for path, text in texts.items()}
        self.code = {path: COMMENT_OR_LITERAL.sub("", text) for path, text in texts.items()}
        self.member_files: dict[str, set[Path]] = defaultdict(set)
        for path, code in self.code.items():
            for name in MEMBER_DEFINITION.findall(code) if path.suffix == ".cpp" else []:
                self.member_files[name].add(path)

    def sizes(self) -> Iterator[tuple[str, Size]]:
        for path, code in self.code.items():
            for start in CLASS_START.finditer(code):
                yield start[1], self.measure(start[1], path, code[start.end() :])

    def measure(self, name: str, header: Path, body: str) -> Size:
        members = [x.split("=")[0] for x in declarations(body)]
        members = [x for x in members if not NOT_A_MEMBER.search(x)]
        # Classes in other folders may have the same name.
        sources = {x for x in self.member_files[name] if x.parts[0] == header.parts[0]}
        if header.suffix == ".cpp":
            sources &= {header}
        fields = [x for x in members if "(" not in x and "static" not in x.split()]
        return Size(
            files=len(sources),
            lines=sum(self.lines[x] for x in {header, *sources}),
            methods=sum("(" in x and f"{name}(" not in x for x in members),
            fields=sum(1 + x.count(",") for x in fields),
        )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path, nargs="?", default=Path(__file__).parents[2])
    root = parser.parse_args().checkout
    paths = sorted(x for folder in FOLDERS for x in root.glob(f"{folder}/**/*.[ch]pp"))
    sizes = list(Sources({x.relative_to(root): x.read_text() for x in paths}).sizes())
    print("|class|.cpp files|lines|methods|fields|\n|-|-|-|-|-|")
    problems = [
        f"{name} is not defined; if it was renamed, update LIMITS"
        for name in LIMITS.keys() - dict(sizes).keys()
    ]
    for name, size in sizes:
        if name in LIMITS:
            print(f"|`{name}`|" + "".join(f"{x:,}|" for x in size))
        problems += [
            f"{name} has {value} {column}, above its limit of {limit}; "
            "move some of its state into a separate class"
            for column, value, limit in zip(Size._fields, size, LIMITS.get(name, DEFAULT_LIMIT))
            if value > limit
        ]
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
