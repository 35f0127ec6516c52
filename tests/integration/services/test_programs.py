"""What one service's program sees and gets: signals, environment, paths and reloads. Needs root."""
import json
import os
import shutil
import signal

import pytest

from cluster_tools import expect
from harness import wait_for
from service_site import expect_exit, send_signal, service_site

pytestmark = pytest.mark.root


def notes(server, name):
    file = server.system / f"run/holdfast-run/{name}/work/notes"
    return file.read_text().split() if file.exists() else []


def wait_notes(server, name, *wanted):
    wait_for(lambda: len(notes(server, name)) >= len(wanted), 20, f"{name} to note {wanted}")
    expect(notes(server, name) == list(wanted), notes(server, name))


def retire(server, name):
    expect(server.runners[name].terminate() == 0, server.runners[name].log_tail())
    (server.definitions / f"{name}.yaml").unlink()


@pytest.fixture(scope="module")
def site(module_stack, holdfastd, holdfast):
    return module_stack.enter_context(service_site(holdfastd, holdfast, count=1))


def test_stopping(site):
    server, = site.servers
    inner = 'trap "sleep 1; echo saved >>notes; exit" {}; echo up >>notes; while :; do sleep 0.1; done'
    server.define("wrapped", where="active", ttl="1m", stop_timeout="1h", run=["/bin/sh", "-c", f"sh -c '{inner.format('TERM')}'; true"])
    server.define("chosen", where="all", stop_signal="SIGINT", stop_timeout="1h",
                  run=["/bin/sh", "-c", "trap '' TERM; " + inner.format("INT")])
    server.define("deaf", where="all", stop_timeout="1s", run=["/bin/sh", "-c", "trap '' TERM; echo up >>notes; exec sleep 1000"])
    server.define("crashed", where="all", stop_timeout="1h",
                  run=["/bin/sh", "-c", f"[ ! -e notes ] || exec sleep 1000; sh -c '{inner.format('TERM')}' & "
                                        "until [ -e notes ]; do sleep 0.1; done"])
    for name in ("wrapped", "chosen", "deaf"):
        wait_notes(server, name, "up")
        retire(server, name)
        expect(notes(server, name) == (["up"] if name == "deaf" else ["up", "saved"]), f"{name}: {notes(server, name)}")
    expect("stop_timeout" in server.runners["deaf"].log_text(), "the kill was not reported")
    wait_notes(server, "crashed", "up", "saved")
    retire(server, "crashed")


def test_stop_order(site):
    """Each program finishes only if the right processes get the signal. `deaf` stands for a wrapper that passes nothing on."""
    server, = site.servers
    idle = "echo up >>notes; while :; do sleep 0.1; done"
    worker = "echo up >>notes; until [ -e draining ]; do sleep 0.1; done; sleep {}; echo saved >>notes"
    drains = "trap 'touch draining' TERM; ({}) & wait; wait"
    deaf = f"trap : TERM; (trap 'echo saved >>notes; exit' TERM; {idle}); true"
    cases = {
        "drains": (drains.format(worker.format(0)), {"stop_timeout": "1h"}),
        "drains-past-half": (drains.format(worker.format(8.1)), {"stop_timeout": "16s"}),
        "logs": (f"exec > >(cat >>notes); trap 'sleep 0.3; echo saved; exec >&-; wait $!; exit' TERM; {idle}", {"stop_timeout": "1h"}),
        "saves-in-a-child": (f"save() {{ (trap exit TERM; sleep 9; echo saved >>notes); exit; }}; trap save TERM; {idle}",
                             {"stop_timeout": "16s"}),
        "deaf-wrapper": (deaf, {"stop_timeout": "12s"}),
        "waits-for-a-child": ("trap 'sleep 4.1; echo saved >>notes' TERM; (echo up >>notes; exec sleep 1000); true",
                              {"stop_timeout": "16s"}),
        "waits-for-a-job": ("trap : TERM; (echo up >>notes; exec sleep 1000) & wait; wait; echo saved >>notes", {"stop_timeout": "16s"}),
        "mode-all": (deaf, {"stop_timeout": "1h", "stop_mode": "all"}),
        "named-signal": (deaf, {"stop_timeout": "1h", "stop_signal": "TERM"}),
        "mode-first": (drains.format("trap exit TERM; " + worker.format(9)),
                       {"stop_timeout": "16s", "stop_mode": "first", "stop_signal": "TERM"}),
    }
    for name, (script, fields) in cases.items():
        server.define(name, where="all", run=["/bin/bash", "-c", script], **fields)
    for name in cases:
        wait_notes(server, name, "up")
        server.runners[name].process.terminate()
    for name in cases:
        retire(server, name)
    found = {name: (notes(server, name), "set stop_mode" in server.runners[name].log_text()) for name in cases}
    expect(found == {name: (["up", "saved"], name.startswith(("deaf", "waits"))) for name in cases}, found)


def test_unstated_authority(site):
    server, = site.servers
    file = server.definitions / "dhcp.yaml"
    for fields in ("", "authoritative: false", "authoritative: true"):
        file.write_text(f"where: active\ndnsmasq: {{{fields}}}")
        done = server.run("services check dhcp")
        expect(done.returncode == 0 and ("not authoritative" in done.stderr) == (not fields), done)
    file.unlink()


def test_surroundings(site):
    """The runner sees `data` read-only, as under its unit."""
    server, = site.servers
    data = server.system / "data"
    for name in ("own", "other"):
        (data / name).mkdir(parents=True)
        shutil.chown(data / name, "nobody")
    read_only = ["unshare", "-m", "sh", "-c", f'mount --bind -o ro {data} {data} && exec "$@"', "sh"]
    script = f'touch {data}/own/file; touch {data}/other/file; echo $$ >pid; echo "$GREETING,$LANG,$DATA" $$ >>notes; exec sleep 1000'
    server.define("app", read_only, where="all", user="nobody", writable_paths=[data / "own"], run=["/bin/sh", "-c", script],
                  environment={"GREETING": "$HOME=010", "LANG": "C", "DATA": "{runtime}/x"},
                  check=["/bin/sh", "-c", "pgrep -x sleep && kill -0 $(cat pid) && ! pgrep -x holdfastd"])
    server.wait_service("app", State="running")
    expect(notes(server, "app")[0] == f"$HOME=010,C,{server.system}/run/holdfast-run/app/work/x", notes(server, "app"))
    expect([file.parent.name for file in data.glob("*/file")] == ["own"], "only the listed path must be writable")
    send_signal(server.processes("sleep"), signal.SIGKILL)
    wait_for(lambda: len(notes(server, "app")) == 4, 20, "the restart")
    expect(len({"2", *notes(server, "app")[1::2]}) == 3, f"the runs share a PID: {notes(server, 'app')}")
    retire(server, "app")


def test_links(site):
    server, = site.servers
    top = server.system / "opt"
    for name in ("bin", "deploy", "release", "sticky"):
        (top / name).mkdir(parents=True)
    (top / "sticky").chmod(0o1777)
    (top / "release/app").write_text("#!/bin/sh\necho up >>notes; exec sleep 1000\n")
    (top / "release/script").write_text(f"#! {top}/bin/app -x\n")
    for name in ("app", "script"):
        (top / "release" / name).chmod(0o755)
    (top / "bin/app").symlink_to("../deploy/current/app")
    (top / "bin/loop").symlink_to("loop")
    for name in ("deploy/current", "sticky/current"):
        (top / name).symlink_to("../release")
    os.lchown(top / "sticky/current", 65534, 65534)
    server.define("linked", where="all", run=[top / "bin/app"])
    wait_notes(server, "linked", "up")
    shutil.chown(top / "deploy", "nobody")
    send_signal(server.processes("sleep"), signal.SIGKILL)
    wait_for(lambda: f"chown root {top}/deploy" in server.service("linked")["Error"], 20, "the refusal at the next start")
    expect(notes(server, "linked") == ["up"], "it ran through a link that another user controls")
    retire(server, "linked")
    for path, reason in (("bin/app", "deploy`"), ("deploy/../release/app", "deploy`"), ("release/script", "interpreter"),
                         ("sticky/current/app", "chown -h"), ("bin/loop", "levels")):
        (server.definitions / "linked.yaml").write_text(f"{{where: all, run: [{top}/{path}]}}")
        server.refuses("services check linked", reason)
    (server.definitions / "linked.yaml").unlink()


def test_reloads(site):
    """Like HAProxy, the program keeps its old settings if a reload brings a typo, but cannot start with one."""
    server, = site.servers
    script = "load() { echo $1-$(cat {config}/v) >>notes; }; trap 'load reload' HUP; ! grep -q typo {config}/v || exit 1; load start; " \
             "while :; do sleep 1000 & wait $!; kill $! || exit 3; done"
    server.define("proxy", ["nohup"], where="all", config="proxy/", user="nobody", reload="HUP", start_timeout="1s",
                  run=["/bin/sh", "-c", script])
    wait_for(lambda: "kv push" in server.run("services").stdout, 10, "the daemon to see the service")
    for version in ("first", "second", "typo"):
        expect_exit(server.push("proxy/", {"v": version}), 0)
    wait_notes(server, "proxy", "start-first", "reload-second", "reload-typo")
    expect(server.runners["proxy"].terminate() == 0, "the runner's exit")
    server.start_runner("proxy")
    wait_notes(server, "proxy", "start-first", "reload-second", "reload-typo", "start-second")
    expect("rolled back" in server.service("proxy")["ConfigError"], server.service("proxy"))
    retire(server, "proxy")

    server.define("deaf-proxy", where="all", config="other/", user="nobody", reload="HUP",
                  run=["/bin/sh", "-c", "trap '' HUP; cat {config}/v >>notes; exec sleep 1000"])
    wait_for(lambda: "deaf-proxy" in (listed := server.run("services").stdout) and '"proxy"' not in listed, 10, "the change of services")
    for version in ("first\n", "second\n"):
        expect_exit(server.push("other/", {"v": version}), 0)
    wait_notes(server, "deaf-proxy", "first", "second")
    retire(server, "deaf-proxy")


def test_account_without_rights(site):
    """The account has what a runner of 0.3.0 needed."""
    server, = site.servers
    claim = {"Scope": "kv", "Action": "*", "Specific": "limited/*"}
    server.ask("roles create -", json.dumps({"Name": "runner", "Claims": [claim]}))
    server.ask("users create -", json.dumps({"Name": "runner", "Roles": ["runner"]}))
    server.ask("users password runner -", "only-for-this-test\n")
    server.define("limited", ["env", "RS_KEY=runner:only-for-this-test"], where="all", config="limited/", user="nobody",
                  run=["/bin/sleep", "1000"])
    wait_for(lambda: "kv push" in server.run("services").stdout, 10, "the daemon to see the service")
    expect_exit(server.push("limited/", {"v": "1"}), 0)
    wait_for(lambda: "service-storage" in server.run("ha doctor").stdout, 20, "the finding", step=0.3)
    expect_exit(server.push("limited/", {"v": "2"}), 0, "warning", "only this host keeps")
    retire(server, "limited")


def test_replaced_certificate(site):
    """The file is replaced, but the daemon has not been told to load it."""
    server, = site.servers
    server.net(f"openssl req -x509 -key {server.root}/server.key -subj /CN=replaced -out {server.root}/server.crt")
    server.define("late", where="active", ttl="1m", run=["/bin/sleep", "1000"])
    server.wait_service("late", State="running")
    retire(server, "late")
