"""Configuration delivery, health and service files of `holdfast run`. Needs root."""
import json
import re

import pytest

from cluster_tools import expect
from harness import Client, wait_for
from service_site import expect_exit, service_site

pytestmark = pytest.mark.root

# Notes its files at each start and reload, and exits if one says so.
READER = 'load() { echo $(cat {config}/*) >>loads; ! grep -q crash {config}/* || exit 9; }; trap load HUP; load; ' \
         'while :; do sleep 100 & wait; done'


def rules(server):
    return {one["Rule"] for one in json.loads(server.run("ha doctor").stdout or "{}").get("Findings", [])}


@pytest.fixture
def site(request, stack, holdfastd, holdfast):
    return stack.enter_context(service_site(holdfastd, holdfast, count=getattr(request, "param", 3)))


@pytest.mark.parametrize("site", [1], ids=["one_member"], indirect=True)
def test_delivery(site):
    server = site.servers[0]
    loads = server.system / "run/holdfast-run/app/work/loads"

    def expect_loads(*wanted):
        def seen():  # a failed start is retried
            return re.sub(r"(crash\n)+", "crash\n", loads.read_text()).splitlines() if loads.exists() else []
        wait_for(lambda: len(seen()) >= len(wanted), 10, f"the loads {wanted}")
        expect(seen() == list(wanted), seen())
    server.define("app", where="all", config="app/", user="nobody", reload="SIGHUP", run=["/bin/sh", "-c", READER],
                  validate=["/bin/sh", "-c", "id -un; ! grep -h invalid {config}/*"])
    wait_for(lambda: "kv push" in server.run("services").stdout, 10, "a hint about the missing configuration")
    expect_exit(server.push("app/", {"a": "1", "b": "2", "c": "3"}), 0)
    expect_exit(server.push("app/", {"a": "4", "b": "5"}), 0)
    expect_exit(server.push("app/", {"a": "4", "b": "5"}), 0)
    expect_exit(server.push("app/", {"a": "6", "b": "invalid line"}), 1, "nobody", "invalid line", "server-1")
    wait_for(lambda: "service-config" in rules(server), 10, "the finding", step=0.3)
    done = server.push("app/", {"a": "invalid hunter2"}, "--wait --seal a")
    expect_exit(done, 1, "***")
    expect("hunter2" not in done.stderr + server.runners["app"].log_text(), "a sealed value was quoted")
    server.ask("kv delete app/a")
    wait_for(lambda: "no keys" in server.service("app")["ConfigError"], 10, "the empty set to be rejected")
    expect_loads("123", "45")
    expect_exit(server.push("app/", {"a": "crash"}), 1, "rolled back", "status 9")
    expect_loads("123", "45", "crash", "45")
    modes = {file.stat().st_mode & 0o777 for file in (server.system / "var/lib/holdfast-run/app").glob("config-*/*")}
    expect(modes == {0o400}, modes)
    server.refuses("run app", "another runner")
    expect(server.runners["app"].terminate() == 0 and not server.processes("sh", "sleep"), "the program outlived its runner")
    server.kill()
    server.start_runner("app")
    expect_loads("123", "45", "crash", "45", "45")


def test_rollback_after_takeover(site):
    for server in site.servers:
        server.define("app", where="active", ttl="1m", start_timeout="1s", config="app/", user="nobody", run=["/bin/sh", "-c", READER])
    server.wait_listed(3)
    for text in ("good", "other", "good"):
        expect_exit(server.push("app/", {"a": text}), 0)
    site.holder().wait_service("app", State="running")
    revision = json.loads(server.push("app/", {"a": "crash"}, "").stdout)["Revision"]
    wait_for(lambda: all(one.service("app")["CheckedRevision"] >= revision for one in site.servers), 10, "the delivery")
    first = site.holder()
    wait_for(lambda: first.run("ha transfer").returncode == 0, 20, "a switchover", step=0.5)
    successor = site.holder(other_than=first)
    loads = successor.system / "run/holdfast-run/app/work/loads"
    wait_for(lambda: loads.exists() and loads.read_text().endswith("crash\ngood\n"), 10, "the successor to roll back")
    wait_for(lambda: "rolled back" in successor.service("app")["ConfigError"], 10, "the report")


@pytest.mark.parametrize("site", [1], ids=["one_member"], indirect=True)
def test_local_files(site):
    server = site.servers[0]
    file = server.definitions / "app.yaml"
    server.ask("files upload /bin/true as program")
    uploaded = server.root / "tftpboot/files/program"
    wait_for(uploaded.exists, 10, "the uploaded file")
    for text, reason in ((f"run: [{uploaded}]", "API clients"), ("run: [/no/such]", "/no/such"), ("run: [/etc/passwd]", "not executable"),
                         ("run: [/bin/true]\nconfig: app/", "other than root"), ("run: [/bin/true]\nuser: no-such", "does not exist"),
                         ("run: [/bin/true", "line")):
        file.write_text(f"where: all\n{text}\n")
        for verb in ("services check", "run"):
            server.refuses(f"{verb} app", str(file), reason)
    wait_for(lambda: str(file) in server.run("services").stdout, 10, "the error to reach the cluster")
    file.chmod(0o666)
    server.refuses("run app", "chmod")
    server.refuses("run ../app", "invalid service name")
    file.unlink()
    server.define("app", where="active", ttl="1m", user="nobody", capabilities=["net_bind_service"],
                  run=["/bin/sh", "-c", "env; cat /proc/self/status; echo finished; exec sleep 1000"])
    wait_for(lambda: "finished" in server.runners["app"].log_text(), 10, "the program")
    seen = server.runners["app"].log_text()
    token = server.ask("kv get locks/app --revision")
    for line in (f"HOLDFAST_FENCE={token}", "CapEff:\t0000000000000400", "CapBnd:\t0000000000000400", "NoNewPrivs:\t1"):
        expect(line in seen.splitlines() and "RS_" not in seen, f"{line}: {seen}")


@pytest.mark.apart
def test_health(site):
    for server in site.servers:
        server.define("app", where="active", ttl="20s", start_timeout="1s", check=["/usr/bin/test", "!", "-e", server.system / "hangs"],
                      run=["/bin/sh", "-c", f"while [ ! -e {server.system}/exits ]; do sleep 0.2; done"])
    first = site.holder()
    first.wait_service("app", State="running")
    for view in ("status", "console --once"):
        wait_for(lambda v=view: f"app: running on {first.name}; waiting on " in first.run(v).stdout, 10, f"the service in {view}", step=0.3)
    first.runners["app"].terminate()
    second = site.holder(other_than=first)
    first.start_runner("app")
    for fault, reason in (("hangs", "check failed"), ("exits", "exited with status 0")):
        second.wait_service("app", State="running")
        (second.system / fault).touch()
        failed, second = second, site.holder(other_than=second)
        expect(reason in failed.service("app")["Error"], failed.service("app"))
    second.wait_service("app", State="running")
    wait_for(lambda: "service-fails" in rules(second), 10, "the finding", step=0.3)
    for server, metric in ((failed, "failing"), (second, "running")):
        client = Client(f"10.77.0.1{server.k}", 8092, authorization="Bearer " + second.state()["Token"])
        line = f'holdfast_service_{metric}{{service="app"}} 1'.encode()
        wait_for(lambda c=client, wanted=line: wanted in c.request("GET", "/metrics")[2], 10, line.decode())


@pytest.mark.heavy
def test_cluster_changes(site):
    for server in site.servers:
        server.define("app", where="active", ttl="20s", run=["/bin/sleep", "1000"])
    first = site.holder()
    first.wait_service("app", State="running")
    expect_exit(first.run("lock job --ttl 1m -- sh -c 'exit 5'"), 5)
    first.ask("ha rotate --now --tokens --yes")
    site.check_whole()
    first.ask("ha leave")
    second = site.holder(other_than=first)
    second.wait_service("app", State="running")
    first.reinstall()
    wait_for(lambda: "no longer in its cluster" in first.service("app")["Error"] or first.processes("sleep"), 20, "the runner to notice")
    expect(not first.processes("sleep"), "a wiped member runs a second copy")
    (first.system / "var/lib/holdfast-run/app/enrolled").unlink()
    first.wait_service("app", State="running")
    first.ask(f"ha join --yes {second.ask('ha join-token')}")
    first.wait_service("app", State="waiting", Failing=False)
    wait_for(lambda: second.run(f"ha transfer {first.name}").returncode == 0, 20, "a switchover", step=0.5)
    first.wait_service("app", State="running")
