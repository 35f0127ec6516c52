#!/usr/bin/env python3
"""Files through every member of a cluster: uploads, downloads, what is resumed elsewhere, and an active node that dies
meanwhile (PRE-06, C-28; contract 4)."""
import hashlib
import os
import sys

import _paths  # noqa: F401
from cluster_harness import STEADY, TRANSPORT, Cluster, serve
from events import register
from harness import Workplace, wait_for
from timing import DEADLINE
from websocket_client import WebSocket


def upload(node, path, body, headers=None, timeout=DEADLINE):
    send = {"Content-Type": "application/octet-stream", **(headers or {})}
    return node.client(timeout=timeout).request("POST", "/api/v3/" + path, body, send)


def download(node, path, headers=None):
    return node.client().request("GET", "/api/v3/" + path, headers=headers)


def every_member_takes_and_gives(cluster):
    for number, taker in enumerate(cluster.nodes):
        for size in (0, 5_000, 65_536, 65_537, 3_000_000):
            content = os.urandom(size)
            path = f"files/from-{number}/{size}"
            status, headers, data = upload(taker, path, content)
            assert status == 201, (status, data)
            digest = hashlib.sha256(content).hexdigest()
            assert headers["etag"] == f'"SHA256:{digest}"', headers
            for giver in cluster.nodes:
                status, headers, data = download(giver, path)
                assert status == 200 and data == content, (giver.address, size, status, len(data))
                assert headers["x-drp-sha256sum"] == digest
                if size > 10:
                    status, headers, data = download(giver, path, {"Range": f"bytes={size - 10}-"})
                    assert status == 206 and data == content[-10:]
    names = cluster.nodes[1].client().call("GET", "files")
    assert names == ["from-0/", "from-1/", "from-2/"], names


def an_upload_goes_on_at_another_member(cluster):
    content = os.urandom(12_000_000)
    half = 10_000_000
    status, headers, data = upload(cluster.nodes[0], "isos/parts.iso", content[:half], {"Upload-Complete": "?0"})
    assert status == 201, (status, data)
    place = headers["location"]
    other = cluster.nodes[2].client()

    def offset():
        status, headers, _ = other.request("HEAD", place)
        return int(headers["upload-offset"]) if status == 204 else 0
    begin = wait_for(offset, 30, "the other member to know the upload")
    assert begin <= half
    status, _, data = other.request("PATCH", place, content[begin:], {
        "Content-Type": "application/partial-upload", "Upload-Offset": str(begin), "Upload-Complete": "?1"})
    assert status == 201, (status, data)
    assert download(cluster.nodes[1], "isos/parts.iso")[2] == content


def watch_files(node):
    socket = WebSocket(node)
    for action in ("create", "update"):
        register(socket, f"files.{action}.*")
    return socket


def told_once(cluster, socket, name):
    """What was told of files up to one that is written for the purpose."""
    assert upload(cluster.active(), f"files/after-{name}", b"")[0] == 201
    told = []
    while (event := socket.receive())["Key"] != f"/after-{name}":
        told.append((event["Action"], event["Key"]))
    assert told == [("create", f"/{name}")], told
    socket.close()


def kill_active_beside(cluster, taker):
    if cluster.active() is taker:
        taker.client().call("POST", "system/passive")
        wait_for(lambda: cluster.active() is not taker, 20, "another member to be active")
    victim = cluster.active()
    victim.kill()
    cluster.active()
    victim.start()
    serve(victim)


def the_active_node_dies_twice_meanwhile(cluster):
    """The first time before the others were offered the upload, the second time while they copy it."""
    content = os.urandom(24_000_000)
    taker = next(node for node in cluster.nodes if node is not cluster.active())
    watchers = []

    def with_deaths():
        for begin, end in ((0, 2_000_000), (2_000_000, 20_000_000)):
            yield content[begin:end]
            kill_active_beside(cluster, taker)
        watchers.append(watch_files(cluster.active()))
        yield content[20_000_000:]
    status, _, data = upload(taker, "files/through", with_deaths(), timeout=DEADLINE)
    assert status == 201, (status, data[:300])
    told_once(cluster, watchers[0], "through")
    for node in cluster.nodes:
        wait_for(lambda n=node: download(n, "files/through")[2] == content, 30, f"the file at {node.address}")


def a_lost_answer_is_asked_for_again(cluster):
    """The client goes without reading the answer, and sends the file again to another member: it is written once."""
    for size in (5_000, 3_000_000):
        content, name = os.urandom(size), f"twice-{size}"
        socket = watch_files(cluster.active())
        first = cluster.nodes[1].client()
        first.call("GET", "info")
        first.connection.request("POST", f"/api/v3/files/{name}", content,
                                 {"Authorization": first.authorization, "Content-Type": "application/octet-stream"})
        wait_for(lambda n=name: download(cluster.nodes[2], f"files/{n}")[0] == 200, 30, "the commit")
        first.close()
        status, _, data = upload(cluster.nodes[2], f"files/{name}", content)
        assert status == 201, (status, data[:300])
        told_once(cluster, socket, name)


def main():
    with Workplace(sys.argv[1]) as workplace:
        cluster = Cluster(workplace, extra=STEADY).form()
        cluster.active()
        try:
            status, _, data = upload(cluster.nodes[0], "files/trial", b"x" * 100_000)
        except TRANSPORT as error:
            raise AssertionError("the trial upload broke off") from error
        assert status == 201, (status, data[:300])
        cluster.nodes[0].client().call("DELETE", "files/trial")
        every_member_takes_and_gives(cluster)
        an_upload_goes_on_at_another_member(cluster)
        a_lost_answer_is_asked_for_again(cluster)
        the_active_node_dies_twice_meanwhile(cluster)


if __name__ == "__main__":
    main()
