"""Three systemd hosts get the shipped cloud-init example and no command. curl and Patroni keep one trust file through a replaced host,
the loss of all hosts and a restore, and the backup timer continues.

--build is as for test_installed.py. Needs root, a mirror, Patroni and PostgreSQL.
"""
import contextlib
import pathlib
import shutil
import sys
import tempfile
import types

import pytest
import yaml
from hosts import HERE, Host, fresh_root, output_of

# isort: split
from cluster_tools import expect, quietly
from harness import USER, need_program, wait_for
from vip_rig import Rig, sh

sys.path.insert(0, str(HERE.parent / "clients"))
import patroni_tools as patroni  # noqa: E402

pytestmark = pytest.mark.root

ROOT = HERE.parents[1]
PASSWORD = "the password of the site"
NAMES = "".join(f"10.77.0.1{k} server-{k}.example.org\n" for k in (1, 2, 3))
# The hour is the only thing that this test does not wait for.
FAST_TIMER = "[Timer]\nOnCalendar=\nOnCalendar=*:*:0/20\nRandomizedDelaySec=0\nAccuracySec=1s\n"


class Site:
    def __init__(self, stack, base):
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
        self.written = []

    def destroy(self, k):
        self.running.pop(k).close()
        shutil.rmtree(self.folder / f"server-{k}")
        sh(f"ip -n {self.rig.ns(k)} addr flush dev c0 to {self.rig.vip}")

    def provision(self, k):
        """Does what cloud-init does with the example, except that the packages are on the host already."""
        self.running[k] = contextlib.ExitStack()
        host = self.hosts[k] = self.running[k].enter_context(Host(self.rig, k, self.base, self.folder))
        host.wait_booted()
        host.write("/etc/hosts", f"127.0.0.1 localhost\n{NAMES}")
        host.write("/etc/systemd/system/holdfast-backup.timer.d/fast.conf", FAST_TIMER)
        text = (ROOT / "tools/package/deploy/cloud-init.yaml").read_text()
        for old, new in {"SECRET #": "the-secret-of-three-packaged-hosts #", "PW #": f"{PASSWORD} #", "10.0.0.9/24": self.rig.cidr,
                         "[Service]": f"[Service]\n      Environment=RS_ETCD_PORT={patroni.ETCD_PORT}"}.items():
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
        return sh(f"curl -fsS --noproxy '*' --cacert {self.folder}/holdfast.crt -u '{USER}:{PASSWORD}' "
                  f"https://{target}:8092/api/v3/{arguments}")

    def expect_clients_work(self):
        """At every address and name. Patroni is limited to each member in turn, because it would hide one that it cannot verify."""
        self.written.append(f"profile-{len(self.written)}")
        wait_for(lambda: quietly(lambda: self.curl(self.rig.vip, "info")), 30, "the virtual IP", step=0.5)
        self.curl(self.rig.vip, f"""profiles --json '{{"Name": "{self.written[-1]}"}}'""")
        for target in NAMES.split():
            for name in self.written:
                self.curl(target, f"profiles/{name}")
        wait_for(lambda: quietly(lambda: patroni.Session([self.database]).value("SELECT 1")), 90, "a writable PostgreSQL", step=2)
        for k in self.hosts:
            wait_for(lambda k=k: "Leader" in sh(f"PATRONI_ETCD3_HOSTS=10.77.0.1{k}:{patroni.ETCD_PORT} timeout 20 "
                                                f"patronictl -c {self.database.config} list", check=False),
                     60, f"Patroni at server-{k}", step=1)

    def wait_for_backup(self):
        """The host whose timer has saved everything that was written."""
        def has_all(host):
            return self.written[-1] in host.run(f"grep -rhoa {self.written[-1]} /var/backups/holdfast/wal", check=False) and \
                host.unit("Result", "holdfast-backup") == "success" and host.unit("ActiveState", "holdfast-backup") == "inactive"
        return wait_for(lambda: next(filter(has_all, self.hosts.values()), None), 90, "a timed backup", step=2)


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
def site(base, own_mounts, module_stack):
    return Site(module_stack, base)


def test_forms_without_a_command(site):
    for k in (3, 1, 2):
        site.provision(k)
    site.wait_whole()
    first = site.hosts[1]
    account = patroni.documented("sh").replace("password patroni", "password patroni -")
    first.run(f"cd /root; {account}holdfast backup key recovery.key", given=patroni.ACCOUNT["password"])
    for name in ("holdfast.crt", "recovery.key"):
        shutil.copy(inside(first, f"/root/{name}"), site.folder)
    site.database.start()
    site.expect_clients_work()


@pytest.mark.after("test_forms_without_a_command")
def test_host_is_replaced(site):
    k, = site.rig.holders()
    site.destroy(k)
    site.provision(k)
    site.wait_whole()
    site.expect_clients_work()


@pytest.mark.after("test_forms_without_a_command")
def test_all_hosts_are_lost_and_restored(site):
    host = site.wait_for_backup()
    host.run("systemctl stop holdfast-backup.timer; while systemctl is-active holdfast-backup | grep -q activating; do sleep 1; done")
    sh(f"cp -a {inside(host, '/var/backups/holdfast')} {site.folder}/backup")
    for k in site.hosts:
        site.destroy(k)
    for k in (1, 2, 3):
        site.provision(k)
    site.wait_whole()  # a new, empty cluster
    restoring = site.hosts[3]
    sh(f"cp -a {site.folder}/backup {site.folder}/recovery.key {inside(restoring, '/root')}")
    for host in site.hosts.values():
        host.run("systemctl stop holdfastd; mv /var/lib/dr-provision /var/lib/dr-provision.old")
    restoring.run("cd /root; holdfast restore backup --base-root /var/lib/dr-provision --recovery-key recovery.key; "
                  "chown -R holdfast: /var/lib/dr-provision")
    for host in site.hosts.values():
        host.run("systemctl start holdfastd")
    site.wait_whole()
    site.expect_clients_work()


@pytest.mark.after("test_all_hosts_are_lost_and_restored")
def test_timer_continues(site):
    host = site.wait_for_backup()
    host.wait_until("holdfast backup verify /var/backups/holdfast")
    for host in site.hosts.values():
        host.wait_until("holdfast status")
