"""Several services on several members: the last good configuration, their order, and where the role goes. Needs root."""
import json
import shutil

import pytest

from cluster_tools import expect
from harness import wait_for
from service_site import expect_exit, service_site

pytestmark = [pytest.mark.heavy, pytest.mark.root]

# Notes its file at each start, and exits if that has a typo.
APP = "cat {config}/v >>starts; echo >>starts; ! grep -q typo {config}/v || exit 1; exec sleep 1000"


def lines_of(file):
    return file.read_text().split() if file.exists() else []


def starts(server, name="app"):
    return lines_of(server.system / f"run/holdfast-run/{name}/work/starts")


def transfer(server, target=""):
    wait_for(lambda: server.run(f"ha transfer {target}").returncode == 0, 20, "a switchover", step=0.5)


def wait_running(server, name, version):
    wait_for(lambda: starts(server, name)[-1:] == [version] and server.service(name)["ConfigRevision"] != 0 and
             server.service(name)["State"] == "running", 20, f"{server.name} to run {version}")


def role_moves(site):
    return sum(server.log().count("event=role_moved") for server in site.servers)


@pytest.fixture
def site(request, stack, holdfastd, holdfast):
    return stack.enter_context(service_site(holdfastd, holdfast, pair_ips=getattr(request, "param", None)))


def test_last_good(site):
    """The third member never sees the good version among the keys."""
    first, second, late = site.servers
    app = {"where": "active", "ttl": "10s", "config": "app/", "user": "nobody", "start_timeout": "1h", "run": ["/bin/sh", "-c", APP]}
    expect_exit(first.push("app/", {"v": "old"}, ""), 0)  # a service without a configuration would move the role
    for server in (first, second):
        server.define("app", **app)
    first.wait_listed(2)
    wait_running(first, "app", "old")
    expect_exit(first.push("app/", {"v": "good", "key": "hunter2"}, "--wait --timeout 2m --seal key"), 0)
    for version in ("typo1", "typo2"):
        expect_exit(first.push("app/", {"v": version}), 1, "rolled back", "status 1")
        wait_running(first, "app", "good")
        expect(starts(first).count(version) >= 2, f"a failed start was not retried: {starts(first)}")
    revision = first.ask("kv get app/v --revision")
    wait_for(lambda: first.ask("kv get .holdfast/services/app/good")["RejectedId"] == f"{revision}-1", 10, "the cluster to know")
    expect("hunter2" not in first.run("kv list .holdfast/").stdout, "a sealed file was stored in plain text")
    late.define("app", **app)
    first.wait_listed(3)
    site.check_whole()
    first.power_off()
    successor = site.holder(other_than=first)
    for server in (successor, late if successor is second else second):
        if server is not successor:
            transfer(successor, server.name)
        wait_running(server, "app", "good")
        expect((server.system / "var/lib/holdfast-run/app/config/key").read_text() == "hunter2", "the sealed file of the fallback")
    expect(all(set(starts(one)) == {"typo2", "good"} for one in (second, late)), [starts(second), starts(late)])
    expect(role_moves(site) == 0, "a health rule moved the role")


@pytest.mark.apart
def test_order(site):
    """`app` comes after `db`. `eager` does not, and exits until `db` is ready. The test decides when that is."""
    events = site.folder / "events"
    first, second, _ = site.servers
    expect_exit(first.push("eager/", {"v": "old"}, ""), 0)  # a service without a configuration would move the role
    for server in site.servers:
        ready = server.system / "ready"
        server.define("db", where="active", ttl="20s", start_timeout="1h", stop_timeout="1m", check=["/usr/bin/test", "-e", ready],
                      run=["/bin/sh", "-c", f"trap 'echo db-{server.k}-stops >>{events}; exit' TERM; sleep 1000 & wait"])
        status = server.system / "run/holdfast-run/app/status.json"  # a stopping `db` does not wait for an `app` that is "waiting"
        server.define("app", where="active", ttl="20s", after=["db"], stop_timeout="1m",
                      run=["/bin/sh", "-c", f"trap 'sleep 1.5; echo app-{server.k}-stopped >>{events}; exit' TERM; "
                                            f"grep -Eq 'State.:.(starting|running)' {status} || echo unannounced >>{events}; "
                                            f"echo app-{server.k}-starts >>{events}; sleep 1000 & wait"])
        server.define("eager", where="active", ttl="20s", start_timeout="1h", config="eager/", user="nobody",
                      run=["/bin/sh", "-c", f"test -e {ready} || exit 1; {APP}"])
    (first.system / "ready").touch()
    first.wait_listed(9)
    wait_running(first, "eager", "old")
    expect_exit(first.push("eager/", {"v": "new"}), 0)
    wait_for(lambda: "app-1-starts" in lines_of(events), 10, "the first start")
    expect(lines_of(events) == ["app-1-starts"], lines_of(events))
    transfer(first, second.name)
    wait_for(lambda: second.service("eager")["Restarts"] >= 5, 20, "five exits")
    second.wait_service("app", State="waiting", Error="waiting for the service db")
    second.wait_service("db", State="starting")
    (second.system / "ready").touch()
    wait_running(second, "eager", "new")
    wait_for(lambda: "app-2-starts" in lines_of(events), 10, "the application on the successor")
    expect(role_moves(site) == 0 and starts(second, "eager") == ["new"], starts(second, "eager"))
    for name in ("db", "app"):  # as at a shutdown
        second.runners[name].process.terminate()
    wait_for(lambda: "db-2-stops" in lines_of(events), 20, "both to stop")
    expect(lines_of(events)[:6] == ["app-1-starts", "app-1-stopped", "db-1-stops", "app-2-starts", "app-2-stopped", "db-2-stops"],
           lines_of(events))


@pytest.mark.apart
def test_lacking_member(site):
    first, lacking, third = site.servers
    for server in (first, third):
        server.define("app", where="active", ttl="10s", run=["/bin/sleep", "1000"])
    first.ask(f"ha priority {lacking.name} 200")
    first.wait_listed(2)
    site.check_whole()
    transfer(first)
    expect(site.holder(other_than=first) is third, "the switchover chose the member without the service")
    transfer(third, lacking.name)
    wait_for(lambda: site.rig.holders() == [lacking.k], 20, "the earlier leases to end")
    for server in (first, lacking):
        wait_for(lambda s=server: (done := s.run("status")).returncode != 0 and "service-nowhere" in done.stdout, 20, "the finding",
                 step=0.3)
    findings = json.loads(first.run("ha doctor").stdout)["Findings"]
    expect(any(one["Rule"] == "service-nowhere" and "app" in json.dumps(one) for one in findings), findings)
    transfer(lacking)
    holder = site.holder(other_than=lacking)
    holder.wait_service("app", State="running")
    site.check_whole()
    holder.power_off()
    (third if holder is first else first).wait_service("app", State="running")


@pytest.mark.parametrize("site", [["10.77.0.11", "10.77.0.12"]], ids=["pair"], indirect=True)
def test_in_a_pair(site):
    active, standby = site.servers
    for server in site.servers:
        server.define("app", where="all", config="app/", user="nobody", run=["/bin/sh", "-c", APP])
        server.define("db", where="active", ttl="30s", stop_timeout="1m",
                      run=["/bin/sh", "-c", "trap 'sleep 2; echo saved >>starts; exit' TERM; echo started >>starts; sleep 1000 & wait"])
    active.wait_listed(4)
    expect_exit(active.push("app/", {"v": "good"}), 0)
    expect(starts(standby) == ["good"], "--wait did not wait for the standby")
    expect_exit(active.push("app/", {"v": "typo"}), 1, "rolled back")
    for server in site.servers:
        wait_running(server, "app", "good")
        wait_for(lambda s=server: "app: running on server-1, server-2" in s.run("status").stdout, 20, "both in status", step=0.3)
    expect(standby.ask("lock -n free -- echo ran") == "ran", "a lock on the standby's host")
    standby.runners["app"].terminate()
    shutil.rmtree(standby.system / "var/lib/holdfast-run/app")
    (standby.system / "run/holdfast-run/app/work/starts").unlink()
    standby.start_runner("app")
    wait_running(standby, "app", "good")
    active.wait_service("db", State="running")
    standby.ask("system active --force")
    wait_for(lambda: starts(standby, "db") == ["started"], 20, "the service on the promoted node")
    expect(starts(active, "db") == ["started", "saved"], starts(active, "db"))
    active.define("dhcp", where="active", dnsmasq={})
    standby.ask("subnets create -", '{"Name": "lan", "Subnet": "10.77.0.0/24", "Strategy": "MAC", "OnlyReservations": true}')
    wait_for(lambda: active.service("dhcp").get("ConfigRevision"), 20, "the new standby to render the subnets")
    for command in ("status", "ha doctor"):
        wait_for(lambda c=command: (done := standby.run(c)).returncode != 0 and "service-nowhere" in done.stdout, 20, command, step=0.3)


@pytest.mark.parametrize("site", [["127.0.0.1"] * 2], ids=["pair"], indirect=True)
def test_pair_on_loopback(site):
    """The package's RS_STATIC_IP was left unchanged."""
    active, _ = site.servers
    for command in ("status", "ha doctor"):
        wait_for(lambda c=command: "same API URL" in active.run(c).stdout, 30, command, step=0.3)
    active.define("app", where="all", config="app/", user="nobody", run=["/bin/sh", "-c", APP])
    expect_exit(active.push("app/", {"v": "good"}, "--wait --timeout 1s"), 1, "another node responds")
