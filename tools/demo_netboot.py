#!/usr/bin/env python3
"""Boots a BIOS and a UEFI guest through the virtual IP, before and after a power loss. This is demo.sh --netboot. Needs root.

    demo_netboot.py [DAEMON CLI]      without arguments, it installs what it needs and builds both
"""
import json
import os
import re
import subprocess
import sys
from typing import Any

from demo_vip import ROOT, build, say

# isort: split
from cluster_tools import expect
from harness import wait_for
from service_site import service_site
from vip_rig import sh

MACS = {"BIOS": "52:54:00:12:34:56", "UEFI": "52:54:00:12:34:57"}
FIRMWARE: dict[str, list[str]] = {"BIOS": [], "UEFI": ["-bios", "/usr/share/ovmf/OVMF.fd"]}
UPLOADS = {"undionly.kpxe": "/usr/lib/ipxe/undionly.kpxe", "ipxe.efi": "/usr/lib/ipxe/ipxe.efi",
           # Small images in the formats of a Linux kernel and of a UEFI program, which stand in for an installer.
           "kernel-pcbios": "/usr/lib/ipxe/ipxe.lkrn", "kernel-efi": "/usr/lib/ipxe/snponly.efi"}
BOOT_SCRIPT = """#!ipxe
kernel http://${next-server}:8091/files/kernel-${platform}
echo booting ${platform} with ${ip} from ${dhcp-server} ok
boot
"""
BOOTED = r"(?s)booting (\w+) with (\S+) from (\S+) ok.*iPXE initialising devices"  # the last words come from the started image
SUBNET = {"Name": "lan", "Subnet": "10.77.0.0/24", "ActiveStart": "10.77.0.100", "ActiveEnd": "10.77.0.150", "ActiveLeaseTime": 3600,
          "Strategy": "MAC", "Enabled": True}


def show(server: Any, words: str) -> Any:
    print(f"{server.name}$ holdfast {words}", flush=True)
    return server.ask(words)


def boot_guest(site: Any, firmware: str) -> str:
    """Returns the address that the guest reports."""
    console = site.folder / "guest-console"
    # QEMU's BIOS boots with iPXE in the card's ROM. Without that ROM, UEFI uses its own PXE client, as most servers do.
    card = f"virtio-net-pci,netdev=lan,mac={MACS[firmware]},bootindex=1" + (",romfile=" if firmware == "UEFI" else "")
    command = ["nsenter", f"--net=/run/netns/{site.rig.prefix}-sw", "qemu-system-x86_64", "-accel", "tcg", "-m", "256", "-nographic",
               *FIRMWARE[firmware], "-netdev", "tap,id=lan,ifname=guest,script=no,downscript=no", "-device", card]

    def screen() -> str:
        return re.sub(r"\x1b(\[[\d;?]*\w|c)", "", console.read_text(errors="replace"))

    with console.open("w") as out, subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out) as guest:
        try:
            wait_for(lambda: guest.poll() is not None or re.search(BOOTED, screen()), 180, f"the {firmware} guest to boot", step=0.2)
        finally:
            guest.kill()
            for line in re.findall(r"^ *((?:NBP filename|net0: \d+\.|tftp:|http:|booting).*)", screen(), re.MULTILINE):
                print(f"  {firmware} guest: {line}")
    booted = re.findall(BOOTED, screen())
    vip = site.rig.vip
    expect(booted and booted[0][2] == vip and f"tftp://{vip}/" in screen() and f"http://{vip}:" in screen(), f"no boot through {vip}")
    expect((booted[0][0] == "efi") == (firmware == "UEFI"), f"the {firmware} guest ran as {booted[0][0]}")
    return str(booted[0][1])


def main(daemon: str, cli: str) -> None:
    say("Three servers in network namespaces form a cluster")
    with service_site(daemon, cli, default_timings=True) as site:
        sh(f"ip -n {site.rig.prefix}-sw tuntap add guest mode tap && ip -n {site.rig.prefix}-sw link set guest master brC up")
        first = site.servers[0]
        show(first, f"subnets create '{json.dumps(SUBNET)}'")
        show(first, f"files upload {first.put_file('boot.ipxe', BOOT_SCRIPT)} as boot.ipxe")
        for name, path in UPLOADS.items():
            show(first, f"files upload {path} as {name}")
        say("Each runs the shipped services dhcp (dnsmasq) and http (nginx)")
        for server in site.servers:
            server.enable_example("dhcp")
            server.enable_example("http")
        wait_for(lambda: sum(one["State"] == "running" for one in first.ask("services")) == 4, 30, "the services", step=0.3)
        print(show(first, "services -F table"))
        say("Two guests without disks boot")
        addresses = {firmware: boot_guest(site, firmware) for firmware in FIRMWARE}
        print(show(first, "leases list -F table -J Addr,Token,ExpireTime"))
        active = site.holder()
        say(f"{active.name} is active and loses power; the guests boot again")
        active.power_off()
        successor = site.holder(other_than=active)
        successor.wait_service("dhcp", State="running")
        # dnsmasq derives addresses from the MAC, so an equal address alone would not prove that the lease was replicated.
        leases = (successor.system / "run/holdfast-run/dhcp/leases").read_text()
        for firmware, address in addresses.items():
            expect(f"{MACS[firmware]} {address} " in leases, "the successor lacks a lease")
            expect(boot_guest(site, firmware) == address, f"the {firmware} guest got another address")
        say(f"{successor.name} served the same leases, {' and '.join(addresses.values())}")


if __name__ == "__main__":
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        sys.exit("demo_netboot.py: needs root and /dev/net/tun, for network namespaces and the guest's interface")
    if not sys.argv[1:]:
        subprocess.run([ROOT / "tools/deps.sh", "netboot"], check=True)
    main(*(sys.argv[1:3] or build()))
