"""What Prometheus, a collector of logs and systemd get from three members, which all start from one file of dr-provision's
variables (CFG-01, B-09, B-10, LOG-05, C-31).
"""
import contextlib
import http.client
import json
import os
import re
import socket
import ssl

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import expect, own_id, peers, quietly
from harness import client_context, free_port, wait_for
from timing import DEADLINE

SHARED = {"RS_BINL_PORT": "4011", "RS_FORCE_STATIC": "true", "RS_PLUGIN_COMM_ROOT": "/var/run", "RS_HA_ID": "testers",
          "RS_TLS_MIN_VERSION": "13", "RS_LOG_FORMAT": "json"}
OLD_FLAGS = ["--tftp-port", "69", "--dhcp-port=67", "--fake-pinger"]
# As systemd does it: the variable names device and inode of the stream.
AS_JOURNAL = ("sh", "-c", 'JOURNAL_STREAM=$(stat -Lc %d:%i /proc/$$/fd/2) exec "$@"', "sh")


class Watched:
    def __init__(self, workplace):
        self.cluster = Cluster(workplace, extra=[*STEADY, *OLD_FLAGS])
        self.port = free_port(self.cluster.nodes[0].address)
        self.told, self.texts = {}, {}
        for node in self.cluster.nodes:
            path = f"{node.root}.notify"
            self.told[node] = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
            self.told[node].bind(path)
            node.wrapper = ("env", *(f"{name}={value}" for name, value in SHARED.items()), f"NOTIFY_SOCKET={path}",
                            f"RS_METRICS_LISTEN={node.address}:{self.port}")
        self.cluster.nodes[0].wrapper += AS_JOURNAL
        self.cluster.form()

    def status_text(self, node):
        """The newest one. All sockets are emptied, so that each has room for the next."""
        for member, told in self.told.items():
            while message := quietly(lambda t=told: t.recv(4096).decode()):
                if message.startswith("STATUS="):
                    self.texts[member] = message.removeprefix("STATUS=")
        return self.texts.get(node)

    def ask(self, node, method="GET", path="/metrics"):
        connection = http.client.HTTPConnection(node.address, self.port, timeout=DEADLINE)
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()

    def metrics(self, node):
        status, text = self.ask(node)
        expect(status == 200, f"/metrics without a password: {status}")
        rows = [row.rsplit(" ", 1) for row in text.splitlines() if not row.startswith("#")]
        expect(len(dict(rows)) == len(rows), "no sample is there twice")
        return {name: float(value) for name, value in rows}


@pytest.fixture(scope="module")
def watched(module_place):
    return Watched(module_place)


def test_settings_of_dr_provision(watched):
    """B-10: they start the daemon; those without effect are named once, and --tls-min-version holds."""
    node = watched.cluster.nodes[1]
    warnings = [line for line in node.log_text().splitlines() if "settings of dr-provision" in line]
    expect(len(warnings) == 1, f"one warning: {warnings}")
    for name in ("--tftp-port", "--dhcp-port", "--fake-pinger", "RS_BINL_PORT", "RS_FORCE_STATIC", "RS_PLUGIN_COMM_ROOT"):
        expect(name in warnings[0], f"{name} is missing in {warnings[0]}")
    older = client_context()
    older.maximum_version = ssl.TLSVersion.TLSv1_2
    with socket.create_connection((node.address, node.api_port)) as plain:
        expect(not quietly(lambda: older.wrap_socket(plain)), "TLS 1.2 is refused")


def test_logs(watched):
    """LOG-05: one JSON object a line, and its priority in front where the stream is the journal."""
    first, second, _ = watched.cluster.nodes
    rows = [json.loads(line) for line in second.log_text().split("\n")[:-1]]
    expect(all(row["time"] and row["level"] for row in rows), "each has time and level")
    expect(any(row.get("event") == "listening" and row["api"].startswith(second.address) for row in rows), "keys are keys")
    priorities = {"info": "<6>", "warning": "<4>", "error": "<3>"}
    for line in first.log_text().split("\n")[:-1]:
        expect(line[:3] == priorities[json.loads(line[3:])["level"]], line)


def test_metrics(watched):
    active = watched.cluster.active()
    passive = next(node for node in watched.cluster.nodes if node is not active)
    before = {node: watched.metrics(node) for node in watched.cluster.nodes}
    for number in range(5):
        watched.cluster.put(passive, f"counted-{number}", "x")

    def grown(name, node):
        return watched.metrics(node)[name] - before[node][name]
    wait_for(lambda: grown('holdfast_request_seconds_count{kind="write"}', active) == 5, 20, "five writes on the active")
    wait_for(lambda: grown('holdfast_request_seconds_bucket{kind="forwarded",le="+Inf"}', passive) == 5, 20, "five passed on")
    # Any two members commit a write. The third, which can be the active one, may cover several writes with one later sync.
    syncs = "holdfast_wal_sync_seconds_count"
    expect(sum(grown(syncs, node) for node in before) >= 2 * 5, "each write had its own sync on two members")
    wait_for(lambda: all(grown(syncs, node) > 0 for node in before), 20, "a sync on every member")
    seen = watched.metrics(active)
    for name in ("process_cpu_seconds_total", "process_resident_memory_bytes", "process_open_fds", "process_max_fds",
                 "process_start_time_seconds", "holdfast_consensus_has_leader", "holdfast_consensus_elections_total",
                 'holdfast_request_seconds_bucket{kind="write",le="5"}'):
        expect(seen[name] > 0, name)
    expect(seen["holdfast_consensus_voters"] == 3, "three vote")
    expect(any(re.fullmatch(r'holdfast_build_info\{version="(.+)",installed="\1",format="6"\}', name) for name in seen), "build")
    for name in ("link_up", "behind_entries", "silent_seconds"):
        expect(sum(row.startswith(f"holdfast_peer_{name}{{") for row in seen) == 2, f"{name} of both others")


def test_strangers(watched):
    """The port gives the metrics and nothing else, and clients that say nothing keep nobody out for long."""
    node = watched.cluster.nodes[0]
    expect(watched.ask(node, path="/api/v3/info")[0] == 404 and watched.ask(node, "POST")[0] == 404, "nothing else")
    expect(node.client(authorization="").request("GET", "/metrics")[0] == 401, "the API's port still asks")
    with socket.create_connection((node.address, watched.port)), socket.create_connection((node.address, watched.port)) as junk:
        junk.sendall(os.urandom(20_000))
        expect(watched.ask(node)[0] == 200, "beside a silent client and one that sends junk")
    with contextlib.ExitStack() as stack:
        for _ in range(70):
            stack.enter_context(socket.create_connection((node.address, watched.port), source_address=("127.0.0.99", 0)))
        expect(watched.ask(node)[0] == 200, "one address has taken the places of all")


def test_a_member_is_lost(watched):
    """C-31: the status text says how many may fail. The metrics tell of the election and of the link."""
    cluster = watched.cluster
    lost = cluster.active()
    wait_for(lambda: watched.status_text(lost) == "active, 3 of 3, failure tolerance 1", 30, "the status text of the active")
    elections = {node: watched.metrics(node)["holdfast_consensus_elections_total"] for node in cluster.nodes}
    lost.kill()
    active = cluster.active(60)
    wait_for(lambda: watched.status_text(active) == "active, 2 of 3, failure tolerance 0", 30, "that of its successor")
    seen = watched.metrics(active)
    expect(seen["holdfast_consensus_elections_total"] > elections[active], "an election was counted")
    down = [name for name, value in seen.items() if name.startswith("holdfast_peer_link_up") and value == 0]
    name = next(row.get("Name") or row["ConsensusID"] for row in peers(active) if row["ConsensusID"] == own_id(lost))
    expect(down == [f'holdfast_peer_link_up{{peer="{name}"}}'], f"{down}")
    expect(active.terminate() == 0, "it ends in order while its ports listen")
