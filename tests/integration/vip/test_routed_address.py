"""A script moves a virtual IP that is outside the members' subnets, by changing a router's route. Needs root."""
import json
import os
import pathlib
import re
import threading

import pytest

from cluster_tools import expect
from harness import wait_for
from host_tools import mounted
from site_setup import fresh_site
from vip_rig import sh

pytestmark = pytest.mark.root

ADDRESS, SECOND = "192.0.2.9", "192.0.2.10"
# It asks the router for the route through a pipe, as it would call a cloud's API.
SCRIPT = """#!/bin/sh
ip addr "$([ "$1" = add ] && echo replace || echo del)" "$3" dev "$2" || [ "$1" = remove ]
[ "$1" = remove ] || echo "$3 via $(ip -o -4 addr show dev "$2" | grep -o '10.77.0.1[0-9]')" >/mnt/router
"""
FOLDER = pathlib.Path("/mnt")
PATH = FOLDER / "it's a script"


def route(requests):
    for line in requests:
        if "/32 " in line:
            sh(f"ip route replace {line}")


def script_findings(server):
    report = server.run("ha doctor -F json").stdout
    return [one for one in json.loads(report)["Findings"] if one["Rule"] == "address-script-missing"] if report else None


def switch_to(site, server, address=ADDRESS):
    wait_for(lambda: server.run(f"ha transfer {server.name}").returncode == 0, 20, "a switchover", step=0.5)
    wait_for(lambda: f"via 10.77.0.1{server.k}" in sh(f"ip route show {address}"), 20, f"the route to {server.name}")
    site.write(address)


@pytest.fixture(scope="module")
def site(own_mounts, module_stack, holdfastd, holdfast):
    module_stack.enter_context(mounted(FOLDER, "mode=755"))
    site = module_stack.enter_context(fresh_site(holdfastd, holdfast))
    PATH.write_text(SCRIPT)
    PATH.chmod(0o755)
    os.mkfifo(FOLDER / "router")
    # Open for writing too, so that it does not end between two scripts.
    requests = os.fdopen(os.open(FOLDER / "router", os.O_RDWR))
    threading.Thread(target=route, args=(requests,), daemon=True).start()
    return site


def test_printed_command_has_the_script(site):
    one, two, _ = site.servers
    one.refuses(f"ha init --vip {ADDRESS}/32 --address 10.77.0.11", "--interface-script")
    report = site.init(f'--vip {ADDRESS}/32 --address 10.77.0.11 --interface-script "{PATH}"')
    joined = two.ask(report["JoinCommand"].removeprefix("holdfast "))
    expect((joined["VirtInterface"], joined["VirtInterfaceScript"]) == ("c0", str(PATH)), joined)
    switch_to(site, two)


@pytest.mark.after("test_printed_command_has_the_script")
def test_routed_address_needs_a_script(site):
    three = site.servers[2]
    three.refuses(f"ha join {site.token} --interface c0", "not in any subnet", "script")
    three.ask(f'ha join {site.token} --interface-script "{PATH}"')
    site.check_whole()
    three.refuses("ha renumber --interface-script ''", "could not hold")
    three.refuses("ha renumber --interface-script /mnt/absent", "/mnt/absent")
    holder = site.servers[1]
    holder.kill()
    site.write(ADDRESS)
    holder.start()
    site.check_whole()


@pytest.mark.after("test_routed_address_needs_a_script")
def test_addresses_change(site):
    one, _, three = site.servers
    one.refuses(f"ha address {SECOND}/24", "as /32")
    one.ask(f"ha address --add {SECOND}/32")
    switch_to(site, three, SECOND)
    one.ask(f"ha address --remove {ADDRESS}")
    three.ask("ha renumber --interface c0")
    switch_to(site, one, SECOND)


@pytest.mark.after("test_routed_address_needs_a_script")
def test_deleted_script_is_a_finding(site):
    one = site.servers[0]
    PATH.rename(FOLDER / "elsewhere")
    wait_for(lambda: len(script_findings(one) or []) == 3, 20, "a finding for each member", step=0.3)
    (FOLDER / "elsewhere").rename(PATH)
    wait_for(lambda: script_findings(one) == [], 20, "the findings to end", step=0.3)


@pytest.mark.after("test_addresses_change")
def test_member_without_the_script_is_a_finding(site):
    one, _, three = site.servers
    one.ask(f"ha address {site.rig.cidr}")
    expect("VirtInterfaceScript" not in three.ask("ha renumber --interface-script ''"), "the script stayed")
    wait_for(lambda: "address-script-missing" in one.run("status").stdout, 20, "status to report the member", step=0.3)
    finding, = script_findings(one)
    expect(finding["Name"] == three.name and str(PATH) in finding["What"], finding)
    three.ask(re.search("holdfast (.*)", finding["Remedy"])[1].replace("FILE", f'"{PATH}"'))
    wait_for(lambda: script_findings(one) == [], 20, "the finding to end", step=0.3)
