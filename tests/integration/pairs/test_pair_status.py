"""What `status` and `files wait --all` conclude in a pair when they cannot ask the other node."""
import asyncio

import pytest

from cluster_tools import Cli, expect
from harness import wait_for
from pair_links import FRONT, PIECE, Eavesdropper, Link, LinkedPair
from pair_tools import by_commands, options, wait_whole
from timing import DEADLINE

pytestmark = pytest.mark.heavy

CLUSTER_NAME = b"cluster.holdfast.internal"  # the TLS server name of connections between nodes that verify each other


class WithoutFingerprint(Eavesdropper):
    """Before 0.3.0, a node of a pair did not sign its certificate's fingerprint when it reported its role."""

    def listen(self):
        self.api_port = 0
        return super().listen()

    async def hand_over(self, piece, writer):
        await Link.hand_over(self, piece.replace(b'"FingerprintSignature"', b'"UnknownToThatRelease"'), writer)


class OlderNode(Link):
    """Once `older` is set, new connections that do not verify the node see it as release 0.2.0."""

    def __init__(self, node, folder):
        self.older, self.filter = False, WithoutFingerprint(node, folder)
        super().__init__(node)

    async def serve(self, reader, writer):
        self.connections.add(asyncio.current_task())
        try:
            hello = await reader.read(PIECE)
            filtered = self.older and CLUSTER_NAME not in hello
            far = await (asyncio.open_connection(*self.filter.server.sockets[0].getsockname()) if filtered else self.dial())
            far[1].write(hello)
            await asyncio.gather(self.carry(reader, far[1]), self.carry(far[0], writer))
        except OSError:
            pass
        writer.close()
        self.connections.remove(asyncio.current_task())


def test_older_peer(place, holdfast):
    cli = Cli(holdfast, place.path / "home")
    old = place.node("old", extra=options(extra=["--static-ip", FRONT, "--listen", "127.0.0.1"])).start()
    link = OlderNode(old, place.path)
    new = place.node("new", extra=options(link)).start(wait=False)
    wait_whole(old, new)
    link.older = True
    new.terminate()
    new.start(wait=False)
    wait_whole(old, new)
    wait_for(lambda: len(new.client().call("GET", "system/consensus/peers")) == 2, DEADLINE, "both nodes to be listed")
    peers = new.client().call("GET", "system/consensus/peers")
    expect([peer["ApiFingerprint"] for peer in peers].count("") == 1, f"one node should lack a fingerprint: {peers}")

    def shows(*words, unavailable=False):
        def look():
            code, out, _ = cli.run(new, "status")
            expect("different certificate" not in out, out)
            return (code == 2) == unavailable and ("UNAVAILABLE" in out) == unavailable and all(word in out for word in words) and out
        return wait_for(look, DEADLINE, f"status to show {words}", step=0.2)
    expect("unreachable" not in shows("2/2 up", "active; its older release"), "the active node is called unreachable")
    by_commands(old, new)
    shows("2/2 up", "passive; its older release")
    wait_whole(new, old)
    by_commands(new, old)
    wait_whole(old, new)
    expect(cli.run(link, "info", "check")[0] == 0, "pinning the older node")
    expect("older release" not in shows("2/2 up"), "the pinned node is not asked directly")
    old.kill()
    shows("1/2 up", "unreachable", unavailable=True)


def test_files_wait(place, holdfast):
    def wait(node, limit):
        return cli.run(node, "files", "wait", "--all", limit)
    cli, nodes = Cli(holdfast, place.path / "home"), LinkedPair(place)
    active, standby = nodes.first.start(), nodes.second
    code, _, error = wait(active, "1ms")
    expect(code == 1 and "has not heard of the other node" in error, f"before the standby's first contact: {code} {error}")
    standby.start(wait=False)
    wait_whole(active, standby)
    expect(wait(active, "60s")[0] == wait(standby, "60s")[0] == 0, "a pair in sync")
    nodes.links[0].whole = False  # the standby loses its stream, but still responds
    active.client().call("POST", "files/late", b"x" * 100_000, {"Content-Type": "application/octet-stream"})
    code, _, error = wait(active, "1ms")
    expect(code == 1 and "has not caught up" in error, f"the standby lacks a name: {code} {error}")
    nodes.heal()
    expect(wait(active, "60s")[0] == 0 and (standby.root / "tftpboot/files/late").exists(), "after the link returned")
    active.kill()
    code, _, error = wait(standby, "1ms")
    expect(code == 1 and "no status from member" in error, f"the active node is down: {code} {error}")
