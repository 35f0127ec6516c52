"""`actors why` follows a wait for a lock to its holder."""
from etcd_tools import Etcdctl, by_role, etcd_cluster  # first: it may restart the test

import re
import socket
import subprocess

from harness import USER, wait_for


def wait_why(cli, node, pattern):
    seen = []

    def matches():
        seen[:] = [" ".join(cli.run(node, "actors", "why")[1].split())]
        return re.search(pattern, seen[0])

    try:
        wait_for(matches, 30, pattern, step=0.3)
    except AssertionError as error:
        raise AssertionError(f"{error}: {seen}") from None


def test_native_lock(cluster, cli, stack):
    def lock(node):
        command = [cli.binary, "lock", "nightly", "--ttl", "1m", "--", "sh", "-c", "echo; read line"]
        process = stack.enter_context(subprocess.Popen(command, env=cli.variables(node), stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        stack.callback(process.terminate)
        return process

    holder = lock(cluster.nodes[0])
    assert holder.stdout.readline()
    assert "nightly" not in cli.run(cluster.nodes[2], "actors", "why")[1]
    waiter = lock(cluster.nodes[1])
    host = re.escape(socket.gethostname())
    wait_why(cli, cluster.nodes[2], rf"{host}.*{USER} \(pid {waiter.pid}\) waits for the lock nightly.*"
                                    rf"{host}.*{USER} \(pid {holder.pid}\) has held it for \d+ s")


def test_etcd_lock(place, cli):
    _, passive, third = by_role(etcd_cluster(place))
    etcdctl = Etcdctl(place, passive)
    with etcdctl.running("lock", "nightly") as holder:
        lease = wait_for(holder.lines, 30, "the lock")[0].rpartition("/")[2]
        with etcdctl.running("lock", "nightly"):
            wait_why(cli, third, rf"waits for the etcd lock nightly.*"
                                 rf"127\.[\d.]+ of server-\d.*{USER} \(lease {lease}\) holds it, and asked for it \d+ s")
