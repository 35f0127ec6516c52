"""What the suspension or the crash of one actor does to its work, and to the rest of the node."""
import concurrent.futures
import itertools
import threading

import pytest

from cluster_harness import Cluster
from cluster_tools import Cli, expect, own_id, post_enroll, quietly
from console_tools import Stream, life_of
from harness import wait_for
from pair_tools import become, names_on, options, pair, start_pair, wait_equal_logs, wait_whole
from recovery_tools import content, download, upload
from standby_streams_tools import LIVE, Consumer
from standby_vip import set_up
from vip_rig import Rig
from workload import Writers

pytestmark = pytest.mark.heavy


def control(node, verb, actor):
    node.client().call("POST", f"system/actors/{actor}/{verb}")


def test_requests_are_counted_and_refused(place, holdfast):
    node = place.node().start()
    client, cli = node.client(), Cli(holdfast, place.path / "home")
    for path in ("profiles", "profiles/global"):  # the second takes the fast path
        before = client.call("GET", "system/actors/api")["Messages"]
        for _ in range(200):
            client.call("GET", path)
        expect(node.client().call("GET", "system/actors/api")["Messages"] >= before + 200, f"requests for {path} are not counted")
    control(node, "suspend", "api")
    for path in ("/api/v3/profiles/global", "/health/ready", "/health/active"):
        status, _, body = client.request("GET", path)
        expect(status == 503 and b"actors resume api" in body, (path, status, body))
    for words in (["actors"], ["actors", "resume", "api"], ["profiles", "list"]):
        result = cli.run(node, *words)
        expect(result[0] == 0, (words, result))


def test_revocation_while_suspended(place):
    cluster = Cluster(place).form()
    admin = cluster.active().client()
    node = next(one for one in cluster.nodes if one.address != admin.address)
    admin.call("POST", "users", {"Name": "former", "Roles": ["superuser"]})
    token = "Bearer " + admin.call("GET", "users/former/token")["Token"]
    former = node.client(authorization=token)
    backup = wait_for(lambda: (stream := Consumer(node, authorization=token)).status == 101 and stream, 20, "a backup stream")
    backup.until(LIVE)
    console = Stream(node, authorization=token)
    former.call("POST", "system/actors/api/suspend")
    admin.call("DELETE", "users/former")
    wait_for(lambda: former.request("GET", "/api/v3/system/actors")[0] == 403, 10, "the revocation")
    expect(former.request("POST", "/api/v3/system/actors/api/resume")[0] == 403, "a deleted user resumed the actor")
    wait_for(lambda: backup.message() is None, 10, "the backup stream to end")
    wait_for(lambda: console.next() is None, 10, "the console stream to end")
    expect(life_of(node, "api")[0] == "suspended", "the token worked until the suspension expired")


def test_exit_cancels_requests(place):
    node = place.node().start()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        control(node, "suspend", "rotation")
        pending = pool.submit(node.client().request, "POST", "/api/v3/system/consensus/rotate", {})
        wait_for(lambda: node.client().call("GET", "system/actors/rotation")["Mailbox"] >= 2, 10, "the request to wait")
        control(node, "kill", "api")
        expect(pending.result()[0] == 504, pending.result())
    expect(node.terminate() == 0 and "unfinished" not in node.log_text(), node.log_tail())


def test_exit_during_an_upload(place):
    node = place.node().start()
    piece, binary = b"x" * 1_000_000, {"Content-Type": "application/octet-stream"}

    def body(stop):
        while not stop.wait(0.05):
            yield piece

    for actor in ("transfer", "api"):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            stop = threading.Event()
            pending = pool.submit(quietly, lambda end=stop: node.client().call("POST", "files/endless", body(end), binary))
            try:
                wait_for(lambda: any(node.root.glob("tftpboot/.holdfast/in/*")), 10, "the upload to begin")
                control(node, "suspend", actor)
                control(node, "kill", actor)
                wait_for(pending.done, 20, "the upload to fail")
            finally:
                stop.set()
        wait_for(lambda: not any(node.root.glob("tftpboot/.holdfast/in/*")), 10, "the partial upload to be deleted")
        wait_for(lambda: quietly(lambda: node.client().call("POST", "files/whole", piece, binary)), 10, "the next upload")
    expect(node.client().call("GET", "files") == ["whole"], "a partial upload got a name")
    expect(node.terminate() == 0 and "unfinished" not in node.log_text(), node.log_tail())


def test_crash_during_a_join(place):
    cluster = Cluster(place, 2).start()
    first, node = cluster.nodes
    cluster.found(first)
    cluster.put(node, "own", "kept")
    body = cluster.join_body(node)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        control(node, "suspend", "node")  # the join stops where it asks for the restart of the log
        pool.submit(post_enroll, node, body)
        wait_for((node.root / "raft/join.json").exists, 10, "the join to begin")
        pool.submit(control, node, "kill", "cluster")
        wait_for(lambda: "restart_for_join" in node.log_text(), 10, "the join to wait for the supervisor")
        quietly(lambda: control(node, "resume", "node"))
        expect(node.wait_end(20) == 76 and "identity_change_interrupted" in node.log_text(), node.log_tail())
    node.start(wait=False)
    wait_for(lambda: quietly(lambda: cluster.local(node, "own") == "kept"), 20, "the join to be undone")
    wait_for(lambda: quietly(lambda: cluster.enroll(node)), 20, "the next join")


def test_pair_under_load(place):
    """`standby` has no work in the consensus cluster of tests/chaos/every_actor.py."""
    nodes = active, other = pair(place)
    with Writers([active], 2, pause=0.05) as writers:
        for actor, node in itertools.product(("standby", "transfer", "cluster", "api"), nodes):
            for verb, restarts in (("resume", 0), ("kill", 1)):
                control(node, "suspend", actor)
                wait_for(lambda n=node, a=actor: n.client().call("GET", f"system/actors/{a}")["Mailbox"], 10, f"{actor} to hold work")
                control(node, verb, actor)
                wait_for(lambda n=node, a=actor, r=restarts: quietly(lambda: life_of(n, a) == ("running", r)), 10, f"{actor} to run")
                writers.wait_more(3)
                wait_whole(active, other)
    upload(active, "files/after", content("after"))
    wait_equal_logs(active, other)
    for node in nodes:
        expect(set(writers.written) <= names_on(node), "an acknowledged write is lost")
        expect(download(node, "files/after?consistency=local") == content("after"), "the file is not on both nodes")
        expect("task_failed" not in node.log_text(), node.log_path)
    for node in nodes:
        expect(node.terminate() == 0 and "unfinished" not in node.log_text(), node.log_tail())


def test_control_of_the_other_node(place):
    """Both nodes have the same host name here."""
    first = place.node("first", extra=options(extra=("--drp-id", "server-1")))
    active, other = start_pair(first, place.node("second", extra=options(first, ("--drp-id", "server-2"))))
    path = "system/actors/rotation/kill?why=a+drill&member=server-2"
    wait_for(lambda: active.client().request("POST", "/api/v3/" + path.replace("kill", "resume"))[0] == 200, 5, "a route to the peer")
    done = active.client().call("POST", path)
    expect(done["Member"] == own_id(other), done)


@pytest.mark.root
def test_address_without_cluster(place):
    with Rig(2) as rig:
        active, other = set_up(rig, place)
        counters = active.client().call("GET", "system/vip")["Counters"]
        control(active, "kill", "cluster")
        wait_for(lambda: life_of(active, "cluster") == ("running", 1), 10, "the restart")
        wait_whole(active, other)
        expect(active.client().call("GET", "system/vip")["Counters"]["Released"] == counters["Released"], "the restart moved the address")
        control(active, "suspend", "cluster")
        become(active, "passive")
        wait_for(lambda: not rig.holders(), 10, "the demoted node to release the address")
        expect(life_of(active, "cluster")[0] == "suspended", "the address stayed until the suspension expired")
        control(active, "resume", "cluster")
        become(active, "active")
        wait_for(lambda: rig.holders() == [active.k], 10, "the address to return")
