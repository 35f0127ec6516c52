"""A file root that fails after the start and later returns. Needs root."""
import contextlib
import fcntl
import os
import signal
import struct
import subprocess
import time

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import expect, own_id, quietly
from console_tools import journal_of, life_of
from harness import need_program, skip, wait_for
from host_tools import findings, mounted, wait_finding
from input_tools import equal
from pair_tools import pair, wait_whole
from recovery_tools import Operator, content, download, is_active, upload
from timing import SOAK, figure

pytestmark = [pytest.mark.heavy, pytest.mark.root, pytest.mark.usefixtures("own_mounts")]

EXT4_IOC_SHUTDOWN = 0x8004587D
FLUSH_JOURNAL_ONLY = 1
OCTETS = {"Content-Type": "application/octet-stream"}


def root_of(node):
    return node.root / "tftpboot"


def succeeds(*command):
    return subprocess.run(command, capture_output=True).returncode == 0


def new_image(path):
    with path.open("wb") as image:
        image.truncate(256 << 20)
    subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=1,lazy_journal_init=1", path], check=True)
    return path


def mount_image(image, folder):
    folder.mkdir(parents=True, exist_ok=True)
    if not succeeds("mount", "-o", "loop", image, folder):
        skip("cannot mount a loop device")


def unmount(folder):
    """Not lazily, so this shows that the daemon has closed its descriptors."""
    wait_for(lambda: succeeds("umount", folder), 5, f"{folder} to be unmounted")


def shut_down(folder):
    """All I/O fails from now on, as after a lost device."""
    expect(os.path.ismount(folder), f"{folder} is not the test's image")
    descriptor = os.open(folder, os.O_RDONLY)
    fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", FLUSH_JOURNAL_ONLY))
    os.close(descriptor)


def files_status(node):
    return quietly(lambda: node.client().call("GET", "system/consensus/files")) or {}


def wait_trouble(node, saying, seconds=3):
    wait_for(lambda: saying in files_status(node).get("RootTrouble", ""), seconds, f"the root failure '{saying}'")


def wait_recovered(node, files):
    def placed():
        with contextlib.suppress(OSError):
            return all((root_of(node) / path).read_bytes() == data for path, data in files.items())
    wait_for(lambda: files_status(node).get("RootTrouble") == "" and placed(), 10, "the root to be complete again")


def expect_no_damage(nodes):
    for node in nodes:
        status = node.client().call("GET", "system/consensus/files")
        equal((status["Lost"], status["Bad"], status["Repaired"]), ([], 0, 0))


def store(node, files, path, size):
    files[path] = content(len(files), size)
    upload(node, path, files[path])


def upload_across(node, path, data, fault):
    """Returns the status of an upload during which `fault` is called."""
    def body():
        yield data[:-1000]
        wait_for(lambda: files_status(node).get("Uploads"), 5, "the upload to begin")
        fault()
        yield data[-1000:]
    status, _, text = node.client().request("POST", f"/api/v3/{path}", body(), OCTETS)
    return status, text.decode()


@pytest.fixture(autouse=True, scope="module")
def programs():
    need_program("mkfs.ext4")


def test_failed_disk(place, holdfast):
    """The active member's disk dies, is unmounted and returns. Then it dies during an upload, the daemon restarts, and it is replaced."""
    operator, cluster, files = Operator(place, holdfast), Cluster(place, extra=STEADY), {}
    victim, root = cluster.nodes[0], root_of(cluster.nodes[0])
    image = new_image(place.path / "disk.img")
    mount_image(image, root)
    try:
        cluster.form()
        expect(cluster.active() is victim, "the founder is not active")
        store(victim, files, "files/before", 200_000)
        operator.ok(victim, "files", "wait", "--all", "100s")

        shut_down(root)
        wait_trouble(victim, "Input/output error")
        wait_for(lambda: any(is_active(node) for node in cluster.nodes[1:]), 5, "the role to move")
        active = cluster.active()
        equal(download(victim, "files/before"), files["files/before"])
        store(victim, files, "files/small", 100)
        store(victim, files, "files/relayed", 300_000)
        files["isos/resumable.iso"] = content(99, 9 << 20)
        (place.path / "resumable.iso").write_bytes(files["isos/resumable.iso"])
        operator.ok(victim, "isos", "upload", place.path / "resumable.iso")
        equal(download(victim, "isos/resumable.iso"), files["isos/resumable.iso"])
        equal([row["Id"] for row in files_status(active)["Members"] if row["RootFailed"]], [own_id(victim)])
        operator.fails(active, "files", "wait", "--all", "1s", saying="")
        expect(not {"file-lost", "file-damaged"} & {rule for rule, _ in findings(operator, active)}, "a false finding")

        unmount(root)
        wait_trouble(victim, "is not mounted")
        victim.client().call("POST", "system/actors/transfer/kill")
        wait_for(lambda: life_of(victim, "transfer") == ("running", 1), 5, "transfer to restart")
        wait_trouble(victim, "is not mounted")
        equal(download(victim, "files/relayed"), files["files/relayed"])
        expect_no_damage(cluster.nodes)
        equal(os.listdir(root), [])

        mount_image(image, root)
        wait_recovered(victim, files)
        operator.ok(active, "files", "wait", "--all", "100s")
        equal([victim.log_text().count(f"event={event}") for event in ("files_not_served", "files_served_again")], [1, 1])
        wait_for(lambda: sum("The file root" in str(line) for line in journal_of(victim)) == 2, 5, "two journal entries")

        status, text = upload_across(victim, "files/interrupted", content(98, 600_000), lambda: shut_down(root))
        expect(status == 503 and "cannot use its file root" in text, f"{status}: {text}")
        store(victim, files, "files/interrupted", 600_000)
        victim.kill()
        victim.start()
        wait_trouble(victim, "Input/output error")
        equal(download(victim, "files/interrupted"), files["files/interrupted"])
        unmount(root)
        equal(os.listdir(root), [])
        mount_image(new_image(place.path / "new.img"), root)
        wait_recovered(victim, files)
        expect_no_damage(cluster.nodes)
    finally:
        succeeds("umount", "--lazy", root)


def test_standalone(place):
    """A read-only root still serves downloads. A root that was moved away is not lost, and is not created again."""
    node, files = place.node(), {}
    with mounted(node.root / "tftpboot") as root:
        node.start()
        store(node, files, "files/kept", 200_000)
        wait_for(lambda: succeeds("mount", "-o", "remount,ro", root), 5, "the remount")
        wait_trouble(node, "Read-only file system")
        equal(download(node, "files/kept"), files["files/kept"])
        equal(node.client().request("POST", "/api/v3/files/refused", bytes(100_000), OCTETS)[0], 503)
        store(node, files, "files/small", 100)
        subprocess.run(["mount", "-o", "remount,rw", root], check=True)
        wait_recovered(node, files)
        node.kill()

    node, files = place.node("moved").start(), {}
    store(node, files, "files/kept", 200_000)
    away = root_of(node).rename(place.path / "away")
    wait_trouble(node, "No such file or directory")
    equal(node.client().request("GET", "/api/v3/files/kept")[0], 503)
    expect_no_damage([node])
    expect(not root_of(node).exists(), "the root was created again")
    away.rename(root_of(node))
    wait_recovered(node, files)
    equal(download(node, "files/kept"), files["files/kept"])


def test_unmounted_folder(place, holdfast):
    """Copies for a folder on another disk wait until that disk is mounted again."""
    operator, node, files = Operator(place, holdfast), place.node(), {}
    with mounted(root_of(node) / "isos") as folder:
        node.start()
        store(node, files, "isos/before.iso", 200_000)
        wait_recovered(node, files)
        unmount(folder)
        store(node, files, "isos/meanwhile.iso", 200_000)
        wait_finding(operator, node, "files-not-placed")
        equal(os.listdir(folder), [])
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", folder], check=True)
        wait_recovered(node, files)


def test_pair(place):
    """The active node relays from its standby. With an empty root, nothing is lost while the standby may have it."""
    (active, standby), files = pair(place), {}
    store(active, files, "files/kept", 200_000)
    wait_whole(active, standby)
    root_of(active).rename(place.path / "away")
    wait_trouble(active, "No such file or directory")
    wait_for(lambda: download(active, "files/kept") == files["files/kept"], 3, "a relayed download")  # the pair is new
    standby.process.send_signal(signal.SIGSTOP)
    root_of(active).mkdir()
    wait_for(lambda: (root_of(active) / ".holdfast/scrub").exists(), 10, "the empty root to be in use")
    expect_no_damage([active])
    standby.process.send_signal(signal.SIGCONT)
    wait_recovered(active, files)


def test_standby_root(place, holdfast):
    """A standby whose root has failed is no safe successor, and no upload waits for it. It catches up when the root returns."""
    def safe(node):
        return node.client().call("POST", "system/consensus/failOverSafe")
    (active, standby), files = pair(place), {}
    operator = Operator(place, holdfast)
    store(active, files, "files/before", 200_000)
    wait_whole(active, standby)
    wait_for(lambda: safe(active) and safe(standby), 5, "failOverSafe")
    away = root_of(standby).rename(place.path / "away")
    wait_for(lambda: "file-root" in str(standby.client().call("GET", "system/consensus/health")["Faults"]), 3, "the fault")
    expect(not safe(standby), "the standby calls a failover safe")
    wait_for(lambda: not safe(active), 3, "the active node to notice")
    operator.fails(active, "files", "wait", "--all", "1s", saying="1 files are still missing")
    store(active, files, "files/meanwhile", 200_000)
    wait_for(lambda: "cannot store an upload" in standby.log_text(), 1, "the standby to refuse the upload")
    away.rename(root_of(standby))
    operator.ok(active, "files", "wait", "--all", "60s")
    equal(files_status(standby)["Members"][0]["Missing"], 0)
    wait_recovered(standby, files)
    wait_for(lambda: safe(active) and safe(standby), 5, "failOverSafe")


@pytest.mark.only_if(SOAK)
def test_hung_disk(place):
    """An upload that waits for a frozen file system gets an error, and the member relays until it thaws."""
    cluster, files = Cluster(place, extra=STEADY), {}
    victim, root = cluster.nodes[0], root_of(cluster.nodes[0])
    mount_image(new_image(place.path / "disk.img"), root)
    try:
        cluster.form()
        store(victim, files, "files/before", 200_000)
        status, text = upload_across(victim, "files/stuck", content(98, 600_000), lambda: succeeds("fsfreeze", "-f", root))
        expect(status == 503 and "does not respond" in text, f"{status}: {text}")
        equal(download(victim, "files/before"), files["files/before"])
        store(victim, files, "files/stuck", 600_000)
        wait_for(lambda: any(is_active(node) for node in cluster.nodes[1:]), 5, "the role to move")
        succeeds("fsfreeze", "-u", root)
        wait_recovered(victim, files)
        expect_no_damage(cluster.nodes)
    finally:
        succeeds("fsfreeze", "-u", root)
        succeeds("umount", "--lazy", root)


def test_stalled_root_moves_the_role(place):
    """It does so long before the root counts as failed."""
    cluster = Cluster(place, extra=STEADY)
    victim, root = cluster.nodes[0], root_of(cluster.nodes[0])
    mount_image(new_image(place.path / "disk.img"), root)
    try:
        expect(cluster.form().active() is victim, "another member is active")
        store(victim, {}, "files/before", 200_000)
        subprocess.run(["fsfreeze", "-f", root], check=True)
        began = time.monotonic()
        successor = wait_for(lambda: next(filter(is_active, cluster.nodes[1:]), None), 60, "the role to move")
        figure("a stuck file root: the role moves after", time.monotonic() - began, at_most=5)
        store(successor, {}, "files/after", 200_000)
        moved = wait_for(lambda: [one for one in journal_of(successor) if "active role moved" in one["Text"]], 20, "the record")
        expect("by rule R13: its file root does not respond" in moved[0]["Text"], moved)
    finally:
        succeeds("fsfreeze", "-u", root)
        succeeds("umount", "--lazy", root)


def test_hung_disk_is_replaced(place):
    """The calls to the frozen file system never return, and they occupy the threads that would open its replacement."""
    cluster, files = Cluster(place, extra=STEADY), {}
    victim, root, handle = cluster.nodes[1], root_of(cluster.nodes[1]), place.path / "old"
    mount_image(new_image(place.path / "old.img"), root)
    handle.mkdir()
    subprocess.run(["mount", "--bind", root, handle], check=True)  # for thawing it in the end
    try:
        cluster.form()
        store(victim, files, "files/before", 200_000)
        subprocess.run(["fsfreeze", "-f", root], check=True)
        wait_trouble(victim, "does not respond", 15)
        subprocess.run(["umount", "--lazy", root], check=True)
        wait_trouble(victim, "is not mounted")
        mount_image(new_image(place.path / "new.img"), root)
        wait_recovered(victim, files)
        succeeds("fsfreeze", "-u", handle)
        unmount(handle)
        store(victim, files, "files/after", 200_000)
        wait_recovered(victim, files)
        expect_no_damage(cluster.nodes)
    finally:
        succeeds("fsfreeze", "-u", handle)
        for folder in (root, handle):
            succeeds("umount", "--lazy", folder)
