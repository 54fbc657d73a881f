"""Tables of results, and the blocks between markers that hold them in a Markdown page."""

import dataclasses
import re
import statistics
from typing import Any

BEGIN = re.compile(r"^<!-- figures: (.*) -->$", re.MULTILINE)
END = "<!-- end -->"


@dataclasses.dataclass
class Table:
    """It converts to and from JSON by its fields."""

    columns: list[str]
    rows: list[list[str]] = dataclasses.field(default_factory=list)
    # The results from which the rows were computed.
    samples: list[Any] = dataclasses.field(default_factory=list)
    # Precedes the table.
    caption: str = ""

    def add(self, *cells: str, samples: Any) -> None:
        if len(cells) != len(self.columns):
            raise ValueError(f"the row {cells} does not fit the columns {self.columns}")
        self.rows.append(list(cells))
        self.samples.append(samples)

    def __str__(self) -> str:
        rows = [self.columns, ["---"] * len(self.columns), *self.rows]
        table = "\n".join(f"| {' | '.join(x)} |" for x in rows)
        return f"{self.caption}\n\n{table}" if self.caption else table


def spread(ratios: list[float]) -> str:
    """The median, and the range in parentheses."""
    if not ratios:
        return "-"
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f}-{max(ratios):.2f})"


def ratio_of_medians(ours: list[float], theirs: list[float]) -> str:
    """Agrees with the medians in its row, unlike `spread`. The range is that of the rounds."""
    rounds = [x / y for x, y in zip(ours, theirs)]
    ratio = statistics.median(ours) / statistics.median(theirs)
    return f"{ratio:.2f} ({min(rounds):.2f}-{max(rounds):.2f})"


def parse_table(markdown: str) -> Table:
    """Parses a table in the form that `Table` prints, without a caption. It has no samples."""
    columns, _, *rows = (x.strip("| ").split(" | ") for x in markdown.splitlines())
    return Table(columns, rows)


def read_blocks(page: str) -> dict[str, str]:
    """Returns the text between the markers of each block, by the block's name."""
    _, *rest = BEGIN.split(page)
    return {name: text.partition(END)[0].strip() for name, text in zip(rest[::2], rest[1::2])}


def replace_blocks(page: str, blocks: dict[str, str]) -> str:
    """Raises ValueError if a block of the page has no end, or is not in `blocks`."""
    result, *rest = BEGIN.split(page)
    for name, text in zip(rest[::2], rest[1::2]):
        if text.count(END) != 1:
            raise ValueError(f"the block {name} needs exactly one line {END}")
        if name not in blocks:
            raise ValueError(f"no measurement fills the block {name}; remove it")
        result += f"<!-- figures: {name} -->\n{blocks[name]}\n\n{text[text.index(END):]}"
    return result
