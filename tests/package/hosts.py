"""Servers with a fresh Debian and a real systemd, in the network namespaces of tests/harness/vip_rig.py. Needs root."""
import contextlib
import json
import os
import pathlib
import platform
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "harness"))
import _paths  # noqa: E402, F401
from cluster_tools import expect  # noqa: E402
from harness import skip, wait_for  # noqa: E402
from timing import DEADLINE  # noqa: E402

RELEASE = platform.freedesktop_os_release().get("VERSION_CODENAME", "unstable")  # packages fit the release they were built on
LIBSSL = "libssl3" if RELEASE == "bookworm" else "libssl3t64"
SYSTEM = "systemd,systemd-sysv,dbus,iproute2,procps,needrestart"
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive"}


def output_of(command, check=True, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
    expect(not check or done.returncode == 0, f"{' '.join(map(str, command))}: exit code {done.returncode}\n{done.stdout[-3000:]}")
    return done.stdout


def fresh_root(cache, packages, more_packages=""):
    """A minimal system, made once. The hosts have no way to a mirror, so apt's cache in it holds what the packages depend on."""
    root = cache / RELEASE
    if not root.exists():
        begun = cache / "begun"
        shutil.rmtree(begun, ignore_errors=True)
        cache.mkdir(parents=True, exist_ok=True)
        # A killed mmdebstrap leaves the host's /dev/shm mounted in the root, where the next run would empty it.
        output_of(["unshare", "--mount", "mmdebstrap", "--variant=minbase", f"--include={SYSTEM}", RELEASE, begun])
        begun.rename(root)
    shutil.rmtree(root / "srv/packages", ignore_errors=True)
    shutil.copytree(packages, root / "srv/packages")
    for name in ("hosts", "resolv.conf"):
        shutil.copy(f"/etc/{name}", root / "etc")
    output_of(["chroot", root, "sh", "-ec", "apt-get update; apt-get install -y --download-only --no-install-recommends --reinstall "
               f"{LIBSSL} {more_packages} /srv/packages/1/*.deb"], env={**os.environ, **ENVIRONMENT})
    return root


def control_groups():
    for folder in ("/sys/fs/cgroup/unified", "/sys/fs/cgroup"):
        if os.access(f"{folder}/cgroup.controllers", os.F_OK) and os.access(folder, os.W_OK):
            return pathlib.Path(folder)
    return skip("needs a cgroup2 file system that may be written")


class Host:
    """Server k of a rig. Use as a context manager."""

    def __init__(self, rig, k, base, folder):
        self.k, self.name, self.address = k, f"server-{k}", f"10.77.0.1{k}"
        self.group = control_groups() / f"holdfast-{rig.ns(k)}"
        self.boot = ["nsenter", f"--net=/run/netns/{rig.ns(k)}", HERE / "boot.sh", base, folder / self.name, self.name, self.group]
        self.process = self.init = None

    def __enter__(self):
        self.process = subprocess.Popen(self.boot, stdin=subprocess.DEVNULL)
        return self

    def wait_init(self):
        def init():
            if self.process.poll() is not None:
                skip("systemd cannot be started in namespaces here")
            found = output_of(["pgrep", "-P", str(self.process.pid), "-x", "systemd"], check=False)
            return found and int(found)
        self.init = wait_for(init, DEADLINE, f"systemd on {self.name}", step=0.1)

    def wait_booted(self):
        self.wait_init()
        wait_for(lambda: self.run("systemctl is-system-running", check=False).strip() in ("running", "degraded"), DEADLINE,
                 f"{self.name} to boot", step=0.3)

    def __exit__(self, kind, *_):
        if kind is AssertionError and self.init:
            print(f"--- {self.name}\n{self.run('journalctl -u holdfast* -n 12 -o cat', check=False)}", file=sys.stderr)
        self.process.kill()
        self.process.wait()

        def removed():
            for folder, _, _ in os.walk(self.group, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(folder)
            return not self.group.exists()
        wait_for(removed, DEADLINE, f"the processes of {self.name} to end", step=0.1)

    def run(self, script, check=True, given=None):
        """The output of a shell's script, run as root on this host."""
        return output_of(["nsenter", "-t", str(self.init), "-a", "sh", "-ec", script], check, env=ENVIRONMENT, input=given or "", timeout=240)

    def wait_until(self, command):
        wait_for(lambda: self.run(f"{command}; echo ok", check=False).endswith("ok\n"), DEADLINE, f"`{command}` on {self.name}", step=0.5)

    def wait_serving(self):
        self.wait_until("holdfast info get")

    def write(self, path, text, mode="644"):
        self.run(f"install -D -m {mode} /dev/null {path}; cat >{path}", given=text)

    def has(self, path):
        return self.run(f"test ! -e {path} || echo there") != ""

    def unit(self, name, unit="holdfastd"):
        return self.run(f"systemctl show --value -p {name} {unit}").strip()

    def processes(self):
        """Daemon, guard and their scripts."""
        return set(self.run("pgrep -u holdfast -r D,R,S,T", check=False).split())

    def ask(self, words):
        return json.loads(self.run(f"holdfast {words} 2>/dev/null"))
