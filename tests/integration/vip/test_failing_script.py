"""The manual's script for routed addresses, with a cloud that refuses calls. Needs root."""
import json
import pathlib
import re

import pytest

from harness import wait_for
from host_tools import mounted
from site_setup import fresh_site

pytestmark = pytest.mark.root

ADDRESS = "192.0.2.9"
FOLDER = pathlib.Path("/mnt")
MANUAL = pathlib.Path(__file__).resolve().parents[3] / "docs/operate/virtual-ip.md"
# The cloud's whole state is one file, which names the server that the route leads to.
CLOUD = """#!/bin/sh
me=server-$(ip -o -4 addr show dev c0 | sed -n 's/.*10.77.0.1\\([0-9]\\).*/\\1/p')
call=$(basename "$0")
echo "$me $call" >>/mnt/calls
[ ! -e /mnt/refuse-$call -a ! -e /mnt/refuse-$me ] || { echo "rate limit exceeded" >&2; exit 1; }
[ $call != assign-address ] || echo $me >/mnt/route
"""


def install_script(withdraws=False):
    text = re.search(r"```bash\n(.*?)```", MANUAL.read_text(), re.S)[1].replace("set -e", "set -e; PATH=$PATH:/mnt")
    (FOLDER / "floating-ip").write_text(text.replace("\nfi", "\n  withdraw-address\nfi") if withdraws else text)
    (FOLDER / "floating-ip").chmod(0o755)


def calls(server, command):
    return (FOLDER / "calls").read_text().splitlines().count(f"{server.name} {command}")


def errors(server):
    report = server.run("ha doctor -F json").stdout
    return {(one["Rule"], one["Name"]) for one in json.loads(report)["Findings"] if one["Severity"] == "error"} if report else {None}


def holder(site):
    """The server that says it holds the address, once the route leads to it."""
    def found():
        holders = [one for one in site.servers if one.ask("vip status")["Holding"]]
        return len(holders) == 1 and (FOLDER / "route").read_text().strip() == holders[0].name and holders[0]
    return wait_for(found, 40, "the route to lead to the holder", step=0.2)


@pytest.fixture
def site(own_mounts, stack, holdfastd, holdfast):
    stack.enter_context(mounted(FOLDER, "mode=755"))
    site = stack.enter_context(fresh_site(holdfastd, holdfast))
    for command in ("assign-address", "withdraw-address"):
        (FOLDER / command).write_text(CLOUD)
        (FOLDER / command).chmod(0o755)
    (FOLDER / "calls").touch()
    install_script()
    return site


def form(site, count):
    site.init(f"--vip {ADDRESS}/32 --address 10.77.0.11 --interface-script /mnt/floating-ip")
    for server in site.servers[1:count]:
        server.ask(f"ha join {site.token} --interface-script /mnt/floating-ip")
    del site.servers[count:]


def test_add_is_repeated_until_it_succeeds(site):
    form(site, 1)
    one, = site.servers
    (FOLDER / "refuse-assign-address").touch()
    one.kill()
    one.start()
    wait_for(lambda: calls(one, "assign-address") >= 1 + 3, 15, "a third attempt")
    wait_for(lambda: ("address-not-held", one.name) in errors(one), 15, "the finding", step=0.3)
    status = one.ask("vip status")
    assert not status["Holding"] and "rate limit exceeded" in status["Trouble"] and one.log().count("event=vip_taken") == 1
    wait_for(lambda: "held by NO reachable member" in one.run("status").stdout, 10, "status to agree", step=0.3)
    (FOLDER / "refuse-assign-address").unlink()
    assert holder(site) is one and not one.ask("vip status")["Trouble"]


def test_transfer_to_a_member_whose_script_fails(site):
    form(site, 3)
    first = holder(site)
    broken, sound = (one for one in site.servers if one is not first)
    site.check_whole()
    first.ask(f"ha transfer {sound.name}")
    assert (FOLDER / "route").read_text().strip() == sound.name
    (FOLDER / f"refuse-{broken.name}").touch()
    sound.refuses(f"ha transfer {broken.name}", "does not hold the virtual IP", "rate limit exceeded")
    assert holder(site) is not broken


@pytest.mark.heavy
def test_failover_during_an_outage_of_the_cloud(site):
    form(site, 3)
    site.check_whole()
    dead = holder(site)
    (FOLDER / "refuse-assign-address").touch()
    dead.kill()
    site.servers.remove(dead)
    wait_for(lambda: sum(calls(one, "assign-address") for one in site.servers) >= 5, 40, "five attempts")
    assert not any(one.ask("vip status")["Holding"] for one in site.servers)
    (FOLDER / "refuse-assign-address").unlink()
    holder(site)


@pytest.mark.heavy
def test_remove_is_repeated_until_it_succeeds(site):
    install_script(withdraws=True)
    form(site, 3)
    site.check_whole()
    old = holder(site)
    before = calls(old, "withdraw-address")
    (FOLDER / "refuse-withdraw-address").touch()
    old.run("ha transfer")
    new = holder(site)
    assert new is not old and calls(old, "withdraw-address") >= before + 3
    wait_for(lambda: ("address-unfit", old.name) in errors(new), 15, "the finding", step=0.3)
    (FOLDER / "refuse-withdraw-address").unlink()
    wait_for(lambda: not errors(new), 20, "the finding to end", step=0.3)
    assert holder(site) is new
