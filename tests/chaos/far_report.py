"""What the clients of each data centre noticed, as a table and as a picture."""

import html
import statistics
from typing import Any, NamedTuple

WIDTH, HEIGHT, LEFT, TOP = 640, 90, 60, 50
COLOURS = {"requests/s": "#2060c0", "p99, ms": "#c08020", "failed": "#c02020"}
STYLE = (
    "text{font:11px sans-serif;fill:#333}"
    "path{fill:none;stroke-width:1.5}"
    ".axis{stroke:#999;stroke-width:1}"
)


class Window(NamedTuple):
    """A fault; times are in seconds of the load of each data centre."""

    text: str
    # The data centre whose clients have nobody to ask, if any.
    silenced: str
    injected: dict[str, float]
    recovered: dict[str, float]

    def covers(self, centre: str, second: int) -> bool:
        return int(self.injected[centre]) <= second <= int(self.recovered[centre])


Seconds = dict[str, list[Any]]


def table(seconds: Seconds, windows: list[Window]) -> str:
    """For each fault the p99 of the seconds, and the requests that failed."""
    heads = "  ".join(f"{centre:>7} {'highest':>8} {'failed':>6}" for centre in seconds)
    lines = ["p99 of each second in ms, median and highest; failed requests", heads]

    def add(text: str, chosen: Seconds) -> None:
        parts = []
        for told in chosen.values():
            p99 = [x["p99_ms"] for x in told if x["ok"]] or [0.0]
            failed = sum(sum(x["failed"].values()) for x in told)
            parts.append(f"{statistics.median(p99):7.1f} {max(p99):8.1f} {failed:6}")
        lines.append(f"{'  '.join(parts)}  {text}")

    def calm(centre: str, second: int) -> bool:
        return not any(w.covers(centre, second) for w in windows)

    add("no fault", {c: [x for x in told if calm(c, x["second"])] for c, told in seconds.items()})
    for w in windows:
        add(w.text, {c: [x for x in t if w.covers(c, x["second"])] for c, t in seconds.items()})
    return "\n".join(lines)


def curve(values: list[float], colour: str) -> str:
    most, step = max(*values, 1), WIDTH / max(len(values) - 1, 1)
    places = " ".join(
        f"{i * step:.1f},{HEIGHT - HEIGHT * y / most:.1f}" for i, y in enumerate(values)
    )
    return f'<path stroke="{colour}" d="M{places}"/>'


def chart(centre: str, number: int, seconds: list[Any], windows: list[Window]) -> str:
    """Three curves, each up to its own highest value, over the faults, which have numbers."""
    values = {
        "requests/s": [x["ok"] for x in seconds],
        "p99, ms": [x["p99_ms"] for x in seconds],
        "failed": [sum(x["failed"].values()) for x in seconds],
    }
    step = WIDTH / max(len(seconds) - 1, 1)
    parts = [
        f'<g transform="translate({LEFT},{TOP + number * (HEIGHT + TOP)})">',
        f'<text x="-40" y="-8">{centre}</text>',
    ]
    for i, w in enumerate(windows, 1):
        begin, end = w.injected[centre] * step, w.recovered[centre] * step
        fill = "#f4d0d0" if centre in w.text else "#eee"
        parts.append(f'<rect x="{begin:.1f}" width="{end - begin:.1f}" height="{HEIGHT}"')
        parts.append(f' fill="{fill}"/><text x="{begin + 3:.1f}" y="10">{i}</text>')
    parts.append(f'<path class="axis" d="M0,0V{HEIGHT}H{WIDTH}"/>')
    parts.append(f'<text x="{WIDTH}" y="{HEIGHT + 13}" text-anchor="end">{len(seconds)} s</text>')
    for i, (name, told) in enumerate(values.items()):
        text = f"{name}: max {max(told):.4g}"
        parts.append(f'<text x="{i * 150}" y="-8" style="fill:{COLOURS[name]}">{text}</text>')
        if any(told):
            parts.append(curve(told, COLOURS[name]))
    return "".join([*parts, "</g>"])


def draw(seconds: Seconds, windows: list[Window]) -> str:
    charts = [chart(c, i, told, windows) for i, (c, told) in enumerate(seconds.items())]
    below = len(charts) * (HEIGHT + TOP) + TOP
    names = [
        f'<text x="{LEFT}" y="{below + 14 * i}">{i + 1}: {html.escape(w.text)}</text>'
        for i, w in enumerate(windows)
    ]
    height = below + 14 * len(windows)
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH + 2 * LEFT}" height="{height}">'
        f'<style>{STYLE}</style><rect width="100%" height="100%" fill="#fff"/>'
        f"{''.join([*charts, *names])}</svg>\n"
    )
