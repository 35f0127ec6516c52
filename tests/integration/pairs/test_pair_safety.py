"""A pair keeps its keys, its diverged writes and a single active node, whatever was edited, cloned or misconfigured.

Covers C-03, SYN-11, STA-07, HST-10 and TRB-06.
"""
import json
import shutil

import pytest

from catch_up_tools import generation
from cluster_harness import Cluster
from cluster_tools import expect, own_id, peer_ids, peers, quietly, url_of, wait_member
from harness import PASSWORD, USER, wait_for
from pair_tools import (LIMIT, TOKEN, become, by_commands, has, names_on, options, pair, shown, switch, wait_role, wait_whole,
                        written)
from recovery_tools import Operator, content, create_profiles, download, has_secret, is_active, upload, wait_active
from steady import STEADY_ACTIVE

pytestmark = pytest.mark.heavy


def test_state_edits(place, holdfast):
    operator = Operator(place, holdfast)
    first, second = pair(place)
    operator.set_secret(first, "kept")
    by_commands(first, second)
    wait_whole(second, first)

    def in_place(text, passive):  # the result equals the file's previous version
        return text.replace(f'"Passive":{json.dumps(not passive)}', f'"Passive":{json.dumps(passive)}')

    for active, standby, edit in ((first, second, in_place), (second, first, lambda _, passive: json.dumps({"Passive": passive}))):
        for node in (active, standby):
            wait_for(lambda n=node, a=active: n.state_file()["Passive"] == (n is a), LIMIT, "the file to show the role")
            node.terminate()
            file = node.root / "ha-state.json"
            file.write_text(edit(file.read_text(), node is standby))
        wait_active(active.start(wait=False))
        wait_whole(active, standby.start(wait=False))
        expect(has_secret(active, "kept"), "an edit of the role destroyed the keys")

    first.terminate()
    file, state, copy = first.root / "ha-state.json", first.state_file(), (first.root / "raft/ha-state.copy").read_bytes()
    for text in ('{"Passive":False}', '{"Passive":"false"}', "", "{}", json.dumps({**state, "Roots": []}), None):
        file.unlink() if text is None else file.write_text(text)
        expect(first.start(wait=False).wait_end(20) == 71, f"the node started with {text!r}")
        expect((first.root / "raft/ha-state.copy").read_bytes() == copy, f"{text!r} changed the copy")
    operator.ok(None, "ha", "repair-state", "--base-root", first.root)
    wait_whole(second, first.start(wait=False))


def founder_options(first, token=TOKEN):
    return [token if word == TOKEN else word for word in options(first) if word != "--ha-passive"]


def test_chapter_setup(place):
    """Section 12.9: both nodes run standalone first, and both get RS_HA_PASSIVE=false and the first one's API token."""
    first, second = place.node("first").start(), place.node("second").start()
    token = first.client().call("GET", f"users/{USER}/token?ttl=3y")["Token"]
    upload(second, "files/own", content(1))
    expect(written(first, "kept"), "a write")
    for node in (first, second):
        node.terminate()
        node.extra = founder_options(first, token)
        node.start()
    wait_whole(first, second)
    expect(has(second, "kept"), "the second node founded its own pair")
    expect([path.read_bytes() for path in second.root.glob("backup/*/tree/files/own")] == [content(1)], "its own file was not kept")


def test_second_founder(place, pair):
    first, second = pair
    expect(written(first, "kept"), "a write")
    fresh = place.node("fresh", extra=founder_options(first)).start(wait=False)
    wait_whole(first, fresh)
    fresh.kill()
    used = place.node("used").start()
    expect(written(used, "own"), "a write")
    used.terminate()
    used.extra = founder_options(first)
    expect(used.start(wait=False).wait_end(20) != 0 and "RS_HA_PASSIVE=true" in used.log_tail(), "a node with data must refuse")

    first.kill()  # now a founder finds nobody, and must stop once the pair is back
    wait_active(used.start(wait=False))
    first.start(wait=False)
    wait_for(lambda: "split brain" in shown(used).get("Trouble", ""), LIMIT, "the second founder to stop")
    expect(not is_active(used) and not written(used, "late"), "two nodes are active")
    used.terminate()
    used.extra = options(first)
    wait_whole(first, used.start(wait=False))
    expect(has(used, "kept") and list(used.root.glob("backup/*/wal/log.0")), "the corrected flag makes it a standby")
    used.kill()

    first.kill()  # a new disk with the old settings
    shutil.rmtree(first.root)
    wait_active(first.start(wait=False))
    become(second, "active", force=True)
    wait_for(lambda: not is_active(first), LIMIT, "the empty node to stop")
    expect(has(wait_active(second), "kept"), "the node with the data stopped")


def test_clones(place):
    first = place.node("first").start()
    expect(written(first, "kept"), "a write")
    first.terminate()
    second, third, moved = (place.node(name, extra=options(first)) for name in ("second", "third", "moved"))
    shutil.copytree(first.root, second.root)
    first.extra = options()
    wait_whole(first.start(), second.start(wait=False))
    expect(own_id(first) != own_id(second), "a standby has the id of its active node")

    first.terminate()
    shutil.copytree(first.root, third.root)
    wait_whole(wait_active(first.start()), third.start(wait=False))
    expect(own_id(third) != own_id(first), "the clone of an active node kept its id")

    for node in (second, third, first):
        node.terminate()
    shutil.copytree(first.root, moved.root)
    for node in (second, third, moved):
        node.start(wait=False)
    wait_whole(wait_active(moved), second)
    first.start(wait=False)
    wait_for(lambda: (state := shown(first)) and (state["Role"] != "active" or "same ConsensusID" in state["Trouble"]), LIMIT,
             "the original to stop")
    expect(not is_active(first), "a node and its clone are both active")
    expect(is_active(moved), "the node that was serving has stopped")


def test_clone_enrolls(place, holdfast):
    cluster = Cluster(place, count=2, extra=STEADY_ACTIVE)
    first, clone = cluster.nodes
    first.start().terminate()
    shutil.copytree(first.root, clone.root)
    cluster.start().found(first)
    Operator(place, holdfast).ok(first, "ha", "enroll", url_of(clone), USER, PASSWORD, "ConsensusAddr", cluster.consensus_addr(clone))
    clone.terminate()
    wait_member(cluster, clone.start())
    expect(peer_ids(first) == sorted({own_id(first), own_id(clone)}), "the clone has no id of its own")


def test_status_and_stale_promotion(place, holdfast):
    operator = Operator(place, holdfast)
    first, second = pair(place)
    wanted = {(own_id(first), False, False), (own_id(second), True, False)}
    for node in (first, second):
        wait_for(lambda n=node: {(one["ConsensusID"], one["Passive"], one["Offline"]) for one in peers(n)} == wanted, 5, "both peers")
        wait_for(lambda n=node: n.client().call("POST", "system/consensus/failOverSafe?waitFor=1s"), 5, "failOverSafe")
        wait_for(lambda n=node: "2/2 up" in operator.run(n, "status")[1], 5, "status to show both nodes")
        expect(node.state_file()["ActiveUri"] == f"https://192.0.2.9:{node.api_port}", "ActiveUri")
    become(first, "passive")
    wait_for(lambda: "i/o timeout" in second.log_text(), 5, "the line of section 12.7.1")
    first.terminate()
    become(second, "active")
    expect(not second.client().call("POST", "system/consensus/failOverSafe"), "failOverSafe without a standby")
    second.terminate()
    wait_role(first.start(wait=False), "yielded")
    status, answer = switch(first, "active")
    expect(status == 409 and "--force" in answer["Messages"][0], f"a stale node was promoted: {answer}")
    expect("may be lost" in become(first, "active", force=True)["Warnings"][0], "the risk is not reported")


def apply_diverged(operator, node, active):
    results = {}
    for row in json.loads(operator.ok(None, "ha", "diverged", "--base-root", node.root)):
        results |= {one["Key"]: one["Result"] for one in json.loads(operator.ok(active, "ha", "diverged", row["File"], "--apply"))}
    return results


def test_diverged_uploads(place, holdfast):
    operator = Operator(place, holdfast)
    first, second = pair(place, extra=["--log-limit", "64KiB"])
    upload(first, "files/replaced", content(0))
    wait_whole(first, second)
    second.kill()
    files = {"isos/compacted.iso": content(1), "files/a/small": b"small", "files/empty": b"", "files/replaced": content(2)}
    upload(first, "isos/compacted.iso", content(1))
    operator.set_secret(first, "compacted")
    client, cuts = first.client(), generation(first)
    client.call("POST", "profiles", {"Name": "filler"})
    wait_for(lambda: client.call("PUT", "profiles/filler", {"Description": content(None, 20_000).hex()}) and generation(first) >= cuts + 3,
             LIMIT, "three compactions")
    for path in (*list(files)[1:], "files/disputed"):
        upload(first, path, files.get(path, b"older"))
    first.kill()
    wait_role(second.start(wait=False), "passive")
    become(second, "active", force=True)
    upload(second, "files/disputed", b"newer")
    wait_whole(second, first.start(wait=False))
    first.kill()
    shutil.rmtree(first.root / "tftpboot")  # as the sweep would
    results = apply_diverged(operator, first, second)
    for path, data in {**files, "files/disputed": b"newer"}.items():
        expect(download(second, path) == data, f"{path} after --apply: {results}")
    expect(has_secret(second, "compacted"), f"a diverged secure param is lost: {results}")


def test_rolled_back_active(place, holdfast, pair):
    """The active node restarts from an old disk image and writes past the end of its stopped standby's log."""
    first, second = pair
    first.terminate()
    image = shutil.copytree(first.root, place.path / "image")
    wait_whole(wait_active(first.start(wait=False)), second)
    names = create_profiles(first, "forgotten", 2)
    wait_for(lambda: names <= names_on(second), LIMIT, "the standby to have them")
    second.kill()
    first.kill()
    shutil.rmtree(first.root)
    image.rename(first.root)
    names |= create_profiles(wait_active(first.start(wait=False)), "later", 30)
    wait_whole(first, second.start(wait=False))
    apply_diverged(Operator(place, holdfast), second, first)
    expect(names <= names_on(first), "the standby's last copy was overwritten")


def test_dissolve(place, holdfast):
    operator = Operator(place, holdfast)
    first = place.node("first", extra=options(extra=["--drp-id", "first", *STEADY_ACTIVE])).start()
    second = place.node("second", extra=options(first, ["--drp-id", "second", *STEADY_ACTIVE])).start(wait=False)
    wait_whole(first, second)
    operator.backup(first)
    for node in (first, second):
        operator.ok(first, "ha", "enroll", url_of(node), USER, PASSWORD, "ConsensusAddr", f"{node.address}:{node.consensus_port}")
    wait_member(None, second)
    operator.ok(first, "ha", "leave")
    first.kill()
    wait_for(lambda: quietly(lambda: operator.ok(second, "ha", "dissolve")), LIMIT, "the dissolve", step=0.5)
    operator.backup(second)
    second.terminate()
    second.extra = options()
    names = create_profiles(wait_active(second.start(wait=False)), "new", 1)
    wait_whole(second, place.node("third", extra=options(second)).start(wait=False))
    operator.backup(second)
    with operator.restored() as node:
        expect(names <= names_on(node), "the folder did not continue")
