#!/usr/bin/env python3
"""The core has a thread of its own (architecture §2): what holds the request loop deposes nobody, and a member whose request loop
hangs gives the role up all the same. One thread is held by ptrace(2), at a moment when it sleeps and so holds no lock.

    core_thread.py DAEMON
"""
import concurrent.futures
import contextlib
import ctypes
import os
import pathlib
import select
import socket
import sys
import time

import _paths  # noqa: F401
from cluster_harness import Cluster
from costly import basic
from harness import Workplace, skip, wait_for
from timing import sized

SEIZE, INTERRUPT, DETACH, ALL_CHILDREN = 0x4206, 0x4207, 17, 0x40000000
# The longest election timeout that still expires before rule R2 moves the role of a member whose request loop hangs.
TIMING = ("--election-timeout", "1s")
libc = ctypes.CDLL(None, use_errno=True)


def ptrace(request, thread):
    if libc.ptrace(request, thread, None, None) != 0:
        skip(f"ptrace is not allowed here: {os.strerror(ctypes.get_errno())}")


def threads(node):
    """By name."""
    out = {}
    for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        with contextlib.suppress(OSError):  # it has ended
            out.setdefault((task / "comm").read_text().strip(), []).append(task)
    return {name: min(tasks, key=lambda task: int(task.name)) for name, tasks in out.items()}  # a thread inherits its maker's name


@contextlib.contextmanager
def held(node, name):
    task = threads(node)[name]
    thread = int(task.name)

    def caught_asleep():
        if "poll" not in (task / "wchan").read_text():
            return False
        sleeping_call = (task / "syscall").read_text().split()[0]
        ptrace(SEIZE, thread)
        ptrace(INTERRUPT, thread)
        os.waitpid(thread, ALL_CHILDREN)
        if (task / "syscall").read_text().split()[0] == sleeping_call:
            return True
        ptrace(DETACH, thread)
        return False
    wait_for(caught_asleep, 20, f"the thread {name} to sleep")
    try:
        yield
    finally:
        ptrace(DETACH, thread)


def term_at(node):
    text = node.client().request("GET", "/metrics")[2].decode()
    return next(line.split()[-1] for line in text.splitlines() if line.startswith("holdfast_consensus_term"))


def held_loop(place):
    cluster = Cluster(place, extra=TIMING).form()
    active = cluster.active()
    other = next(node for node in cluster.nodes if node is not active)
    term = int(term_at(other))
    marks = {node: len(node.log_text()) for node in cluster.nodes if node is not active}
    began = time.monotonic()

    with held(active, "loop"):
        wait_for(lambda: cluster.active(without=[active]) is not active, 20, "the role to leave a member that serves nobody")
        assert time.monotonic() - began > 1.3, "the role left before rule R2 was due"
        # A hand-over needs no pre-vote; a follower that misses heartbeats starts one.
        assert not any("now=pre_candidate" in node.log_text()[mark:] for node, mark in marks.items()), "the heartbeats stopped"
        assert int(term_at(other)) == term + 1, "a held request loop deposed the leader"
        cluster.put(cluster.active(without=[active]), "meanwhile", "written")
    assert "its request event loop has been stalled" in active.log_text()
    wait_for(lambda: cluster.local(active, "meanwhile"), 20, "the member to go on")


def one_thread(place):
    """`--io-threads none` is a member like any other, and goes when its one loop is held."""
    cluster = Cluster(place, extra=[*TIMING, "--io-threads", "none"]).form()
    active = cluster.active()
    assert "core" not in threads(active)
    cluster.put(active, "before", "written")
    with held(active, "loop"):
        wait_for(lambda: cluster.active(without=[active]) is not active, 20, "an election")
        assert cluster.local(cluster.active(without=[active]), "before")
    assert "its request event loop has been stalled" not in active.log_text()


def watchdog(place):
    """C-31: the service manager hears no sign of life while either thread hangs."""
    node = place.node("watched")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listener:
        listener.bind(str(place.path / "notify"))
        node.start(wrapper=["env", f"NOTIFY_SOCKET={place.path}/notify", "WATCHDOG_USEC=40000"], wait=False)

        def signs_within(seconds):
            count, end = 0, time.monotonic() + seconds
            while (left := end - time.monotonic()) > 0:
                listener.settimeout(left)
                with contextlib.suppress(TimeoutError):
                    count += b"WATCHDOG=1" in listener.recv(4096)
            return count
        for name in ("core", "loop"):
            wait_for(lambda: signs_within(0.1) > 0, 20, "a sign of life")
            with held(node, name):
                signs_within(0.1)  # those that were on their way
                while select.select([listener], [], [], 0)[0]:
                    listener.recv(4096)
                assert signs_within(0.3) <= 1, name
        node.kill()


def answers_follow_changes(place):
    """Whoever is told that a write was done finds it done at once, also where rights are remembered; beside other writers."""
    node = place.node("alone").start()
    admin = node.client()
    admin.call("POST", "roles", {"Name": "reader", "Claims": []})
    admin.call("POST", "users", {"Name": "guest", "Roles": ["reader"]})
    admin.call("PUT", "users/guest/password", {"Password": "guest-word"})
    guest = node.client(authorization=basic("guest", "guest-word"))

    def write(number):
        client = node.client()
        client.call("POST", "profiles", {"Name": f"p{number}"})
        for count in range(sized(40, 200)):
            client.call("PUT", f"profiles/p{number}", {"Description": str(count)})
            assert client.call("GET", f"profiles/p{number}?consistency=local")["Description"] == str(count)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        writers = [pool.submit(write, number) for number in range(4)]
        for count in range(sized(20, 100)):
            claims = [{"scope": "profiles", "action": "get", "specific": "*"}] if count % 2 else []
            admin.call("PUT", "roles/reader", {"Claims": claims})
            assert guest.request("GET", "/api/v3/profiles/global")[0] == (200 if claims else 403), count
        for writer in writers:
            writer.result()


def main():
    for part in (answers_follow_changes, watchdog, held_loop, one_thread):
        with Workplace(sys.argv[1]) as place:
            part(place)
    print("ok")


if __name__ == "__main__":
    main()
