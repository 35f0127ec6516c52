"""Bootenvs whose ISOs 0.3.0 never read keep their availability, and the boot port serves those that are right.

    old_bootenvs.py HOLDFASTD
    old_bootenvs.py HOLDFASTD_0.3.0 --write      writes the data set; run it in namespaces, as generate.py does
"""
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))

import _paths  # noqa: E402, F401
from boot_tools import Server, port_option, sha256, tar_image
from harness import Workplace
from input_tools import RAW, equal, replace

ARCHIVE = pathlib.Path(__file__).resolve().parent / "data/0.3.0-bootenvs.tar.gz"
NAMES = ("right", "mismatch", "garbage")


def write(node):
    client = node.start().client()
    for name in NAMES:
        image = b"no archive" if name == "garbage" else tar_image({"vmlinuz": name.encode()})
        client.call("POST", f"isos/{name}.tar", image, RAW)
        system = {"Name": name, "IsoFile": name + ".tar", "IsoSha256": sha256(b"" if name == "mismatch" else image)}
        client.call("POST", "bootenvs", {"Name": name, "Kernel": "vmlinuz", "OS": system})
        client.call("POST", "machines", {"Name": name, "BootEnv": name})
    equal(node.terminate(), 0)
    subprocess.run(["tar", "--numeric-owner", "--sparse", "--exclude=server.*", "--exclude=instance.lock", "-czf", ARCHIVE,
                    "-C", node.root.parent, node.root.name], check=True)


def check(node):
    subprocess.run(["tar", "--no-same-owner", "--warning=no-timestamp", "-xpzf", ARCHIVE, "-C", node.root.parent], check=True)
    client = node.start().client()
    for name in NAMES:
        equal(client.call("PATCH", "bootenvs/" + name, replace("/Description", "edited"))["Available"], True)
        equal(client.call("GET", "machines/Name:" + name)["Available"], True)
    equal({row["Key"] for row in client.call("GET", "system/validation")["Defects"]}, {"mismatch"})
    equal(node.terminate(), 0)

    node.extra += port_option()
    server = Server(node.start())
    equal(server.fetch("right/vmlinuz"), b"right")
    server.refuses("mismatch/vmlinuz", 404, "SHA-256")
    server.wait_unavailable("bootenvs/garbage", "cannot be unpacked")
    equal(server.call("GET", "isos"), sorted(name + ".tar" for name in NAMES))
    server.change("bootenvs/mismatch", OS={"Name": "mismatch", "IsoFile": "mismatch.tar"})
    equal(server.fetch("mismatch/vmlinuz"), b"mismatch")


if __name__ == "__main__":
    with Workplace(sys.argv[1]) as place:
        (write if sys.argv[2:] == ["--write"] else check)(place.node(extra=["--drp-id", "server-1"]))
