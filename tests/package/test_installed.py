"""The Debian packages on three fresh servers with a real systemd: from `apt install` to `apt purge`. Needs root and a mirror.

--build needs the daemon, the CLI and chaos runner. --rounds is how often the holder of the address meets each fault.
The minimal system is made once, in --package-root (0.3 GB).
Requirements: CFG-01, B-09, B-10, C-21, C-31, VER-05.
"""
import contextlib
import io
import pathlib
import re
import statistics
import tarfile
import tempfile
import time
import urllib.request

import pytest

from hosts import HERE, LIBSSL, Host, fresh_root, output_of  # first: it says where the others are
from cluster_harness import TRANSPORT
from cluster_tools import expect
from harness import PASSWORD, USER, Client, need_program, wait_for
from timing import DEADLINE, figure
from vip_rig import Rig, Watch

pytestmark = pytest.mark.root

ROOT = HERE.parents[1]
SCRIPT = "/usr/local/sbin/address"
APT = "apt-get -y -q --no-install-recommends"
FIRST_CLUSTER_SECONDS = 180
MOST_EXPOSURE = 2.5  # of systemd-analyze security
# What systemd and apt keep of a package that is gone.
MAY_STAY = re.compile(r"/srv/packages|/var/lib/systemd/|/var/lib/dr-provision|/var/backups/|/root/|/etc/holdfast")


def make_packages(build, folder):
    """Revisions 1 and 2."""
    def make(name, revision):
        paths = output_of([ROOT / "tools/package.sh", "--from", build, "--revision", revision, folder / name]).splitlines()
        return [pathlib.Path(path) for path in paths if path.endswith((".deb", ".tar.gz", ".image.tar"))]
    first, again = make("1", "1"), make("again", "1")
    expect(len(first) == 5 and [path.read_bytes() for path in first] == [path.read_bytes() for path in again],
           "the same tree gave other packages the second time")
    for path in again:
        path.unlink()
    make("2", "2")
    return [path for path in first if path.suffix == ".deb"]


class Site:
    def __init__(self, rig, hosts, packages, folder, rounds):
        self.rig, self.hosts, self.packages, self.folder, self.rounds = rig, hosts, packages, folder, rounds
        self.written = 0

    def form(self, script=""):
        for host in self.hosts:
            host.wait_serving()
            first = f"HaID site VirtAddr {self.rig.cidr}" if host.k == 1 else ""
            self.hosts[0].run(f"holdfast system ha enroll https://{host.address}:8092 {USER} {PASSWORD} ConsensusAddr 10.88.0.1{host.k}:8093 "
                              f"VirtInterface c0 {first} {script and 'VirtInterfaceScript ' + script}")

    def write(self):
        def made():
            self.written += 1
            with contextlib.suppress(*TRANSPORT):
                return Client(self.rig.vip, 8092, timeout=1).request("POST", "/api/v3/profiles", {"Name": f"p{self.written}"})[0] == 201
        wait_for(made, DEADLINE, "a write at the virtual address", step=0.05)

    def holder(self):
        """Once all members are in step."""
        def settled():
            holders = self.rig.holders()
            with contextlib.suppress(*TRANSPORT, AssertionError):
                states = Client(self.rig.vip, 8092, timeout=2).call("GET", "info")["ha_passive_state"]
                return len(holders) == 1 and [one["state"] for one in states] == ["In-Sync"] * 2 and self.hosts[holders[0] - 1]
        return wait_for(settled, DEADLINE, "three members in step", step=0.1)


def listens_on(host):
    return host.run("ss -Hltn 'sport = 8092'").split()[3]


@pytest.fixture(scope="module")
def site(pytestconfig, module_stack, build):
    for program in ("mmdebstrap", "lintian", "dh"):
        need_program(program)
    folder = pathlib.Path(module_stack.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-package-")))
    packages = make_packages(build, folder / "packages")
    base = fresh_root(pathlib.Path(pytestconfig.getoption("package_root")).resolve(), folder / "packages")
    rig = module_stack.enter_context(Rig())
    hosts = [module_stack.enter_context(Host(rig, k, base, folder)) for k in (1, 2, 3)]
    for host in hosts:
        host.wait_booted()
    return Site(rig, hosts, packages, folder, pytestconfig.getoption("rounds") or 20)


def test_from_apt_to_a_fail_over(site):
    began = time.monotonic()
    for host in site.hosts:
        host.run(f"{APT} install /srv/packages/1/holdfastd_*.deb /srv/packages/1/holdfast_*.deb")
        expect(listens_on(host) == "127.0.0.1:8092", f"a fresh node listens on {listens_on(host)}")
        host.run("sed -i /^RS_REMOTE_DEFAULT_PASSWORD/d /etc/default/holdfast")  # as in a file kept from 0.2.0
        host.run(f"sed -i s/^RS_STATIC_IP=.*/RS_STATIC_IP={host.address}/ /etc/default/holdfast; systemctl restart holdfastd")
    site.form()
    site.write()
    site.holder().run("systemctl kill --kill-whom=main -s KILL holdfastd")
    site.write()
    took = time.monotonic() - began
    figure("from apt install to the write after a kill, one server after the other", took, at_most=FIRST_CLUSTER_SECONDS)
    host = site.hosts[0]
    expect(host.run("stat -c '%U %a' /var/lib/dr-provision") == "holdfast 751\n", "owner or mode of the base root")
    expect(host.unit("UnitFileState", "holdfast-backup.timer") == "disabled", "the backup timer is on")
    expect(host.unit("ActiveState", "holdfast-backup.timer") == "inactive", "the backup timer runs")


def test_lintian(site):
    print(output_of(["lintian", "--allow-root", "--fail-on", "error", *site.packages]), end="")


@pytest.mark.after("test_from_apt_to_a_fail_over")
def test_sandbox(site):
    """From here on a call that the unit's filter refuses kills its process, so that `no_call_was_refused` finds it."""
    exposure = float(re.search(r"exposure level for \S+ ([\d.]+)", site.hosts[0].run("systemd-analyze security holdfastd")).group(1))
    print(f"systemd-analyze security: {exposure}")
    expect(exposure <= MOST_EXPOSURE, f"more than {MOST_EXPOSURE}")
    for host in site.hosts:
        site.holder()
        host.write("/run/systemd/system/holdfastd.service.d/kill.conf", "[Service]\nSystemCallErrorNumber=kill\n")
        host.run("systemctl daemon-reload; systemctl restart holdfastd")
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz") as tar:
        tar.add(HERE / "boot.sh", "boot.sh")
    holder = site.holder()
    Client(holder.address, 8092, timeout=60).call("POST", "files/a.tgz?explode=true", archive.getvalue(), {"Content-Type": "application/octet-stream"})
    holder.run("holdfast files wait --all 1m; holdfast files verify; holdfast system ha rotate; holdfast system ha transfer")
    for host in site.hosts:
        host.run("runuser -u nobody -- cat /var/lib/dr-provision/tftpboot/files/boot.sh")


# What is done to the holder, what brings it back, and whether its processes end.
FAULTS = {
    "SIGKILL": ("systemctl kill --kill-whom=main -s KILL holdfastd", "", True),
    "SIGSTOP": ("systemctl kill --kill-whom=main -s STOP holdfastd", "systemctl kill --kill-whom=main -s CONT holdfastd", False),
    "watchdog": ("systemctl kill --kill-whom=main -s STOP holdfastd", "", True),
    "systemctl stop": ("systemctl stop holdfastd", "systemctl start holdfastd", True),
}


def meet(site, watch, name):
    """Seconds until another member has the address."""
    harm, heal, ends = FAULTS[name]
    holder = site.holder()
    holder.run("systemctl reset-failed holdfastd")  # so many starts would reach the unit's limit
    before, began = holder.processes(), time.monotonic()
    holder.run(harm)
    taken = wait_for(lambda: next((at for at, who in watch.changes() if at > began and who not in ([], [holder.k])), None), DEADLINE, "a new holder")
    site.write()
    if ends:
        wait_for(lambda: not before & holder.processes(), DEADLINE, f"the end of all processes after {name}", step=0.2)
        figure(f"end of the unit's processes after {name}", time.monotonic() - began, at_most=15)
    holder.run(heal)
    site.holder()
    time.sleep(max(0, taken + 1.5 - time.monotonic()))  # a `remove` that was owed would be repeated after a second
    expect(not watch.overlap()[1], f"two holders after {name}: {watch.overlap()}")
    expect(not any(at > taken for at, _ in watch.changes()), f"after {name} the address moved again: {watch.changes()[-5:]}")
    return taken - began


@pytest.mark.after("test_from_apt_to_a_fail_over")
def test_faults_of_the_holder(site):
    watch = Watch(site.rig, site.folder / f"holders-{time.monotonic()}")
    try:
        for name in FAULTS:
            moves = [meet(site, watch, name) for _ in range(site.rounds)]
            print(f"{name}, {site.rounds} times: never two holders; moved after {statistics.median(moves):.2f} s, {max(moves):.2f} s at most", flush=True)
    finally:
        watch.stop()


@pytest.mark.after("test_from_apt_to_a_fail_over")
def test_upgrade_restarts_nothing(site):
    host = site.holder()
    before = host.processes()
    host.write("/etc/needrestart/conf.d/automatic.conf", "$nrconf{restart} = 'a';\n")
    bystander = host.unit("MainPID", "systemd-journald")
    host.run(f"{APT} install /srv/packages/2/holdfastd_*.deb /srv/packages/2/holdfast_*.deb")
    host.run(f"{APT} install --reinstall {LIBSSL}; needrestart -l -r a")
    expect("holdfastd.service" in host.run("needrestart -l -b"), "needrestart does not see that the daemon is outdated")
    expect(host.processes() == before and site.holder() is host, "an upgrade restarted the daemon")
    expect(host.unit("MainPID", "systemd-journald") != bystander, "needrestart restarted no other service either")
    wait_for(lambda: " installed, " in host.unit("StatusText"), DEADLINE, "the unit to tell of the installed version", step=0.5)
    expect(f"RS_STATIC_IP={host.address}" in host.run("cat /etc/default/holdfast"), "the upgrade replaced the operator's settings")


@pytest.mark.after("test_from_apt_to_a_fail_over")
def test_upgrade_rolls(site):
    for host in site.hosts:
        host.run(f"{APT} install --reinstall /srv/packages/2/holdfastd_*.deb /srv/packages/2/holdfast_*.deb; systemctl reset-failed holdfastd")
    before = [host.unit("MainPID") for host in site.hosts]
    print(site.holder().run("holdfast ha upgrade"), end="")
    expect(all(host.unit("MainPID") not in (was, "0") for host, was in zip(site.hosts, before)), "a member runs the program from before")
    site.write()


@pytest.mark.after("test_from_apt_to_a_fail_over")
def test_every_member_makes_a_backup(site):
    for host in site.hosts:
        host.write("/etc/holdfast/backup.d/note", '#!/bin/sh\necho "$1" >>/var/cache/holdfast/noted\n', "755")
        host.run("systemctl enable --now holdfast-backup.timer")
    site.holder().run("holdfast backup key /root/recovery.key")
    for _ in range(2):
        for host in site.hosts:
            host.run("systemctl start holdfast-backup.service || { journalctl -u holdfast-backup.service -n 12 -o cat; false; }")
    noted = [host.run("cat /var/cache/holdfast/noted 2>/dev/null", check=False).split() for host in site.hosts]
    expect(all(one[:2] == ["/var/backups/holdfast"] * 2 for one in noted), f"the hooks ran so: {noted}")
    named = site.hosts[0]  # it was the first to make one, so it has the turn of --if-named
    named.run("holdfast backup verify /var/backups/holdfast")
    named.run("holdfast backup archive /var/backups/holdfast; ! find /var/backups/holdfast ! -user holdfast | grep .")

    def start_with(drop_in, saying=""):
        named.write("/run/systemd/system/holdfast-backup.service.d/test.conf", drop_in)
        named.run("systemctl daemon-reload; systemctl reset-failed; systemctl start holdfast-backup.service", check=not saying)

        def reported():
            report = named.run("holdfast doctor", check=False)
            return "backup-failed" in report and saying in report if saying else "backup-failed" not in report
        wait_for(reported, DEADLINE, f"the finding after {drop_in}", step=0.5)
    with_token = ("[Service]\nExecStart=\n"  # as the manual of 0.4.0 has it
                  "ExecStart=/usr/bin/holdfast backup run /var/backups/holdfast --once --if-named --token-file %d/token --keep 30d\n")
    start_with(with_token, "holdfast-backup.service/token")
    token = site.holder().ask("users token rocketskates ttl 1y scope system action backup")["Token"]
    named.write("/etc/holdfast/backup.token", token, "600")
    start_with(with_token)
    start_with("[Service]\nExecStartPre=/bin/sleep 60\nTimeoutStartSec=1\n", "timeout")
    start_with("")
    named.write("/run/systemd/system/broken-disk.service", "[Service]\nType=oneshot\nExecStart=/bin/false\n")
    start_with("[Unit]\nRequires=broken-disk.service\nAfter=broken-disk.service\n", "could not start")
    start_with("")


def wipe(site):
    for host in site.hosts:
        host.run("systemctl stop holdfastd; rm -rf /var/lib/dr-provision /root/.cache /var/cache/holdfast")


@pytest.mark.after("test_from_apt_to_a_fail_over")
def test_one_file_serves_all(site):
    """CFG-01. A cluster formed anew then does under the unit's filter what the other parts leave out."""
    wipe(site)
    for host in site.hosts:
        host.write("/etc/default/holdfast", "RS_METRICS_PORT=8080\nRS_HEALTH_CHECK=/bin/true\nRS_LOG_LIMIT=64KiB\n")
        host.run("systemctl reset-failed holdfastd; systemctl start holdfastd")
        told = host.run(f"cat /proc/{host.unit('MainPID')}/status /proc/{host.unit('MainPID')}/limits")
        for option in (r"Seccomp:\s+2", r"NoNewPrivs:\s+1", r"CapBnd:\s+0+3400", r"CapEff:\s+0{16}", r"Umask:\s+0077"):
            expect(re.search(option, told), f"{option} is not in force: {told}")
        with urllib.request.urlopen(f"http://{host.address}:8080/metrics", timeout=10) as metrics:
            expect(b"holdfast_" in metrics.read(), "B-09: no metrics at their port")
    site.form()
    holder = site.holder()
    behind, other = (host for host in site.hosts if host is not holder)
    behind.run("systemctl stop holdfastd")
    admin = Client(holder.address, 8092, timeout=30)
    for number in range(600):
        admin.call("PUT", "profiles/global", {"Name": "global", "Description": "ab"[number % 2] * 4000})  # no delta is smaller
    behind.run("systemctl start holdfastd")
    site.holder()
    behind.run("journalctl -u holdfastd -o cat | grep snapshot")
    holder.run("cd /root; holdfast support")
    for address in ("10.77.0.201/24", site.rig.cidr):
        holder.run(f"holdfast ha address {address}")
    for host in (behind, other):
        wait_for(lambda h=host: "done" in h.run("holdfast ha leave && echo done", check=False), DEADLINE, f"{host.name} to leave", step=0.5)
    holder.run("holdfast ha dissolve")


@pytest.mark.after("test_from_apt_to_a_fail_over")
def test_faults_with_a_script(site):
    """The cluster is formed anew, with the script that dr-provision's manual prints."""
    script = re.search(r'chapters_example = R"\((.*?)\)";', (ROOT / "tests/unit/vip/script_rights_test.cpp").read_text(), re.S).group(1)
    wipe(site)
    for host in site.hosts:
        host.write(SCRIPT, script, "755")
        host.run("systemctl reset-failed holdfastd; systemctl start holdfastd")
    site.form(SCRIPT)
    test_faults_of_the_holder(site)


@pytest.mark.after("test_sandbox")
def test_no_call_was_refused(site):
    for host in site.hosts:
        found = host.run("journalctl -u holdfastd -o cat | grep -E 'status=31/SYS|signal[ =]31|Operation not permitted|Function not implemented'", check=False)
        expect(not found, f"{host.name}: {found}")


def left_behind(host):
    paths = host.run("find / -xdev -iname '*holdfast*'").split()
    return [path for path in paths if not MAY_STAY.match(path)]


@pytest.mark.after("test_from_apt_to_a_fail_over")
def test_remove_and_purge(site):
    member, other = site.hosts[:2]
    member.run(f"{APT} remove holdfastd")
    wait_for(lambda: not member.processes(), DEADLINE, "the end of the daemon", step=0.2)
    expect(member.has("/var/lib/dr-provision/wal") and member.has("/etc/default/holdfast"), "remove took data or settings")
    said = member.run(f"{APT} purge holdfastd holdfast")
    expect(member.has("/var/lib/dr-provision/wal") and "rm -r /var/lib/dr-provision" in said, f"purge of a member: {said}")
    expect(not left_behind(member), f"purge left {left_behind(member)}")
    other.run(f"{APT} purge holdfastd holdfast; rm -r /var/lib/dr-provision")
    other.run(f"{APT} install /srv/packages/1/*.deb")
    other.run("holdfast-chaos check /usr/share/holdfast-chaos/*.chaos; holdfast-chaos run --help | grep /usr/sbin/holdfastd")
    other.run(f"{APT} purge holdfastd holdfast holdfast-chaos")
    expect(not other.has("/var/lib/dr-provision") and not left_behind(other), f"purge of a node that stands alone left {left_behind(other)}")
    other.run(f"mkdir /var/lib/dr-provision; {APT} install /srv/packages/1/holdfastd_*.deb; {APT} purge holdfastd")
    expect(other.has("/var/lib/dr-provision"), "purge took a base root that was there before the package")
