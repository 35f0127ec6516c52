"""The programs that the bench measures: which etcd runs, and the versions of all."""
import json
import os
import pathlib
import re
import shutil
import subprocess

from standby_peers import POSTGRES

VERSION_COMMANDS = {
    "etcd": ["etcd", "--version"], "PostgreSQL": [str(POSTGRES / "postgres"), "--version"], "NATS": ["nats-server", "--version"],
    "Redis": ["redis-server", "--version"], "keepalived": ["keepalived", "--version"], "Pacemaker": ["pacemakerd", "--version"],
    "corosync": ["corosync", "-v"], "nginx": ["nginx", "-v"], "rsync": ["rsync", "--version"], "Syncthing": ["syncthing", "--version"]}


def use_etcd(program: str, folder: pathlib.Path) -> None:
    """From now on `etcd` means this program, and `etcdctl` the one beside it if there is one."""
    etcd = pathlib.Path(program).absolute()
    folder.mkdir()
    (folder / "etcd").symlink_to(etcd)
    if etcd.with_name("etcdctl").exists():
        (folder / "etcdctl").symlink_to(etcd.with_name("etcdctl"))
    os.environ["PATH"] = f"{folder}{os.pathsep}{os.environ['PATH']}"


def peer_versions(baseline: str | None) -> dict[str, str]:
    """Of the peers that are installed."""
    versions = {}
    for name, command in (VERSION_COMMANDS | ({"baseline": [baseline, "--version"]} if baseline else {})).items():
        if shutil.which(command[0]):
            output = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
            if found := re.search(r"\d+(\.\d+)+", output):
                versions[name] = found[0]
    return versions


def optimization(build: pathlib.Path) -> str:
    """The compiler's flag, or "" for a daemon outside its build folder."""
    listing = build / "meson-info/intro-buildoptions.json"
    options = json.loads(listing.read_text()) if listing.exists() else []
    return next((f"-O{option['value']}" for option in options if option["name"] == "optimization"), "")
