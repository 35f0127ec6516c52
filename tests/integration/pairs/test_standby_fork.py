"""Two nodes served, or were promoted: one line goes on, the other one is kept in a file (SYN-11, C-11)."""
import base64
import json
import re

import pytest

from cluster_tools import Cli, expect
from costly import basic
from harness import wait_for
from pair_links import LinkedPair
from pair_tools import LIMIT, Events, become, findings, metric, pair, wait_equal_logs, wait_whole
from standby_fork_tools import cut_and_heal, files_aside, fork, keys_aside
from timing import figure, sized

pytestmark = pytest.mark.heavy

STEPS = ("diverged", "diverged_file", "cut", "following")
LONGEST_TWO = 5  # seconds from the end of a cut until the older active is off, on a busy machine. The soak allows 2.


def note_of(node, name):
    """The note tells who wrote it."""
    status, _, data = node.client().request("GET", f"/api/v3/profiles/{name}?consistency=local")
    expect(status in (200, 404), f"{name} on {node.root.name}: {status} {data[:300]!r}")
    return json.loads(data)["Description"] if status == 200 else None


def chain_at(node, index):
    return node.client().call("GET", f"system/consensus/verify?index={index}")["Chain"]


def expect_equal_chains(one, other):
    index = min(node.client().call("GET", "system/consensus/verify")["SyncedIndex"] for node in (one, other))
    expect(chain_at(one, index) == chain_at(other, index) != "", f"C-11: the logs differ at index {index}")


def test_overtaken_active(place, holdfast):
    """C-11: it follows, its own writes are in the file, and --apply brings back those that nobody disputes."""
    cli, linked = Cli(holdfast, place.path / "home"), LinkedPair(place)
    first, second = linked.start()
    with Events(first) as older, Events(second) as newer:
        took = cut_and_heal(linked, first, second)
        newer.wait("promoted", second)
        older.wait("fenced", first)
        older.wait("diverged", first)
    figure("pair: older active node fenced after a partition heals", took, at_most=LONGEST_TWO)
    wait_equal_logs(first, second)
    wait_for(lambda: note_of(first, "disputed") == "newer", 20, "C-11: the newer epoch to count")
    expect(note_of(first, "lost") is None, "C-11: no entry of the older line is left")
    expect(list(first.root.glob("wal.diverged-*")), "the log was copied before it was cut")
    files = files_aside(first)
    wait_for(lambda: metric(first, "holdfast_standby_diverged_files"), 5, "the file to be counted", step=0.1)
    expect(len(files) == 1 == metric(first, "holdfast_standby_diverged_files"), f"one file of its own writes: {files}")
    expect("quarantined 1 file(s) of diverged writes" in findings(cli, first), "doctor tells of the file")
    results = {row["Key"]: row["Result"] for row in cli.ha(second, "diverged", str(files[0]), "--apply")}
    expect(results["lost"] == "written again" and "changed on the active" in results["disputed"], f"C-11: {results}")
    expect(note_of(second, "lost") == "older" and note_of(second, "disputed") == "newer", "C-11: what --apply did")


def reapplied(cli, older, newer):
    wait_whole(newer, older)
    (file,) = wait_for(lambda: files_aside(older), LIMIT, "a file of diverged writes")
    code, out, error = cli.run(newer, "ha", "diverged", str(file), "--apply")
    expect(code == 0, error)
    return {f"{row['Prefix']}/{row['Key']}": row["Result"].partition(":")[0] for row in json.loads(out)}, error


def test_diverged_keys(place, holdfast):
    def put(node, key, value):
        node.client().call("PUT", f"kv/{key}", value, {"Content-Type": "application/octet-stream"})

    def values():
        rows = second.client().call("GET", "kv?prefix=a/&decode=true")["Keys"]
        return {row["Key"]: (base64.b64decode(row["Value"]), row["Sealed"]) for row in rows}

    cli, linked = Cli(holdfast, place.path / "home"), LinkedPair(place)
    first, second = linked.start()
    for key in ("changed", "deleted", "disputed", "gone", "spared", "sealed?sealed=true"):
        put(first, f"a/{key}", b"shared")
    wait_equal_logs(first, second)
    linked.cut()
    become(second, "active", force=True)
    binary = bytes(range(256))
    for key in ("new", "changed", "disputed", "gone", "lock?ttl=1h", "released?ttl=1h"):
        put(first, f"a/{key}", binary)
    put(first, "a/empty", b"")
    put(first, "a/sealed", b"top secret")
    etag = first.client().request("GET", "/api/v3/kv/a/released")[1]["etag"]
    first.client().call("DELETE", "kv/a/released", None, {"If-Match": etag})
    first.client().call("POST", "kv", {"Changes": [{"Key": f"a/{key}", "Delete": True} for key in ("deleted", "spared")]})
    put(second, "a/disputed", b"newer")
    put(second, "a/spared", b"newer")
    second.client().call("DELETE", "kv/a/gone")
    linked.heal()
    results, _ = reapplied(cli, first, second)
    wanted = {**dict.fromkeys(("new", "changed", "empty", "sealed"), "written again"), "deleted": "deleted again",
              "disputed": "kept as it is", "spared": "kept as it is", "gone": "left out"}
    expect(results == {f"kv/a/{key}": result for key, result in wanted.items()}, results)
    wanted = {"a/new": (binary, False), "a/changed": (binary, False), "a/empty": (b"", False), "a/sealed": (b"top secret", True),
              "a/disputed": (b"newer", False), "a/spared": (b"newer", False)}
    expect(values() == wanted, values())
    expect(base64.b64encode(b"top secret")[:12].decode() not in files_aside(first)[0].read_text(), "the file has a sealed value")
    results, _ = reapplied(cli, first, second)
    expect("written again" not in results.values() and values() == wanted, f"the second run changed something: {results}")


def test_diverged_passwords_and_packs(place, holdfast):
    cli, linked = Cli(holdfast, place.path / "home"), LinkedPair(place)
    first, second = linked.start()
    first.client().call("POST", "users", {"Name": "operator"})
    wait_equal_logs(first, second)
    linked.cut()
    become(second, "active", force=True)
    pack = {"meta": {"Name": "site", "Version": "1.0.0"}, "sections": {"profiles": {"packed": {"Name": "packed"}}}}
    first.client().call("POST", "contents", pack)
    first.client().call("PUT", "users/operator/password", {"Password": "a word of the older line"})
    linked.heal()
    results, warning = reapplied(cli, first, second)
    expect([results.get(name) for name in ("passwords/operator", "contents/site", "profiles/packed")] == ["lost"] * 3, results)
    expect("3 change(s) cannot be reapplied" in warning, warning)
    expect("Hash" not in files_aside(first)[0].read_text().replace("PasswordHash", ""), "the file has a password's hash")
    second.client().call("POST", "contents", pack)


def test_password_of_the_older_line(place):
    """C-11: an account that only the overtaken active knew opens nothing there once its log is cut, though it was in use."""
    def status():
        return first.client(authorization=basic("passer", "a word of the older line")).request(
            "GET", "/api/v3/profiles?consistency=local")[0]
    linked = LinkedPair(place)
    first, second = linked.start()
    linked.cut()
    become(second, "active", force=True)
    client = first.client()
    client.call("POST", "users", {"Name": "passer"})
    client.call("PUT", "users/passer/password", {"Password": "a word of the older line"})
    expect(status() == 200, "the older active takes the password")
    linked.heal()
    wait_whole(second, first)
    expect(status() == 403, "a password that is in no log any more is taken")


def test_crash_points(place):
    """SYN-11: killed after any durable step, the node ends as a passive of the newer active, and its own writes are kept."""
    first, second = pair(place, extra=["--ha-sync-wait", "1s"])
    for step in STEPS:
        fork(first, second, step)
        marked = len(first.log_text())
        first.start(wait=False)
        done = re.compile(rf"standby_step step={step}\b")
        wait_for(lambda: done.search(first.log_text()[marked:]), LIMIT, f"the step {step}", step=sized(0.003, 0.001))
        first.kill()
        first.start(wait=False)
        wait_whole(second, first)
        expect_equal_chains(first, second)
        expect(note_of(first, f"lost-{step}") is None, f"killed after {step}: an entry of the older line is left")
        expect(f"lost-{step}" in keys_aside(first), f"killed after {step}: its own write is in no file")
        first, second = second, first  # the next fork goes the other way
