#!/usr/bin/env python3
"""Three fresh servers install Holdfast as docs/start/install.md says, form a cluster, and keep objects and files when the active is killed.

    main_job.py ROOT packages|tarball

fresh_root.sh prepares ROOT: a minimal system with systemd, and the packages or the tarball beside ipxe.iso in /srv. Needs root.
"""
import contextlib
import hashlib
import json
import pathlib
import re
import signal
import sys
import tempfile
import time

from hosts import Host

# isort: split
from cluster_tools import expect
from harness import USER, wait_for
from timing import DEADLINE
from vip_rig import Rig, sh

INSTALL = {
    "packages": "apt-get install -y --no-install-recommends /srv/holdfastd_*.deb /srv/holdfast_*.deb",
    "tarball": "tar -xf /srv/holdfast-*.tar.gz -C /opt; /opt/holdfast-*/install.sh; systemctl enable --now holdfastd",
}
FILES = "/var/lib/dr-provision/tftpboot/files"
PROFILES = [{"Name": f"before-{number}", "Description": f"profile {number}"} for number in range(5)]


def form_cluster(rig, hosts, source):
    for host in hosts:
        host.wait_booted()
        host.run(INSTALL[source])
    # This needs no wait, because the unit is ready only once logins work.
    report = hosts[0].ask(f"ha init --vip {rig.cidr}")
    for host in hosts[1:]:
        host.run(report["JoinCommand"])
    for host in hosts:
        host.write("/root/.drpclirc", f"RS_KEY={USER}:{report['Password']}\n", "600")


def active_among(rig, hosts):
    return wait_for(lambda: next((host for host in hosts if rig.holders() == [host.k]), None), DEADLINE, "an active member", step=0.2)


def survive_kill(rig, hosts, iso_digest):
    active = active_among(rig, hosts)
    stored = [active.ask(f"profiles create '{json.dumps(profile)}'") for profile in PROFILES]
    active.run("holdfast files upload /srv/ipxe.iso as boot/ipxe.iso --explode; holdfast files wait --all 2m")
    digests = f"cd {FILES}; find boot -type f -exec sha256sum {{}} + | sort"
    unpacked = active.run(digests)
    expect("ipxe.lkrn" in unpacked or "ipxe.krn" in unpacked, f"the image was not unpacked: {unpacked}")

    active.write("/run/systemd/system/holdfastd.service.d/stay-down.conf", "[Service]\nRestart=no\n")
    active.run(f"systemctl daemon-reload; kill -9 {active.unit('MainPID')}")
    survivors = [host for host in hosts if host is not active]
    successor = active_among(rig, survivors)
    successor.run(f"holdfast -E https://{rig.vip}:8092 profiles create after")
    for host in survivors:
        expect([host.ask(f"profiles show {profile['Name']}") for profile in PROFILES] == stored, f"{host.name} serves other objects")
        served = host.run("holdfast files download boot/ipxe.iso to /tmp/served.iso; sha256sum /tmp/served.iso")
        expect(iso_digest in served, f"{host.name} serves another ipxe.iso: {served}")
        expect(host.run(digests) == unpacked, f"{host.name} has other unpacked files")
    active.run("rm -r /run/systemd/system/holdfastd.service.d; systemctl daemon-reload; systemctl start holdfastd")
    active.wait_until("holdfast profiles show after")
    print(f"killed {active.name}; {successor.name} took the next write; objects and ipxe.iso ({iso_digest[:12]}) are unchanged")


def run_backup_unit(hosts):
    for host in hosts:
        host.run("systemctl enable holdfast-backup.timer")

    def saved_by(host):
        return host.run("systemctl reset-failed; systemctl start holdfast-backup.service; ls /var/backups/holdfast")
    saver = wait_for(lambda: next(filter(saved_by, hosts), None), DEADLINE, "a member to make the backup", step=1)
    saver.run("holdfast backup verify /var/backups/holdfast")


def boot_with_late_network(rig, hosts):
    def addresses(verb):
        for host in hosts:
            sh(f"ip -n {rig.ns(host.k)} addr {verb} {host.address}/24 dev c0")
            sh(f"ip -n {rig.ns(host.k)} addr {verb} 10.88.0.1{host.k}/24 dev r0")

    for host in hosts:
        host.__exit__(None)
    addresses("del")
    for host in hosts:
        host.__enter__().wait_init()
    time.sleep(60)
    for host in hosts:
        expect(host.unit("StatusText").startswith("waiting: ConsensusAddr"), f"{host.name} says {host.unit('StatusText')}")
    addresses("add")
    for host in hosts:
        host.wait_until("holdfast status | grep 'failure tolerance 1'")
        expect(host.unit("NRestarts") == "0", f"the daemon on {host.name} exited")
    active_among(rig, hosts).run(f"holdfast -E https://{rig.vip}:8092 profiles create after-the-power-failure")
    print("all hosts booted with their network 60 s late, and the cluster returned")


def use_unit_features(host):
    """On a new standalone node: port 443, a login directly after the start, reload, and a check that looks for root's process."""
    host.write("/usr/local/bin/check", "#!/bin/sh\ntest -d /proc/1 && touch /var/lib/dr-provision/checked\n", "755")
    host.write("/etc/default/holdfast", "RS_API_PORT=443\nRS_HEALTH_CHECK=/usr/local/bin/check\n")
    host.run("systemctl stop holdfastd; rm -r /var/lib/dr-provision /root/.drpclirc; systemctl start holdfastd; "
             f"holdfast -E https://127.0.0.1:443 users password {USER} a-new-password")
    before = host.unit("MainPID")
    host.run("systemctl reload holdfastd")
    host.wait_until("journalctl -u holdfastd | grep api_certificate_read; test -e /var/lib/dr-provision/checked")
    expect(host.unit("MainPID") == before, "reload restarted the daemon")


def upgrade_from_another_folder(host):
    before = host.unit("MainPID")
    host.run("echo RS_LOG_LEVEL=warn >>/etc/default/holdfast")
    host.run("cp -a /opt/holdfast-* '/srv/next release'; '/srv/next release/install.sh'")
    expect(host.unit("MainPID") == before, "install.sh restarted the daemon")
    expect("RS_LOG_LEVEL=warn" in host.run("cat /etc/default/holdfast"), "install.sh replaced the settings")
    wait_for(lambda: " installed, " in host.unit("StatusText"), DEADLINE, "the daemon to notice the new program", step=0.5)
    host.run("rm -r /opt/holdfast-*; systemctl restart holdfastd")
    host.wait_until("holdfast profiles show after")
    host.run("holdfast-chaos run --report-times --keep /var/tmp /usr/local/share/holdfast-chaos/a-rolling-restart.chaos")
    # The server's own libraries would hide one that the tarball lacks.
    libc = host.run("dpkg-query -L libc6")
    for name, path in re.findall(r"(\S+) => (.*)", host.run("ldd '/srv/next release'/bin/*")):
        expect(path.startswith("/srv/next release/") != (f"/{name}\n" in libc), f"{name} is loaded from {path}")


def main():
    if len(sys.argv) != 3 or sys.argv[2] not in INSTALL:
        sys.exit(__doc__)
    root, source = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # ends the hosts too
    with contextlib.ExitStack() as stack:
        rig = stack.enter_context(Rig())
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="servers-", dir=root.parent)))
        hosts = [stack.enter_context(Host(rig, k, root, folder)) for k in (1, 2, 3)]
        form_cluster(rig, hosts, source)
        print(f"three members from the {source}: {hosts[0].run('holdfastd --version')}", end="", flush=True)
        survive_kill(rig, hosts, hashlib.sha256((root / "srv/ipxe.iso").read_bytes()).hexdigest())
        run_backup_unit(hosts)
        if source == "packages":
            boot_with_late_network(rig, hosts)
            use_unit_features(hosts[0])
        if source == "tarball":
            upgrade_from_another_folder(hosts[0])


if __name__ == "__main__":
    main()
