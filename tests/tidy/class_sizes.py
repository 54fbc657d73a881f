#!/usr/bin/env python3
"""Prints the size of the request path's central classes, and fails if one exceeds its limit.

Files are the .cpp files that define a member. Lines are those files plus the header.
Constructors, static constants and the members of nested types are not counted.
"""

import argparse
import re
import sys
from pathlib import Path
from typing import NamedTuple


class Size(NamedTuple):
    files: int
    lines: int
    methods: int
    fields: int


# Lower a limit when its class shrinks.
LIMITS = {
    "coordinator_state": Size(1, 600, 18, 13),
    "shard_dispatcher": Size(1, 350, 13, 15),
    "gateway_state": Size(1, 469, 15, 15),
    "node_context": Size(0, 160, 11, 11),
}

COMMENT_OR_LITERAL = re.compile(r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])'""", re.S)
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


def measure(name: str, texts: dict[Path, str]) -> Size:
    code = {path: COMMENT_OR_LITERAL.sub("", text) for path, text in texts.items() if name in text}
    for header, text in code.items():
        start = re.search(rf"\b(?:struct|class) {name}\b(?!::)[^;{{]*\{{", text)
        if start:
            break
    else:
        sys.exit(f"{name} is not defined in actors/; if it was renamed, update LIMITS")
    members = [x.split("=")[0] for x in declarations(text[start.end() :])]
    members = [x for x in members if not NOT_A_MEMBER.search(x)]
    definition = re.compile(rf"^(?:\S.*)?\b{name}::~?\w+\(", re.MULTILINE)
    sources = [x for x in code if x.suffix == ".cpp" and definition.search(code[x])]
    return Size(
        files=len(sources),
        lines=sum(texts[x].count("\n") for x in {header, *sources}),
        methods=sum("(" in x and f"{name}(" not in x for x in members),
        fields=sum(1 + x.count(",") for x in members if "(" not in x and "static" not in x.split()),
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path, nargs="?", default=Path(__file__).parents[2])
    texts = {x: x.read_text() for x in parser.parse_args().checkout.glob("actors/**/*.[ch]pp")}
    print("|class|.cpp files|lines|methods|fields|\n|-|-|-|-|-|")
    problems = []
    for name, limits in LIMITS.items():
        size = measure(name, texts)
        print(f"|`{name}`|" + "".join(f"{x:,}|" for x in size))
        problems += [
            f"{name} has {value} {column}, above its limit of {limit}; "
            "move some of its state into a separate class"
            for column, value, limit in zip(Size._fields, size, limits)
            if value > limit
        ]
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
