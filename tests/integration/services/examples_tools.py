"""Scenarios for the shipped service examples, on servers of a rig or on systemd hosts."""
import json
import subprocess

import _paths  # noqa: F401
from cluster_tools import expect
from harness import wait_for
from service_site import EXAMPLES, expect_exit, fetch
from timing import DEADLINE
from vip_rig import sh


def proxy(site):
    one, vip = site.servers[0], site.rig.vip
    config = (EXAMPLES / "lb/haproxy.cfg").read_text()
    expect_exit(one.push("lb/", {"haproxy.cfg": config}, ""), 0)
    one.ask(f"files upload {one.put_file('page', 'hello')} as page")
    for server in site.servers:
        server.enable_example("http")
        server.enable_example("lb")
    for server in site.servers:
        server.wait_service("lb", State="running")
        wait_for(lambda s=server: fetch(f"http://10.77.0.1{s.k}/files/page") == "hello", 20, "the file through HAProxy and nginx")
    one.wait_listed(6)
    pem = sh("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=site -keyout -")
    expect_exit(one.push("lb/", {"haproxy.cfg": config.replace("# bind", "bind"), "site.pem": pem}), 0)
    wait_for(lambda: fetch(f"https://{vip}/files/page") == "hello", 10, "TLS with the sealed key")
    expect_exit(one.push("lb/", {"haproxy.cfg": config + "nonsense\n"}), 1, "unknown keyword 'nonsense'")
    site.holder().kill()
    for address in (vip, "10.77.0.11", "10.77.0.12", "10.77.0.13"):
        wait_for(lambda a=address: fetch(f"https://{a}/files/page") == "hello", 10, f"the last good configuration at {address}")
    expect(all(server.service("lb")["Restarts"] == 0 for server in site.servers), "HAProxy was restarted")


def lease(site, client, wish="10.77.0.100"):
    """What BusyBox's DHCP client gets with the MAC address of that number."""
    script = site.folder / "print-lease"
    script.write_text('#!/bin/sh\n[ "$1" != bound ] || env\n')
    script.chmod(0o755)
    sh(f"ip link set d0 address 02:00:00:00:00:{client:02x}")
    requests = [word for code in (2, 17, 26, 43, 119, 121, 224) for word in ("-O", str(code))]
    done = subprocess.run(["busybox", "udhcpc", "-fnqB", "-i", "d0", "-T", "1", "-t", "100", "-r", wish, "-s", script, *requests],
                          capture_output=True, text=True, timeout=DEADLINE)
    expect_exit(done, 0)
    return dict(line.partition("=")[::2] for line in done.stdout.splitlines())


def options(values):
    return [{"Code": code, "Value": value} for code, value in values.items()]


def dhcp(site):
    one, vip = site.servers[0], site.rig.vip
    site.rig.plug(site.rig.client, 0, "d0", "brC")
    sh("sysctl -qw net.ipv4.conf.all.arp_ignore=1")
    text = 'a",b\\n #c,dhcp-script=/bin/false'
    subnet = {"Name": "lan", "Subnet": "10.77.0.0/24", "ActiveStart": "10.77.0.100", "ActiveEnd": "10.77.0.150", "Enabled": True,
              "ActiveLeaseTime": 3600, "Strategy": "MAC", "NextServer": "10.77.0.9",
              "Options": options({67: "files/boot", 6: "10.0.0.1,10.0.0.2", 17: text, 26: "1400", 2: "-3600", 43: "1,2,255", 224: "7",
                                  119: "a.test,b.test", 121: "10.5.0.0/16,10.77.0.1", 15: "x\n3,6.6.6.6", 66: "{{.Url}}"})}
    one.ask("subnets create -", json.dumps(subnet))
    for address, client in (("10.77.0.123", 9), ("10.77.0.124", 1)):  # both must give way to the first new lease
        one.ask("leases create -", json.dumps({"Addr": address, "Token": f"02:00:00:00:00:0{client}", "Strategy": "MAC",
                                               "ExpireTime": "2020-01-01T00:00:00Z"}))
    one.ask(f"files upload {one.put_file('boot', 'loader')} as boot")
    expect(not one.ask("info get")["dhcp_enabled"], "info reports DHCP before it is enabled")
    for server in site.servers:
        server.enable_example("dhcp")
    first = lease(site, 1, "10.77.0.123")
    wait_for(lambda: one.ask("info get")["dhcp_enabled"], 10, "info to report DHCP")
    wanted = {"ip": "10.77.0.123", "serverid": vip, "siaddr": "10.77.0.9", "boot_file": "files/boot", "dns": "10.0.0.1 10.0.0.2",
              "rootpath": text, "mtu": "1400", "timezone": str(2**32 - 3600), "opt43": "0102ff", "opt224": "07", "search": "a.test b.test",
              "staticroutes": "10.5.0.0/16 10.77.0.1", "subnet": "255.255.255.0", "lease": "3600", "router": None, "domain": None}
    expect({name: first.get(name) for name in wanted} == wanted, {name: value for name, value in first.items() if name.islower()})
    active = site.holder()
    expect(all(f"option {code} of subnet lan" in active.service("dhcp")["ConfigError"] for code in (15, 66)), active.service("dhcp"))
    before = active.service("dhcp")["ConfigRevision"]
    one.ask("reservations create -", json.dumps({"Addr": "10.77.0.50", "Token": "02:00:00:00:00:02", "Strategy": "MAC",
                                                 "Options": options({67: "files/other", 3: "10.77.0.1"})}))
    wait_for(lambda: active.service("dhcp")["ConfigRevision"] > before, 10, "the reservation to be delivered")
    reserved = lease(site, 2)
    expect([reserved.get(name) for name in ("ip", "boot_file", "router")] == ["10.77.0.50", "files/other", "10.77.0.1"], reserved)
    wait_for(lambda: {"10.77.0.123", "10.77.0.50"} == {row["Addr"] for row in one.ask("leases list")}, 10, "the leases to be stored")
    site.check_whole()
    active.power_off()
    expect(lease(site, 3, "10.77.0.123")["ip"] != "10.77.0.123", "the successor gave a leased address to another client")
    expect(lease(site, 1)["ip"] == "10.77.0.123" and lease(site, 2)["ip"] == "10.77.0.50", "a client got another address")
    wait_for(lambda: fetch(f"tftp://{vip}/files/boot") == "loader", 10, "the file over TFTP")
