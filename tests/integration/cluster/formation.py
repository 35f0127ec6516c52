"""Servers with identical settings form a cluster without a command, and keep their DNS names. Needs root.

    formation.py DAEMON CLI [TEST...]
"""
import contextlib
import json
import os
import shutil
import sys

import _paths  # noqa: F401
from cluster_tools import expect, select_tests
from harness import PASSWORD, Workplace, wait_for
from setup_site import Server, Site
from vip_rig import Rig

SECRET = "the-secret-of-three-test-servers"
NAMES = [f"server-{k}.test" for k in (1, 2, 3)]


class NamedServer(Server):
    """It has its own /etc/hosts, where the first server knows itself only as 127.0.1.1, as on Debian."""

    def __init__(self, rig, k, place, cli):
        super().__init__(rig, k, place, cli)
        self.hosts = place.path / f"hosts-{k}"
        self.inside += ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(self.hosts)]
        self.publish({})

    def publish(self, moved):
        addresses = {1: "10.77.0.11", 2: "10.77.0.12", 3: "10.77.0.13", **moved}
        if self.k == 1:
            addresses[1] = "127.0.1.1"
        self.hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{ip} server-{k}.test\n" for k, ip in addresses.items()))

    def use_peers(self):
        self.options |= {"RS_HA_PEERS": ",".join(NAMES), "RS_HA_ADDRESS": self.rig.cidr,
                         "RS_HA_SECRET_FILE": self.put_file(f"secret-{self.k}", f"{SECRET}\r\n"),
                         "RS_ADMIN_PASSWORD_FILE": self.put_file("password", "a password of the site")}

    def wipe(self):
        self.kill()
        shutil.rmtree(self.root)

    def findings(self):
        report = self.run("ha doctor -F json").stdout
        return {one["Rule"]: f"{one['What']}: {one['Remedy']}" for one in json.loads(report)["Findings"]} if report else {}

    def waits(self, *words, rule="cluster-not-formed"):
        wait_for(lambda: all(word in self.findings().get(rule, "") for word in words), 30, f"{self.name} to report {words}", step=0.3)

    def move(self, old, new):
        self.net(f"ip addr del 10.77.0.{old}/24 dev c0")
        self.net(f"ip addr add 10.77.0.{new}/24 dev c0")


def launch_all(site):
    for server in site.servers:
        server.use_peers()
        server.launch()
    site.check_whole()
    site.write()


def foundings(site):
    return sum(server.log().count("event=cluster_founded") for server in site.servers)


def any_order(site):
    one, two, three = site.servers
    for server in site.servers:
        server.use_peers()
    two.options["RS_HA_PEERS"] = " ".join(reversed(NAMES)).upper()
    three.launch()
    two.launch()
    for server in (two, three):
        server.waits("server-1.test:8092", "needs every peer")
    status = two.run("status")
    expect(status.returncode == 2 and "cluster-not-formed" in status.stdout and " waiting " in status.stdout, status.stdout)
    expect("no-spare" not in two.findings(), "a waiting node advises enrolling members")
    two.refuses("profiles create early", "has not joined its cluster")
    two.refuses(f"ha init --vip {site.rig.cidr}", "RS_HA_PEERS", "--force")
    for path in ("ready", "active"):
        expect("false" in one.net(f"curl -sk --noproxy '*' https://10.77.0.12:8092/health/{path}"), f"a waiting node is {path}")
    stranger = one.net("""curl -sk --noproxy '*' --json '{"Join": true, "Proof": ""}' https://10.77.0.12:8092/api/v3/system/consensus/form""")
    expect(json.loads(stranger)["Code"] == 403, stranger)
    one.launch()
    site.check_whole()
    site.write()
    expect(site.addresses() == [f"{name}:8093" for name in NAMES], site.addresses())
    expect(site.remote(site.rig.vip, "-x", "profiles", "list", password=PASSWORD).returncode == 1, "the default password works")
    one.kill()
    one.launch()
    site.check_whole()
    for server in site.servers:
        wait_for(lambda s=server: s.run("status").returncode == 0, 30, f"{server.name} to have no warning", step=0.3)
        expect(SECRET not in server.log() and "hfjoin1" not in server.log(), "a secret was logged")
        expect("has no effect" not in server.log(), "the lasting options cause a warning")
    expect(foundings(site) == 1, "several clusters were founded")


def addresses_change(site):
    one, two, three = site.servers
    launch_all(site)
    for server in site.servers:
        server.kill()
    for server, old, new in ((one, 11, 21), (two, 12, 13), (three, 13, 12)):  # two of them swap
        server.move(old, new)
    for server in site.servers:
        server.publish({1: "10.77.0.21", 2: "10.77.0.13", 3: "10.77.0.12"})
        server.launch()
    site.write()
    site.check_whole()
    pid = two.pid()
    two.move(13, 22)
    for server in site.servers:
        server.publish({1: "10.77.0.21", 2: "10.77.0.22", 3: "10.77.0.12"})
    site.write("10.77.0.22")
    site.check_whole()
    expect(two.pid() == pid and site.addresses() == [f"{name}:8093" for name in NAMES], site.addresses())


def wiped_hosts(site):
    one, two, three = site.servers
    launch_all(site)
    site.check_whole()
    before = one.state()["ConsensusID"]
    one.wipe()
    one.launch()
    wait_for(lambda: "event=joined" in one.log(), 60, "the wiped founder to join")
    site.write()
    site.check_whole()
    peers = [peer["ConsensusID"] for peer in two.ask("ha peers")]
    expect(len(peers) == 3 and before not in peers, peers)

    three.kill()
    for server in (one, two):
        server.wipe()
        server.launch()
    one.waits("server-3.test:8092", "needs every peer")
    three.launch()
    for server in (one, two):
        server.waits("without a quorum", "holdfast ha recover")
    three.kill()
    three.ask(f"ha recover --base-root {three.root}", given=three.state()["HaID"] + "\n")
    three.launch()
    site.write()
    site.check_whole()
    expect(foundings(site) == 1, "several clusters were founded")


def settings_are_adopted(site):
    """The members joined by command, and are known by their IP addresses."""
    three = site.servers[2]
    for server in site.servers:
        server.start()
    site.form()
    site.write()
    for server in site.servers:
        site.check_whole()
        server.kill()
        server.use_peers()
        server.launch()
    site.check_whole()
    three.wipe()
    three.launch()
    site.check_whole()
    expect(site.addresses() == ["10.77.0.11:8093", "10.77.0.12:8093", "server-3.test:8093"], site.addresses())


def host_with_data_founds(site):
    one, two, three = site.servers
    for server in site.servers:
        server.use_peers()
    for server in (two, three):
        options, server.options = server.options, {name: value for name, value in server.options.items() if "_HA_" not in name}
        server.start()
        server.ask(f"profiles create of-{server.name}")
        server.kill()
        server.options = options
    for server in site.servers:
        server.launch()
    one.waits("server-2.test:8092 and server-3.test:8092 both hold data", "holdfast ha reset")
    two.ask("profiles show of-server-2")
    two.kill()
    two.ask(f"ha reset --base-root {two.root} --yes")
    two.launch()
    site.written.append("of-server-3")
    site.check_whole()
    expect("event=cluster_founded" in three.log() and foundings(site) == 1, "the host with data did not found the cluster")


def wrong_settings(site):
    one, two, three = site.servers
    for server in site.servers:
        server.use_peers()
    two.put_file("secret-2", "short")
    three.options["RS_HA_ADDRESS"] = "10.77.0.201/24"
    for server in site.servers:
        server.launch()
    two.waits("secret-2 is too short")
    two.put_file("secret-2", SECRET.upper())
    one.waits("server-2.test:8092", "another shared secret")
    two.put_file("secret-2", f"\ufeff{SECRET} \t")
    one.waits("server-3.test:8092 has other settings")
    expect(foundings(site) == 0, "a cluster was founded")
    three.kill()
    three.options |= {"RS_HA_ADDRESS": site.rig.cidr, "RS_HA_OBSERVER": "true"}
    three.launch()
    site.check_whole()
    expect(three.state()["Observer"], "it joined as an ordinary member")


def revoked_secret(site):
    one, two, three = site.servers
    launch_all(site)
    hostile = three.state()["ConsensusID"]
    three.wipe()
    wait_for(lambda: one.run(f"ha remove --hostile {hostile}").returncode == 0, 30, "the removal", step=0.5)
    three.launch()
    three.waits("was revoked")
    one.waits("was revoked", rule="shared-secret-unusable")
    for server in site.servers:
        server.put_file(f"secret-{server.k}", "another " + SECRET)
    site.check_whole()
    wait_for(lambda: "shared-secret-unusable" not in one.findings(), 20, "the finding to end", step=0.3)


def token_file_and_names(site):
    one, two, three = site.servers
    two.start()
    report = two.ask("ha init --load-balancer API.Example.test. --address 10.77.0.12")
    expect((report["VirtAddr"], report["ActiveUri"]) == ("api.example.test", "https://api.example.test:8092"), report)
    site.password = report["Password"]
    token = two.put_file("join-token", report["JoinCommand"].split()[-1])
    for server in (one, three):
        server.options |= {"RS_HA_JOIN_TOKEN_FILE": token, "RS_HA_ADVERTISE": f"{server.name}.test"}
        server.launch()
    site.check_whole()
    for server in (one, three):
        server.kill()
        server.move(10 + server.k, 20 + server.k)
    for server in site.servers:
        server.publish({1: "10.77.0.21", 3: "10.77.0.23"})
    for server in (one, three):
        server.launch()
    site.write("10.77.0.23")
    site.check_whole()
    two.refuses("ha address 10.77.0.300", "bare IP address")
    expect(two.ask("ha address other.example.test")["VirtAddr"] == "other.example.test", "the name did not change")


TESTS = [any_order, addresses_change, wiped_hosts, settings_are_adopted, host_with_data_founds, wrong_settings, revoked_secret,
         token_file_and_names]


@contextlib.contextmanager
def stopped_site(daemon, cli):
    with Rig() as rig, Workplace(daemon) as place:
        site = Site(rig, [NamedServer(rig, k, place, cli) for k in (1, 2, 3)], cli, place.path)
        site.password = "a password of the site"
        yield site


def main():
    daemon, cli = map(os.path.abspath, sys.argv[1:3])
    for test in select_tests(TESTS, sys.argv[3:]):
        with stopped_site(daemon, cli) as site:
            test(site)


if __name__ == "__main__":
    main()
