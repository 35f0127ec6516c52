"""Every command prints JSON with -F json. Summaries and the log show names.

The commands are taken from the completion script, so a new one fails here until a line below runs it.
"""
import json
import re
import shlex
import subprocess

from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect, own_id, url_of, wait_member
from harness import PASSWORD, USER, wait_for
from timing import DEADLINE

UUID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
# `machines` stands for the verbs that all kinds share. A leading ! marks a command that this cluster must refuse.
OBJECTS = """
    profiles create base; tasks create greet; workflows create '{"Name": "empty", "Stages": ["none"]}'; templates upload note as note
    machines create web1; machines list; machines count; machines indexes; machines show web1; machines exists web1; machines etag web1
    machines update web1 'Description: d'; profiles patch 'Name: base' 'Description: d'; machines wait web1 Name web1
    machines meta add web1 key a to b; machines meta set web1 key a to c; machines meta get web1 a; machines meta web1
    machines meta remove web1 key a; machines actions web1; !machines action web1 boot; !machines runaction web1 boot
    params create '{"Name": "pin", "Secure": true}'; machines set web1 param pin to x; machines add web1 param aa to b
    machines get web1 param aa; machines params web1; machines remove web1 param aa; machines addprofile web1 base
    machines removeprofile web1 base; machines bootenv web1 local; machines stage web1 none; machines addtask web1 greet
    machines token web1; machines grants web1; machines approve web1; machines render web1 template note
    machines create web2; machines removetask web2 greet; machines workflow web2 empty; machines destroy web2
    machines update web1 'Runnable: true'; jobs create 'Machine: web1'; jobs purge
    !machines reinstall web1 --yes; !agent install; !agent register 52:54:00:00:00:01; !agent revoke
    !machines cancel-install web1; machines forget-hardware web1; !agent use-order /dev/absent; agent disks
    users create bob; users password bob long-enough; users passwordhash word; users token bob"""
DATA = """
    contents bundlize machine.json Name=m machines:web1; contents bundlize pack.json Name=pack templates:note --delete
    contents create pack.json; contents update pack.json; contents upload pack.json; contents list; contents show pack; contents exists pack
    contents destroy pack; contents convert pack.json; contents unbundle pack.json --dst tree; contents bundle again.json --src tree
    contents document pack.json; files upload note; files list; files download note to copy; files exists note; files status
    files wait --all; files verify; files adopt note; system signurl files/note; files destroy note
    !plugin_providers download absent; !plugin_providers upload absent
    kv put a text; kv get a; kv list; kv export; kv import keys.json; kv push tree app/; !kv txn '[]'; kv delete a
    etcd status; !etcd import; services; services list; services check idle.yaml; !services enable absent; !run absent; lock l -- echo 1
    !services disable no/name; apply site.yaml; help; version; backup jobs; !backup forget absent; system certs ca
    events post '{"Type": "drill", "Action": "begin", "Key": "k"}'; logs get; objects list; prefs list; prefs set debugDhcp warn
    backup key recovery.key; backup run backup --once; backup verify backup; backup list backup
    backup jobs; backup forget timer
    restore backup --base-root restored --recovery-key recovery.key; wal check restored/wal; backup archive backup
    completion bash; completion zsh; completion fish"""
CLUSTER = """
    info get; info check; info status; system standby; system actions; !system action x; !system runaction x; !system upgrade absent
    system upgrade start; system upgrade status; system certs get; system certs export; system certs names; !system certs set note note
    ha id; ha leader; ha active; ha peers; ha state; ha dump; ha failOverSafe; ha join-token; ha priority; ha failback; !ha renumber x
    ha introduction introduction.json; ha doctor; ha diverged --base-root restored; ha roots; ha rotate; ha upgrade; ha verify
    ha ready; ha ok-to-stop --wait 60s; ha ok-to-destroy server-3 --wait 60s
    ha drain server-3 --for 0; !ha address x; !ha restart absent; !ha remove absent; !ha dissolve; !ha repair-state --base-root absent
    vip status; actors; actors suspend vip; actors resume vip; !actors kill absent; !actors stall absent; !actors revive absent
    actors inspect api; actors why; !actors trace absent
    trace probe; trace slow; doctor; support bundle.tgz"""


class Shell:
    def __init__(self, place, binary, node):
        self.binary, self.folder, self.ran = binary, place.path, []
        self.variables = Cli(binary, place.path / "home").variables(node)

    def run(self, line, codes=(0,), typed="", **variables):
        done = subprocess.run([self.binary, *shlex.split(line)], env=self.variables | variables, cwd=self.folder, input=typed,
                              text=True, capture_output=True, timeout=DEADLINE)
        expect(done.returncode in codes, f"{line}: {done.returncode}: {done.stdout[-500:]}{done.stderr}")
        return done

    def json(self, line, lines=False, **options):
        self.ran.append(line)
        out = self.run("-F json " + line, **options).stdout
        try:
            return [json.loads(one) for one in out.splitlines()] if lines else json.loads(out)
        except ValueError:
            raise AssertionError(f"{line} printed no JSON: {out[:300]!r}") from None

    def script(self, text):
        for line in re.split(r"[;\n] +", text.strip()):
            if line.startswith("!"):
                expect(self.json(line[1:], lines=True, codes=(1,)) == [], f"{line} printed a result")
            else:
                self.json(line)

    def stream(self, line, form="json"):
        """The first output of a command that does not end."""
        self.ran.append(line)
        file = self.folder / "stream"
        with file.open("w") as out, subprocess.Popen([self.binary, "-F", form, *line.split()], env=self.variables, cwd=self.folder,
                                                     stdout=out) as process:
            try:
                wait_for(lambda: self.run("""-t info -Z mark events post '{"Type": "drill", "Action": "go", "Key": "k"}'""")
                         and file.read_text(), 20, f"output of {line}")
            finally:
                process.kill()
        return json.JSONDecoder().raw_decode(file.read_text())[0] if form == "json" else file.read_text()

    def shows(self, line, pattern):
        out = self.run(line + " -F summary").stdout
        expect(re.search(pattern, out, re.M), f"{line} does not match {pattern}:\n{out}")
        return out


def expect_all_commands(shell):
    paths = set(re.findall(r"^    'holdfast (.*)'\) ", shell.run("completion bash").stdout, re.M))
    kinds = {path.split()[0] for path in paths if path.endswith(" indexes")}

    def canonical(line):
        line = re.sub(r"^(files|isos) certs", "system certs", line).replace("system ha ", "ha ").replace("isos ", "files ")
        first, _, rest = line.partition(" ")
        return f"machines {rest} " if first in kinds and f"machines {rest.split()[0]}" in paths else line + " "

    ran = [canonical(line) for line in shell.ran]
    leaves = {canonical(path) for path in paths if not any(other.startswith(path + " ") for other in paths)}
    missing = sorted(leaf for leaf in leaves if not any(line.startswith(leaf) for line in ran))
    expect(len(leaves) > 100 and not missing, f"not run with -F json: {missing}")


def check_results(shell):
    job = shell.json("jobs list Machine=web1")[0]["Uuid"]
    expect(shell.json("jobs count 'Machine=Ne(web1)'") == 0, "a name inside a filter function")
    shell.script(f"jobs log {job} note; jobs actions {job}")
    expect(shell.json(f"jobs log {job}").endswith("hello\n"), "the job's log")
    shell.script(f"kv renew t --if-rev {shell.json('kv put t v --ttl 1m')['Revision']}; kv revoke t")
    status = shell.json("status", codes=(1,))
    expect((status["Status"], status["Active"], status["FaultTolerance"]) == ("needs-attention", "server-1", 1), status)
    expect([one["Responds"] and one["Node"]["Applied"] > 0 for one in status["Members"]] == [True] * 3, status)
    expect(any(one["Rule"] == "default-password" and one["What"] and one["Remedy"] for one in status["Findings"]), status)
    expect("3/3 up" in shell.run("status", codes=(1,), RS_FORMAT="json").stdout, "a variable changed the output of status")
    expect({step["Member"] for step in shell.json("trace probe")["Steps"]} >= {"server-1"}, "the steps of a trace")
    expect(shell.json("console", lines=True) and shell.json("journal", lines=True), "no lines")
    expect(shell.stream("actors trace api"), "the trace of an actor")
    for line, key in (("events watch", "Action"), ("logs watch", "Object"), ("kv watch", "Cursor"), ("backup run live", "Message")):
        expect(key in shell.stream(line), line)


def check_summaries(shell):
    for kind in re.findall(r"'holdfast (\w+) indexes'", shell.run("completion bash").stdout):
        shell.shows(f"{kind} list", r"\A(Name|Uuid|Id|ID|Addr)  ")
    shell.shows("jobs list", rf"^Uuid +Machine +Task +State.*\n{UUID} +web1 +greet +created")
    shell.shows("users list", r"^rocketskates +superuser")
    shell.shows("machines token web1", r"\Ahf1\.\S+\n\Z")
    shell.shows("ha peers", rf"^server-2 .* {UUID}$")
    expect(re.match(r"\S+  drill  go  k  ", shell.stream("events watch drill.*.*", "summary")), "an event as a row")
    for line in ("vip status", "ha active", "ha leader", "ha state", "ha dump", "ha verify", "ha roots", "ha priority", "files status",
                 "info get", "doctor", "ha upgrade --check", "ha drain server-1 --for 0"):
        expect(not re.search(UUID, shell.shows(line, "server-1")), f"{line} shows a UUID")
    error = shell.run("ha address x/y", codes=(1,)).stderr
    expect("the virtual IP 'x/y'" in error and not re.search("POST|VirtAddr|LoadBalanced", error), error)


def logs(node, pattern):
    wait_for(lambda: re.search(pattern, node.log_text()), 30, f"{pattern} in {node.log_path}")


def test_every_command(place, holdfast):
    cluster = Cluster(place, extra=STEADY)
    cluster.start()
    first, second, third = cluster.nodes
    shell = Shell(place, holdfast, first)
    cluster.found(first)
    shell.json(f"ha enroll {url_of(second)} {USER} {PASSWORD} ConsensusAddr {cluster.consensus_addr(second)}")
    shell.json(f"ha join {shell.json('ha join-token')} --address {cluster.consensus_addr(third)} -E {url_of(third)}")
    for node in cluster.nodes:
        wait_member(cluster, node)
    for name, text in (("note", "hello\n"), ("keys.json", "[]"), ("idle.yaml", "where: active\nrun: [/bin/sleep, '1']\n"),
                       ("site.yaml", "Kind: profiles\nName: applied\n")):
        (place.path / name).write_text(text)
    for text in (OBJECTS, DATA, CLUSTER, f"ha showHa {first.root}/ha-state.json; ha init --load-balancer 127.255.0.200"):
        shell.script(text)
    check_results(shell)
    check_summaries(shell)
    shell.script("system passive; system active; ha transfer server-3")
    shell.shows("ha transfer server-2", r"\Aserver-2\n\Z")
    shell.json("ha leave server-3")
    third.terminate()
    expect(shell.json(f"ha reset --base-root {third.root}", typed="y\n")["Ok"], "ha reset")

    second.kill()
    logs(first, rf"event=role .* leader={UUID} .* leader_name=server-2\n")
    logs(first, rf"event=peer_link_down peer={UUID} .* peer_name=server-2\n")
    logs(first, r"event=membership .* members_name=server-\d,server-\d,server-\d\n")
    logs(first, r"event=started .*version=\d+\.\d+")
    logs(first, r'level=warning event=finding_began rule=default-password .*severity=warning text="ANYONE.* advice="change')
    logs(first, r"level=error event=finding_began rule=no-quorum .*severity=error text=")
    status = shell.json("status", codes=(2,))
    expect("finding_began" not in json.dumps(status["Findings"]), f"logging a finding raised another: {status}")
    first.kill()
    expect(shell.json("status", codes=(2,))["Status"] == "not-writable", "status without a server")
    expect(shell.json(f"ha recover --base-root {first.root}", typed="testers\n")["Messages"][0].startswith("Done"), "ha recover")
    expect_all_commands(shell)


def test_names_in_a_pair(place, holdfast, pair):
    active, standby = pair
    shell = Shell(place, holdfast, active)
    name = shell.json("system standby")["Streams"][0]["Name"]
    logs(active, rf"event=standby_in_sync node={own_id(standby)} node_name={name}\n")
    expect(not re.search(UUID, shell.shows("system standby", name)), "the summary shows a UUID")


def test_root_is_not_logged_as_denied(place, holdfast):
    (place.path / "password").write_text("forgotten\n")
    node = place.node(extra=["--admin-password-file", str(place.path / "password")]).start()
    shell = Shell(place, holdfast, node)
    shell.run("profiles list", RS_BASE_ROOT=str(node.root))
    shell.run(f"users token {USER}", codes=(1,), RS_BASE_ROOT=str(node.root))
    expect("access_denied" not in node.log_text(), "root's command was logged")
    shell.run("profiles list -P wrong", codes=(1,), RS_BASE_ROOT=str(node.root))
    status = node.client().request("GET", "/api/v3/info", headers={"X-Holdfast-Owner-Digest": "0" * 64})[0]
    expect(status == 403 and node.log_text().count("access_denied") == 2, f"{status}: {node.log_tail()}")


def test_root_on_a_passive_member(place, holdfast):
    cluster = Cluster(place).form()
    active = cluster.active()
    passive = next(node for node in cluster.nodes if node is not active)
    active.client().call("PUT", f"users/{USER}/password", {"Password": "forgotten"})
    wait_for(lambda: passive.client().request("GET", "/api/v3/info")[0] == 403, 10, "the new password")
    before = [node.log_text().count("access_denied") for node in cluster.nodes]
    Shell(place, holdfast, passive).run("profiles list", RS_BASE_ROOT=str(passive.root))
    expect([node.log_text().count("access_denied") for node in cluster.nodes] == before, "root's command was logged")
