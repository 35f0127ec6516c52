"""Two nodes with synchronous replication, for the tests standby_*.py: how they are started, asked, switched and written to."""
import itertools
import json
import re
import signal
import threading
import time

from cluster_tools import expect, file_hash, own_id, quietly, url_of
from harness import wait_for
from timing import DEADLINE
from websocket_client import WebSocket
from workload import Writers

TOKEN = "a token that both nodes of the pair know"
NOWHERE = "https://127.0.0.1:1/"  # keeps a first node from probing the balancer's address, which is not on this host
LIMIT = 60  # seconds for whatever a pair does by itself


def options(first=None, extra=()):
    """Behind a balancer: no address of this machine moves. `first`: the active node, or the way to it, for its standby."""
    given = ["--ha-enabled", "--ha-id", "pair", "--ha-address", "192.0.2.9", "--ha-load-balanced", "--ha-token", TOKEN]
    return given + (["--ha-passive", "--ha-join", url_of(first) + "/"] if first else ["--ha-join", NOWHERE]) + [*extra]


def shown(node):
    """Empty while the node cannot be asked."""
    return quietly(lambda: node.client().call("GET", "system/standby")) or {}


def synced(active):
    """The active counts on its standby: what it acknowledges is on two disks."""
    state = shown(active)
    return state.get("Role") == "active" and not state["Alone"] and \
        any(row["State"] == "In-Sync" for row in state["Streams"])


def follows(node, active):
    state = shown(node)
    return state.get("Role") == "passive" and state["State"] == "In-Sync" and state["ActiveId"] == own_id(active)


def wait_role(node, role):
    """Returns what the node shows then."""
    return wait_for(lambda: (state := shown(node)).get("Role") == role and state, LIMIT, f"{node.root.name} to be {role}")


def wait_whole(active, standby):
    """Each of the two says so: one of them knows it first."""
    wait_for(lambda: follows(standby, active) and synced(active), LIMIT, f"{standby.root.name} to follow {active.root.name}")


def start_pair(first, second):
    first.start()
    second.start(wait=False)
    wait_whole(first, second)
    return first, second


def pair(place, name="pair", extra=()):
    """The active node and its standby, in sync."""
    first = place.node(f"{name}-first", extra=options(extra=extra))
    return start_pair(first, place.node(f"{name}-second", extra=options(first, extra)))


def write(client, name, note=""):
    """(status, rests on one disk, seconds, headers)"""
    began = time.monotonic()
    status, headers, _ = client.request("POST", "/api/v3/profiles", {"Name": name, "Description": note})
    return status, headers.get("x-holdfast-copies") == "1", time.monotonic() - began, headers


def written(node, name, note=""):
    return quietly(lambda: write(node.client(), name, note)[0]) == 201


def has(node, name):
    """In its own copy. Not while the node cannot be asked."""
    return quietly(lambda: node.client().request("GET", f"/api/v3/profiles/{name}?consistency=local")[0]) == 200


def names_on(node):
    return {one["Name"] for one in node.client().call("GET", "profiles?consistency=local")}


def log_files(node):
    return {path.name: file_hash(path) for path in node.wal.iterdir() if path.name.startswith(("base.", "log."))}


def wait_equal_logs(one, other):
    """Byte for byte."""
    wait_for(lambda: quietly(lambda: log_files(one) == log_files(other)), LIMIT, "both logs to be equal", step=0.1)


def switch(node, role, force=False):
    """(status, answer) of `system active` or `system passive`."""
    status, _, data = node.client().request("POST", f"/api/v3/system/{role}" + "?force=true" * force)
    return status, json.loads(data)


def become(node, role, force=False):
    status, answer = switch(node, role, force)
    expect(status == 200, f"system {role} on {node.root.name}: {status} {answer}")
    return answer


def by_commands(active, other):
    become(active, "passive")
    become(other, "active")


def by_force(_, other):
    become(other, "active", force=True)


def by_signals(active, other):
    active.process.send_signal(signal.SIGUSR2)
    wait_role(active, "yielded")
    other.process.send_signal(signal.SIGUSR1)


PLANNED = (by_commands, by_force, by_signals)


def metric(node, name, **labels):
    """None when the node has no such row."""
    inside = ",".join(f'{key}="{value}"' for key, value in labels.items())
    row = re.escape(name + (f"{{{inside}}}" if labels else ""))
    found = re.search(rf"^{row} (\S+)$", node.client().request("GET", "/metrics")[2].decode(), re.M)
    return float(found[1]) if found else None


def findings(cli, node):
    """What `doctor` says, as one text."""
    _, out, error = cli.run(node, "system", "ha", "doctor")
    expect(out, f"doctor: {error}")
    return "\n".join(f"{one['Severity']}: {one['What']}" for one in json.loads(out)["Findings"])


class Events:
    """The events `standby.*` of one node, for a client that connects again whenever it has to. Use as a context manager."""

    def __init__(self, node):
        self.node, self.told = node, []
        self.listens, self.ended = threading.Event(), threading.Event()

    def listen(self):
        socket = WebSocket(self.node)
        if socket.status != 101:
            return
        socket.send("register standby.*.*")
        while event := socket.receive(None):
            self.listens.set()
            self.told.append((event["Action"], event["Key"]))

    def work(self):
        while not self.ended.wait(0.02):
            quietly(self.listen)

    def wait(self, action, about):
        """Until there is one such event that no earlier call has taken."""
        wanted = action, own_id(about)
        wait_for(lambda: wanted in self.told, 20, f"the event standby.{action} of {about.root.name}")
        self.told.remove(wanted)

    def __enter__(self):
        threading.Thread(target=self.work, daemon=True).start()
        expect(self.listens.wait(DEADLINE), f"{self.node.root.name} takes no listener")
        return self

    def __exit__(self, *_):
        self.ended.set()


def switch_under_load(place, times, pause=0.005):
    """So many planned switches, by each way in turn: nothing that was acknowledged is lost, and both logs are equal. Returns the
    writers' longest gap by way."""
    active, other = pair(place)
    gaps = {way.__name__: 0.0 for way in PLANNED}
    with Writers([active, other], pause=pause) as writers:
        writers.wait_more()
        for way in itertools.islice(itertools.cycle(PLANNED), times):
            began = time.monotonic()
            way(active, other)
            active, other = other, active
            wait_whole(active, other)
            writers.wait_more()
            gaps[way.__name__] = max(gaps[way.__name__], writers.longest_gap(began))
    lost = set(writers.written) - names_on(active)
    expect(not lost, f"acknowledged, and lost in a planned switch: {sorted(lost)[:5]}")
    wait_equal_logs(active, other)
    expect(not [*active.root.glob("diverged/*"), *other.root.glob("diverged/*")], "a planned switch put writes aside")
    return gaps
