#!/usr/bin/env python3
"""Transfers that go on at another member: a file is uploaded with the CLI, and the member that takes it is killed midway;
the same for a download. The digest is right, and at most 64 MiB are sent twice.

    files_resume.py DAEMON CLI
"""
import ctypes.util
import hashlib
import http.client
import json
import os
import pty
import select
import signal
import subprocess
import sys
import threading
import time

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from harness import Workplace, wait_for
from timing import DEADLINE, sized

SIZE = sized(192 << 20, 1 << 30)
KILL_AT = sized(SIZE // 2, SIZE * 7 // 10)  # beyond TWICE, so an upload that starts over fails the test
PIECE = 1 << 20
TWICE = 64 << 20


def make_file(path, size):
    """Bytes that do not repeat and cost little."""
    digest = hashlib.sha256()
    block = bytearray(os.urandom(PIECE))
    with open(path, "wb") as out:
        for number in range(size // PIECE):
            block[:8] = number.to_bytes(8, "little")
            out.write(block)
            digest.update(block)
    return digest.hexdigest()


def environment(cluster, node, home):
    token = node.client().call("GET", "users/rocketskates/token?ttl=7200")["Token"]
    home.mkdir(exist_ok=True)
    return {"PATH": os.environ["PATH"], "HOME": str(home), "RS_TOKEN": token,
            "RS_ENDPOINT": f"https://{node.address}:{cluster.api_port}"}


def known_members(program, env):
    """The CLI learns the other members with its first answer."""
    subprocess.run([program, "info", "check"], env=env, check=True, capture_output=True, timeout=DEADLINE)


def read_bytes(process):
    """What a process has read so far. The CLI reads a byte of the file for each byte that it sends, and little besides."""
    with open(f"/proc/{process.pid}/io") as rows:
        return int(dict(row.split(": ") for row in rows)["rchar"])


def upload(program, cluster, source, digest, env, first):
    command = subprocess.Popen([program, "files", "upload", str(source), "as", "big.img"], env=env, stdout=subprocess.PIPE,
                               stderr=subprocess.PIPE, text=True)
    wait_for(lambda: command.poll() is not None or read_bytes(command) > KILL_AT, 300, "the first part of the upload", step=0.01)
    assert command.poll() is None, command.communicate()
    first.kill()
    killed = time.monotonic()
    most = 0

    def watch():
        nonlocal most
        while command.poll() is None:
            try:
                most = read_bytes(command)
            except (OSError, KeyError):
                return
            time.sleep(0.01)

    watcher = threading.Thread(target=watch)
    watcher.start()
    out, err = command.communicate(timeout=600)
    watcher.join()
    assert command.returncode == 0, err
    assert json.loads(out) == {"Path": "/big.img", "Size": SIZE}, out
    assert "\r" not in err, "a bar was drawn although nobody is at a terminal"
    assert most < SIZE + TWICE + (8 << 20), f"{most - SIZE} bytes were read twice"
    print(f"upload: done {time.monotonic() - killed:.1f} s after the kill, {max(0, most - SIZE) >> 20} MiB twice")
    for node in cluster.alive():
        status, headers, _ = node.client().request("HEAD", "/api/v3/files/big.img")
        assert status == 200 and headers["x-drp-sha256sum"] == digest, (status, headers)


def download(program, place, digest, env, first):
    target = place.path / "copy.img"
    part = place.path / "copy.img.part"
    command = subprocess.Popen([program, "files", "download", "big.img", "to", str(target)], env=env,
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    wait_for(lambda: command.poll() is not None or (part.exists() and part.stat().st_size > SIZE // sized(16, 2)), 300,
             "the first part of the download", step=0.005)
    assert command.poll() is None, command.communicate()
    first.kill()
    _, err = command.communicate(timeout=600)
    assert command.returncode == 0, err
    assert not part.exists()
    found = hashlib.sha256()
    with open(target, "rb") as source:
        while piece := source.read(PIECE):
            found.update(piece)
    assert found.hexdigest() == digest


def bar_with_copies(program, source, env, held):
    """At a terminal the bar tells how many members keep up with an upload."""
    ours, theirs = pty.openpty()
    command = subprocess.Popen([program, "files", "upload", str(source), "as", "watched.img"], env=env, stdout=subprocess.DEVNULL,
                               stderr=theirs)
    os.close(theirs)
    shown, pause_at = b"", 4 * PIECE
    try:
        while held not in shown:
            if select.select([ours], [], [], 0.005)[0]:
                shown += os.read(ours, 4096)
            elif read_bytes(command) > pause_at:  # the CLI counts copies every 2 s, and a fast upload would end sooner
                command.send_signal(signal.SIGSTOP)
                time.sleep(0.5)  # after 2 s without progress, a member counts again only once it has reported the next bytes
                pause_at = read_bytes(command) + 4 * PIECE
                command.send_signal(signal.SIGCONT)
    except OSError as ended:
        raise AssertionError(f"the bar never said {held}: {shown[-300:]}") from ended
    finally:
        command.kill()
        command.wait()
        os.close(ours)


def make_image(path, name, content):
    """An ISO 9660 image with Rock Ridge and Joliet, as libarchive writes it."""
    library = ctypes.CDLL(ctypes.util.find_library("archive"))
    library.archive_write_new.restype = library.archive_entry_new.restype = ctypes.c_void_p
    image, entry = ctypes.c_void_p(library.archive_write_new()), ctypes.c_void_p(library.archive_entry_new())
    library.archive_entry_set_pathname(entry, name.encode())
    library.archive_entry_set_mode(entry, 0o100644)
    library.archive_entry_set_size(entry, ctypes.c_int64(len(content)))
    assert library.archive_write_set_format_iso9660(image) == library.archive_write_open_filename(image, bytes(path)) == 0
    assert library.archive_write_header(image, entry) == 0
    assert library.archive_write_data(image, content, ctypes.c_size_t(len(content))) == len(content)
    assert library.archive_write_free(image) == 0


def explode_image(program, place, env):
    def files(*words):
        return subprocess.run([program, "files", *words], env=env, check=True, stdout=subprocess.PIPE, timeout=DEADLINE).stdout
    name, content = "images/pxeboot/A kernel with a long name", os.urandom(1 << 20)
    make_image(place.path / "os.iso", name, content)
    files("upload", place.path / "os.iso", "as", "os/os.iso", "--explode")
    assert name.encode() in files("list", "os", "--recurse") and name.encode() not in files("list", "os")
    assert files("download", f"os/{name}") == content


def main():
    daemon, program = sys.argv[1:3]
    with Workplace(daemon) as place:
        cluster = Cluster(place, 3, extra=STEADY).form()
        active = cluster.active()
        try:
            status, _, data = active.client().request("POST", "/api/v3/files/trial", b"x",
                                                                        {"Content-Type": "application/octet-stream"})
        except http.client.HTTPException as error:
            raise AssertionError(f"a trial upload got no answer: {error}") from error
        assert status == 201, (status, data[:300])
        source = place.path / "big.img"
        digest = make_file(source, SIZE)
        passive = next(node for node in cluster.nodes if node is not active)
        env = environment(cluster, passive, place.path / "home")
        known_members(program, env)
        upload(program, cluster, source, digest, env, passive)
        bar_with_copies(program, source, env, b"held by 2 of 3")
        passive.start()
        subprocess.run([program, "files", "wait", "--all", "5m"], env=env, check=True, capture_output=True, timeout=400)
        download(program, place, digest, env, passive)
        explode_image(program, place, env)
        print("files: an upload and a download went on at another member")


if __name__ == "__main__":
    main()
