"""Freshly installed servers form a cluster with one command each, and their addresses change. Needs root.

    site_setup.py DAEMON CLI [TEST...]
    site_setup.py DAEMON CLI --measure      prints the seconds from `ha init` to a write at the virtual IP, with default timings
"""
import concurrent.futures
import contextlib
import json
import os
import shutil
import socket
import ssl
import sys
import time
import types

import _paths  # noqa: F401
from cluster_tools import expect, quietly, select_tests
from harness import PASSWORD, Workplace, skip_part, wait_for
from host_tools import isolate_mounts
from join_crash import phase
from roles import slow_call
from setup_site import Server, Site
from timing import figure
from vip_rig import Rig, Watch, sh


def time_setup(site):
    began = time.monotonic()
    site.form()
    site.write()
    return time.monotonic() - began


def listens_on(server):
    return "".join(server.net("ss -Hltn 'sport = 8092'").split()[3:4])


def three_commands(site):
    one, two, three = site.servers
    pids = [server.pid() for server in site.servers]
    expect(listens_on(one) == "127.0.0.1:8092", "a fresh node is on the network")
    one.refuses("ha init --load-balancer 192.0.2.1", "10.77.0.11, 10.88.0.11", "--address")
    one.refuses("ha init --vip 10.77.0.12/24", "in use", "--force")
    wait_for(lambda: listens_on(one) == "127.0.0.1:8092", 5, "the refused node to leave the network")
    figure("three commands and a write at the virtual IP", time_setup(site), at_most=15)
    expect(pids == [server.pid() for server in site.servers], "a daemon was restarted")
    again = two.ask("ha join -", given=site.token)
    expect((again["ConsensusAddr"], again["VirtInterface"]) == ("10.77.0.12:8093", "c0"), again)
    expect("Password" not in one.ask(f"ha init --vip {site.rig.cidr}"), "a repeated init changed the password")
    three.kill()
    three.start()
    site.write("10.77.0.13")
    site.check_whole()
    three.ask(f"users password rocketskates {PASSWORD}")
    for server in site.servers:
        wait_for(lambda s=server: s.run(f"-x -P {PASSWORD} profiles list").returncode == 0, 10, "the password to work locally")
        said = site.remote(f"10.77.0.1{server.k}", "-x", "profiles", "list", password=PASSWORD).stderr
        expect("not accepted over the network" in said, f"the default password at {server.name}: {said}")
        expect(site.token.split(".")[2] not in server.log() and site.password not in server.log(), "a secret was logged")


def blocked_paths(site):
    one, two, three = site.servers
    site.init()
    two.ask(f"ha join {site.token}")
    before = three.state()
    for server, rule, texts in [
        (three, "-p tcp --dport 8093 -j REJECT", ("10.77.0.11:8093 cannot reach", "10.77.0.13:8093")),
        (three, "-s 10.77.0.12 -p tcp --dport 8092 -j REJECT", ("10.77.0.12:8093 cannot reach", "10.77.0.13:8092")),
        (two, "-s 10.77.0.13 -p tcp --dport 8093 -j REJECT", ("cannot reach member 10.77.0.12:8093",)),
        (two, "-s 10.77.0.13 -p tcp --dport 8092 -j REJECT", ("server-3 cannot reach", "10.77.0.12:8092")),
        (three, "-s 10.77.0.11 -p udp --dport 8093 -j DROP", ("UDP from 10.77.0.11 does not reach 10.77.0.13:8093",)),
        (two, "-p udp --dport 8093 -j DROP", ("UDP from 10.77.0.13 does not reach 10.77.0.12:8093",)),
        (three, "-s 10.77.0.12 -m length --length 1450: -j DROP", ("MTU", "10.77.0.12")),
        (one, "-s 10.77.0.13 -m length --length 1450: -j DROP", ("MTU", "10.77.0.11")),
    ]:
        server.net(f"iptables -w -A INPUT {rule}")
        three.refuses(f"ha join {site.token}", *texts)
        server.net("iptables -w -F")
        expect(three.state() == before and len(site.addresses()) == 2, f"the refusal changed something: {rule}")
    three.net("iptables -w -A INPUT -p udp -j DROP")
    three.ask(f"ha join --skip-check udp {site.token}")
    site.check_whole()


def unattended_and_replaced(site):
    one, two, three = site.servers
    site.init()
    site.write()
    one.kill()
    for server in (two, three):
        server.kill()
        server.options["RS_HA_JOIN_TOKEN_FILE"] = server.put_file("join-token", f"\ufeff{site.token}\r\n")
        server.start()
    wait_for(lambda: "join_waiting" in three.log(), 30, "the node to say that it waits")
    expect("false" in three.net("curl -sk --noproxy '*' https://127.0.0.1:8092/health/active"), "a waiting node calls itself active")
    one.start()
    site.check_whole()
    one.reinstall()
    site.write()
    one.refuses(f"ha init --vip {site.rig.cidr}", "expects a member", "--replace")
    token = two.ask("ha join-token")
    one.refuses(f"ha join {token}", "--replace")
    one.ask(f"ha join {token} --replace server-1")
    site.check_whole()
    expect(len(site.addresses()) == 3, site.addresses())

    one.kill()
    wait_for(lambda: two.run(f"ha remove {one.state()['ConsensusID']}").returncode == 0, 20, "the removal", step=0.3)
    one.launch()
    wait_for(lambda: "node-removed" in one.run("status").stdout, 20, "it to learn of its removal", step=0.3)
    one.ask(f"ha join {two.ask('ha join-token')} --yes")
    site.check_whole()


def kill_during_join(site, steps):
    one, two, three = site.servers
    site.init()
    site.write()
    for victim, step in steps:
        token = one.ask("ha join-token")
        admissions = one.log().count("member_added")
        reached = {"checking": lambda: listens_on(two) != "127.0.0.1:8092",
                   "admitted": lambda before=admissions: one.log().count("member_added") > before,
                   }.get(step, lambda wanted=step: phase(two) == wanted)
        traced = types.SimpleNamespace(process=types.SimpleNamespace(pid=two.pid()))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with slow_call(traced, "fsync,fdatasync", 0.15):  # makes each step long enough to be seen
                first = pool.submit(two.run, f"ha join {token}")
                wait_for(lambda r=reached, f=first: quietly(r) or f.done(), 30, f"the step {step}", step=0.01)
                if first.done():
                    skip_part(f"the join was past '{step}' before the kill")
                victim.kill()
            victim.launch()
        wait_for(lambda t=token: two.run(f"ha join {t}").returncode == 0, 60, f"the repeated join after a kill at {step}", step=0.5)
        expect(site.addresses() == ["10.77.0.11:8093", "10.77.0.12:8093"], f"{step}: {site.addresses()}")
        two.ask(f"--consistency local profiles show {site.written[0]}")
        print(f"{victim.name} killed at {step}; the first command exited with {first.result().returncode}", flush=True)
        wait_for(lambda: two.run("ha leave").returncode == 0, 30, "the node to leave", step=0.5)
        two.reinstall()
    expect(three.ask(f"ha join {one.ask('ha join-token')}")["Stage"] == "member", "the cluster admits nobody afterwards")


def killed_once(site):
    kill_during_join(site, [(site.servers[1], "admitted")])


def killed_at_each_step(site):
    steps = ("checking", "prepared", "moving", "waiting", "admitted")
    kill_during_join(site, [(victim, step) for victim in site.servers[1::-1] for step in steps])


def export_ca(site):
    return ssl.create_default_context(cadata=site.servers[0].ask("system certs export"))


def verifies(context, address, name=None):
    def handshake():
        with socket.create_connection((address, 8092), 2) as plain, context.wrap_socket(plain, server_hostname=name or address):
            return True
    wait_for(lambda: quietly(handshake), 20, f"the exported CA to verify {name or address}", step=0.2)


def member_moves(site):
    site.form()
    trusted = export_ca(site)
    site.write()
    active = site.holder()
    passive = next(one for one in site.servers if one is not active)
    for server in (passive, active):
        old, new = f"10.77.0.1{server.k}", f"10.77.0.2{server.k}"
        server.refuses(f"ha renumber {old}={new}", "not on any interface")
        server.net("sysctl -qw net.ipv4.conf.c0.promote_secondaries=1")
        server.net(f"ip addr add {new}/24 dev c0")
        server.net(f"iptables -w -A INPUT -d {new} -p tcp --dport 8093 -j REJECT")
        server.refuses(f"ha renumber {old}={new}", "cannot reach", "old address is in use again")
        server.net("iptables -w -F")
        for _ in range(2):
            expect(server.ask(f"ha renumber {old}={new}")["Stage"] == "member", "the change is not confirmed")
        server.net(f"ip addr del {old}/24 dev c0")
        site.write(new)
        verifies(trusted, new)
    passive.kill()
    passive.start()
    site.check_whole()
    expect(sum(".0.2" in address for address in site.addresses()) == 2, site.addresses())


def site_moves(site):
    """One daemon keeps running, one waits for its old address, and one is stopped."""
    _, two, three = site.servers
    site.form()
    site.write()
    site.check_whole()
    two.kill()
    three.kill()
    sh("ip addr add 10.66.0.10/24 dev c0")
    for server in site.servers:
        server.net(f"ip addr del 10.77.0.1{server.k}/24 dev c0")
        server.net(f"ip addr add 10.66.0.1{server.k}/24 dev c0")
    two.launch()
    wait_for(lambda: "ha renumber" in two.log(), 20, "the daemon to name the remedy")
    three.refuses("ha renumber 10.77.0.13=10.66.0.13", "10.77.0.200", "add a rule")
    for server in site.servers:
        server.ask("ha renumber 10.77.0.0/24=10.66.0.0/24")
    three.launch()
    site.write("10.66.0.200")
    wait_for(lambda: not any("Renumbering" in server.state() for server in site.servers), 30, "the renumbering to end")
    for server in site.servers:
        server.kill()
    for server in site.servers:
        server.launch()
    site.write("10.66.0.200")
    site.check_whole()
    expect(site.addresses() == [f"10.66.0.1{k}:8093" for k in (1, 2, 3)], site.addresses())


def names_and_nat(site):
    one, two, three = site.servers

    def publish(second):
        for server in site.servers:
            server.set_names(f"127.0.0.1 localhost\n10.77.0.11 one.test\n{second} two.test\n")
    publish("10.77.0.12")
    site.init()
    trusted = export_ca(site)
    two.refuses(f"ha join {site.token} --advertise unknown.test", "unknown.test", "does not resolve")
    two.ask(f"ha join {site.token} --advertise two.test")
    three.net("ip addr add 192.168.9.3/32 dev lo")
    for protocol in ("tcp", "udp"):
        three.net(f"iptables -w -t nat -A PREROUTING -d 10.77.0.13 -p {protocol} --dport 9093 -j DNAT --to 192.168.9.3:8093")
    three.net("iptables -w -t nat -A POSTROUTING -s 192.168.9.3 -o c0 -j SNAT --to 10.77.0.13")
    three.ask(f"ha join {site.token} --address 192.168.9.3 --advertise 10.77.0.13:9093")
    two.kill()
    two.net("ip addr del 10.77.0.12/24 dev c0")
    two.net("ip addr add 10.77.0.22/24 dev c0")
    publish("10.77.0.22")
    two.start()
    wait_for(lambda: "10.77.0.22:8093" in one.net("ss -Htn state established"), 20, "the name to be resolved again")
    for server in (two, three):
        wait_for(lambda s=server: one.run(f"ha transfer {s.name}").returncode == 0, 20, "a switchover", step=0.5)
        site.write("10.77.0.11")
        server.ask(f"files upload {server.put_file('large', server.name * 40_000)} as {server.name}")
        server.ask("files wait --all 1m")
    one.ask("ha renumber --advertise One.test")
    site.check_whole()
    expect(site.addresses() == ["10.77.0.13:9093", "one.test:8093", "two.test:8093"], site.addresses())
    for address, name in (("10.77.0.11", "one.test"), ("10.77.0.22", "two.test"), ("10.77.0.22", None), ("10.77.0.13", None),
                          (site.rig.vip, None)):
        verifies(trusted, address, name)


def several_addresses(site):
    rig = site.rig
    rig.use_several()
    rig.plug(rig.client, 0, "r0", "brR", "10.88.0.10/24")
    site.servers[1].net("sh -c 'ip link set r0 down; ip link set r0 name other up'")
    site.form(f"--vip {rig.cidr},fd77::200/64")
    one = site.servers[0]
    one.refuses("ha address --add 10.88.0.200/24@r0", "server-2", "r0")
    one.refuses("ha address --add 10.88.0.10/24", "in use")
    one.refuses("ha address --remove 10.88.0.200", "not a virtual IP")
    for _ in range(2):
        expect(one.ask("ha address --add 10.88.0.200/24")["ExtraVirtAddrs"] == list(rig.extra), "the list is wrong")
    watch = Watch(rig, site.folder / "holders")
    try:
        site.check_whole()
        first = site.holder()
        first.kill()
        second = site.holder(other_than=first)
        for address in rig.vips():
            site.write(address)
        wait_for(lambda: len({ssl.get_server_certificate((ip, 8092)) for ip in rig.vips()}) == 1, 10, "one certificate")
        first.start()
        site.check_whole()
        rig.port(second.k, "r0", "down")  # only a further address loses its link
        third = site.holder(other_than=second)
        expect(not watch.overlap()[1], f"two holders: {watch.overlap()}")
    finally:
        watch.stop()
    expect(one.ask("ha address --remove 10.88.0.200")["VirtAddr"] == rig.cidr, "VirtAddr changed")
    wait_for(lambda: "10.88.0.200" not in third.net("ip addr"), 10, "the address to go")
    wait_for(lambda: not second.ask("vip status")["Trouble"], 20, "the member without that link to be fit")


def rules_found(server):
    """The findings of `ha doctor`, without notes."""
    report = json.loads(server.run("ha doctor -F json").stdout)
    return {one["Rule"] for one in report["Findings"] if one["Severity"] != "note"}


def remote_observer(site):
    """The third server is behind a router, and gets its options after the installation has started it."""
    one, two, three = site.servers
    three.net("ip link del c0")
    three.net("ip route add default via 10.88.0.10")
    site.rig.plug(site.rig.client, 0, "r0", "brR", "10.88.0.10/24")
    sh("sysctl -qw net.ipv4.ip_forward=1")
    for server in (one, two):
        server.net("ip link del r0")
        server.net("ip route add 10.88.0.0/24 via 10.77.0.10")
    site.init()
    two.ask(f"ha join {site.token}")
    three.refuses(f"ha join {site.token}", "no other address in the subnet")
    three.kill()
    three.options |= {"RS_HA_OBSERVER": "true", "RS_HA_JOIN_TOKEN_FILE": three.put_file("join-token", site.token)}
    three.start()
    site.check_whole()
    expect(three.state()["Observer"], "it joined as an ordinary member")
    wait_for(lambda: not rules_found(three), 20, "doctor to find nothing", step=0.3)
    first = site.holder()
    first.kill()
    site.holder(other_than=first)
    site.write()


def enrolled_observer(site):
    """Like drpcli, with an interface outside the subnet and with none."""
    one, two, three = site.servers
    site.init()
    for server, interface in ((two, "VirtInterface r0"), (three, "")):
        server.kill()
        server.options |= {"RS_STATIC_IP": f"10.77.0.1{server.k}", "RS_REMOTE_DEFAULT_PASSWORD": "true"}
        server.start()
        one.ask(f"ha enroll https://10.77.0.1{server.k}:8092 rocketskates {PASSWORD} ConsensusAddr 10.77.0.1{server.k}:8093 "
                f"Observer true {interface}")
    wait_for(lambda: not rules_found(one) & {"address-unfit", "member-unhealthy", "member-joining"}, 20, "fit observers", step=0.3)
    site.write()


def api_ports(site):
    one, two, three = site.servers

    def use_port(server, port):
        server.kill()
        server.options["RS_API_PORT"] = str(port)
        server.launch()

    site.init()
    two.ask(f"ha join {site.token}")
    use_port(three, 8443)
    join = f"-x -P {PASSWORD} -E https://127.0.0.1:8443 ha join {site.token}"
    wait_for(lambda: "RS_API_PORT=8092" in three.run(join).stderr, 20, "the refusal", step=0.3)
    expect(len(site.addresses()) == 2, "it joined")
    use_port(two, 8443)
    wait_for(lambda: "api-port-mixed" in one.run("status -F json").stdout, 30, "status to report the port", step=0.3)
    expect("api-port-mixed" in rules_found(one), "doctor does not report the port")
    use_port(two, 8092)
    wait_for(lambda: "api-port-mixed" not in rules_found(one), 30, "the finding to end", step=0.3)


def first_address_moves(site):
    """The first virtual IP changes its interface twice. One member has two interfaces in the second subnet."""
    one, two, _ = site.servers
    rig = site.rig
    rig.plug(rig.client, 0, "r0", "brR", "10.88.0.10/24")
    rig.plug(rig.ns(2), 2, "s0", "brR", "10.88.0.22/24")
    site.form()
    one.refuses("ha address 10.88.0.200/24", "server-2", "several interfaces")
    one.refuses("ha address 10.77.0.201/24@r0", "on c0, not on r0")
    one.ask("ha address --add 10.88.0.200/24@r0")
    expect(one.ask(f"ha address --remove {rig.vip}")["VirtAddr"] == "10.88.0.200/24", "the second address is not the first now")
    site.write("10.88.0.200")
    two.kill()
    two.start()
    site.check_whole()
    wait_for(lambda: all(server.state()["VirtInterface"] == "r0" for server in site.servers), 10, "every member to use r0")
    wait_for(lambda: one.run("ha transfer server-2").returncode == 0, 20, "a switchover", step=0.5)
    wait_for(lambda: "10.88.0.200" in two.net("ip addr show r0"), 10, "the address on r0")
    one.refuses("ha address 10.77.0.10/24", "in use")
    one.ask(f"ha address {rig.cidr}")
    site.write()
    wait_for(lambda: rig.vip in two.net("ip addr show c0") and two.net("ip addr").count(".0.200/") == 1, 10, "the address on c0 alone")
    expect(all("vip_link_lost" not in server.log() for server in site.servers), "a member tried an address on its old interface")


TESTS = [three_commands, blocked_paths, unattended_and_replaced, killed_once, killed_at_each_step, member_moves, site_moves,
         names_and_nat, several_addresses, remote_observer, enrolled_observer, api_ports, first_address_moves]


@contextlib.contextmanager
def fresh_site(daemon, cli, default_timings=False):
    with Rig() as rig, Workplace(daemon) as place:
        sh(f"mount --bind {shutil.copy('/etc/hosts', place.path)} /etc/hosts")
        site = Site(rig, [Server(rig, k, place, cli) for k in (1, 2, 3)], cli, place.path)
        for server in site.servers:
            if default_timings:
                server.options.clear()
            server.start()
        yield site
        sh("umount /etc/hosts")


def main():
    daemon, cli = map(os.path.abspath, sys.argv[1:3])
    isolate_mounts()
    if sys.argv[3:] == ["--measure"]:
        with fresh_site(daemon, cli, default_timings=True) as site:
            return print(time_setup(site))
    for test in select_tests(TESTS, sys.argv[3:]):
        with fresh_site(daemon, cli) as site:
            test(site)


if __name__ == "__main__":
    main()
