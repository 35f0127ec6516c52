#!/usr/bin/env python3
"""Boots a QEMU guest through the virtual IP, powers the active host off, and boots it again. This is demo.sh --netboot. Needs root.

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

MAC = "52:54:00:12:34:56"
KERNEL = "/boot/ipxe.lkrn"  # a small image in the format of a Linux kernel, which runs its command line
BOOT_SCRIPT = """#!ipxe
kernel http://${next-server}:8091/files/kernel prompt booted with ${ip} from ${dhcp-server} ok
boot
"""
SUBNET = {"Name": "lan", "Subnet": "10.77.0.0/24", "ActiveStart": "10.77.0.100", "ActiveEnd": "10.77.0.150", "ActiveLeaseTime": 3600,
          "Strategy": "MAC", "Enabled": True, "Options": [{"Code": 67, "Value": "files/boot.ipxe"}]}


def show(server: Any, words: str) -> Any:
    print(f"{server.name}$ holdfast {words}", flush=True)
    return server.ask(words)


def boot_guest(site: Any) -> str:
    """Returns the address that the guest's kernel reports."""
    console = site.folder / "guest-console"
    command = ["nsenter", f"--net=/run/netns/{site.rig.prefix}-sw", "qemu-system-x86_64", "-accel", "tcg", "-m", "128", "-nographic",
               "-boot", "n", "-netdev", "tap,id=lan,ifname=guest,script=no,downscript=no", "-device", f"e1000,netdev=lan,mac={MAC}"]

    def screen() -> str:
        return re.sub(r"\x1b(\[[\d;?]*\w|c)", "", console.read_text(errors="replace"))

    with console.open("w") as out, subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out) as guest:
        try:
            pattern = r"booted with (\S+) from (\S+) ok"
            wait_for(lambda: guest.poll() is not None or re.search(pattern, screen()), 120, "the guest to boot", step=0.2)
        finally:
            guest.kill()
    for line in re.findall(r"^(?:net0: \d+\.|tftp:|http:|booted).*", screen(), re.MULTILINE):
        print(f"  guest: {line}")
    booted = re.findall(pattern, screen())
    vip = site.rig.vip
    expect(booted and booted[0][1] == vip and f"tftp://{vip}/" in screen() and f"http://{vip}:" in screen(), f"no boot through {vip}")
    return str(booted[0][0])


def main(daemon: str, cli: str) -> None:
    say("Three servers in network namespaces form a cluster")
    with service_site(daemon, cli, default_timings=True) as site:
        sh(f"ip -n {site.rig.prefix}-sw tuntap add guest mode tap && ip -n {site.rig.prefix}-sw link set guest master brC up")
        first = site.servers[0]
        show(first, f"subnets create '{json.dumps(SUBNET)}'")
        show(first, f"files upload {first.put_file('boot.ipxe', BOOT_SCRIPT)} as boot.ipxe")
        show(first, f"files upload {KERNEL} as kernel")
        say("Each runs the shipped services dhcp (dnsmasq) and http (nginx)")
        for server in site.servers:
            server.enable_example("dhcp")
            server.enable_example("http")
        wait_for(lambda: sum(one["State"] == "running" for one in first.ask("services")) == 4, 30, "the services", step=0.3)
        print(show(first, "services -F table"))
        say("A guest without a disk boots")
        address = boot_guest(site)
        print(show(first, "leases list -F table -J Addr,Token,ExpireTime"))
        active = site.holder()
        say(f"{active.name} is active and loses power; the guest boots again")
        active.power_off()
        successor = site.holder(other_than=active)
        successor.wait_service("dhcp", State="running")
        # dnsmasq derives addresses from the MAC, so an equal address alone would not prove that the lease was replicated.
        expect(f"{MAC} {address} " in (successor.system / "run/holdfast-run/dhcp/leases").read_text(), "the successor lacks the lease")
        expect(boot_guest(site) == address, "the guest got another address")
        say(f"{successor.name} served the same lease, {address}")


if __name__ == "__main__":
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        sys.exit("demo_netboot.py: needs root and /dev/net/tun, for network namespaces and the guest's interface")
    if not sys.argv[1:]:
        subprocess.run([ROOT / "tools/deps.sh", "netboot"], check=True)
    main(*(sys.argv[1:3] or build()))
