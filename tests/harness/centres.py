"""Data centres for nodes that are not started yet."""

from typing import Any


def spread(cluster: Any, size: int) -> list[str]:
    """The first `size` nodes are in dc1, the next in dc2, and so on; returns the names."""
    names = [node.name for node in cluster]
    of_node = {name: f"dc{i // size + 1}" for i, name in enumerate(names)}
    for node in cluster:
        text = node.config.read_text()
        for name in names:
            text = text.replace(f'rack={name}"', f'rack={name} dc={of_node[name]}"')
        text = text.replace("[node]", f'[node]\ndata-centre = "{of_node[node.name]}"', 1)
        node.config.write_text(text)
    return sorted(set(of_node.values()))
