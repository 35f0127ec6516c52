"""Suspends, resumes and crashes every actor of one member while clients write through all three.

    every_actor.py DAEMON active|passive... [ACTOR...]

No acknowledged object or file may be lost, a deleted user's token must not work, the console must show each step, and
the member must recover or hand over. Afterwards, it must serve the current boot files and etcd keys.
"""
import collections
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
from boot_tools import Server, key_of, port_option  # noqa: E402
from cluster_harness import STEADY, TRANSPORT, Cluster  # noqa: E402
from cluster_tools import expect, own_id, quietly, term_of  # noqa: E402
from console_tools import Stream  # noqa: E402
from gateway_client import GatewayClient, token_from  # noqa: E402
from harness import Workplace, free_port, wait_for  # noqa: E402
from recovery_tools import content, download, upload  # noqa: E402
from workload import Writers  # noqa: E402

# What a suspension does to the active member. SERVES promises nothing once the supervisor finds the actor stuck.
SERVES, HANDS_OVER = "serves", "hands over"
# `restarts`: the actors that a crash restarts. `keeps_term`: the crash causes no election.
Row = collections.namedtuple("Row", "suspended restarts keeps_term")
LOG = {"consensus", "replay", "log_writer"}
ACTORS = {
    "cluster": Row(SERVES, {"cluster"}, True),
    "transfer": Row(SERVES, {"transfer"}, True),
    "standby": Row(SERVES, {"standby"}, True),
    "rotation": Row(SERVES, {"rotation"}, True),
    "health": Row(SERVES, {"health"}, True),
    "checkup": Row(SERVES, {"checkup"}, True),
    "boot": Row(SERVES, {"boot"}, True),
    "etcd": Row(SERVES, {"etcd"}, True),  # with more threads it has children, etcd:2 and so on
    "vip": Row(SERVES, {"vip"}, False),
    "links": Row(SERVES, {"links"}, False),  # its children, peer:NAME, restart with it
    "node": Row(SERVES, set(), False),  # the supervisor crashes only with the process
    "api": Row(HANDS_OVER, {"api"}, False),
    "consensus": Row(HANDS_OVER, LOG, False),
    "replay": Row(HANDS_OVER, LOG, False),
    "log_writer": Row(HANDS_OVER, LOG, False),
}


def eventually(action, what):
    return wait_for(lambda: quietly(action), 20, what)


def actor_rows(node):
    rows = eventually(lambda: node.client().call("GET", "system/actors"), "the list of actors")
    return {row["Name"]: row for row in rows if not row["Name"].startswith(("peer:", "etcd:"))}


def status_of(client, *request):
    try:
        return client.request(*request)[0]
    except TRANSPORT:
        return None


def expect_on_console(viewer, node, actor, condition):
    with Stream(viewer) as stream:
        stream.do(Do="watch", Kinds=["actor"], EveryMs=250)
        stream.until(lambda: any(map(condition, stream.of_kind("actor", Node=own_id(node), Actor=actor))), f"{actor} on the console")


class Credential:
    """A user whose token every member has cached, on connections that have reached the fast path."""

    def __init__(self, cluster, name):
        self.name, admin = name, cluster.active().client()
        eventually(lambda: status_of(admin, "POST", "/api/v3/users", {"Name": name, "Roles": ["superuser"]}) in (201, 409), "a user")
        token = eventually(lambda: admin.call("GET", f"users/{name}/token")["Token"], "a token")
        self.clients = [node.client(authorization="Bearer " + token, timeout=1) for node in cluster.nodes]
        for client in self.clients * 8:
            eventually(lambda one=client: one.call("GET", "profiles/global"), "the token to work")

    def revoke(self, node):
        eventually(lambda: status_of(node.client(timeout=2), "DELETE", f"/api/v3/users/{self.name}") in (200, 404), "the deletion")

    def attempts(self):
        requests = [("GET", "/api/v3/profiles/global"), ("POST", "/api/v3/profiles", {"Name": "revoked"})]
        statuses = {status_of(client, *request) for client in self.clients for request in requests}
        expect(statuses <= {None, 403, 503, 504}, f"the token of the deleted user {self.name} got {statuses}")
        return statuses


def suspend(cluster, node, other, actor, writers):
    credential = Credential(cluster, f"{actor}-{len(writers.written)}")
    was_active, control = cluster.active() is node, node.client()
    control.call("POST", f"system/actors/{actor}/suspend")
    if actor == "health":  # it takes the console's samples
        expect(actor_rows(node)[actor]["State"] == "suspended", "health is not suspended")
    else:
        expect_on_console(other, node, actor, lambda line: line["State"] == "suspended")
    if was_active and ACTORS[actor].suspended == HANDS_OVER:
        wait_for(lambda: cluster.active(without=[node]) is not node, 30, f"a failover while {actor} is suspended")
    if actor == "boot":
        Server(node).refuses("holdfast.ipxe", 503)
    writers.wait_more(3)
    credential.revoke(other)
    credential.attempts()
    expect(actor == "node" or actor_rows(node)[actor]["State"] == "suspended", f"the suspension of {actor} expired first")
    node.client().call("POST", f"system/actors/{actor}/resume")
    wait_for(lambda: credential.attempts() == {403}, 20, "every member to refuse the token")
    return credential


def crash(node, other, actor):
    if not ACTORS[actor].restarts:
        node.kill()
        node.start()
        return
    before = actor_rows(node)
    node.client().call("POST", f"system/actors/{actor}/kill")
    expect_on_console(other, node, actor, lambda line: line["Restarts"] > before[actor]["Restarts"] and line["LastError"])
    wait_for(lambda: all(row["State"] == "running" for row in actor_rows(node).values()), 20, f"{actor} to run again")
    restarted = {name for name, row in actor_rows(node).items() if row["Restarts"] > before[name]["Restarts"]}
    expect(restarted == ACTORS[actor].restarts, f"a crash of {actor} restarted {restarted}")


def expect_boot_file(node, machine, name):
    """Renames the machine, which moves its boot file."""
    server = Server(node)
    eventually(lambda: server.change(key_of(machine), Name=name), "the machine to be renamed")
    status = wait_for(lambda: (got := status_of(server.client(), "GET", "/by-name/" + name)) not in (None, 503) and got, 20, "a boot file")
    expect(status == 200, f"the boot file of {name} got {status}")


def expect_etcd_keys(node, token, keys):
    """Puts the last key through the member, and reads all of them there."""
    client = GatewayClient(node.address, int(node.extra[node.extra.index("--etcd-port") + 1]), timeout=5, authorization=token)
    eventually(lambda: client.put(keys[-1])[0] == 200, "an etcd put through the member")
    found = eventually(lambda: (got := client.kv("range", key="/", range_end="0"))[0] == 200 and got[1], "an etcd read at the member")
    expect(int(found.get("count", 0)) == len(keys), f"{keys} were acknowledged, but the member has {found}")


def choose(cluster, role):
    """The member in that role, and a passive one to watch from."""
    active = cluster.active()
    first, second = (node for node in cluster.nodes if node is not active)
    return active if role == "active" else first, second


def run(cluster, role, actors):
    expect(actor_rows(cluster.nodes[0]).keys() == ACTORS.keys(), "an actor is missing from the table")
    files = {f"files/{actor}": content(actor) for actor in actors}
    server = Server(cluster.active())
    machine = server.machine(server.bootenv({"by-name/{{.Machine.Name}}": "rendered"}))
    token, keys = token_from(server.api), []
    with Writers(cluster.nodes, 1, pause=0.1, pinned=True) as writers:
        for actor, (path, data) in zip(actors, files.items(), strict=True):
            began, term = time.monotonic(), term_of(cluster.active())
            credential = suspend(cluster, *choose(cluster, role), actor, writers)
            node, other = choose(cluster, role)
            crash(node, other, actor)
            credential.attempts()
            eventually(lambda n=node, p=path, d=data: upload(n, p, d) or True, "an upload through the member")
            expect_boot_file(node, machine, "after-" + actor.replace("_", "-"))
            keys.append("/" + actor)
            expect_etcd_keys(node, token, keys)
            writers.wait_more(3)
            expect(not ACTORS[actor].keeps_term or term_of(node) == term, f"{actor} caused an election")
            print(f"{actor} of the {role} member: {time.monotonic() - began:.1f} s", flush=True)
    cluster.wait_at_rest()
    for node in cluster.nodes:
        writers.expect_stored(node)
        expect(cluster.local(node, "revoked") is None, "a write with a revoked token was held and then applied")
        expect(all(download(node, path) == data for path, data in files.items()), "an acknowledged file is lost")
        expect("task_failed" not in node.log_text() and "machine_rolled_back" not in node.log_text(), node.log_path)
    expect([node.terminate() for node in cluster.nodes] == [0, 0, 0], "a member did not stop cleanly")


def main():
    daemon, *words = sys.argv[1:]
    roles = [word for word in words if word not in ACTORS]
    expect(roles and set(roles) <= {"active", "passive"}, __doc__)
    for role in roles:
        with Workplace(daemon) as place:
            cluster = Cluster(place, 3, extra=[*STEADY, *port_option(), "--etcd-port", str(free_port())]).form()
            run(cluster, role, [word for word in words if word in ACTORS] or list(ACTORS))


if __name__ == "__main__":
    main()
