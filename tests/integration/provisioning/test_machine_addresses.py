"""Which host gets a machine's boot script, and who can give a machine an address."""
import pytest

from boot_tools import key_of
from input_tools import contains, equal, status_of
from site_tools import Site, patch

SCRIPTS = dict.fromkeys(("{{.Machine.MacAddr}}.ipxe", "{{.Machine.Address}}.ipxe", "hex/{{.Machine.HexAddress}}"), "{{.Machine.Uuid}}")
mac = "52:54:00:ee:00:{:02x}".format


def lease(site, address, host, expires="2999-01-01T00:00:00Z"):
    status_of(site.api, "DELETE", "leases/" + address)
    site.call("POST", "leases", {"Addr": address, "Token": host, "Strategy": "MAC", "State": "ACK", "ExpireTime": expires})


@pytest.fixture(scope="module")
def site(module_place, holdfast):
    return Site(module_place, holdfast)


def test_script_of_a_stale_address(site):
    site.agent(site.bootenv(SCRIPTS), HardwareAddrs=[mac(1)], Address="10.1.0.1")

    def statuses():
        return {site.status(path) for path in ("10.1.0.1.ipxe", "hex/0A010001")}
    lease(site, "10.1.0.1", mac(2))
    equal(statuses(), {404})
    lease(site, "10.1.0.1", mac(2), "2001-01-01T00:00:00Z")
    equal(statuses(), {200})
    equal((site.text(f"holdfast.ipxe?mac={mac(2)}&ip=10.1.0.1"), statuses()), ("#!ipxe\nunknown", {404}))
    lease(site, "10.1.0.1", mac(1))
    equal(statuses(), {200})
    site.agent(site.bootenv(SCRIPTS), Address="10.1.0.2")
    site.call("POST", "reservations", {"Addr": "10.1.0.2", "Token": mac(2)})
    site.refuses("10.1.0.2.ipxe", 404)


def test_leases_move_addresses(site):
    for net in ("10.2.0", "10.2.1"):
        site.make("subnets", Subnet=net + ".0/24", ActiveStart=net + ".10", ActiveEnd=net + ".99")
    lease(site, "10.2.0.10", mac(10))
    agent, stale = site.agent(HardwareAddrs=[mac(10).upper(), mac(11)], Locked=True), site.agent(Address="10.2.0.11")
    equal(agent.show("Address"), "10.2.0.10")
    for address, host in (("10.2.0.11", 10), ("10.2.0.12", 11), ("10.2.1.10", 10)):
        lease(site, address, mac(host))
        equal((agent.show("Address"), stale.show("Address")), ("10.2.0.11", ""))
    static = site.agent(HardwareAddrs=[mac(12)], Address="10.2.0.200")
    lease(site, "10.2.0.13", mac(12))
    equal(static.show("Address"), "10.2.0.200")


def test_no_client_takes_anothers_addresses(site):
    site.agent(HardwareAddrs=[mac(20)], Address="10.3.0.1")
    site.agent(HardwareAddrs=[], Address="10.3.0.2")
    lease(site, "10.3.0.2", mac(21))
    site.call("POST", "reservations", {"Addr": "10.3.0.3", "Token": mac(22)})
    agent = site.agent(HardwareAddrs=[mac(23)], Address="10.3.0.4")
    for fields in ({"Address": "10.3.0.1"}, {"Address": "10.3.0.2"}, {"HardwareAddrs": ["52-54-0-EE-0-14"]}, {"HardwareAddrs": [mac(21)]}):
        for client in (agent.client, site.user("machines update " + agent.uuid)):
            equal(status_of(client, "PATCH", agent.path, patch(**fields)), 403)
        equal(status_of(site.discovery, "POST", "machines", {"Name": "claimant", **fields}), 403)
    equal(status_of(agent.client, "PATCH", agent.path, patch(Address="10.3.0.3")), 403)
    equal([status_of(agent.client, "POST", "reservations", {"Addr": "10.3.0.4", "Token": mac(host)}) for host in (20, 23)], [403, 201])
    stale = site.agent(Address="127.0.0.1")
    equal((agent.change(Address="127.0.0.1")["Address"], stale.show("Address")), ("127.0.0.1", ""))  # it sends from there


def test_no_machine_takes_anothers_path(site):
    victim = site.agent(site.bootenv(SCRIPTS), HardwareAddrs=[], Address="10.4.0.1")
    agent = site.agent(site.bootenv(SCRIPTS | {"{{.Machine.Description}}": "taken"}))
    unknown = site.call("GET", "prefs")["unknownBootEnv"]
    site.call("POST", "prefs", {"unknownBootEnv": "ignore"})
    for path in ("default.ipxe", "10.4.0.1.ipxe", victim.path + "/control.sh"):
        before = site.request(path)[::2]
        agent.change(Description=path, HardwareAddrs=[path.removesuffix(".ipxe")])
        equal(site.request(path)[::2], before)
    site.call("POST", "prefs", {"unknownBootEnv": unknown})
    agent.change(HardwareAddrs=[mac(30)])
    contains(site.text(f"holdfast.ipxe?mac={mac(30)}&ip=10.4.0.1"), "Set the HardwareAddrs of both")


def test_spellings(site):
    agent = site.agent(site.bootenv(SCRIPTS))
    good = ("52:54:0:ab:d:15", "52 54 00 AB 0D 15", "01-52-54-00-ab-0d-15", "5254.00ab.0d15", "525400-ab0d15", " 525400AB0D15\n")
    for text in (*good, "52:54:00:ab:0d", "52:54:00:ab:0d:15:", "52:54:000:ab:d:15", "", "52:54:00:ab:0d:1g"):
        _, headers, _ = site.api.request("PATCH", "/api/v3/" + agent.path, patch(HardwareAddrs=[text]))
        equal((text, site.status("52:54:00:ab:0d:15.ipxe") == 200, "warning" not in headers), (text, text in good, text in good))
    contains(site.findings("object-invalid"), "0d:1g")


def test_whoami(site):
    fingerprint = {"CloudInstanceID": "board"}
    machine = site.machine("local", Fingerprint=fingerprint)
    result = site.discovery.call("POST", "whoami", {"Fingerprint": fingerprint, "MacAddrs": [mac(40)]})["Result"]
    equal((key_of(result), "Bearer " + result["Token"]), (key_of(machine), site.discovery.authorization))
    site.machine("local", HardwareAddrs=[mac(40)])
    equal(site.discovery.call("POST", "whoami", {"Fingerprint": fingerprint, "MacAddrs": [mac(40)]})["Result"], {})
