"""Writes the stored data sets of one release with that release's own programs. Not a test: run it once for each release.

usage: generate.py FOLDER RELEASE CLOCK_SHIFT.SO

FOLDER is where build.sh left the programs. They run in new namespaces, so that the sets hold no name, address or path of the host.
"""
import base64
import json
import os
import pathlib
import socket
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))

import _paths  # noqa: E402, F401
from catch_up_tools import generation
from cluster_harness import Cluster
from cluster_tools import expect, own_id, wait_member
from etcd_gate import serve_etcd
from harness import USER, wait_for
from pair_tools import start_pair, wait_equal_logs
from steady import STEADY_ACTIVE
from stored_etcd import read_etcd, write_etcd
from stored_format_5 import read_api_ca, write_grant, write_pack, write_salts
from stored_format_6 import write_orders
from stored_set import CONSENSUS_PORT, NETWORKS, VIRTUAL_IPS, StoredSet, add_interfaces, read

BINARY = {"Content-Type": "application/octet-stream"}
TEXT = 'Grüße, 世界 "quoted"\n'
LARGE = "unchanged part of a large object " * 100


def objects(name, number, release):
    """One object of each kind, in the order of their references."""
    net = f"10.{number}.0"
    kinds = {
        "params": {"Name": name, "Schema": {"type": "integer", "default": 7}},
        "profiles": {"Name": name, "Description": TEXT, "Params": {name: 2**53 + 1, "nested": {"list": [0.25, None, True]}}},
        "templates": {"ID": name, "Contents": "#!/bin/sh\necho hello\n"},
        "tasks": {"Name": name, "Templates": [{"Name": "run", "ID": name}]},
        "bootenvs": {"Name": name, "OS": {"Name": "debian-12"}},
        "stages": {"Name": name, "Tasks": [name]},
        "workflows": {"Name": name, "Stages": [name]},
        "contexts": {"Name": name, "Engine": "docker", "Image": "debian"},
        "pools": {"Id": name},
        "machines": {"Name": name, "Profiles": [name], "Tasks": [name], "Meta": {"rack": "7"}},
        "subnets": {"Name": name, "Subnet": f"{net}.0/24", "ActiveStart": f"{net}.10", "ActiveEnd": f"{net}.99"},
        "reservations": {"Addr": f"{net}.200", "Token": f"02:00:00:00:00:0{number}", "Strategy": "MAC"},
        "leases": {"Addr": f"{net}.20", "Token": f"02:00:00:00:01:0{number}", "Strategy": "MAC"},
        "plugins": {"Name": name, "Provider": "none"},
        "roles": {"Name": name, "Claims": [{"scope": "profiles", "action": "get,list", "specific": "*"}]},
        "users": {"Name": name, "Roles": [name]},
        "tenants": {"Name": name, "Members": {"profiles": [name]}},
        **{kind: {"Id": name} for kind in ("endpoints", "version_sets", "catalog_items")},
    }
    if release != "0.1.0":
        kinds |= {kind: {"Name": name} for kind in ("alerts", "blueprints", "pipelines", "triggers", "zones")}
        kinds |= {"filters": {"Id": name}, "work_orders": {"Blueprint": name}}
    return kinds


def populate(place, client, name, number):
    """Returns the paths that show what it wrote."""
    made = {kind: client.call("POST", kind, body) for kind, body in objects(name, number, place.release).items()}
    client.call("PUT", f"users/{name}/password", {"Password": f"password-{name}"})
    client.call("POST", "prefs", {"knownTokenTimeout": str(4000 + number)})
    pack = {"profiles": {f"packed-{name}": {"Name": f"packed-{name}"}}}
    client.call("POST", "contents", {"meta": {"Name": name, "Version": "1.0.0"}, "sections": pack})
    job = "jobs/" + client.call("POST", "jobs", {"Machine": made["machines"]["Uuid"]})["Uuid"]
    for state in ("running", "finished") if name == "snapshot" else ("running",):
        client.call("PUT", f"{job}/log", f"{state} {TEXT}".encode() * 200, BINARY)
        client.call("PATCH", job, [{"op": "replace", "path": "/State", "value": state}])
    paths = [*made, "jobs", "prefs", f"contents/{name}", f"{job}/log", f"machines?Name={name}"]
    if place.release == "0.1.0":  # it has neither secure params nor files
        return paths
    client.call("POST", "params", {"Name": f"secure-{name}", "Secure": True, "Schema": {"type": "string"}})
    place.cli("profiles", "set", name, "param", f"secure-{name}", "to", f"secret of {name}")
    files = {f"files/{name}/empty": 0, f"files/{name}/small": 1, f"files/{name}/large": 400, f"isos/{name}.iso": 1200}
    for path, blocks in files.items():
        client.call("POST", path, (path.encode() + bytes(range(256))) * blocks, BINARY)
    paths += [*files, f"files?path={name}", "isos", f"profiles/{name}/params?decode=true"]
    if place.release == "0.2.0":  # it has no keys
        return paths
    keys = {f"kv/{name}/plain": "", f"kv/{name}/sealed": "?sealed=true", f"kv/{name}/expiring": "?ttl=8760h"}
    for path, options in keys.items():
        client.call("PUT", path + options, path.encode() + bytes(range(256)), BINARY)
    if place.mode == "cluster":
        place.cli("ha", "priority", f"server-{number}", str(200 - number))
        place.cli("ha", "failback", "on")
        place.cli("ha", "join-token")
        paths.append("system/consensus/priorities")
    if place.release >= "0.5.0":
        paths += [*write_salts(place, client, name), *write_grant(client, name)]
    if place.release >= "0.6.0" and place.mode != "backup":  # a restore withdraws every order
        write_orders(client, name, number)
    return [*paths, *keys, f"kv?prefix={name}/&decode=true"]


def start(place):
    timing = () if place.release == "0.1.0" else STEADY_ACTIVE  # 0.1.0 has no such options
    place.add_nodes({"standalone": 1, "pair": 2, "cluster": 3, "backup": 3, "addresses": 1}[place.mode], "--log-limit", "256KiB", *timing)
    if place.release >= "0.4.0":
        for node in place.nodes:
            serve_etcd(node)
    if place.mode == "standalone":
        place.nodes[0].start()
    elif place.mode == "pair":
        start_pair(*place.nodes)
    elif place.mode == "addresses":
        add_interfaces()
        place.nodes[0].start()
        place.cli("ha", "init", "--vip", ",".join(VIRTUAL_IPS))
        wait_for(place.nodes[0].ready, 30, "the member to serve")
    else:
        cluster = Cluster(place, count=0)
        cluster.nodes, cluster.consensus_port = place.nodes, CONSENSUS_PORT
        for node in cluster.form().nodes:
            wait_member(cluster, node)


def write_delta(place, client):
    """Changes a large object of the snapshot, which a cluster logs as a delta."""
    client.call("PATCH", "profiles/large", [{"op": "add", "path": "/Params/changed", "value": TEXT}])
    if place.mode in ("cluster", "backup"):
        node = place.nodes[0]
        log = (node.root / "wal" / f"log.{generation(node)}").read_bytes()
        expect(LARGE.encode() not in log, "the large object was logged whole")


def write_history(place, client):
    """Half of the data ends in a snapshot. The log after it has the other half, and changes and deletes some of the first."""
    paths, deleted = populate(place, client, "snapshot", 1), ["profiles/deleted"]
    client.call("POST", "profiles", {"Name": "deleted"})
    if place.release != "0.1.0":
        client.call("POST", "files/deleted", b"x" * 100_000, BINARY)
        deleted.append("files/deleted")
    if place.release >= "0.3.0":
        client.call("PUT", "kv/deleted", b"x", BINARY)
        deleted.append("kv/deleted")
        if place.mode == "backup":
            place.cli("backup", "key", place.path / "recovery.key")
    revisions = []
    if place.release >= "0.4.0":
        client.call("POST", "profiles", {"Name": "large", "Params": {"text": LARGE}})
        revisions = ["0", write_etcd(place.nodes[0], "snapshot", place.release)]
    if place.release >= "0.5.0":
        paths += write_pack(place, client)
    if place.mode == "backup":
        place.cli("backup", "run", place.path / "backup", "--once")
    wanted = generation(place.nodes[0]) + 1

    def compacted():
        client.call("PUT", "profiles/deleted", {"Name": "deleted", "Description": os.urandom(4).hex() * 2000})
        return all(generation(node) == wanted for node in place.nodes)

    # Slowly, so that the finished job's log becomes a file first. With a pack it has, and the log must outgrow a larger snapshot.
    wait_for(compacted, 120, "a snapshot", step=0.1 if place.release >= "0.5.0" else 0.5)
    paths += populate(place, client, "tail", 2)
    client.call("PATCH", "tasks/snapshot", [{"op": "replace", "path": "/Description", "value": "changed after the snapshot"}])
    if place.release >= "0.4.0":
        write_delta(place, client)
        revisions.append(write_etcd(place.nodes[0], "tail", place.release))
    for path in deleted:
        client.call("DELETE", path)
    for node in place.nodes[1:]:
        wait_equal_logs(place.nodes[0], node)
    expect(generation(place.nodes[0]) == wanted, "the tail of the log was compacted")
    return paths, deleted, revisions


def generate(place):
    start(place)
    client = place.nodes[0].client()
    paths, deleted, revisions = write_history(place, client)
    if place.mode == "cluster" and place.release != "0.1.0":
        place.cli("files", "wait", "--all")
    if place.mode == "cluster" and place.release >= "0.6.0":  # read_api_ca() then returns both CAs
        place.cli("system", "certs", "ca", "--prepare-successor", "--limit", "example.org,127.0.0.0/8,192.0.2.0/24")
    expected = {
        "ids": [own_id(node) for node in place.nodes],
        "token": client.call("GET", f"users/{'snapshot' if place.release >= '0.5.0' else USER}/token?ttl=1y")["Token"],
        "logins": ["Basic " + base64.b64encode(f"{name}:password-{name}".encode()).decode() for name in ("snapshot", "tail")],
        "responses": {path: read(client, path) for path in paths + deleted},
    }
    if revisions:
        expected["etcd"] = read_etcd(place.nodes[0], revisions)
    if place.release >= "0.5.0" and place.mode == "cluster":
        expected["api-ca"] = read_api_ca(place)
    missing = [path for path, response in expected["responses"].items() if "status" in response]
    expect(missing == deleted, f"not readable: {missing}")
    folders = [node.root.name for node in place.nodes]
    if place.mode == "backup":
        if place.release == "0.2.0":  # it has no recovery key
            expected["param-secret"] = client.call("GET", "system/param-secret")
        place.cli("backup", "run", place.path / "backup", "--once")
        expected["verify"] = place.cli("backup", "verify", place.path / "backup")
        folders = ["backup", *(key.name for key in place.path.glob("recovery.key"))]
    place.stop()
    for lock in place.path.glob("*/instance.lock"):  # without its inode, the unpacked folder counts as the original, not a copy
        lock.write_text(lock.read_text().splitlines(keepends=True)[0])
    (place.path / "expected.json").write_text(json.dumps(expected, indent=1))
    # The POSIX format keeps the nanoseconds of modification times, by which the daemon recognises unmodified files.
    options = ["--format=posix", "--sort=name", "--numeric-owner", "--sparse"]
    subprocess.run(["tar", *options, "-czf", place.archive, "-C", place.path, "expected.json", *folders], check=True)
    print(f"{place.archive.name}: {place.archive.stat().st_size} bytes", flush=True)


def main():
    folder, release, clock_shift = sys.argv[1:]
    if socket.gethostname() != "stored-data":
        setup = 'hostname stored-data && ip link set lo up && mount -t tmpfs none /srv && TMPDIR=/srv exec "$@"'
        os.execvp("unshare", ["unshare", "-r", "--uts", "--net", "--mount", "sh", "-c", setup, "sh", sys.executable, *sys.argv])
    programs = [os.path.abspath(path) for path in (f"{folder}/holdfastd-{release}", f"{folder}/holdfast-{release}", clock_shift)]
    for name in NETWORKS:
        if name.startswith(f"{release}-"):
            with StoredSet(name, *programs, days=0) as place:
                generate(place)


if __name__ == "__main__":
    main()
