"""The peers of the generator, each over TLS and by its own protocol: etcd, NATS JetStream, Redis and a bare server, on loopback."""
import json
import re
import shutil
import socket
import subprocess
import urllib.request

import generated_load
from peer_warnings import check_warnings
from systems import TRANSPORT, etcd_production_options, free_port, wait_for

from harness import client_context

HOST = "127.0.0.1"


class Member:
    """`port` takes clients, `peer` the other members, `monitor` plain HTTP."""

    def __init__(self, root, number):
        self.name, self.root = f"m{number}", root / f"m{number}"
        self.port, self.peer, self.monitor = free_port(), free_port(), free_port()
        self.command, self.process = [], None

    def start(self, wait=False):
        with open(self.root.with_suffix(".log"), "ab") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def page(self, path):
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                    f"http://{HOST}:{self.monitor}{path}", timeout=2) as answer:
                return answer.read().decode()
        except TRANSPORT:
            return ""


class Peer:
    """What all share. Each has `name`, `protocol` and command(member); a cluster also has find_leader()."""

    def __init__(self, root, count, program):
        assert shutil.which(program), f"{program} is not installed; run tools/deps.sh bench"
        self.root, self.program = root, program
        self.key, self.certificate = root / "key.pem", root / "certificate.pem"
        self.nodes = [Member(root, number) for number in range(1, count + 1)]

    def start(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                        "/CN=bench", "-addext", f"subjectAltName=IP:{HOST}", "-keyout", self.key, "-out", self.certificate],
                       check=True, capture_output=True)
        for node in self.nodes:
            node.root.mkdir()
            node.command = [self.program, *map(str, self.command(node))]
            node.start()
        self.leader()
        for node in self.nodes:
            check_warnings(self.program, node.root.with_suffix(".log").read_text(errors="replace"))

    def stop(self):
        for node in self.nodes:
            if node.process:
                node.kill()

    def leader(self):
        def look():
            for node in self.nodes:
                assert node.process.poll() is None, \
                    f"{self.program} has ended: {node.root.with_suffix('.log').read_text(errors='replace')[-150:]}"
            return self.find_leader()
        return wait_for(look, 60, f"{self.program} to serve", step=0.1)

    def find_leader(self):
        with socket.socket() as probe:
            return self.nodes[0] if probe.connect_ex((HOST, self.nodes[0].port)) == 0 else None

    def pids(self):
        return [node.process.pid for node in self.nodes]

    def target(self, node):
        return {"protocol": self.protocol, "address": HOST, "port": node.port}


def version_of(program):
    """"3.4", or "" without that program."""
    told = shutil.which(program) and subprocess.run([program, "--version"], capture_output=True, text=True).stdout
    found = re.search(r"\d+\.\d+", told or "")
    return found.group() if found else ""


class GrpcEtcd(Peer):
    """With TLS between the members too, and without a log-in."""

    name, protocol = "etcd", "grpc"

    def __init__(self, root, count=1):
        super().__init__(root, count, "etcd")

    @staticmethod
    def label():
        return " ".join(filter(None, ["etcd", version_of("etcd"), "gRPC"]))

    def command(self, node):
        clients, peers = f"https://{HOST}:{node.port}", f"https://{HOST}:{node.peer}"
        return ["--name", node.name, "--data-dir", node.root / "data", "--listen-client-urls", clients,
                "--advertise-client-urls", clients, "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers,
                "--initial-cluster", ",".join(f"{each.name}=https://{HOST}:{each.peer}" for each in self.nodes),
                "--cert-file", self.certificate, "--key-file", self.key, "--peer-auto-tls",
                "--listen-metrics-urls", f"http://{HOST}:{node.monitor}", *etcd_production_options(f"https://{HOST}:{free_port()}")]

    def find_leader(self):
        return next((node for node in self.nodes if "\netcd_server_is_leader 1" in node.page("/metrics")), None)


class Redis(Peer):
    """One server that syncs its log before it answers."""

    name = protocol = "redis"

    def __init__(self, root):
        super().__init__(root, 1, "redis-server")

    @staticmethod
    def label():
        return " ".join(filter(None, ["Redis", version_of("redis-server"), "appendfsync always"]))

    def command(self, node):
        # A rewrite of the log would be a child process, whose CPU is not counted.
        return ["--bind", HOST, "--port", 0, "--tls-port", node.port, "--tls-cert-file", self.certificate,
                "--tls-key-file", self.key, "--tls-auth-clients", "no", "--dir", node.root, "--save", "",
                "--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", 0]


class BareServer(Peer):
    """The generator's own server, which gives every request the same response: the floor for CPU per request."""

    name, protocol = "bare TLS server", "kv"

    def __init__(self, root):
        super().__init__(root, 1, str(generated_load.program()))

    def command(self, node):
        return ["mode=serve", f"address={HOST}", f"port={node.port}", f"certificate={self.certificate}", f"key={self.key}"]


class Nats(Peer):
    """Three servers and one stream on files with three replicas, which keeps the last message of each subject, as a bucket
    of its key-value store does. It acknowledges what is not synced yet."""

    name = protocol = "nats"
    STREAM = {"name": "bench", "subjects": ["bench.>"], "storage": "file", "num_replicas": 3, "max_msgs_per_subject": 1}

    def __init__(self, root):
        super().__init__(root, 3, "nats-server")
        self.has_stream = False

    @staticmethod
    def label():
        return " ".join(filter(None, ["NATS", version_of("nats-server"), "JetStream R3, sync every 2 min"]))

    def command(self, node):
        tls = {"cert_file": str(self.certificate), "key_file": str(self.key), "ca_file": str(self.certificate), "timeout": 10}
        settings = node.root / "settings.json"
        settings.write_text(json.dumps({
            "server_name": node.name, "listen": f"{HOST}:{node.port}", "http": f"{HOST}:{node.monitor}", "tls": tls,
            "jetstream": {"store_dir": str(node.root)},
            "cluster": {"name": "bench", "listen": f"{HOST}:{node.peer}", "tls": tls,
                        "routes": [f"nats://{HOST}:{each.peer}" for each in self.nodes if each is not node]}}, indent=1))
        return ["--config", settings]

    def ask(self, subject, body=""):
        """The answer of JetStream's API; empty while it gives none."""
        try:
            with socket.create_connection((HOST, self.nodes[0].port), timeout=2) as plain:
                plain.recv(1 << 16)  # its greeting comes before the handshake
                with client_context().wrap_socket(plain) as connection, connection.makefile("rb") as lines:
                    connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB answer 1\r\n'
                                       f"PUB $JS.API.{subject} answer {len(body)}\r\n{body}\r\n".encode())
                    return next((json.loads(line) for line in lines if line.startswith(b"{")), {})
        except OSError:
            return {}

    def find_leader(self):
        self.has_stream = self.has_stream or "config" in self.ask("STREAM.CREATE.bench", json.dumps(Nats.STREAM))
        name = self.has_stream and self.ask("STREAM.INFO.bench").get("cluster", {}).get("leader")
        return next((node for node in self.nodes if node.name == name), None)
