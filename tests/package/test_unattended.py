"""Three systemd hosts on slow links get the shipped cloud-init example and no command. Their address is routed by a cloud that refuses a
third of its calls. The manual's script replaces every host twice; then all volumes are lost, and the manual's steps restore the data.
curl and Patroni keep one trust file throughout.

--build is as for test_installed.py. Needs root, a mirror, Patroni and PostgreSQL.
"""
import contextlib
import hashlib
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
import types

import pytest
import yaml
from hosts import HERE, Host, fresh_root, output_of

# isort: split
from cluster_tools import expect, quietly
from harness import USER, need_program, wait_for
from mock_cloud import CLIENT, Cloud
from timing import figure
from vip_rig import Rig, sh

sys.path.insert(0, str(HERE.parent / "clients"))
import patroni_tools as patroni  # noqa: E402

pytestmark = pytest.mark.root

ROOT = HERE.parents[1]
PASSWORD = "the password of the site"
NAMES = "".join(f"10.77.0.1{k} server-{k}.example.org\n" for k in (1, 2, 3))
# The hour is the only thing that this test does not wait for.
FAST_TIMER = "[Timer]\nOnCalendar=\nOnCalendar=*:*:0/20\nRandomizedDelaySec=0\nAccuracySec=1s\n"
ADDRESS = "192.0.2.9"
FILES, FILE_MIB, LINK = 6, 50, "100mbit"


def documented(page, heading):
    """The shell blocks of that section of the manual."""
    section = re.search(rf"^## {heading}\n(.*?)(?=^## |\Z)", (ROOT / "docs" / page).read_text(), re.S | re.M)[1]
    return [textwrap.dedent(block) for block in re.findall(r"```(?:sh|bash)\n(.*?) *```", section, re.S)]


class Site:
    def __init__(self, stack, base, holdfast):
        self.base, self.folder = base, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-package-")))
        self.folder.chmod(0o755)
        self.rig, self.hosts, self.running = stack.enter_context(Rig()), {}, {}
        stack.push(lambda *error: any([running.__exit__(*error) for running in self.running.values()]))
        (self.folder / "hosts").write_text(f"127.0.0.1 localhost\n{NAMES}")  # for curl and Patroni
        sh(f"mount --bind {self.folder}/hosts /etc/hosts")
        programs = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"))[-1].parent
        self.database = patroni.Database(types.SimpleNamespace(path=self.folder), 1, programs)
        stack.callback(self.database.stop)
        stack.push(lambda failed, *_: failed and print(sh(f"tail -n 30 {self.database.log}", check=False), file=sys.stderr))
        self.written, self.files = [], {}
        self.cloud = stack.enter_context(Cloud())
        for k in (1, 2, 3):
            sh(f"tc -n {self.rig.prefix}-sw qdisc add dev c0p{k} root tbf rate {LINK} burst 256kb latency 20ms")
        self.public_key = sh(f"{holdfast} backup key {self.folder}/recovery.key --offline").strip()

    def destroy(self, k):
        self.running.pop(k).close()
        shutil.rmtree(self.folder / f"server-{k}")
        sh(f"ip -n {self.rig.ns(k)} addr flush dev c0 to {ADDRESS}")

    def provision(self, k):
        """Does what cloud-init does with the example, except that the packages are on the host already."""
        self.running[k] = contextlib.ExitStack()
        host = self.hosts[k] = self.running[k].enter_context(Host(self.rig, k, self.base, self.folder))
        host.wait_booted()
        host.write("/etc/hosts", f"127.0.0.1 localhost\n{NAMES}")
        host.write("/etc/systemd/system/holdfast-backup.timer.d/fast.conf", FAST_TIMER)
        host.write("/usr/local/sbin/floating-ip", documented("operate/virtual-ip.md", "Routed addresses")[0], "755")
        host.write("/usr/local/bin/assign-address", CLIENT, "755")
        text = (ROOT / "tools/package/deploy/cloud-init.yaml").read_text()
        for old, new in {"SECRET #": "the-secret-of-three-packaged-hosts #", "PW #": f"{PASSWORD} #", "10.0.0.9/24": f"{ADDRESS}/32",
                         "YOUR_PUBLIC_KEY": self.public_key,
                         "Environment=RS_HA_PEERS": f"Environment=RS_ETCD_PORT={patroni.ETCD_PORT}\n"
                         "      Environment=RS_HA_INTERFACE_SCRIPT=/usr/local/sbin/floating-ip\n      Environment=RS_HA_PEERS"}.items():
            expect(old in text, f"the example lacks {old}")
            text = text.replace(old, new)
        data = yaml.safe_load(text)
        for file in data["write_files"]:
            host.write(file["path"], file["content"], file.get("permissions", "644"))
        host.run("cp /srv/packages/1/*.deb /var/tmp; echo 'APT::Install-Recommends \"false\";' >/etc/apt/apt.conf.d/no-mirror")
        for command in data["runcmd"][1:]:
            host.run(command)

    def wait_whole(self):
        for host in self.hosts.values():
            wait_for(lambda h=host: "failure tolerance 1" in h.run("holdfast status", check=False), 60, f"{host.name}'s peers", step=1)

    def curl(self, target, arguments):
        return sh(f"curl -fsS --max-time 100 --noproxy '*' --cacert {self.folder}/holdfast.crt -u '{USER}:{PASSWORD}' "
                  f"https://{target}:8092/api/v3/{arguments}")

    def expect_clients_work(self):
        """At every address and name. Patroni is limited to each member in turn, because it would hide one that it cannot verify."""
        self.written.append(f"profile-{len(self.written)}")
        wait_for(lambda: quietly(lambda: self.curl(ADDRESS, "info")), 30, "the virtual IP", step=0.5)
        self.curl(ADDRESS, f"""profiles --json '{{"Name": "{self.written[-1]}"}}'""")
        for target in NAMES.split():
            for name in self.written:
                self.curl(target, f"profiles/{name}")
        wait_for(lambda: quietly(lambda: patroni.Session([self.database]).value("SELECT 1")), 90, "a writable PostgreSQL", step=2)
        for k in self.hosts:
            wait_for(lambda k=k: "Leader" in sh(f"PATRONI_ETCD3_HOSTS=10.77.0.1{k}:{patroni.ETCD_PORT} timeout 20 "
                                                f"patronictl -c {self.database.config} list", check=False),
                     60, f"Patroni at server-{k}", step=1)

    def upload_files(self):
        for number in range(FILES):
            content = os.urandom(FILE_MIB << 20)
            (self.folder / "upload").write_bytes(content)
            self.curl(ADDRESS, f"files/image-{number} -H Content-Type:application/octet-stream --data-binary @{self.folder}/upload")
            self.files[f"image-{number}"] = hashlib.sha256(content).hexdigest()

    def expect_files(self):
        """On each host's own disk, and as a client gets them."""
        for name, digest in self.files.items():
            expect(self.curl(ADDRESS, f"files/{name} | sha256sum").startswith(digest), f"{name} is not served whole")
            for host in self.hosts.values():
                host.wait_until(f"sha256sum /var/lib/dr-provision/tftpboot/files/{name} | grep -q {digest}")

    @contextlib.contextmanager
    def writing(self):
        """Yields the times of the acknowledged writes at the cluster's address, by name, and checks them at the end."""
        acknowledged, stop = {}, threading.Event()

        def write():
            for number in itertools.takewhile(lambda _: not stop.wait(0.2), itertools.count()):
                with contextlib.suppress(AssertionError):
                    self.curl(ADDRESS, f"""profiles --max-time 2 --json '{{"Name": "load-{number}"}}'""")
                    acknowledged[f"load-{number}"] = time.monotonic()
        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield acknowledged
        finally:
            stop.set()
            writer.join()
        stored = set(re.findall(r"load-\d+", self.curl(ADDRESS, "profiles")))
        expect(set(acknowledged) <= stored, f"lost writes: {set(acknowledged) - stored}")

    def wait_for_backup(self):
        """Until every host's timer has saved everything that was written."""
        def has_all(host):
            return self.written[-1] in host.run(f"grep -rhoa {self.written[-1]} /var/backups/holdfast/wal", check=False) and \
                host.unit("Result", "holdfast-backup") == "success" and host.unit("ActiveState", "holdfast-backup") == "inactive"
        for host in self.hosts.values():
            wait_for(lambda h=host: has_all(h), 90, f"a timed backup on {host.name}", step=2)


def inside(host, path):
    return f"/proc/{host.init}/root{path}"


@pytest.fixture(scope="session")
def base(pytestconfig, build):
    need_program("mmdebstrap")
    need_program("patroni")
    with tempfile.TemporaryDirectory() as packages:
        output_of([ROOT / "tools/package.sh", "--from", build, f"{packages}/1"])
        pathlib.Path(packages).chmod(0o755)
        base = fresh_root(pathlib.Path(pytestconfig.getoption("package_root")).resolve(), packages)
        image, = pathlib.Path(packages).glob("1/*.image.tar")
        output_of([sys.executable, "-m", "pytest", HERE / "test_container.py", f"--image={image}"])
    return base


@pytest.fixture(scope="module")
def site(base, own_mounts, module_stack, holdfast):
    return Site(module_stack, base, holdfast)


def test_forms_without_a_command(site):
    for k in (3, 1, 2):
        site.provision(k)
    site.wait_whole()
    first = site.hosts[1]
    account = patroni.documented("sh").replace("password patroni", "password patroni -")
    first.run(f"cd /root; {account}", given=patroni.ACCOUNT["password"])
    shutil.copy(inside(first, "/root/holdfast.crt"), site.folder)
    site.database.start()
    site.expect_clients_work()
    site.upload_files()


@pytest.mark.after("test_forms_without_a_command")
def test_a_script_replaces_every_host_twice(site):
    """The script asks this process for each `rebuild`. It knows nothing but the probes."""
    script, = documented("operate/replacing-hosts.md", "Replace every host")
    rebuilt = []
    with site.writing() as acknowledged, subprocess.Popen(
            ["timeout", "1500", "sh", "-ec", f'rebuild() {{ echo "$1"; read -r _; }}\n{script}\n{script}'], cwd=site.folder,
            env={"PATH": os.environ["PATH"]}, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as running:
        began = time.monotonic()
        for name in running.stdout:
            k = int(name.removeprefix("server-")[0])
            for other in set(site.hosts) - {k}:
                held = site.hosts[other].run("ls /var/lib/dr-provision/tftpboot/files").split()
                expect(set(site.files) <= set(held), f"server-{k} may be destroyed, but server-{other} has only {held}")
            site.destroy(k)
            site.provision(k)
            expect("not ready" in site.hosts[k].run("holdfast ha ready", check=False), "systemctl start has waited for the files")
            rebuilt.append(k)
            print(file=running.stdin, flush=True)
        expect(running.wait() == 0 and rebuilt == [1, 2, 3] * 2, f"the script ended with {running.returncode} after {rebuilt}")
        times = [began, *acknowledged.values(), time.monotonic()]
    longest = max(later - earlier for earlier, later in itertools.pairwise(times))
    print(f"{len(acknowledged)} writes in {times[-1] - began:.0f} s; the cloud refused {site.cloud.refused} of {site.cloud.calls} calls")
    figure("unattended: longest pause of writes during six replacements", longest, at_most=30)
    expect(longest < 60 and site.cloud.refused > 0, f"writes paused for {longest:.0f} s, or the cloud never refused")
    site.wait_whole()
    site.expect_files()
    site.expect_clients_work()


@pytest.mark.after("test_forms_without_a_command")
def test_all_volumes_are_lost_and_restored(site):
    """The first host also loses its backup, so that its timer saves the empty cluster."""
    site.wait_for_backup()
    for host in site.hosts.values():
        host.run("systemctl stop holdfast-backup.timer holdfast-backup.service holdfastd; find /var/lib/dr-provision -mindepth 1 -delete")
    site.hosts[1].run("find /var/backups/holdfast -mindepth 1 -delete")
    for host in site.hosts.values():
        host.run("systemctl start holdfastd holdfast-backup.timer")
    site.wait_whole()  # a new, empty cluster
    site.hosts[1].wait_until("holdfast backup verify /var/backups/holdfast")
    site.hosts[1].wait_until("holdfast status | grep -q backup-other-cluster")

    stop, survey, move_aside, restore, start = documented("recover/total-loss.md", "Clusters that form by themselves")
    found = []
    for host in site.hosts.values():
        host.run(stop)
        shutil.copy(site.folder / "holdfast.crt", inside(host, "/root"))
        lines = re.findall(r"^(/\S+): index \d+, (\S+):", host.run(f"cd /root; {survey}"), re.M)
        found += [(when, host.k, backup) for backup, when in lines]
        host.run(move_aside)
    _, k, backup = max(found)
    shutil.copy(site.folder / "recovery.key", inside(site.hosts[k], "/root"))
    site.hosts[k].run(f"cd /root; {restore.replace('BACKUP', backup)}")
    for host in site.hosts.values():
        host.run(start)
    site.wait_whole()
    site.expect_clients_work()
    site.expect_files()


@pytest.mark.after("test_all_volumes_are_lost_and_restored")
def test_timer_continues(site):
    site.wait_for_backup()
    for host in site.hosts.values():
        host.wait_until("holdfast backup verify /var/backups/holdfast")
        host.wait_until("holdfast status")
