"""What dnsmasq sends under Holdfast's configuration, packet by packet. Needs root."""
import contextlib
import itertools
import json
import pathlib
import re
import socket
import struct
import subprocess
import time

import pytest

from cluster_tools import expect
from harness import need_program, skip, wait_for
from service_site import EXAMPLES, fetch, service_site
from timing import DEADLINE
from vip_rig import sh

pytestmark = [pytest.mark.heavy, pytest.mark.root]

DISCOVER, OFFER, REQUEST, ACK, NAK, INFORM = 1, 2, 3, 5, 6, 8
LAN, VLAN = "10.77.0", "10.66.0"  # the test is a client on the first, and the relay agent of the second
OTHER_SERVER = "10.77.0.2"
PROBE = 0xff  # a client with a reservation
IPXE = {77: b"iPXE", 93: b"\0\7"}
BIOS, UEFI, UEFI_9, ARM = ({93: bytes([0, number])} for number in (0, 7, 9, 11))
TEMPLATE = '{{if (eq (index . 77) "iPXE") }}default.ipxe{{else if (eq (index . 93) "0")}}ipxe.pxe{{else}}ipxe.efi{{end}}'
LOADERS = pathlib.Path("/usr/lib/ipxe")
TFTP_NOT_FOUND, TFTP_DENIED = 68, 69  # exit statuses of curl
UPLOADS = {"bios": "files/undionly.kpxe", "uefi": "files/ipxe.efi", "ipxe": "files/boot.ipxe"}
packed = socket.inet_aton


def mac(client):
    return f"02:00:00:00:00:{client:02x}"


class Lab:
    """One member with the dhcp service, and sockets of clients and of a relay agent."""

    def __init__(self, site):
        self.server, self.vip, self.ids = site.servers[0], site.rig.vip, itertools.count(1)
        sh(f"ip addr add {VLAN}.1/24 dev c0")
        self.server.net(f"ip route add {VLAN}.0/24 dev c0")
        self.sockets = {}
        for network, port in ((LAN, 68), (VLAN, 67)):
            one = self.sockets[network] = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            one.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
            one.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"c0")
            one.bind(("", port))
            one.settimeout(DEADLINE)

    def create(self, kind, options=(), **fields):
        values = [{"Code": code, "Value": value} for code, value in dict(options).items()]
        self.server.ask(f"{kind} create -", json.dumps({"Strategy": "MAC", "Options": values, **fields}))

    def subnet(self, network, options=(), **fields):
        self.create("subnets", options, Name=f"net{network}", Subnet=f"{network}.0/24", Enabled=True, ActiveStart=f"{network}.100",
                    ActiveEnd=f"{network}.150", ActiveLeaseTime=3600, **fields)

    def reserve(self, client, address, options=(), **fields):
        self.create("reservations", options, Addr=address, Token=mac(client), **fields)

    def stop(self):
        if runner := self.server.runners.get("dhcp"):
            runner.process.terminate()
            runner.process.wait(DEADLINE)

    def reset(self):
        self.stop()
        for kind, key in (("leases", "Addr"), ("reservations", "Addr"), ("subnets", "Name")):
            for one in self.server.ask(f"{kind} list"):
                self.server.ask(f"{kind} destroy {one[key]}")

    def start(self, example=False, **settings):
        """Starts the service without any files of its earlier runs, as on a successor. `example` adds to the shipped file."""
        self.stop()
        sh(f"rm -rf {self.server.system}/var/lib/holdfast-run/dhcp {self.server.system}/run/holdfast-run/dhcp")
        no_ping = ["--no-ping"]  # a ping takes three seconds, and would hide an address that is given away
        if example:
            added = "".join(f"  {name}: {value}\n" for name, value in {"arguments": no_ping, **settings}.items())
            (self.server.definitions / "dhcp.yaml").write_text((EXAMPLES / "dhcp.yaml").read_text() + added)
            self.server.start_runner("dhcp")
        else:
            self.server.define("dhcp", where="active", dnsmasq={"arguments": no_ping, **settings})
        self.server.wait_service("dhcp", State="running")
        wait_for(lambda: ":67 " in self.server.net("ss -uln"), 20, "dnsmasq to listen")

    def warning(self):
        return self.server.service("dhcp").get("ConfigError", "")

    def set_boot_port(self, port):
        """Restarts the daemon, but not the runner. None turns the port off."""
        if self.server.options.get("RS_BOOT_PORT") != port:
            self.server.options.pop("RS_BOOT_PORT", None)
            self.server.options |= {"RS_BOOT_PORT": port} if port else {}
            self.server.node.process.terminate()
            self.server.node.process.wait(DEADLINE)
            self.server.start()
            wait_for(lambda: f" {self.vip}/" in self.server.net("ip -4 addr"), 20, "the virtual IP")

    def wait_script(self, url):
        """dnsmasq may be restarting, so a request can be lost."""
        def offered():
            with contextlib.suppress(TimeoutError):
                return self.offer(LAN, 1, IPXE)["file"] == url
        self.sockets[LAN].settimeout(1)
        wait_for(offered, 20, f"iPXE to be offered {url}", step=0.2)
        self.sockets[LAN].settimeout(DEADLINE)

    def files(self, network, client):
        return [self.offer(network, client, kind)["file"] for kind in (BIOS, UEFI, UEFI_9, IPXE, ARM)]

    def tftp(self, name):
        """The content, or None if dnsmasq refuses the name."""
        done = subprocess.run(["curl", "-s", "--noproxy", "*", "--path-as-is", "--tftp-blksize", "1400", f"tftp://{self.vip}/{name}"],
                              capture_output=True, timeout=DEADLINE)
        expect(done.returncode in (0, TFTP_NOT_FOUND, TFTP_DENIED), f"curl exited with {done.returncode} for {name}")
        return None if done.returncode else done.stdout

    def send(self, network, client, kind, options, own="0.0.0.0"):
        number, relayed = next(self.ids), network == VLAN
        header = struct.pack("!4BI2H4s8x4s16s192x", 1, 1, 6, 0, number, 0, 0x8000, packed(own),
                             packed(f"{VLAN}.1" if relayed else "0.0.0.0"), bytes.fromhex(mac(client).replace(":", "")))
        options = {53: bytes([kind]), 57: struct.pack("!H", 1500), 55: bytes(range(1, 255)), **options}
        body = b"".join(bytes([code, len(value)]) + value for code, value in options.items())
        self.sockets[network].sendto(header + b"\x63\x82\x53\x63" + body + b"\xff", (self.vip if relayed else "255.255.255.255", 67))
        return number

    def receive(self, network):
        data = self.sockets[network].recv(2000)
        reply = {"id": struct.unpack_from("!I", data, 4)[0],
                 "address": socket.inet_ntoa(data[16:20]), "next": socket.inet_ntoa(data[20:24])}
        at = 240
        while data[at] != 255:
            reply[data[at]] = data[at + 2:at + 2 + data[at + 1]]
            at += 2 + data[at + 1]
        return {**reply, "kind": reply[53][0], "file": reply.get(67, b"").rstrip(b"\0").decode()}

    def ask(self, network, *message, **more):
        number = self.send(network, *message, **more)
        while (reply := self.receive(network))["id"] != number:
            pass
        return reply

    def reply_kind(self, *message, **more):
        """None for silence. dnsmasq works in order, so a reply would precede that to a later request."""
        number = self.send(LAN, *message, **more)
        probe, kind = self.send(LAN, PROBE, DISCOVER, {}), None
        while (reply := self.receive(LAN))["id"] != probe:
            kind = reply["kind"] if reply["id"] == number else kind
        return kind

    def offer(self, network, client, options=()):
        return self.ask(network, client, DISCOVER, dict(options))

    def lease(self, network, client, options=()):
        address = self.offer(network, client, options)["address"]
        reply = self.ask(network, client, REQUEST, {**dict(options), 50: packed(address), 54: packed(self.vip)})
        expect(reply["kind"] == ACK, reply)
        return address

    def wait_leases(self, *addresses):
        wait_for(lambda: {one["Addr"] for one in self.server.ask("leases list")} == set(addresses), 20, f"the leases {addresses}", step=0.2)


def equal(got, wanted):
    expect(got == wanted, f"expected {wanted}, got {got}")


@pytest.fixture(scope="module")
def shared_lab(module_stack, holdfastd, holdfast):
    for program in ("dnsmasq", "ss"):
        need_program(program)
    if not (LOADERS / "undionly.kpxe").exists():
        skip("needs the package ipxe")
    return Lab(module_stack.enter_context(service_site(holdfastd, holdfast, count=1)))


@pytest.fixture
def lab(shared_lab):
    shared_lab.reset()
    return shared_lab


def test_neighbor(lab):
    """Replies to a client of another server that selects it, reboots, rebinds, or asks for options."""
    def replies():
        theirs = f"{LAN}.10"
        return [lab.reply_kind(1, REQUEST, {50: packed(theirs), 54: packed(OTHER_SERVER)}),
                lab.reply_kind(1, REQUEST, {50: packed(theirs)}),
                lab.reply_kind(1, REQUEST, {}, own=theirs), lab.reply_kind(1, INFORM, {}, own=theirs)]

    lab.subnet(LAN, OnlyReservations=True)
    lab.reserve(PROBE, f"{LAN}.50")
    lab.create("leases", Addr=f"{LAN}.60", Token=mac(1), ExpireTime=time.strftime("%FT%TZ", time.gmtime(time.time() + 3600)))
    lab.start()
    equal([*replies(), lab.reply_kind(1, DISCOVER, {})], [None] * 5)
    equal(lab.lease(LAN, PROBE), f"{LAN}.50")
    lab.subnet(VLAN)
    lab.start()
    expect(lab.lease(VLAN, 1).startswith(VLAN), "the client's lease in a subnet with a range")
    equal(replies(), [None] * 4)
    lab.reset()
    lab.subnet(LAN)
    lab.start()
    equal(replies()[:3], [None] * 3)
    lab.start(authoritative=True)
    equal(replies()[:3], [NAK] * 3)
    equal(lab.reply_kind(2, REQUEST, {50: packed(f"{LAN}.120")}), ACK)  # a lease that was lost


def test_notations(lab):
    domains = b"\7example\3com\0\3lab\xc0\0"
    in_decimal = ",".join(map(str, domains))
    routes = bytes([16, 10, 5, 10, 77, 0, 1, 0, 10, 77, 0, 2])
    servers = bytes([10, 0, 0, 1, 10, 0, 0, 2])
    rebar = {119: (in_decimal, domains), 210: ("string:/tftp/", b"/tftp/"), 209: ("97, 98", b"ab"), 252: ("10", b"\n"),
             114: ("string:1,2", b"1,2"), 43: ('string:a,"b" #\n\u00e9', 'a,"b" #\n\u00e9'.encode()), 150: ("10,0,0,1,10,0,0,2", servers),
             121: (",".join(map(str, routes)), routes), 108: ("0,0,7,8", b"\0\0\7\x08"), 211: ("string:abcd", b"abcd"), 77: ("lab", b"lab"),
             93: ("7", b"\0\7"), 35: ("4294967295", b"\xff" * 4), 15: ("string:x", b"string:x"), 120: ("1,10,0,0,1", b"\1\x0a\0\0\1"),
             224: (", ".join(["200"] * 255), b"\xc8" * 255), 225: ("+011", b"\x0b"), 60: ("12", b"12"), 23: ("64", b"@")}
    readable = {119: ("example.com, lab.example.com.", domains), 210: ("/tftp/", b"/tftp/"), 150: ("10.0.0.1,10.0.0.2", servers),
                121: ("10.5.0.0/16,10.77.0.1,0.0.0.0/0,10.77.0.2", routes), 108: ("1800", b"\0\0\7\x08"), 2: ("-1", b"\xff" * 4),
                252: ("http://a/b", b"http://a/b"), 93: ("0,7", b"\0\7"), 26: ("1400", b"\5\x78")}
    wrong = {119: "3,97,98", 150: "10,0,0", 224: "256", 225: "string:", 121: "10.5.0.0/16", 23: "string:x", 12: "s", 210: "1,300",
             226: "text", 51: "60"}
    lab.subnet(LAN)
    for client, values in ((1, rebar), (2, readable)):
        lab.reserve(client, f"{LAN}.5{client}", {code: value for code, (value, _) in values.items()})
    lab.reserve(3, f"{LAN}.53", {**wrong, 6: "0.0.0.0"})
    lab.start()
    for client, values in ((1, rebar), (2, readable)):
        reply = lab.offer(LAN, client)
        equal({code: reply.get(code) for code, (_, wanted) in values.items() if reply.get(code) != wanted}, {})
    equal(wrong.keys() & lab.offer(LAN, 3).keys(), {51})
    warning = lab.warning()
    expect(all(f"option {code} of reservation {LAN}.53" in warning for code in (*wrong, 6)), warning)
    equal(warning.count("option "), len(wrong) + 1)


def test_two_subnets(lab):
    def check_held():
        for network, address in held.items():
            wait_for(lambda n=network, a=address: lab.offer(n, 2, {50: packed(a)})["address"] != a, 20, f"{address} to be kept from others",
                     step=0.1)
            equal(lab.offer(network, 1)["address"], address)

    for network in (LAN, VLAN):
        lab.subnet(network)
        lab.reserve(3, f"{network}.50", Scoped=True)
    lab.reserve(5, f"{LAN}.55", {15: "lan"})
    lab.start()
    lab.offer(LAN, 5, IPXE)  # dnsmasq 2.90 crashes if it then reloads this host's tag
    lab.ask(LAN, 4, INFORM, {}, own=f"{LAN}.10")  # acknowledged, but no lease
    # Both interfaces start together, so the first lease is in dnsmasq's file only for a moment.
    held = {network: lab.lease(network, 1, {50: packed(f"{network}.111")}) for network in (LAN, VLAN)}
    lab.wait_leases(*held.values())
    expect(f"DHCPACK(c0) {held[LAN]}" in lab.server.runners["dhcp"].log_text(), "dnsmasq's log is not in the runner's")
    check_held()
    equal(lab.server.service("dhcp")["Restarts"], 0)
    lab.start()
    check_held()
    equal([lab.lease(network, 1) for network in (LAN, VLAN, LAN)], [held[LAN], held[VLAN], held[LAN]])
    reserved = [f"{LAN}.50", f"{VLAN}.50"]
    equal([lab.lease(network, 3) for network in (LAN, VLAN)], reserved)
    lab.wait_leases(*held.values(), *reserved)


def test_client_ids(lab):
    for network in (LAN, VLAN):
        lab.subnet(network)
    lab.start(client_ids=True)
    ids = {LAN: {61: b"\xff\0lan"}, VLAN: {61: b"\xff\0vlan"}}
    held = {network: lab.lease(network, 1, ids[network]) for network in ids}
    lab.wait_leases(*held.values())
    lab.start(client_ids=True)
    equal([lab.ask(network, 1, REQUEST, {**ids[network], 50: packed(held[network])})["kind"] for network in (LAN, VLAN, LAN)], [ACK] * 3)


def test_wrong_listen_address(lab):
    lab.subnet(LAN)
    lab.server.define("dhcp", where="active", dnsmasq={"listen": [f"{LAN}.201"]})
    wait_for(lambda: "none of the addresses in `listen`" in lab.server.service("dhcp").get("Error", ""), 20, "the error")
    lab.start(listen=[f"{LAN}.201", f"{LAN}.11"])


def test_boot_port_changes(lab):
    lab.set_boot_port(None)
    lab.subnet(LAN)
    lab.start(example=True)
    equal(lab.offer(LAN, 1, IPXE)["file"], "holdfast.ipxe")
    wait_for(lambda: "the boot port is off" in lab.server.run("doctor").stdout, 20, "the finding", step=0.3)
    for port in (re.search(r"add RS_BOOT_PORT=(\d+)", lab.warning())[1], "8081"):
        lab.set_boot_port(port)
        lab.wait_script(f"http://{lab.vip}:{port}/holdfast.ipxe")
        wait_for(lambda: not lab.warning(), 20, "the warning to end")


def test_boot_files(lab):
    """A service file without `loaders` sends names as they are, and serves the file root."""
    files = lab.files
    lab.set_boot_port("8091")
    lab.subnet(LAN)
    lab.subnet(VLAN, {67: "files/boot.ipxe"}, Unmanaged=True, NextServer=f"{VLAN}.9")
    lab.reserve(2, f"{LAN}.52", {67: "files/own.ipxe"}, NextServer=f"{LAN}.9")
    lab.reserve(3, f"{LAN}.53", {67: "files/pxelinux.0"})
    lab.reserve(4, f"{LAN}.54", {67: TEMPLATE})
    lab.start(tftp=True, boot=UPLOADS)
    loaders = ["files/undionly.kpxe", "files/ipxe.efi", "files/ipxe.efi"]
    equal(files(LAN, 1), [*loaders, "files/boot.ipxe", ""])
    equal(files(LAN, 2), [*loaders, "files/own.ipxe", "files/own.ipxe"])
    equal(files(LAN, 3), ["files/pxelinux.0"] * 5)
    equal(files(LAN, 4), ["ipxe.pxe", "ipxe.efi", "ipxe.efi", "default.ipxe", "ipxe.efi"])
    equal(files(VLAN, 1), [""] * 5)
    equal([lab.offer(network, client, UEFI)["next"] for network, client in ((LAN, 1), (LAN, 2), (VLAN, 1))], [lab.vip, f"{LAN}.9", lab.vip])
    wait_for(lambda: "missing boot files files/boot.ipxe, files/ipxe.efi, files/undionly.kpxe" in lab.warning(), 20, "a warning")
    expect("names default.ipxe, ipxe.efi, ipxe.pxe" in lab.warning() and "set `loaders`" in lab.warning(), lab.warning())
    for address in (52, 53, 54):
        lab.server.ask(f"reservations destroy {LAN}.{address}")
    for name in ("boot.ipxe", "ipxe.efi", "undionly.kpxe"):
        lab.server.ask(f"files upload {lab.server.put_file(name, name)} as {name}")
    wait_for(lambda: not lab.warning(), 20, "the warning to end")
    equal([lab.tftp(name) for name in ("files/ipxe.efi", f"{lab.server.root}/tftpboot/files/ipxe.efi".replace("/", "%2F"), "ipxe.efi")],
          [b"ipxe.efi", b"ipxe.efi", None])
    lab.start(tftp=True)
    expect(f"no boot file for subnet net{LAN}: set `boot`" in lab.warning(), lab.warning())


def test_chain_to_boot_port(lab):
    lab.set_boot_port("8091")
    lab.subnet(LAN)
    lab.subnet(VLAN, {67: TEMPLATE})
    lab.reserve(2, f"{LAN}.52", {67: "default.ipxe"})
    lab.reserve(3, f"{LAN}.53", {67: "files/own.ipxe"})
    lab.start(example=True)
    loaders, port = ["undionly.kpxe", "snponly.efi", "snponly.efi"], f"http://{lab.vip}:8091"
    equal(lab.files(LAN, 1), [*loaders, f"{port}/holdfast.ipxe", ""])
    equal(lab.files(VLAN, 1), ["ipxe.pxe", "ipxe.efi", "ipxe.efi", f"{port}/default.ipxe", "ipxe.efi"])
    equal(lab.files(LAN, 2), [*loaders, f"{port}/default.ipxe", ""])  # Debian's installer would take the URL for a preseed file
    equal(lab.files(LAN, 3)[:4], [*loaders, "files/own.ipxe"])
    equal([lab.offer(network, 1, BIOS)["next"] for network in (LAN, VLAN)], [lab.vip] * 2)
    for network in (LAN, VLAN):
        script = fetch(lab.offer(network, 1, IPXE)["file"])
        expect((script or "").startswith("#!ipxe"), script)
    equal(lab.warning(), "")
    for name in ("undionly.kpxe", "ipxe.pxe", "ipxe.efi", "snponly.efi"):
        expect(lab.tftp(name) == (LOADERS / name).read_bytes(), f"{name} over TFTP")
    for kind in ("files", "isos"):
        lab.server.ask(f"{kind} upload {lab.server.put_file('upload', kind)} as upload")
        wait_for(lambda k=kind: lab.tftp(f"{k}/upload") == k.encode(), 20, f"{kind} over TFTP")
    equal([lab.tftp(name) for name in ("ipxe.iso", "qemu/pxe-e1000.rom", "../status.json", "files/../files/upload")], [None] * 4)
    lab.reserve(4, f"{LAN}.54", {67: '{{if (eq (index . 60) "x")}}ipxe.efi{{end}}'})
    wait_for(lambda: f"left out: option 67 of reservation {LAN}.54" in lab.warning(), 20, "a warning")


def test_boot_servers(lab):
    """Which address iPXE gets, with several addresses and with NextServer."""
    def script(network, client):
        reply = lab.offer(network, client, IPXE)
        return reply["next"], reply["file"]

    lab.set_boot_port("8091")
    other, member = f"{LAN}.9", f"{LAN}.11"
    lab.subnet(LAN)
    lab.subnet(VLAN, {67: TEMPLATE}, NextServer=other)
    lab.reserve(2, f"{LAN}.52", NextServer=other)
    lab.reserve(3, f"{VLAN}.53", NextServer=member)
    lab.start(example=True, listen=["10.88.0.11", f"{LAN}.201", lab.vip, member])  # this host lacks the second
    equal(script(LAN, 1)[1], f"http://{lab.vip}:8091/holdfast.ipxe")
    equal(script(LAN, 2), (other, f"http://{lab.vip}:8091/holdfast.ipxe"))
    equal(script(VLAN, 1), (other, "default.ipxe"))
    equal(script(VLAN, 3), (member, f"http://{member}:8091/default.ipxe"))
    equal(lab.warning(), "")


def test_missing_loaders(lab):
    """They are installed while dnsmasq runs, one as a link into another directory."""
    lab.set_boot_port("8091")
    loaders, boot = lab.server.system / "ipxe", lab.server.system / "boot"
    lab.subnet(LAN)
    lab.start(tftp=True, loaders=loaders, boot={"bios": "undionly.kpxe", "uefi": "ipxe.efi"})
    expect(f"{loaders} lacks ipxe.efi, undionly.kpxe: run `apt-get install ipxe`" in lab.warning(), lab.warning())
    loaders.mkdir()
    boot.mkdir(mode=0o700)
    (loaders / "undionly.kpxe").write_text("bios")
    (boot / "ipxe.efi").write_text("uefi")
    (loaders / "ipxe.efi").symlink_to(boot / "ipxe.efi")
    wait_for(lambda: lab.warning().startswith(f"the service's user cannot read ipxe.efi in {loaders}"), 20, "another warning")
    equal([lab.tftp("undionly.kpxe"), lab.tftp("ipxe.efi")], [b"bios", None])
    boot.chmod(0o755)
    wait_for(lambda: not lab.warning(), 20, "the warning to end")
    equal(lab.tftp("ipxe.efi"), b"uefi")


def test_second_virtual_ip(lab):
    lab.set_boot_port("8091")
    second = f"{VLAN}.200"
    for network in (LAN, VLAN):
        lab.subnet(network)
    lab.server.net(f"ip addr add {VLAN}.11/24 dev c0")
    lab.server.ask(f"ha address --add {second}/24@c0")
    wait_for(lambda: f" {second}/" in lab.server.net("ip -4 addr"), 20, "the second virtual IP")
    lab.start(example=True)
    urls = [lab.offer(network, 1, IPXE)["file"] for network in (LAN, VLAN)]
    equal(urls, [f"http://{address}:8091/holdfast.ipxe" for address in (lab.vip, second)])
    wait_for(lambda: (fetch(urls[1]) or "").startswith("#!ipxe"), 20, "the script at the second virtual IP")
    lab.server.ask(f"ha address --remove {second}")
    lab.server.net(f"ip addr del {VLAN}.11/24 dev c0")
