"""etcd clients at the virtual IP follow a switchover and a failover. Needs root.

    virtual_ip.py DAEMON CLI
"""
import http.client
import os
import sys
import types

import _paths  # noqa: F401
from etcd_tools import Etcdctl, Gateway, Grpc, encoded, patiently, refusal
from harness import USER, Workplace, wait_for
from input_tools import contains, equal
from setup_site import Server, Site
from vip_rig import Rig

PORT = 2379


def follow_the_address(place, site):
    address = types.SimpleNamespace(address=site.rig.vip, extra=["--etcd-port", PORT])
    first = site.holder()
    etcdctl, client = Etcdctl(place, address, user=f"{USER}:{site.password}"), Grpc.of(address, password=site.password)
    (place.path / "members.pem").write_text(first.ask("system certs export"))
    etcdctl.words[etcdctl.words.index("--cacert") + 1] = place.path / "members.pem"
    etcdctl.ok("endpoint", "health", "--cluster")
    start = client.put(b"key", b"first")
    with etcdctl.running("watch", "key", "--rev", str(start)) as watcher:
        wait_for(watcher.lines, 10, "the first event")
        watch = client.watch(key=b"key")
        lines = Gateway(site.rig.vip, PORT, token=client.token).open("watch", {"create_request": {"key": encoded(b"key")}})
        contains(lines.readline(), b'"created":true')
        successor = next(one for one in site.servers if one is not first)
        wait_for(lambda: first.run(f"ha transfer {successor.name}").returncode == 0, 20, "a switchover", step=0.5)
        equal(refusal(watch.receive).text, "etcdserver: server stopped")
        try:
            contains(lines.read(), b"server stopped")
        except (ConnectionResetError, http.client.IncompleteRead):
            pass  # either ends the wait of its client
        site.holder(other_than=first)
        patiently(client.get, b"key")
        client.put(b"key", b"second")
        successor.kill()
        site.holder(other_than=successor)
        patiently(client.get, b"key")
        client.put(b"key", b"third")
        wait_for(lambda: "third" in watcher.lines(), 20, "etcdctl to resume its watch")
        equal(watcher.lines()[2::3], ["first", "second", "third"])


def main(daemon, cli):
    with Workplace(os.path.abspath(daemon)) as place, Rig(3) as rig:
        site = Site(rig, [Server(rig, k, place, cli) for k in (1, 2, 3)], cli, place.path)
        for server in site.servers:
            server.options["RS_ETCD_PORT"] = str(PORT)
            server.start()
        site.form()
        follow_the_address(place, site)


if __name__ == "__main__":
    main(*sys.argv[1:])
