"""A cluster of --ha-peers that may not serve does not hold its virtual IP."""
import pytest
from formation import launch_all, stopped_site
from harness import wait_for

pytestmark = [pytest.mark.root, pytest.mark.heavy]


@pytest.fixture
def site(stack, holdfastd, holdfast):
    return stack.enter_context(stopped_site(holdfastd, holdfast))


def test_a_founder_behind_a_firewall(site):
    one, two, _ = site.servers
    one.net("iptables -w -A INPUT -p udp --dport 8093 -j DROP")
    for server in site.servers:
        server.use_peers()
        server.launch()
    one.waits("server-2.test:8092", "server-3.test:8092", "UDP from", rule="peer-not-member")
    two.waits("UDP from")
    assert "--skip-check" not in two.findings()["cluster-not-formed"]
    assert set(one.findings()) == {"cluster-not-formed", "peer-not-member"}
    one.refuses("profiles create early", "a majority of RS_HA_PEERS")
    assert not site.rig.holders() and one.run("status").returncode == 2
    one.net("iptables -w -F")
    site.write()
    site.check_whole()


def test_the_recovered_cluster_gets_the_address(site):
    one, two, three = site.servers
    launch_all(site)
    for server in site.servers:
        server.kill()
    wait_for(lambda: not site.rig.holders(), 20, "the address to be released")
    three.ask(f"ha recover --base-root {three.root}", given=three.state()["HaID"] + "\n")
    one.launch()
    two.launch()
    site.holder()
    three.launch()
    one.waits("does not serve", rule="second-cluster")
    wait_for(lambda: site.rig.holders() == [3], 30, "the address to move")
    site.write()
