"""The agent runs tasks as Digital Rebar documents it, and never repeats one by itself."""
import os
import pathlib
import re
import shlex
import signal
import subprocess
import time

import pytest

from agent_tools import AgentSite, output_in
from cluster_tools import expect, url_of
from harness import wait_for
from input_tools import RAW, contains, equal, status_of, write_file
from timing import DEADLINE

BLOCKS = 'echo run >>~/runs; echo $$ >~/pid; printf "half a line"; until [ -e ~/go ]; do sleep 0.1; done'


def is_alive(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().split()[2] != "Z"
    except OSError:
        return False


@pytest.fixture(scope="module")
def site(module_place, holdfast):
    return AgentSite(module_place, holdfast)


def test_environment_and_files(site):
    task = site.make("tasks", Templates=[
        {"Name": "file", "Path": "sub/dir/file", "Contents": "for {{.Machine.Name}}"},
        {"Name": "a/b", "Contents": '#!/bin/bash\n. ./helper\ncat sub/dir/file; echo " on $OS_FAMILY"; pwd; env; stat -c %a .'},
        {"Name": "other", "Contents": "BEGIN { print 6 * 7 }", "Meta": {"Interpreter": "cat"}}])
    for program in ([site.program], [site.cli.binary, "agent"]):
        host = site.host(Tasks=[task])
        host.work(program=program)
        log = host.log().decode()
        variables = dict(re.findall(r"^(\w+)=(.*)", log, re.M))
        equal([variables[name] for name in host.variables if name.startswith("RS_")],
              [url_of(site.node), str(site.ca), host.uuid, host.variables["RS_TOKEN"]])
        contains(log, f"for {host.name} on debian\n{variables['RS_TASK_DIR']}\n")
        contains(log, "\n700\n")
        contains(log, "print 6 * 7")
        equal(os.listdir(variables["RS_RUNNER_DIR"]), [])
        equal((host.states(), host.show("WorkflowComplete")), (["finished"], True))
        expect(host.variables["RS_TOKEN"] not in host.agent.log_text(), "the token is in the agent's output")


def test_exit_codes(site):
    sane = {0: "finished complete", 16: "finished stop", 32: "finished poweroff", 64: "finished reboot", 128: "incomplete complete",
            144: "incomplete stop", 160: "incomplete poweroff", 192: "incomplete reboot", 1: "failed failed", 96: "failed failed",
            255: "failed failed"}
    original = {0: "finished complete", 1: "finished reboot", 2: "incomplete complete", 3: "incomplete reboot", 64: "failed failed"}
    cases = [(f"exit {code}", "", result) for code, result in sane.items()]
    cases += [(f"exit {code}", "original-exit-codes", result) for code, result in original.items()]
    cases += [(". ./helper; exit_reboot", "original-exit-codes", "finished reboot"), ("kill -9 $$", "", "failed failed")]
    for script, flags, result in cases:
        host = site.host(Tasks=[site.task("#!/bin/bash\n" + script, Meta={"feature-flags": flags})])
        host.work(status=int("failed" in result))
        equal((script, f"{host.job()['State']} {host.job()['ExitState']}"), (script, result))
        equal(host.text("commands").split(), re.findall("reboot|poweroff", result))
        equal(host.show("Runnable"), script == "exit 0")


def test_wait_reports_a_failed_job(site):
    host = site.host(Tasks=[site.task("#!/bin/sh\nexit 1")])
    host.work(status=1)
    wait = ("machines", "wait", host.uuid, "WorkflowComplete", "true")
    code, out, said = site.cli.run(site.node, *wait, "2")
    equal((code, out, said.count("has failed")), (0, "timeout\n", 1))
    code, out, said = site.cli.run(site.node, *wait, "1h", "--stop-on-failure")
    equal((code, out), (1, ""))
    contains(site.cli.run(site.node, *said.split("See why: holdfast ")[1].split())[1], "Log for Job")
    site.node.client().call("PATCH", f"machines/{host.uuid}", [{"op": "replace", "path": "/Runnable", "value": True}])
    equal(site.cli.run(site.node, *wait, "1", "--stop-on-failure"), (0, "timeout\n", ""))


def test_early_end_of_a_task(site):
    for code, state in ((128, "finished"), (64, "incomplete"), (1, "failed")):
        scripts = [{"Name": "first", "Contents": f"#!/bin/sh\nexit {code}"}, {"Name": "second", "Contents": "#!/bin/sh\necho x >~/second"}]
        host = site.host(Tasks=[site.make("tasks", Templates=scripts)])
        host.work(status=int(code == 1))
        equal((host.states(), host.text("second")), ([state], ""))


def test_task_continues_after_its_reboot(site):
    host = site.host("[ -e ~/once ] || { touch ~/once; exit 192; }", "echo second >~/second")
    host.work()
    host.work()  # it has died before the reboot
    equal((host.text("commands").split(), host.states()), (["reboot", "reboot"], ["incomplete"]))
    host.boot()
    host.work()
    equal((host.states(), host.text("second")), (["finished", "finished"], "second\n"))


def test_tasks_that_cannot_run(site):
    for script, text in (("echo no first line", "must begin with #!"), ('#!/bin/sh\n{{.Param "absent"}}', "absent")):
        host = site.host(Tasks=[site.task(script)])
        host.work(status=1)
        contains(host.log().decode(), text)
    host = site.host(Tasks=[site.make("tasks", Templates=[{"Name": "file", "Path": "/proc/version/file", "Contents": "x"}])])
    host.work(status=1)
    contains(host.log().decode(), "/proc/version")


def test_output_is_exact(site):
    host = site.host("exec > >(sleep 0.3; cat) 2>&1; printf 'a\\0\\377\\n'; head -c 3000000 /dev/zero; echo end >&2")
    host.work()
    equal(output_in(host.log()), b"a\0\377\n" + bytes(3_000_000) + b"end\n")
    host = site.host("sleep 600 & echo $! >~/pid")
    host.work()
    expect(is_alive(int(host.text("pid"))), "the daemon that the task started was killed")
    os.kill(int(host.text("pid")), signal.SIGKILL)


def test_output_is_bounded_without_a_cluster(site):
    host = site.host("until [ -e ~/go ]; do sleep 0.1; done; for n in $(seq 200); do printf '%065535d\\n' $n; echo $n >~/count; done")
    host.start()
    host.wait_job("running")
    wait_for(lambda: b"Running" in host.log(), DEADLINE, "the script to start")
    site.node.kill()
    write_file(host.folder / "go", "")
    host.says("trying again")
    wait_for(lambda: int(host.text("count") or 0) >= 15, DEADLINE, "a megabyte of output without the cluster")
    time.sleep(1)  # enough for all 200 if nothing held them back
    expect(int(host.text("count")) <= 32, f"the agent holds {host.text('count')} lines of 64 KiB")
    site.node.start()
    site.api.close()
    host.wait_complete()
    equal(output_in(host.log()), b"".join(b"%065535d\n" % (n + 1) for n in range(200)))


def test_equal_appends_with_keys_are_all_stored(site):
    host = site.host("true")
    job = site.call("POST", "jobs", {"Machine": host.uuid})["Uuid"]
    for key in ("first", "second", "second"):
        site.call("PUT", f"jobs/{job}/log", b"same\n", {**RAW, "Idempotency-Key": key + job})
        site.node.kill()  # the same bytes through another life of the API look like a retry
        site.node.start()
        site.api.close()
    equal(host.log().count(b"same"), 2)


def test_interrupted_task_is_reported(site):
    for number in (signal.SIGKILL, signal.SIGTERM):
        host = site.host("sleep 600 & echo $! >~/child; " + BLOCKS).start()
        wait_for(lambda h=host: h.text("pid") and b"half a line" in h.log(), DEADLINE, "the task's output")
        host.agent.process.send_signal(number)
        host.exits(0 if number == signal.SIGTERM else -number)
        wait_for(lambda h=host: not is_alive(int(h.text("pid"))), DEADLINE, "the script to end with its agent")
        equal(host.states(), ["failed" if number == signal.SIGTERM else "running"])
        write_file(host.folder / "state/runner/kept", "")
        for _ in ("restart", "reboot"):
            host.work(status=1)
            host.boot()
        equal(os.listdir(host.folder / "state/runner"), ["kept"])
        wait_for(lambda h=host: not is_alive(int(h.text("child"))), DEADLINE, "the script's child to be killed")
        equal((host.states(), host.text("runs")), (["failed"], "run\n"))
        remedy = re.search(r"half a line\nThe agent or its machine stopped .* run: holdfast (.*) '(.*)'\n$", host.log().decode())
        site.run(*remedy[1].split(), remedy[2])
        write_file(host.folder / "go", "")
        host.work()
        equal(host.states(), ["failed", "finished"])
        os.kill(int(host.text("child")), signal.SIGKILL)


def test_job_that_was_never_claimed_runs_with_its_token(site):
    script = '#!/bin/sh\ncurl -sf --cacert "$RS_CA" -H "Authorization: Bearer $RS_TOKEN" "$RS_ENDPOINT/api/v3/users"'
    host = site.host(Tasks=[site.task(script, "users list *")])
    site.with_token(host.variables["RS_TOKEN"]).call("POST", "jobs", {"Machine": host.uuid})
    host.work()
    equal(host.states(), ["finished"])
    contains(host.log().decode(), "rocketskates")


def test_two_agents_run_a_task_once(site):
    host = site.host(BLOCKS).start()
    host.wait_job("running")
    first = host.agent
    host.start().exits(1, "another agent is using")
    write_file(host.folder / "go", "")
    host.wait_complete()
    equal((host.states(), first.process.poll()), (["finished"], None))


def test_pause_outlasts_a_restart(site):
    host = site.host().start()
    host.says("running the jobs")
    host.change(Tasks=[site.task("#!/bin/sh\ntrue")])
    host.wait_complete()
    host.agent.kill()
    host.change(Runnable=False, CurrentTask=-1)
    host.work()
    equal(host.states(), ["finished"])


def test_old_system_runs_no_task_of_the_new_one(site):
    installer = site.bootenv(name="erase-install")
    workflow = site.workflow((installer, site.task("#!/bin/sh\necho erased >>~/runs")), ("local", site.task("#!/bin/sh\necho up >>~/runs")))
    host = site.host().start("--bootenv", "local")
    host.says("running the jobs")
    host.change(Workflow=workflow)
    host.exits(0, "running reboot")
    host.boot()  # the firmware has booted the disk again
    host.change(Runnable=True)
    host.start("--bootenv", "local").says("Make it boot from the network")
    equal((host.text("commands"), host.states()), ("reboot\n", []))
    site.run("machines", "reinstall", host.name, "--yes")
    host.exits(0, "running reboot")
    host.boot()
    host.start("--bootenv", installer, "--rewind").exits(0)
    equal((host.text("runs"), host.show("BootEnv"), host.text("commands")), ("erased\n", "local", "reboot\nreboot\n"))
    host.boot()
    host.work("--bootenv", "local")
    equal(host.text("runs"), "erased\nup\n")


def test_end_of_an_installer(site):
    installer, task = site.bootenv(name="short-install"), site.task("#!/bin/sh\ntrue")
    host = site.host(bootenv=installer, Tasks=[task])
    host.start().exits(0)
    equal((host.states(), host.show("BootEnv")), (["finished"], "local"))
    host = site.host(Workflow=site.workflow((installer, task))).start()
    host.wait_complete()
    host.change(Workflow=site.workflow(("", task)))  # an agent that had exited would have left the machine in a reboot loop
    wait_for(lambda: host.states() == ["finished", "finished"], DEADLINE, "the second workflow")


def test_context(site):
    context = site.make("contexts")
    host = site.host(Tasks=[f"context:{context}", site.task("#!/bin/sh\nexit 64")])
    host.start()
    wait_for(lambda: host.show("Context") == context, DEADLINE, "the context to change")
    host.agent.kill()
    equal(host.states(), [])
    host.start("--context", context).exits(0)
    equal((host.states(), host.text("commands")), (["finished"], ""))


def certificate(folder, *names):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=other",
                    "-addext", "subjectAltName=" + ",".join(names), "-keyout", folder / "key", "-out", folder / "crt"],
                   check=True, capture_output=True)
    return folder / "crt", folder / "key"


def test_certificate_is_verified(site):
    host = site.host("true")
    other, _ = certificate(host.folder, "IP:127.0.0.1")
    host.start(RS_CA=None).exits(1, "certs export")
    host.start(RS_CA=other).exits(1, "is not verified", "nothing was sent")
    host.start(RS_CA=host.folder / "key").exits(1, "no PEM certificate")
    host.start("--insecure", program=[site.cli.binary, "agent"]).exits(1, "always verifies")
    host.start("--fingerprint", "ab" * 32, program=[site.cli.binary, "agent"]).exits(1, "only against a CA")
    host.start(RS_TOKEN="wrong").exits(1, "machines token")
    host.start(RS_UUID=host.name).exits(1, "UUID")
    host.start(RS_ENDPOINT=site.url).exits(1, "https://")
    equal(host.states(), [])


def test_token_and_ca_files(site):
    host = site.host()
    token = host.variables.pop("RS_TOKEN")
    ca = write_file(host.folder / "ca", "\ufeff" + site.ca.read_text().replace("\n", "\r\n"))
    for text in (token, f"\ufeff {token}\r\n", site.run("machines", "token", host.name)):
        host.work("--token-file", write_file(host.folder / "token", text), RS_CA=ca)
    host.start("--token-file", host.folder / "absent").exits(1, "absent is missing")
    for text in (token.encode("utf-16"), f"{token}\nHost: other"):
        expect(token not in host.start("--token-file", write_file(host.folder / "token", text)).exits(1, "on one line"), "it is printed")


def test_other_ca_must_name_the_server(site):
    alone = AgentSite(site.place, site.cli.binary, "own-certificate")
    host = alone.host("true")
    for name, status in (("DNS:elsewhere.test", 1), ("IP:127.0.0.1", 0)):
        crt, key = certificate(host.folder, name)
        alone.run("system", "certs", "set", crt, key)
        contains(host.work(RS_CA=crt, status=status), "does not name" if status else "finished")


def test_install_and_token_renewal(site):
    host = site.host("true")
    root = host.folder / "root"
    root.mkdir()
    host.start("install", "--root", root, program=[site.cli.binary, "agent"]).exits(1, "holdfast-agent from the boot port")
    for words in (("install", "--root", root), ()):
        host.start(*words, "--bootenv", "locl").exits(1, "locl does not exist")
    for option in ("--rewind", "--oneshot"):
        host.start("install", "--root", root, option).exits(1, "not to its unit")
    equal(os.listdir(root), [])
    for _ in range(2):
        host.start("install", "--root", root).exits(0, "next boot")
    unit = (root / "etc/systemd/system/holdfast-agent.service").read_text()
    link = root / "etc/systemd/system/multi-user.target.wants/holdfast-agent.service"
    equal(os.readlink(link), "/etc/systemd/system/holdfast-agent.service")
    state = f" --state-dir {host.folder}/state"
    contains(unit, state)
    token = root / "etc/holdfast-agent/token"
    equal(token.stat().st_mode & 0o777, 0o600)
    settings = dict(re.findall(r'(\w+)="(.*)"', (root / "etc/holdfast-agent/settings").read_text().replace('"/etc', f'"{root}/etc')))
    command = [f"{root}{word}" if word[0] == "/" else word for word in re.search("ExecStart=(.*)", unit.replace(state, ""))[1].split()]
    first = host.variables["RS_TOKEN"]
    token.write_text(first)  # tokens with equal lifetimes are equal within a second
    host.variables = {"PATH": host.variables["PATH"], **settings}
    host.work(program=command)
    equal((host.states(), host.text("commands")), (["finished"], ""))
    expect(token.read_text() != first, "the token was not renewed")
    host.work(program=command)
    host.start("revoke", program=command).exits(0)
    for ended in (first, token.read_text()):
        equal(status_of(site.with_token(ended.strip()), "GET", host.path), 403)
    restored = site.host(bootenv=site.bootenv(name="restored-install"))
    remedy = re.search("run: holdfast (.*--force)", restored.start("install", "--root", root).exits(1, "would reboot"))
    site.run(*shlex.split(remedy[1]))
    restored.start("install", "--root", root).exits(0)


def test_boot_port_serves_a_static_file(site):
    expect(b"INTERP" not in subprocess.run(["readelf", "-l", site.program], capture_output=True, check=True).stdout, "it needs a loader")
    site.machine(site.bootenv({"{{.Machine.Name}}": "a machine's own text"}), Name="holdfast-agent")
    status, headers, body = site.request("holdfast-agent", "HEAD")
    equal((status, int(headers["content-length"]), body), (200, site.program.stat().st_size, b""))
    expect(site.fetch("holdfast-agent") == site.program.read_bytes(), "a machine has replaced the agent")
