"""The commands and routes of a cluster and of a pair. Both are behind a load balancer, so no address of the host changes."""
import concurrent.futures
import json

import pair_tools
from cluster_harness import serve
from cluster_tools import quietly, wait_member
from harness import PASSWORD, USER, wait_for
from upgrade_tools import RESTART

from .recorder import CONSENSUS_PORT

PEERS = "system/consensus/peers"


def wait_status(site, *texts):
    """The status and the findings follow from samples, which lag behind."""
    def has_all():
        status = site.execute("status", None)[1].decode()
        return all(text in status for text in texts)

    wait_for(has_all, 30, f"a status with {texts}", step=0.2)


def settle(site, count):
    """Until `count` members vote and agree, so that what they report does not depend on the moment."""
    def is_settled():
        peers = site.api("GET", PEERS)
        applied = {peer["LastArtifactCommitHandled"] for peer in peers}
        return len(peers) == count and len(applied) == 1 and (count < 3 or site.api("POST", "system/consensus/failOverSafe"))

    wait_for(lambda: quietly(is_settled), 30, f"{count} members to agree", step=0.1)
    wait_status(site, f"{count}/{count} up", "default-password")


def start_nodes(site):
    nodes = [site.add_node("--supervised").start(wait=False) for _ in range(3)]
    serve(*nodes)
    site.name_nodes()
    return nodes


def form(site, ha):
    first, second, third = start_nodes(site)
    site.run(f"{ha} init --load-balancer $net.200 --name testers")
    serve(first)
    site.run(f"{ha} join-token", f"{ha} introduction introduction.json")
    site.values["token"] = site.prepare("ha join-token").strip()
    site.run(f"{ha} join-token --list")
    site.target = second
    site.run(f"{ha} join $token --skip-check clock --skip-check disk")
    site.target = first
    wait_member(None, second)
    site.run(f"{ha} enroll $url3 {USER} {PASSWORD} ConsensusAddr $net.3:{CONSENSUS_PORT}")
    wait_member(None, third)
    settle(site, 3)


def inspect_members(site, ha):
    site.run(*(f"{ha} {words}" for words in ("id", "leader", "active", "peers", "state", "dump", "failOverSafe 5s", "verify", "doctor",
                                             "roots", "showHa $root1/ha-state.json", "upgrade --check", "upgrade", "upgrade --finish")))


def inspect_cluster(site):
    site.run("status", "doctor", "vip status", "journal", "journal --json", "console --once", "console cluster --json --once",
             "trace probe", "trace slow", "files status", "system certs export", "system upgrade status", "system upgrade start",
             "actors", "actors why", "actors inspect api")
    if site.has("actors trace"):
        site.watch("actors trace consensus")
    site.prepare(f"users password {USER} another-password")  # the default one is a finding
    wait_for(lambda: site.execute("status -P another-password", None)[0] == 0, 30, "a healthy cluster", step=0.3)
    site.run("status -P another-password")
    site.prepare(f"users password {USER} {PASSWORD} -P another-password")


def restart(site, ha, node):
    """The test is the service manager."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        restarted = pool.submit(lambda: node.wait_end(30) == RESTART and node.start(wait=False))
        site.run(f"{ha} restart server-3")
        assert restarted.result(), node.log_tail()
    settle(site, 3)


def change_settings(site, ha):
    with site.storing("system/consensus/priorities"):
        site.run(f"{ha} priority server-2 200", f"{ha} priority", f"{ha} failback off", f"{ha} failback")
    with site.storing("system/consensus/state"):
        site.run(f"{ha} address $net.201")
    settle(site, 3)
    site.run(f"{ha} rotate", f"{ha} drain server-3 --for 0")
    restart(site, ha, site.nodes[2])
    site.target = site.nodes[2]
    site.run(f"{ha} renumber $net.3=$net.4")
    site.target = site.nodes[0]
    settle(site, 3)


def take_apart(site, ha):
    first, second, third = site.nodes
    with site.storing("system/consensus/active"):
        site.run(f"{ha} transfer server-2")
    site.target = second
    settle(site, 3)
    first.terminate()
    site.run(f"{ha} remove $id1", f"{ha} leave server-3")
    settle(site, 1)
    site.run(f"{ha} dissolve")
    for node in (second, third):
        node.kill()
    (first.root / "ha-state.json").write_text("corrupt")
    site.run(f"{ha} repair-state --base-root $root1")
    site.run(f"{ha} recover --base-root $root1", typed="testers\n")
    site.run(f"{ha} reset --yes --base-root $root1")


def cluster(site):
    form(site, "ha")
    inspect_members(site, "ha")
    inspect_cluster(site)
    change_settings(site, "ha")
    take_apart(site, "ha")


def cluster_by_long_names(site):
    form(site, "system ha")
    inspect_members(site, "system ha")
    change_settings(site, "system ha")
    take_apart(site, "system ha")


def cluster_routes(site):
    first, *others = start_nodes(site)
    site.prepare("ha init --load-balancer $net.200 --name testers")
    serve(first)
    for number, node in enumerate(others, 2):
        site.prepare(f"ha enroll $url{number} {USER} {PASSWORD} ConsensusAddr $net.{number}:{CONSENSUS_PORT}")
        wait_member(None, node)
    settle(site, 3)
    site.get(*(f"system/consensus/{path}" for path in ("id", "leader", "active", "peers", "state", "fullstate", "health", "verify", "roots",
                                                       "files", "introduction", "joinTokens", "priorities")))
    site.get("system/consensus/events", "system/consensus/files/absent", "system/consensus/files/in/absent")
    site.get("system/vip", "system/actors", "system/actors/api", "/metrics", "/health/ready", "/health/active")
    if "/api/v3/system/actors/inspection" in site.interface.routes:
        site.get("system/actors/inspection")
    site.target = others[0]
    site.get("/health/ready", "/health/active")
    for route in site.interface.etcd_routes:
        site.get_etcd(route)


def start_pair(site):
    def options(first=None):
        return [word.replace("192.0.2.9", f"{site.net}.200").rstrip("/") for word in pair_tools.options(first)]

    first = site.add_node(*options())
    nodes = pair_tools.start_pair(first, site.add_node(*options(first)))
    wait_for(lambda: pair_tools.shown(nodes[1]).get("Epoch") == 1, 30, "the standby to apply the first epoch")
    site.name_nodes()
    return nodes


def pair(site):
    """After a switchover there and back, the first node makes a write that the second one misses, and the second one takes over."""
    first, second = start_pair(site)
    wait_status(site, "2/2 up", "default-password")
    site.run("system standby", "status", "ha failOverSafe 5s", "system passive")
    site.target = second
    site.run("system active")
    pair_tools.wait_whole(second, first)
    first.terminate()
    site.api("POST", "profiles", {"Name": "missed"})
    second.kill()
    pair_tools.wait_role(first.start(wait=False), "passive")
    pair_tools.become(first, "active", force=True)
    second.start(wait=False)
    pair_tools.wait_whole(first, second)
    site.target = first
    site.values["diverged"] = json.loads(site.prepare("ha diverged --base-root $root2"))[0]["File"]
    site.names[site.values["diverged"].rpartition("/")[2]] = "<file of diverged writes>"
    with site.storing("profiles/missed"):
        for ha in ("ha", "system ha"):
            site.run(f"{ha} diverged --base-root $root2", f"{ha} diverged $diverged", f"{ha} diverged $diverged --apply")


def pair_routes(site):
    for node in start_pair(site):
        site.target = node
        site.get("system/standby", "/health/ready", "/health/active")
