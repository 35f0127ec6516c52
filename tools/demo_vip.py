#!/usr/bin/env python3
"""The virtual address at work: three nodes and a client in network namespaces of their own (root). The client
keeps writing through the address while the active node is killed; prints the gap it saw. This is demo.sh --vip.

    demo_vip.py [DAEMON CLI]      without the two it installs what is needed and builds them

HOLDFAST_DEMO_BUILD names a build directory that is there already: nothing is installed or built then.
"""
import base64
import os
import pathlib
import secrets
import signal
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tests" / "harness"))
import _paths  # noqa: E402, F401
from harness import USER, Workplace, wait_for  # noqa: E402
from vip_rig import Rig, VipCluster, Watch, Writer  # noqa: E402


def say(text: str) -> None:
    print(f"\n\033[1m{text}\033[0m", flush=True)


def show(cli: str, work: pathlib.Path, address: str, words: str, given: str = "") -> str:
    """Prints a command, runs it with `given` as its input, and returns its output."""
    endpoint = f"https://{address}:8092"
    print(f"$ holdfast -E {endpoint} {words}", flush=True)
    env = {**os.environ, "HOME": str(work)}  # the caller's .drpclirc would override RS_KEY
    done = subprocess.run([cli, "-E", endpoint, *words.split()], env=env, input=given, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        sys.exit(f"demo_vip.py: holdfast {words} exited with {done.returncode}")
    return done.stdout


def create_cluster(rig: Rig, workplace: Workplace) -> VipCluster:
    """The nodes get a random password, which the CLI reads from RS_KEY."""
    password, file = secrets.token_hex(12), workplace.path / "password"
    file.write_text(password + "\n")
    os.environ["RS_KEY"] = f"{USER}:{password}"
    cluster = VipCluster(rig, workplace, ["--admin-password-file", str(file)])
    for node in cluster.nodes:
        node.authorization = "Basic " + base64.b64encode(os.environ["RS_KEY"].encode()).decode()
    return cluster


def form(cluster: VipCluster, cli: str) -> None:
    work, first = cluster.workplace.path, cluster.node(1)
    for node in cluster.nodes:
        node.start(wait=False)
    for node in cluster.nodes:
        wait_for(node.ready, 40, f"node {node.k} to serve")
    show(cli, work, first.address, f"ha init --name demo --vip {cluster.rig.cidr} --address {first.consensus} --no-join-token")
    token = show(cli, work, first.address, "ha join-token")
    for node in cluster.nodes[1:]:
        show(cli, work, node.address, f"ha join - --address {node.consensus}", token)
    cluster.ids = {node.state_file()["ConsensusID"]: node for node in cluster.nodes}


def build() -> tuple[str, str]:
    given = os.environ.get("HOLDFAST_DEMO_BUILD")
    folder = pathlib.Path(given) if given else ROOT / "build" / "test"
    daemon, cli = folder / "tools/holdfastd/holdfastd", folder / "tools/holdfast/holdfast"
    if given:
        missing = [str(program) for program in (daemon, cli) if not os.access(program, os.X_OK)]
        if missing:
            sys.exit(f"demo_vip.py: HOLDFAST_DEMO_BUILD={given} lacks {' and '.join(missing)}: build them, or unset it")
        return str(daemon), str(cli)
    say("Installing and building (the first time takes some minutes)")
    subprocess.run([str(ROOT / "tools/deps.sh"), "build"], check=True)
    subprocess.run([ROOT / "tools/build.sh", "quick", folder, "tools/holdfastd/holdfastd", "tools/holdfast/holdfast"], check=True)
    return str(daemon), str(cli)


def main(daemon: str, cli: str) -> None:
    cli = os.path.abspath(cli)
    with Rig(3) as rig, Workplace(os.path.abspath(daemon)) as workplace:
        say(f"Three nodes on a bridge, a client beside them, {rig.cidr} as their virtual address")
        cluster = create_cluster(rig, workplace)
        form(cluster, cli)
        active = cluster.active()
        print(f"node {active.k} ({active.address}) is active and holds {rig.vip}")
        print(show(cli, workplace.path, rig.vip, "vip status -F summary"), end="")
        watch = Watch(rig, workplace.path / "holders.jsonl")
        writer = Writer(rig, workplace.path / "writes.jsonl", authorization=active.authorization)
        try:
            for number, name, done in ((signal.SIGKILL, "kill -9", "killed"), (signal.SIGTERM, "kill", "ended")):
                active = cluster.active()
                writer.wait_after(time.monotonic(), 20)
                say(f"The client writes through {rig.vip} without a pause; now: {name} of the active node")
                moment = time.monotonic()
                active.signal(number)
                writer.wait_after(moment + 0.002, 20)
                time.sleep(1)
                gap = writer.longest_gap(moment)
                active.process.wait(20)
                print(f"node {active.k} {done}; the client's next acknowledged write came after "
                      f"\033[1m{gap * 1000:.0f} ms\033[0m, on node {rig.holders()[0]}")
                active.start()
            cluster.active()
            overlap, _ = watch.overlap()
            print(f"two nodes held the address at once for {overlap * 1000:.0f} ms")
        finally:
            writer.stop()
            watch.stop()
    say("Done; the namespaces are gone")


if __name__ == "__main__":
    if os.geteuid() != 0:
        sys.exit("demo_vip.py: needs root, for network namespaces")
    main(*(sys.argv[1:3] or build()))
