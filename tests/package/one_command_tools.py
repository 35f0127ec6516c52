"""Servers that have the packages and a real systemd."""
import pathlib
import tempfile

from hosts import ENVIRONMENT, HERE, Host, fresh_root, output_of

# isort: split
from harness import need_program
from setup_site import Server, Site
from vip_rig import Rig

ROOT = HERE.parents[1]


class SystemdServer(Server):
    def __init__(self, rig, host):
        self.rig, self.host, self.k, self.name, self.options = rig, host, host.k, host.name, {}
        host.wait_booted()
        host.run("apt-get -y -q --no-install-recommends install /srv/packages/1/holdfastd_*.deb /srv/packages/1/holdfast_*.deb")
        self.root = pathlib.Path(f"/proc/{host.init}/root/var/lib/dr-provision")

    def launch(self):
        self.host.run("cat >>/etc/default/holdfast; systemctl start --no-block holdfastd",
                      given="".join(f"{name}={value}\n" for name, value in self.options.items()))

    def pid(self):
        """As seen from outside the host."""
        return int(output_of(["pgrep", "-P", str(self.host.init), "-x", "holdfastd"]))

    def kill(self):
        self.host.run("systemctl kill --kill-whom=main -s KILL holdfastd; systemctl stop holdfastd")

    def log(self):
        return self.host.run("journalctl -u holdfastd -o cat")

    def command(self):
        return ["nsenter", "-t", str(self.host.init), "-a", "env", "-i", *map("=".join, ENVIRONMENT.items()), "holdfast"]

    def put_file(self, name, text):
        self.host.write(f"/etc/{name}", text)
        return f"/etc/{name}"


def system_with_packages(build, cache, more_packages=""):
    need_program("mmdebstrap")
    with tempfile.TemporaryDirectory() as packages:
        output_of([ROOT / "tools/package.sh", "--from", build, f"{packages}/1"])
        pathlib.Path(packages).chmod(0o755)
        return fresh_root(pathlib.Path(cache).resolve(), packages, more_packages)


def systemd_site(stack, base, holdfast, server):
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-package-")))
    rig = stack.enter_context(Rig())
    hosts = [stack.enter_context(Host(rig, k, base, folder)) for k in (1, 2, 3)]
    return Site(rig, [server(rig, host) for host in hosts], holdfast, folder)
