#!/usr/bin/env python3
"""Boots Debian's installer on BIOS and UEFI guests, before and after the active host loses power. This is demo.sh --netboot. Needs root.

    demo_netboot.py [DAEMON CLI]      without arguments, it installs what it needs and builds both

The cluster is set up by the commands of docs/operate/custom-bootenv.md. The guests have no disk and no route beyond the demo's namespaces.
"""
import os
import pathlib
import re
import subprocess
import sys
import time
from typing import Any

from demo_vip import ROOT, build, say

# isort: split
from boot_guide import PROOF, Guide
from cluster_tools import expect
from harness import wait_for
from service_site import service_site
from vip_rig import sh

FIRMWARE: dict[str, list[str]] = {"BIOS": [], "UEFI": ["-bios", "/usr/share/ovmf/OVMF.fd"]}
INSTALLERS = pathlib.Path("/usr/lib/debian-installer/images")
GAVE_UP = "No bootable device|BdsDxe: failed to|Kernel panic"
BOOT_SECONDS = 900  # the processor is emulated, and the host may be busy


def run_guest(site: Any, firmware: str, mac: str, until: str) -> str:
    """Returns the text on the guest's console once it matches `until`."""
    console = site.folder / "guest-console"
    # QEMU's BIOS boots with iPXE in the card's ROM. Without that ROM, UEFI uses its own PXE client, as most servers do.
    card = f"virtio-net-pci,netdev=lan,mac={mac},bootindex=1" + (",romfile=" if firmware == "UEFI" else "")
    command = ["nsenter", f"--net=/run/netns/{site.rig.prefix}-sw", "qemu-system-x86_64", "-accel", "tcg", "-m", "1024", "-nographic",
               "-no-reboot", *FIRMWARE[firmware], "-netdev", "tap,id=lan,ifname=guest,script=no,downscript=no", "-device", card]

    def screen() -> str:
        return re.sub(r"\x1b(\[[\d;?]*\w|[()]\w|c)", "", console.read_text(errors="replace"))

    with console.open("w") as out, subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out) as guest:
        try:
            wait_for(lambda: guest.poll() is not None or re.search(f"{until}|{GAVE_UP}", screen()), BOOT_SECONDS, "the guest", step=0.5)
            expect(re.search(until, screen()), f"the {firmware} guest did not boot")
        except AssertionError:
            print(f"The end of the guest's console:\n{screen()[-3000:]}")
            raise
        finally:
            guest.kill()
    return screen()


def install(guide: Any, server: Any, firmware: str, number: int) -> tuple[str, str]:
    """Adds a machine and boots it until its installer has loaded its preseed file. Returns its MAC and IP address."""
    name, mac, vip = f"web{number}", f"52:54:00:12:34:{number:02x}", guide.site.rig.vip
    say(f"{name} boots with {firmware}")
    guide.run("Add the machine", server, name, mac)
    # On a busy host, emulated timer interrupts come too late for the kernel's check at boot, and it panics.
    server.ask(f"machines set Name:{name} param kernel-console to -", '"console=ttyS0,115200 no_timer_check"')
    uuid = server.ask(f"machines show Name:{name}")["Uuid"]
    began = time.monotonic()
    screen = run_guest(guide.site, firmware, mac, PROOF + r"[\da-f-]{36}")
    for line in re.findall(rf"(?:NBP filename|net0: \d+\.|^tftp:|^http:).*|{PROOF}[\da-f-]{{36}}", screen, re.MULTILINE):
        print(f"  {name}: {line}")
    print(f"  after {time.monotonic() - began:.0f} s")
    expect(PROOF + uuid in screen, f"{name} loaded the preseed file of another machine")
    expect(set(re.findall(r"^http://([^:/]+)", screen, re.MULTILINE)) == {vip}, f"{name} did not boot through {vip}")
    expect(("EFI stub:" in screen) == (firmware == "UEFI"), f"{name} did not start its kernel with {firmware}")
    return mac, re.findall(r"net0: ([\d.]+)/", screen)[-1]


def main(daemon: str, cli: str) -> None:
    installer = max(INSTALLERS.glob("*/amd64/text/debian-installer/amd64"), default=None)
    if not installer:
        sys.exit("demo_netboot.py: Debian's netboot installer is missing; run ./tools/deps.sh netboot")
    say("Three servers in network namespaces form a cluster")
    with service_site(daemon, cli, default_timings=True) as site:
        sh(f"ip -n {site.rig.prefix}-sw tuntap add guest mode tap && ip -n {site.rig.prefix}-sw link set guest master brC up")
        say("They follow docs/operate/custom-bootenv.md; the demo stands in for apt and systemd")
        guide = Guide(site, installer, echo=True)
        guide.set_up()
        active = site.holder()
        before = dict([install(guide, active, "BIOS", 1), install(guide, active, "UEFI", 2)])
        active = site.holder()
        say(f"{active.name} is active and loses power")
        active.power_off()
        successor = site.holder(other_than=active)
        successor.wait_service("dhcp", State="running")
        leases = (successor.system / "run/holdfast-run/dhcp/leases").read_text()
        expect(all(f"{mac} {address} " in leases for mac, address in before.items()), f"the successor lacks a lease of {before}")
        print(f"{successor.name} took over, with the leases of {' and '.join(before.values())}")
        after = dict([install(guide, successor, "BIOS", 3), install(guide, successor, "UEFI", 4)])
        expect(len({*before.values(), *after.values()}) == 4, f"two guests got one address: {before}, {after}")
        say("Four installers loaded their own preseed files, two of them after the power loss")
        print(successor.ask("leases list -F table -J Addr,Token,ExpireTime"))


if __name__ == "__main__":
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        sys.exit("demo_netboot.py: needs root and /dev/net/tun, for network namespaces and the guest's interface")
    if not sys.argv[1:]:
        subprocess.run([ROOT / "tools/deps.sh", "netboot"], check=True)
    main(*(sys.argv[1:3] or build()))
