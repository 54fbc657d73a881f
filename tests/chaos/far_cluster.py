"""Nodes in data centres that are far apart."""

import json
import pathlib
import shutil
import tempfile
from typing import Any

import checkout  # noqa: F401
from faults import LOAD
from tests.harness.cluster import COVEY, PROMPT_STOP_SECONDS, Certificates, Cluster, run_program
from tests.harness.node import Node
from tests.harness.wide_area import Place, WideArea

PORT = 7101
REDIS_PORT = 6379
# One way, in milliseconds.
DELAYS_MS = {("dc1", "dc2"): 20, ("dc1", "dc3"): 40, ("dc2", "dc3"): 75}
CENTRES = "dc1", "dc2", "dc3"
# The keyspaces in the order of their Redis database numbers.
DATABASES = "merged", "ranked", "spread"


class FarNode(Node):
    """A node of a data centre."""

    stop_seconds = PROMPT_STOP_SECONDS

    place: Place

    def command(self, **replaced: Any) -> list[str]:
        return self.place.inside(*super().command(**replaced))


class FarCluster(Cluster):
    """As many nodes in each data centre, each a replica of every leaderless key."""

    node_type: Any
    common_knobs: dict[str, Any] = {}

    def __init__(self, each: int, knobs: dict[str, Any]) -> None:
        names = [f"n{i}" for i in range(1, len(CENTRES) * each + 1)]
        self.lines_home = pathlib.Path(tempfile.mkdtemp(prefix="covey-lines-"))
        self.area = WideArea(each, DELAYS_MS, self.lines_home)
        self.certificates = Certificates(only_good=True, nodes=names)
        self.each = each
        self.node_type = self.make_node
        replication = ",".join(f"{x}:{each}" for x in CENTRES)
        super().__init__(
            len(names),
            {
                "default": {"policy": "siblings", "replication": replication},
                "merged": {"policy": "mergeable", "replication": replication},
                "ranked": {"policy": "linearizable", "replication": replication},
                "spread": {
                    "policy": "linearizable",
                    "replication": ",".join(f"{x}:1" for x in CENTRES),
                    "partitions": 4,
                },
            },
            {"redis.port": REDIS_PORT, "redis.databases": json.dumps(DATABASES)} | knobs,
            self.certificates,
        )

    def make_node(self, name: str, _: int, home: pathlib.Path) -> FarNode:
        node = FarNode(name, PORT, home)
        centre, host = divmod(int(name[1:]) - 1, self.each)
        node.place = self.area.places[CENTRES[centre]]
        node.address = f"{node.place.address(host + 1)}:{PORT}"
        return node

    def write_config(self, node: FarNode, keyspaces: Any) -> None:
        super().write_config(node, keyspaces)
        text = node.config.read_text()
        for x in self:
            text = text.replace(f"rack={x.name}", f"rack={x.name} dc={x.place.name}")
        own = f'data-centre = "{node.place.name}"\naddress = "{node.address.split(":")[0]}"'
        node.config.write_text(text.replace("[node]", f"[node]\n{own}", 1))

    def nodes_of(self, centre: str) -> list[FarNode]:
        return [x for x in self if x.place.name == centre]

    def covey(self, *arguments: Any, via: str = "n1", stdin: bytes = b"") -> Any:
        """Runs `covey` beside the nodes `via`."""
        names = via.split()
        command = [COVEY, "--node", self.addresses(*names), *self.options, *arguments]
        return run_program(self[names[0]].place.inside(*command), stdin)

    def load_command(self, centre: str, *options: Any) -> list[str]:
        """The load program in a data centre, with its nodes."""
        nodes = self.addresses(*(x.name for x in self.nodes_of(centre)))
        return self.area.places[centre].inside(
            LOAD, "--nodes", nodes, *self.options, "--data-centre", centre, *options
        )

    def keys_at(self, node: FarNode, prefix: str = "") -> dict[str, list[str]] | None:
        """What this node alone has; nothing while it does not tell."""
        command = [LOAD, "--dump", "--nodes", node.address, *self.options]
        told = run_program(node.place.inside(*command))
        if told.code != 0:
            return None
        rows = [json.loads(x) for x in told.out.splitlines()]
        return {x["key"]: x["values"] for x in rows if x["key"].startswith(prefix)}

    def sees_all(self, node: FarNode) -> bool:
        """Whether all are up for it, and no change of members is under way."""
        asked = self.covey("members", "--json", via=node.name)
        told = json.loads(asked.out) if asked.code == 0 else {"members": [], "changes": []}
        up = [x["name"] for x in told["members"] if x["connected"] and x["state"] == "up"]
        return len(up) == len(self.nodes) and not told["changes"]

    def is_equal(self, prefix: str = "") -> bool:
        """Whether every node has the same values of every key with that prefix."""
        first, *others = self
        expected = self.keys_at(first, prefix)
        return expected is not None and all(self.keys_at(x, prefix) == expected for x in others)

    def close(self) -> None:
        """Ends everything; the logs stay."""
        self.kill_all()
        for node in self:
            shutil.rmtree(node.data, ignore_errors=True)
        self.area.close()
        self.certificates.close()
        shutil.rmtree(self.lines_home)
