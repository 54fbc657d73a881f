"""Clusters with many members."""

import json

from tests.harness.cluster import PORT_POOL, Cluster, use_small_log_files

# With these, a hundred nodes fit on a small machine.
SMALL_NODE = {"runtime.workers": 1, "runtime.idle-poll-us": 0, "storage.cache-mb": 16}


class LargeCluster(Cluster):
    """Nodes n1, n2, ... spread over `racks`, and `absent` members that never start."""

    def __init__(self, size, knobs, racks=1, absent=0):
        use_small_log_files()
        self.racks = racks
        # Nobody listens at this port. The names sort after ours, so our nodes dial.
        port = PORT_POOL.take()
        self.absent = [f"x{i}=127.1.{i // 250}.{i % 250 + 1}:{port} rack=r0" for i in range(absent)]
        super().__init__(size, {"default": {"policy": "lww"}}, knobs)

    def rack_of(self, node):
        return f"r{int(node.name[1:]) % self.racks}"

    def write_config(self, node, keyspaces):
        super().write_config(node, keyspaces)
        members = [f"{x.name}={x.address} rack={self.rack_of(x)}" for x in self] + self.absent
        lines = [
            f"members = {json.dumps(members)}" if line.startswith("members =") else line
            for line in node.config.read_text().splitlines()
        ]
        node.config.write_text("\n".join(lines) + "\n")
        node.knobs["node.rack"] = self.rack_of(node)

    def running(self):
        return [node for node in self if node.process]

    def members(self, node):
        """The output of `covey members --json`, or None if the node does not respond."""
        result = self.covey("members", "--json", "--timeout-ms", 20_000, via=node.name)
        return json.loads(result.out) if result.code == 0 else None

    def is_linked(self, node):
        """Whether the node is ready, and connected to every running node and sees it up."""
        if node.ended_by_itself():
            raise AssertionError(f"{node.name} has exited: {node.log_text()[-2000:]}")
        view = self.members(node) if node.is_ready() else None
        if not view:
            return False
        up = {x["name"] for x in view["members"] if x["connected"] and x["state"] == "up"}
        return all(x.name in up for x in self.running())
