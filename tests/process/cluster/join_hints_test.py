"""For a node that has data, --join and the file `nodes` are only hints."""

import re
import unittest

from tests.harness.cluster import PORT_POOL, ProcessTest
from tests.harness.preset_cluster import WAIT_SECONDS, PresetCluster
from tests.harness.programs import COVEY, COVEYD, run_program, wait_until

# Reserved for documentation. It is given only to --dump-config and to a node without peers.
ELSEWHERE = "192.0.2.1"


class JoinHintsTest(ProcessTest):
    def start(self, size):
        cluster = self.cluster = PresetCluster(size, is_secure=True)
        self.own(cluster)
        for node in cluster:
            node.knobs["preset"] = "memcached"
            node.knobs["dynamodb.port"] = 0
        cluster.start()
        self.certs = cluster.home / "certs"

    def dump(self, *command):
        return self.done(run_program([*command, "--dump-config"])).decode()

    def test_no_list_stops_or_misplaces_a_member(self):
        self.start(1)
        node = self.cluster["n1"]
        node.terminate()
        del node.knobs["node.name"]
        other = f"127.0.0.1:{PORT_POOL.take()}"
        for nodes in "", "broken\n", f"n2={node.address}\n", f"n1={ELSEWHERE}:7101\nn2={other}\n":
            (self.certs / "nodes").write_text(nodes)
            for join in other, f"{node.address},{node.address}", "a b", f"n7={node.address}":
                text = self.dump(*node.command(join=join))
                for line in 'name = "n1"', 'address = "127.0.0.1"', f"port = {node.port}":
                    self.assertIn(f"\n{line}\n", text, (nodes, join))
        node.start()
        self.cluster.wait_until_whole()
        self.assertIn(f"is not in {self.certs}/nodes", node.log_text())
        self.assertIn(f"n1 is listed at {ELSEWHERE}:7101", node.log_text())
        empty = node.start_refused(**{"node.data-directory": self.cluster.home / "empty"})
        self.assertEqual(empty.code, 1)
        self.assertIn("--join", empty.err)

    def test_a_member_moves_and_a_node_joins_with_the_first_list(self):
        self.start(2)
        cluster, moved = self.cluster, self.cluster["n2"]
        moved.terminate()
        moved.port = PORT_POOL.take()
        moved.address = f"127.0.0.1:{moved.port}"
        ports = {f"{x}.port": 0 for x in ("http", "redis", "memcached")}
        joiner = cluster.add_joiner("n3", "n1", **ports)
        joiner.knobs |= {"node.name": "n3", "node.data-directory": joiner.data}
        nodes = [f"{x.name}={x.address}" for x in (moved, joiner)]
        self.done(run_program([COVEY, "certs", self.certs, "--renew", *nodes]))

        def knows_move():
            return moved.address in str((cluster.status("n2") or {}).get("members"))

        moved.start()
        wait_until(knows_move, WAIT_SECONDS, "the cluster has the new address")
        joiner.start()
        cluster.wait_until_whole()
        moved.terminate()
        (self.certs / "nodes").unlink()
        self.assertIn(f"\nport = {moved.port}\n", self.dump(*moved.command(join="n9=127.0.0.1:1")))

    def test_only_a_node_that_requires_tls_listens_on_all_addresses(self):
        self.start(1)
        line = re.search(" listens on .*", self.cluster["n1"].log_text())[0]
        self.assertIn(f"{self.cluster['n1'].address} (Native port, TLS)", line)
        self.assertIn("(HTTP port, plaintext)", line)
        flags = [COVEYD, f"--join=n1={ELSEWHERE}", "--node.name=n1", "--security.insecure"]
        flags.append(f"--node.data-directory={self.cluster.home}/empty")
        certs = f"--certs={self.certs}"
        self.assertNotIn('"0.0.0.0"', self.dump(*flags))
        self.assertNotIn('"0.0.0.0"', self.dump(*flags, certs, "--security.tls=preferred"))
        self.assertIn('listen-address = "0.0.0.0"', self.dump(*flags, certs))


if __name__ == "__main__":
    unittest.main()
