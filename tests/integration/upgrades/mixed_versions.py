"""Members of release 0.1.0 and of this version in one cluster (VER-01, VER-03): they enrol one another, replicate,
elect and fail over in both directions, and each may be upgraded and taken back by itself. Clients notice nothing of an
upgrade of one after the other.

With --every-mix instead: `holdfast status` understands each mix of three.
Then `holdfast ha upgrade` takes the cluster back and leads it forward again.

usage: mixed_versions.py HOLDFASTD [DAEMON_OF_0.1.0] [--every-mix HOLDFAST]
"""
import argparse
import os
import pathlib
import signal
import subprocess

import _paths  # noqa: F401
from cluster_harness import Cluster, node_serves
from cluster_tools import Cli, expect, own_id, quietly, wait_member
from harness import SKIP, Workplace, skip, wait_for
from upgrade_tools import Services
from workload import faultless_load


def last_release(daemon, release="0.1.0"):
    """The daemon of an earlier release, for the soak only. Built once, in $HOLDFAST_PREVIOUS or beside the build that is tested."""
    if release in ("0.1.0", "0.2.0"):  # they refuse a balancer on loopback
        Cluster.virtual = "192.0.2.200"
    script = pathlib.Path(__file__).resolve().parents[2] / "previous" / "build.sh"
    build = pathlib.Path(daemon).resolve().parents[3]
    done = subprocess.run([script, os.environ.get("HOLDFAST_PREVIOUS", build / "previous"), release], capture_output=True, text=True)
    if done.returncode == SKIP:
        skip(done.stderr.strip())
    expect(done.returncode == 0, f"release {release} does not build: {done.stderr}")
    return done.stdout.strip()


def create(node, name):
    """May be repeated: without the key, a write whose answer was lost would get 409 from then on."""
    return node.client().call("POST", "profiles", {"Name": name, "Description": "x"}, {"Idempotency-Key": name})


class Mixed:
    def __init__(self, workplace, old, new, extra=()):
        self.cluster, self.old, self.new = Cluster(workplace, count=2, extra=extra), old, new
        self.written = []

    def write_everywhere(self):
        """Through each member that lives, so that requests are passed on between the versions too."""
        for node in self.cluster.alive():
            name = f"write-{len(self.written)}"
            wait_for(lambda n=node, key=name: quietly(lambda: create(n, key)), 20, f"a write through {node.address}")
            self.written.append(name)
        for node in self.cluster.alive():
            for name in self.written:
                wait_for(lambda n=node, key=name: self.cluster.local(n, key) == "x", 20, f"{name} on {node.address}")

    def give_role(self, node):
        active = self.cluster.active()
        if active is not node:
            wait_for(lambda: quietly(lambda: active.client().call(
                "POST", f"system/consensus/transfer/{own_id(node)}") or True), 20, "the role to be handed over")
        expect(self.cluster.active() is node, f"{node.address} became active")

    def kill_active(self, node):
        self.give_role(node)
        node.kill()
        self.write_everywhere()
        self.start(node, node.daemon)

    def start(self, node, daemon):
        node.daemon = daemon
        node.start(wait=False)
        wait_for(lambda: node_serves(node), 30, f"{node.address} to serve")
        wait_member(self.cluster, node)

    def change_program(self, node, daemon):
        """In order, as a package's upgrade does it."""
        node.process.send_signal(signal.SIGTERM)
        expect(node.wait_end(20) == 0, f"{node.address} ended in order")
        self.write_everywhere()
        self.start(node, daemon)


def roll(mixed, *last):
    """VER-01: members of the last release are upgraded one by one, and no request fails."""
    with faultless_load(mixed.cluster, pause=0.005, come_and_go=True) as writers:
        for node in last:
            mixed.change_program(node, mixed.new)
    print(f"VER-01: {len(last)} members upgraded under {len(writers.written)} writes, none failed; the slowest took "
          f"{max(writers.times):.2f} s", flush=True)


def send_file(node, name):
    status, _, answer = node.client().request("POST", f"/api/v3/files/{name}", b"x" * 100_000,
                                                        {"Content-Type": "application/octet-stream"})
    return status, answer.decode(errors="replace")


def files_wait_for(cluster, old):
    """Members of the last release cannot copy files: uploads are refused with the name of one, and it stays linked."""
    active = cluster.active()
    status, answer = send_file(active, "too-early")
    expect(status == 501, f"an upload beside a member of the last release: {status} {answer[:300]}")
    expect(any(own_id(node) in answer or node.address in answer for node in old), f"whom to upgrade: {answer[:300]}")


def files_work(cluster):
    """After the upgrade, without a restart of those that were new already."""
    def sent():
        return send_file(cluster.active(), "after-the-upgrade")[0] == 201
    wait_for(lambda: quietly(sent), 30, "an upload once all members are upgraded")


def back_and_forth(mixed, cli):
    """VER-05: `ha upgrade` goes back before --finish. Members of the last release are restarted by hand, as it says."""
    cluster = mixed.cluster
    services = Services(cluster)
    for node in cluster.nodes:
        node.extra.append("--supervised")
        mixed.change_program(node, node.daemon)
        node.extra.remove("--supervised")  # which the last release does not know
    with services:
        services.install(mixed.old)
        code, out, err = cli.run(cluster.nodes[0], "ha", "upgrade")
        expect(code == 0 and len(services.restarted()) == 3, f"going back: {code}: {out}{err}")
    mixed.write_everywhere()
    services.install(mixed.new)
    for _ in cluster.nodes:
        error = cli.refused(cluster.nodes[0], "upgrade")
        (named,) = (node for node in cluster.nodes if f"{own_id(node)} is next" in error or f"{node.extra[1]} is next" in error)
        mixed.change_program(named, named.daemon)
    expect("--finish" in cli.run(cluster.nodes[0], "ha", "upgrade")[1], "it names the last step")
    cli.ha(cluster.nodes[0], "upgrade", "--finish")


def every_mix(old, new, binary):
    with Workplace(new) as workplace:
        mixed = Mixed(workplace, old, new)
        cluster = mixed.cluster
        cluster.add_node()
        for node in cluster.nodes:
            node.daemon = old
        cluster.form()
        cli = Cli(binary, workplace.path / "home")
        for node in cluster.nodes:
            mixed.change_program(node, new)
            mixed.give_role(cluster.nodes[-1])
            wait_for(lambda: "3/3 up" in cli.run(cluster.nodes[0], "status")[1], 20, "status to show members of both releases", step=1)
            expect(cli.run(cluster.nodes[0], "status")[0] < 2, "status reports an outage of a healthy mixed cluster")
        back_and_forth(mixed, cli)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("new", type=os.path.abspath)
    parser.add_argument("old", type=os.path.abspath, nargs="?")
    parser.add_argument("--every-mix", metavar="HOLDFAST")
    given = parser.parse_args()
    new, old = given.new, given.old or last_release(given.new)
    if given.every_mix:
        every_mix(old, new, given.every_mix)
        return
    with Workplace(new) as workplace:
        mixed = Mixed(workplace, old, new)
        cluster = mixed.cluster
        one, two = cluster.nodes
        one.daemon = old
        cluster.start()
        cluster.found(one)
        cluster.enroll(two, via=one)  # an active of the last release takes a member of this version
        mixed.give_role(two)
        three = cluster.add_node()
        three.daemon = old
        three.start()
        cluster.enroll(three, via=two)  # and the other way round
        for node in cluster.nodes:
            wait_member(cluster, node)
        mixed.write_everywhere()
        mixed.give_role(two)
        files_wait_for(cluster, (one, three))
        mixed.kill_active(two)  # one of the last release follows
        two_follows = [one, three]
        for node in two_follows:  # and follows, or is followed by, this version
            mixed.kill_active(node)
        mixed.write_everywhere()
        for node in two_follows:
            mixed.change_program(node, new)
        mixed.write_everywhere()
        mixed.change_program(one, old)  # taken back
        mixed.give_role(one)
        mixed.write_everywhere()
        mixed.change_program(three, old)
        roll(mixed, three, one)
        files_work(cluster)
    print("mixed versions: enrolment, replication, fail-over, upgrade and the way back")


if __name__ == "__main__":
    main()
