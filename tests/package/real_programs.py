"""PostgreSQL, an application that needs it, and HAProxy on systemd hosts. test_services.py runs this."""
from cluster_tools import expect
from harness import wait_for
from service_site import EXAMPLES, expect_exit, fetch

# It keeps a session open, as a connection pool does, and takes longer to stop than systemd's default allows.
APPLICATION = """#!/bin/sh
. "$1/settings" || exit 1
psql -c 'create table if not exists starts (version text)' -c "insert into starts values ('$VERSION')" || exit 1
trap 'trap "" TERM; sleep $(cat /srv/app/stop-time); psql -c "insert into starts values (\\$\\$stopped\\$\\$)"; exit' TERM
psql -Atc 'select version from starts order by ctid desc limit 1' >/srv/app/index.html
sleep infinity | psql &
busybox httpd -f -p 127.0.0.1:8091 -h /srv/app &
wait
"""
SERVICE = """where: active
after: [db]
run: [/usr/local/bin/app, "{config}"]
check: http://127.0.0.1:8091/
config: app/
user: postgres
environment: {PGDATABASE: postgres}
writable_paths: [/srv/app]
stop_timeout: 5m
"""


def journal(server, name):
    return server.host.run(f"journalctl -u holdfast-run@{name} -o cat")


def database_and_application(site):
    first = site.servers[0]

    def serves(version):
        wait_for(lambda: fetch(f"http://{site.rig.vip}/") == f"{version}\n", 60, f"the application's version {version}", step=0.3)

    def moves(server):
        return server.log().count("event=active_changed")
    expect_exit(first.push("lb/", {"haproxy.cfg": (EXAMPLES / "lb/haproxy.cfg").read_text()}, ""), 0)
    expect_exit(first.push("app/", {"settings": "VERSION=old"}, ""), 0)
    for server in site.servers:
        server.host.run("apt-get -y -q --no-install-recommends install busybox")
        server.enable_example("lb")
        server.enable_example("db")
        server.host.write("/usr/local/bin/app", APPLICATION)
        server.host.write("/etc/holdfast/services/app.yaml", SERVICE)
        server.host.run("chmod 755 /usr/local/bin/app; install -d -o postgres /srv/app; echo 0 >/srv/app/stop-time")
        server.ask("services enable app")
    serves("old")
    site.check_whole()
    first, second, third = sorted(site.servers, key=lambda one: one is not site.holder())
    before = moves(third)
    expect_exit(first.push("app/", {"settings": "VERSION=good"}), 0)

    first.host.run("echo 3 >/srv/app/stop-time")
    first.ask(f"ha transfer {second.name}")
    second.wait_service("app", State="running")
    serves("good")
    for typo in ("VERSION='", "exit 1"):
        expect_exit(second.push("app/", {"settings": typo}), 1, "rolled back")
        second.wait_service("app", State="running")
    serves("good")
    expect(moves(third) == before + 1, "the role did not move exactly once for the switchover")

    third.ask(f"ha priority {first.name} 200")
    site.check_whole()
    second.power_off()
    first.wait_service("app", State="running")
    serves("good")
    expect(moves(third) == before + 2, "the role did not move exactly once for the power loss")
    rows = first.host.run("runuser -u postgres -- psql -Atc 'select * from starts order by ctid'").split()
    expect(rows[-5:] == ["old", "stopped", "good", "stopped", "good"], f"the application lost its database before it stopped: {rows}")
    expect("was shut down at" in journal(first, "db") and "recovery" not in journal(first, "db"), journal(first, "db"))

    first.host.run("echo 95 >/srv/app/stop-time; systemctl stop --no-block holdfast-run@db holdfast-run@app")
    wait_for(lambda: first.service("db")["State"] == "stopped", 200, "the slow stop", step=1)
    expect("shut down\n" in first.host.run("/usr/lib/postgresql/15/bin/pg_controldata /var/lib/postgresql/15/main | grep state") and
           journal(first, "app").count("INSERT 0 1") == len(rows) + 1, journal(first, "app"))
