"""Data centres for nodes that are not started yet."""

from typing import Any


def place(cluster: Any, centres: dict[str, str]) -> None:
    """`centres` has the data centre of each node."""
    for node in cluster:
        text = node.config.read_text()
        for name, centre in centres.items():
            text = text.replace(f'rack={name}"', f'rack={name} dc={centre}"')
        text = text.replace("[node]", f'[node]\ndata-centre = "{centres[node.name]}"', 1)
        node.config.write_text(text)


def spread(cluster: Any, size: int) -> list[str]:
    """The first `size` nodes are in dc1, the next in dc2, and so on; returns the names."""
    centres = {node.name: f"dc{i // size + 1}" for i, node in enumerate(cluster)}
    place(cluster, centres)
    return sorted(set(centres.values()))
