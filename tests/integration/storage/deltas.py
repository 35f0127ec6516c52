"""A cluster logs only the changed parts of large machines, and they stay whole through failovers, restarts and a restore.

usage: deltas.py HOLDFASTD HOLDFAST
"""
import concurrent.futures
import sys

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster, serve
from cluster_tools import Cli, expect
from fleet_tools import INVENTORY, create_fleet, uuid_of
from harness import Workplace

MACHINES = [f"machines/{uuid_of(number)}" for number in range(4)]
UPDATES = 5
MACHINE_BYTES = 29_000


def log_size(node):
    return sum(len(file.read_bytes().rstrip(b"\0")) for file in node.wal.glob("log.*"))


def logged_per_update(node, label):
    client, before = node.client(), log_size(node)
    for step in range(UPDATES):
        for path in MACHINES:
            client.call("POST", f"{path}/params/{label}", step)
    return (log_size(node) - before) / UPDATES / len(MACHINES)


def stored(node):
    return node.client().call("GET", "machines?consistency=local")


def write_concurrently(node):
    """Some of these are planned over writes that are not committed yet."""
    def write(name):
        client = node.client()
        for step in range(UPDATES):
            client.call("POST", f"{MACHINES[0]}/params/{name}", step)
    names = [f"writer{number}" for number in range(6)]
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(write, names))
    params = node.client().call("GET", f"{MACHINES[0]}/params")
    expect(all(params[name] == UPDATES - 1 for name in names), "a concurrent write was lost")


def in_a_cluster(place, cli):
    def run(node, *words):
        code, _, error = cli.run(node, *words)
        expect(code == 0, error)
    cluster = Cluster(place, extra=STEADY).form()
    first = cluster.active()
    create_fleet(first, len(MACHINES))
    first.client().call("POST", f"{MACHINES[1]}/params/large", [INVENTORY] * 20)  # is rebuilt on another thread
    run(first, "backup", "key", place.path / "key")
    run(first, "backup", "run", place.path / "backup", "--once")
    expect(logged_per_update(first, "before") < MACHINE_BYTES / 20, "unchanged params were logged")
    write_concurrently(first)
    first.kill()
    second = cluster.active()
    expect(logged_per_update(second, "after") < MACHINE_BYTES / 20, "the successor logged unchanged params")
    wanted = stored(second)
    for machine in wanted:
        params = machine["Params"]
        expect(params["inventory"] == INVENTORY and params["before"] == params["after"] == UPDATES - 1, f"{machine['Name']} changed")
    serve(first.start())
    cluster.wait_at_rest()
    expect(all(stored(node) == wanted for node in cluster.nodes), "the members differ")

    restored = place.node("restored")
    run(second, "backup", "run", place.path / "backup", "--once")
    run(second, "restore", place.path / "backup", "--base-root", restored.root, "--recovery-key", place.path / "key")
    expect(stored(restored.start()) == wanted, "the restored machines differ")


def main():
    with Workplace(sys.argv[1]) as place:
        in_a_cluster(place, Cli(sys.argv[2], place.path / "home"))
    with Workplace(sys.argv[1]) as place:
        node = place.node().start()
        create_fleet(node, len(MACHINES))
        expect(logged_per_update(node, "alone") > MACHINE_BYTES, "a standby of an earlier release could not read this log")


if __name__ == "__main__":
    main()
