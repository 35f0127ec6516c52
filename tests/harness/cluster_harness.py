"""A cluster of real daemons on loopback addresses of their own, formed over the API; standard library alone."""
import hashlib
import http.client
import itertools
import json
import pathlib
import subprocess

from harness import PLACE, Client, Workplace, free_port, wait_for
from timing import DEADLINE

GLOBAL_KEYS = ("LoadBalanced", "Enabled", "ConsensusEnabled", "ConsensusJoin", "VirtAddr", "ServerHostname",
               "ActiveUri", "Token", "HaID", "Valid", "Roots")
TRANSPORT = (OSError, http.client.HTTPException)
# Keeps the leader in place on a busy machine. A killed leader is still replaced at once, because its links close. A restarted
# member does not vote for one election timeout, so a longer one would slow the tests.
STEADY = ("--election-timeout", "2s")


class Cluster:
    """N daemons on 127.x.y.1, .2, … with the same two ports. `form` enrols the first by itself and the others
    after it."""

    numbers = itertools.count(1)
    virtual = "127.255.0.200"  # on loopback, because `ha recover` probes it

    def __init__(self, workplace: Workplace, count=3, extra=()):
        self.workplace = workplace
        net = f"127.{1 + PLACE}.{next(Cluster.numbers)}"
        self.api_port, self.consensus_port = free_port(f"{net}.1"), free_port(f"{net}.1")
        self.nodes = []
        self.net = net
        self.extra = list(extra)
        for _ in range(count):
            self.add_node()

    def add_node(self):
        number = len(self.nodes) + 1
        node = self.workplace.node(f"n{number}", address=f"{self.net}.{number}", api_port=self.api_port,
                                   consensus_port=self.consensus_port,
                                   extra=["--drp-id", f"server-{number}", *self.extra])
        self.nodes.append(node)
        return node

    def consensus_addr(self, node):
        return f"{node.address}:{self.consensus_port}"

    def start(self):
        for node in self.nodes:
            node.start(wait=False)
        for node in self.nodes:
            wait_for(lambda n=node: n.ready() and node_serves(n), 30, f"{node.address} to serve")
        return self

    def form(self):
        self.start()
        self.found(self.nodes[0])
        for node in self.nodes[1:]:
            self.enroll(node)
        return self

    def found(self, node, **more):
        state = node.client().call("GET", "system/consensus/state")
        state.update({"HaID": "testers", "LoadBalanced": True, "VirtAddr": self.virtual,
                      "ConsensusAddr": self.consensus_addr(node)})
        state.update(more)
        return node.client().call("POST", "system/consensus/enroll", state)

    def join_body(self, node, via=None, **more):
        """What the existing client posts: the node's state, the introduction over it, then the settings."""
        state = node.client().call("GET", "system/consensus/state")
        # Which waits for a new root after a removal, and that for members that are off.
        introduction = (via or self.nodes[0]).client().call("GET", "system/consensus/introduction")
        state.update({key: introduction[key] for key in GLOBAL_KEYS})
        state["ConsensusAddr"] = self.consensus_addr(node)
        state.update(more)
        return state

    def enroll(self, node, via=None, **more):
        def attempt():
            return node.client().call("POST", "system/consensus/enroll", self.join_body(node, via, **more))
        try:
            answer = attempt()
        except AssertionError as error:  # with a period of seconds, a rotation can fall between the introduction and the join
            if "--root-rotation" not in self.extra or "new introduction" not in str(error):
                raise
            answer = attempt()
        wait_for(lambda: node_serves(node), 20, f"{node.address} to serve after its enrolment")
        return answer

    def node_of(self, consensus_id):
        return next(node for node in self.nodes if node.state_file()["ConsensusID"] == consensus_id)

    def alive(self):
        return [node for node in self.nodes if node.process and node.process.poll() is None]

    def active(self, seconds=20, without=()):
        """The node all living ones agree on."""
        def look():
            names = set()
            for node in self.alive():
                if node in without:
                    continue
                try:
                    names.add(node.client(timeout=2).call("GET", "system/consensus/active"))
                except (*TRANSPORT, AssertionError):
                    return None
            if len(names) == 1 and "" not in names:
                found = self.node_of(names.pop())
                return found if found in self.alive() else None
            return None
        return wait_for(look, seconds, "an active node all agree on")

    def put(self, node, key, value, timeout=DEADLINE):
        return node.client(timeout=timeout).call("POST", "profiles", {"Name": key, "Description": value})

    def local(self, node, key):
        status, _, data = node.client().request("GET", f"/api/v3/profiles/{key}?consistency=local")
        return json.loads(data)["Description"] if status == 200 else None

    def commit_indices(self):
        return [peer["LastArtifactCommitHandled"] for node in self.alive()
                for peer in node.client().call("GET", "system/consensus/peers")
                if peer["ConsensusID"] == node.state_file()["ConsensusID"]]

    def wal_digests(self):
        out = []
        for node in self.nodes:
            files = sorted(path for path in node.wal.iterdir() if path.is_file())
            out.append({file.name: hashlib.sha256(file.read_bytes()).hexdigest() for file in files})
        return out

    def until(self, condition, seconds):
        """Waits with `holdfast console --until`, which is built beside the daemon, until that holds on all members."""
        seconds = max(seconds, int(DEADLINE))
        cli = pathlib.Path(self.workplace.daemon).resolve().parents[1] / "holdfast" / "holdfast"
        endpoints = " ".join(f"https://{node.address}:{node.api_port}" for node in self.alive())
        done = subprocess.run([cli, "--insecure", "console", "--until", condition, "--for", f"{seconds}s"],
                              env={"RS_ENDPOINTS": endpoints}, capture_output=True, text=True, timeout=seconds + 30)
        assert done.returncode == 0, done.stderr

    def wait_at_rest(self, seconds=20):
        """Until each living member has applied all that any of them has in its log."""
        known = max(self.commit_indices())  # a sample may be older than the last write
        self.until(f"cluster.Answering == {len(self.alive())} && cluster.Last >= {known} && "
                   "(node.Away || node.Applied == cluster.Last)", seconds)

    def wait_equal_files(self, seconds, what):
        """WAL-03. The cluster may write by itself between the reading of two members' files, and a member that finishes a
        snapshot renames and deletes files while they are listed."""
        self.wait_at_rest(seconds)
        digests = []
        def equal():
            try:
                digests[:] = self.wal_digests()
            except FileNotFoundError:
                return False
            return all(digest == digests[0] for digest in digests)
        try:
            wait_for(equal, 20, f"{what}: equal files")
        except AssertionError as timeout:
            raise AssertionError(f"{timeout}: {digests}") from None


def serve(*nodes):
    for node in nodes:
        wait_for(lambda n=node: node_serves(n), 30, f"{node.address} to serve")


def node_serves(node):
    try:
        return Client(node.address, node.api_port, timeout=2).request("GET", "/api/v3/info")[0] == 200
    except TRANSPORT:
        return False
