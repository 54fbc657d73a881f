"""The image alone, and the three nodes of compose.yaml."""

import functools
import json
import re
import shlex
import socket
import ssl
import subprocess
import unittest
import unittest.mock
import urllib.request

import yaml
from load import Load, check_cluster_client, connect, known_hosts
from network import GATEWAY, Endpoint, Relay, isolate
from runtime import Container, ContainerTest, Settings, runtime
from support import IMAGE, SOURCE, TOOLS, WAIT_SECONDS, run, skips, wait_until

COMPOSE = SOURCE / "compose.yaml"
VOLUME = "/var/lib/covey"


class ImageTest(ContainerTest):
    def test_it_is_small_and_both_archive_formats_are_valid(self) -> None:
        self.assertLess(IMAGE.stat().st_size, 30_000_000)
        for source in f"oci-archive:{IMAGE}", f"docker-archive:{IMAGE}:localhost/covey:latest":
            copy = f"dir:{runtime().directory()}"
            run("skopeo", "--insecure-policy", "copy", source, copy)
            config = json.loads(run("skopeo", "inspect", "--config", copy))["config"]
            self.assertEqual((config["User"], config["Entrypoint"]), ("65532:65532", ["coveyd"]))

    def test_it_has_the_authorities_and_notices_for_s3(self) -> None:
        root = runtime().root
        trusted = ssl.create_default_context(cafile=root / "etc/ssl/certs/ca-certificates.crt")
        self.assertIn("Amazon Root CA 1", str(trusted.get_ca_certs()))
        for package in "ca-certificates", "libcurl4*", "libpugixml*", "libabsl*", "libunistring*":
            self.assertTrue(list(root.glob(f"usr/share/doc/{package}/copyright")), package)

    def test_the_documented_single_node_serves_and_keeps_its_data(self) -> None:
        guide = (SOURCE / "docs/how-to/containers.md").read_text().replace("\\\n", "")
        words = shlex.split(re.findall(r"^docker run .*", guide, re.MULTILINE)[0])
        settings = Settings("3f2a9c1b7d4e", arguments=words[words.index("localhost/covey") + 1 :])
        settings.volumes[VOLUME] = runtime().volume_from_image(VOLUME)
        for count in "1", "2":
            node = self.start(settings)
            wait_until(lambda: node.exited() or "is ready at" in node.log(), "the node is ready")
            self.assertEqual(run("redis-cli", "-h", node.address, "incr", "starts").strip(), count)
            pushed = run("redis-cli", "-h", node.address, "-n", "15", "lpush", "jobs", "x")
            self.assertEqual(pushed.strip(), count)
            self.assertEqual(node.execute("covey", "get", "starts").strip(), count)
            slots = run("redis-cli", "-h", node.address, "-p", "17379", "cluster", "slots")
            self.assertEqual(slots.split()[:4], ["0", "16383", "127.0.0.1", "17379"])
            status = node.execute("cat", "/proc/1/status")
            self.assertRegex(status, r"(?s)Name:\tcoveyd\n.*Uid:\t65532\t.*CapEff:\t0+\n")
            self.assertFalse(node.succeeds("touch", "/tmp/file"))
            node.stop()
            # A new container has a new host name.
            settings.hostname = "90be55d0a1c3"


class ComposeTest(ContainerTest):
    def setUp(self) -> None:
        self.services = yaml.safe_load(COMPOSE.read_text())["services"]
        self.proxy = self.services.pop("proxy")
        self.apply = self.services.pop("apply")
        self.nodes: dict[str, Container] = {}
        self.new_volume = functools.cache(lambda name, path: runtime().volume_from_image(path))
        runtime().network.resolve = self.resolve

    def resolve(self, name: str) -> list[str]:
        """Docker resolves only the names of running containers."""
        return [x.address for x in [self.nodes.get(name)] if x and not x.removed]

    def target(self, name: str, port: int) -> Endpoint:
        return self.resolve(name)[0], port

    def up(self, *names: str) -> None:
        for name in names:
            service = self.services[name]
            mounts = (x.split(":") for x in service["volumes"])
            settings = Settings(service["hostname"], service["environment"])
            settings.arguments = service["command"]
            settings.volumes = {path: self.new_volume(volume, path) for volume, path in mounts}
            self.nodes[name] = self.start(settings)
        for name in names:
            check = self.services[name]["healthcheck"]["test"][1:]
            wait_until(lambda: self.nodes[name].succeeds(*check), f"{name} is healthy")

    def start_apply(self) -> Container:
        settings = Settings("apply", self.apply["environment"], self.apply["entrypoint"])
        source, path, _ = self.apply["volumes"][0].split(":")
        settings.volumes[path] = SOURCE / source
        return self.start(settings)

    def check_other_protocols(self, ports: dict[int, list[int]]) -> None:
        def misses(port: int) -> bool:
            with socket.create_connection(("127.0.0.1", port), WAIT_SECONDS) as memcached:
                memcached.sendall(b"delete key\r\n")
                return memcached.recv(100) == b"NOT_FOUND\r\n"

        curl = "curl", "--header", "X-Amz-Target: DynamoDB_20120810.ListTables", "--data", "{}"
        for cache, tables in zip(ports[11211], ports[8000], strict=True):
            wait_until(lambda: misses(cache), "the cache serves")
            wait_until(lambda: "TableNames" in run(*curl, f"127.0.0.1:{tables}"), "tables serve")

    def check_cluster_clients(self) -> None:
        masters = ["n1:17379", "n2:17380", "n3:17381"]
        inside = {name: node.address for name, node in self.nodes.items()}
        for addresses in inside, dict.fromkeys(inside, "127.0.0.1"):
            with known_hosts(addresses):
                check_cluster_client("n2", 17380, masters)

    def publish_ports(self) -> dict[int, list[int]]:
        """Returns the host's ports by the containers' port."""
        published: dict[int, list[int]] = {}
        for name, service in self.services.items():
            for address, outer, inner in (x.split(":") for x in service["ports"]):
                self.assertEqual(address, "127.0.0.1")
                target = functools.partial(self.target, name, int(inner))
                self.addCleanup(Relay((address, int(outer)), target).close)
                published.setdefault(int(inner), []).append(int(outer))
        return published

    def start_proxy(self) -> int:
        """Debian's HAProxy stands in for the image. Returns the published port."""
        address, namespace = runtime().network.attach()
        self.addCleanup(runtime().network.detach, address)
        resolver = runtime().directory() / "resolv.conf"
        resolver.write_text(f"nameserver {GATEWAY}\n")
        config = SOURCE / self.proxy["volumes"][0].split(":")[0]
        script = 'mount --bind "$0" /etc/resolv.conf; exec haproxy -db -q -f "$1"'
        enter = ["nsenter", f"--net={namespace}", "unshare", "--mount", "sh", "-ec", script]
        environment = self.proxy["environment"] | {"PATH": "/usr/sbin:/usr/bin:/bin"}
        process = subprocess.Popen([*enter, resolver, config], env=environment)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        host, outer, inner = self.proxy["ports"][0].split(":")
        self.assertEqual(host, "127.0.0.1")
        self.addCleanup(Relay((host, int(outer)), lambda: (address, int(inner))).close)
        return int(outer)

    @unittest.skipUnless((TOOLS / "docker-compose").exists(), "run make container-tools")
    def test_docker_compose_accepts_the_file(self) -> None:
        home = runtime().directory()
        without_daemon = {"DOCKER_HOST": f"unix://{home}/none", "HOME": str(home)}
        run(TOOLS / "docker-compose", "-f", COMPOSE, "config", "--quiet", env=without_daemon)

    def test_three_nodes_serve_the_host_and_survive_a_crash_and_a_restart(self) -> None:
        ports = self.publish_ports()
        # The proxy starts before any name resolves, and must follow each new address.
        proxy = {"host": "127.0.0.1", "port": self.start_proxy()}
        apply = self.start_apply()
        self.up(*self.services)
        apply.wait()
        self.check_other_protocols(ports)
        self.check_cluster_clients()
        status = json.loads(self.nodes["n1"].execute("covey", "status", "--json"))
        keyspaces = [(x["policy"], str(x["replication"])) for x in status["keyspaces"]]
        self.assertCountEqual(keyspaces, [("linearizable", "3")] * 17 + [("cache", "1")])
        for port in ports[7201]:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
                self.assertIn(b"covey_member_up", response.read())
        clients = [{"host": "127.0.0.1", "port": x} for x in ports[6379]]
        load = Load([x | {"db": db} for x, db in zip([*clients, proxy], (0, 1, 15, 0))])
        self.addCleanup(load.close)
        load.wait_for_progress()
        connect(**clients[0]).mset({"a": "1", "b": "2"})
        self.assertEqual([connect(**x).mget("a", "b") for x in clients], [["1", "2"]] * 3)

        self.nodes["n1"].remove()
        load.wait_for_progress(load.writers[1:])
        self.up("n1")
        load.wait_for_progress()

        for node in self.nodes.values():
            node.stop()
        self.up(*reversed(self.services))
        load.verify()

    def test_volumes_with_only_redis_keep_their_state_and_gain_the_other_protocols(self) -> None:
        def covey(*arguments: str) -> str:
            """A healthy node may still be connecting to the others, or waiting for a leader."""
            node = self.nodes["n1"]
            wait_until(lambda: node.succeeds("covey", "set", "probe", "1"), "n1 reaches a leader")
            return node.execute("covey", "--timeout-ms=60000", *arguments)

        # All services share this object.
        environment = self.services["n1"]["environment"]
        with unittest.mock.patch.dict(environment, COVEYD_PRESET="redis"):
            self.up(*self.services)
        covey("set", "greeting", "hello")
        covey("keyspace", "alter", "default", "--max-mb=77")
        for node in self.nodes.values():
            node.stop()
        self.up(*self.services)
        self.start_apply().wait()
        self.check_other_protocols(self.publish_ports())
        self.assertEqual(covey("get", "greeting").strip(), "hello")
        self.assertIn("max-mb = 77", covey("describe"))


if __name__ == "__main__":
    isolate()
    skips.main()
