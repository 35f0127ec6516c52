"""The commands of docs/start/first-boot.md and docs/operate/custom-bootenv.md lead to machines that can boot, also after a power loss.

    first_boot.py DAEMON CLI

A DHCP client and curl request what iPXE and the installer would. Small files stand in for Debian's kernel and initrd.
tools/demo_netboot.py and tests/soak/installation.py boot real guests from the same commands.
"""
import random
import re
import subprocess
import sys
import urllib.parse

import _paths  # noqa: F401
from boot_guide import MAC, NAME, PROOF, Guide
from cluster_tools import expect
from harness import need_program
from service_site import expect_exit, service_site
from timing import DEADLINE
from vip_rig import sh

IMAGES = {"linux": random.Random(1).randbytes(70_001), "initrd.gz": random.Random(2).randbytes(300_003)}
OTHER_MAC, UNKNOWN_MAC = "52:54:00:ab:cd:ef", "52:54:00:00:00:01"


def download(url):
    done = subprocess.run(["curl", "-sS", "--fail-with-body", "--noproxy", "*", url], capture_output=True, timeout=DEADLINE)
    expect(done.returncode == 0, f"{url}: {done.stderr} {done.stdout[:300]}")
    return done.stdout


def lease(site, mac):
    """What DHCP tells iPXE, which names itself in option 77."""
    script = site.folder / "print-lease"
    script.write_text('#!/bin/sh\n[ "$1" != bound ] || env\n')
    script.chmod(0o755)
    sh(f"ip link set d0 address {mac}")
    done = subprocess.run(["busybox", "udhcpc", "-fnqB", "-i", "d0", "-T", "1", "-t", "100", "-s", script, "-x", f"77:{b'iPXE'.hex()}"],
                          capture_output=True, text=True, timeout=DEADLINE)
    expect_exit(done, 0)
    return dict(line.partition("=")[::2] for line in done.stdout.splitlines())


def boot_script(site, mac):
    """Follows DHCP's boot file to the script for this machine."""
    given = lease(site, mac)
    url = given.get("boot_file")
    expect(url == f"http://{site.rig.vip}:8091/holdfast.ipxe", f"DHCP names the boot file {url}")
    entry = download(url).decode()
    chain = re.search(r"^chain (?:--\S+ )*(\S+)", entry, re.M)
    expect(entry.startswith("#!ipxe\n") and chain, entry)
    settings = {"mac": mac, "mac:hexhyp": mac.replace(":", "-"), "ip": given["ip"]}
    target = re.sub(r"\$\{(?:\w+/)?(.*?)\}", lambda found: settings[found[1]], chain[1])
    expect(target.startswith("http://") or ":" not in target, f"Debian 12's iPXE takes all before the first colon for a scheme: {target}")
    script = download(urllib.parse.urljoin(url, target)).decode()
    expect(script.startswith("#!ipxe\n"), script)
    return script


def check_installs(site, server, name, mac):
    script = boot_script(site, mac)
    found = re.fullmatch(r"#!ipxe\nkernel (\S+) (.*)\ninitrd (\S+)\nboot\n", script)
    expect(found, script)
    kernel, initrd = found[1], found[3]
    arguments = dict(word.split("=", 1) for word in found[2].split())
    wanted = {"hostname": name, "BOOTIF": "01-" + mac.replace(":", "-"), "console": "ttyS0,115200", "initrd": initrd.split("/")[-1]}
    expect(wanted.items() <= arguments.items(), script)
    expect(all(url.startswith(f"http://{site.rig.vip}:8091/") for url in (kernel, initrd, arguments["url"])), script)
    expect(download(kernel) == IMAGES["linux"] and download(initrd) == IMAGES["initrd.gz"], "the kernel or the initrd differs")
    template = server.ask("bootenvs show debian-12-install")["Templates"][1]["Contents"]
    uuid = server.ask(f"machines show Name:{name}")["Uuid"]
    preseed = download(arguments["url"]).decode()
    expect(PROOF + uuid in preseed and preseed == template.replace("{{.Machine.UUID}}", uuid), preseed)
    expect("partman" not in preseed, "the guide says that the installer asks before it erases a disk")
    return script


def check_exits(site, mac):
    script = boot_script(site, mac)
    expect(re.search(r"^exit\b", script, re.M) and not re.search(r"^(kernel|chain)\b", script, re.M), script)


def check_tutorial(site, guide, server):
    """The real agent registers the machine. Its installation is left to the soak."""
    server.ask(f"machines destroy {NAME}")
    (site.folder / "id_ed25519.pub").write_text("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 root@server-1\n")
    (guide.installer / "initrd.gz").rename(guide.installer / "initrd.img")
    guide.run("Load the starter pack", server)
    expect("/starter/boot.sh" in boot_script(site, MAC), "an unknown machine does not boot into discovery")
    url = f"http://{site.rig.vip}:8091"
    (site.folder / "agent").write_bytes(download(f"{url}/holdfast-agent"))
    script = b"export RS_CA=ca.crt\n" + download(f"{url}/starter/settings.sh") + f"\nchmod +x agent; ./agent register {MAC}".encode()
    subprocess.run(["sh", "-e"], input=script, cwd=site.folder, check=True, timeout=DEADLINE)
    listed = guide.run("Discover the machine", server)
    expect(re.search(r"m-525400123456 +10\.77\.0\.1\d\d +discover", listed), listed)
    guide.shell(server, guide.commands("Install Debian").splitlines()[0])
    guide.run("Install it again", server, typed="y\n")
    found = re.search(r"^kernel --timeout \d+ (\S+) .*script=(\S+).*^initrd --timeout \d+ (\S+)", boot_script(site, MAC), re.M | re.S)
    expect(b"starter-debian-12-install" in download(found[2]), "the machine does not boot into its installer")
    expect([download(found[1]), download(found[3])] == list(IMAGES.values()), "the kernel or the initrd differs")


def main():
    for program in ("dnsmasq", "busybox", "curl"):
        need_program(program)
    with service_site(*sys.argv[1:3]) as site:
        site.rig.plug(site.rig.client, 0, "d0", "brC")
        sh("sysctl -qw net.ipv4.conf.all.arp_ignore=1")
        (site.folder / "installer").mkdir()
        for name, content in IMAGES.items():
            (site.folder / "installer" / name).write_bytes(content)
        guide, first = Guide(site, site.folder / "installer"), site.servers[0]
        guide.set_up()
        printed = guide.run("Add the machine", first)
        expect(printed.endswith(check_installs(site, first, NAME, MAC)), f"the guide's curl command printed another script:\n{printed}")
        check_exits(site, UNKNOWN_MAC)

        site.check_whole()
        active = site.holder()
        active.power_off()
        successor = site.holder(other_than=active)
        guide.run("Add the machine", successor, "web2", OTHER_MAC)
        guide.run("Boot from disk afterwards", successor)
        check_exits(site, MAC)
        check_installs(site, successor, "web2", OTHER_MAC)
        check_tutorial(site, guide, successor)
        expect(guide.unused == {"Log in"}, f"the commands of {guide.unused} did not run")
    print(f"the commands of {len(guide.sections)} sections work")


if __name__ == "__main__":
    main()
