"""The limits follow system containers, and file systems that share a pool or copy on write. Needs root."""
import os
import shutil
import subprocess

import pytest

from cluster_tools import expect
from harness import wait_for
from host_tools import fill, mounted
from input_tools import RAW, equal
from space_tools import MIB, put_key, real_disk, space, system_container

pytestmark = [pytest.mark.root, pytest.mark.usefixtures("own_mounts")]


def test_system_container(place):
    equal(space(place.node().start(system_container(place, 512)))["MemoryBudget"] // MIB, 149)


def upload(node, number):
    return node.client().request("POST", f"/api/v3/files/f{number}", os.urandom(8 * MIB), RAW)[0]


def store_and_leave(node, free_mib):
    for number in range(14):
        equal(put_key(node.client(), f"k{number}", bytes(MIB)), 200)
    wait_for(lambda: space(node)["Data"] > 18 * MIB, 10, "the keys to be counted")
    os.sync()  # btrfs counts unwritten data twice
    with (node.root / "filler").open("wb") as filler:
        os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(node.root).free - free_mib * MIB)


@pytest.mark.heavy
def test_files_in_a_subvolume(place):
    node = place.node()
    with real_disk(node.root, "btrfs", 400):
        subprocess.run(["btrfs", "-q", "subvolume", "create", node.root / "tftpboot"], check=True)
        store_and_leave(node.start(), 170)
        equal({upload(node, number) for number in range(12)}, {201, 507})
        wait_for(lambda: space(node)["DiskFree"] < 160 * MIB, 10, "the files to be counted")
        equal(put_key(node.client(), "after", bytes(MIB)), 200)


@pytest.mark.heavy
def test_files_on_their_own_disk(place):
    node = place.node()
    with mounted(node.root, "size=200m"), mounted(node.root / "tftpboot", "size=120m"):
        store_and_leave(node.start(), 125)
        equal([upload(node, number) for number in range(5)], [201] * 5)


@pytest.mark.parametrize("kind", ["ext4", "btrfs"])
def test_deletions_on_a_full_disk(place, kind):
    node = place.node()
    with real_disk(node.root, kind, 120):
        client = node.start().client()
        for number in range(40):
            client.call("POST", "profiles", {"Name": f"p{number}"})
        wait_for(lambda: space(node)["DiskFree"] > 0, 10, "the reserve to be taken")
        for number in range(40):
            if number % 20 == 0:
                fill(node.root)
            client.call("DELETE", f"profiles/p{number}")
        expect(node.process.poll() is None, "the daemon has exited")
        node.kill()
        fill(node.root)
        node.start(wait=False)
        wait_for(node.ready, 20, "a start on the full disk")
        equal(node.client().request("GET", "/api/v3/profiles/p39")[0], 404)
