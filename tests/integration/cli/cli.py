#!/usr/bin/env python3
"""The CLI against a real daemon, as an operator uses it: log-in and its cache, objects, params, jobs and their logs,
users, contents, events, formats, exit codes, the live tree, certificates. Nothing secret reaches the daemon's log.

    cli.py DAEMON CLI

Covers STA-13, TOK-06, TOK-08 and the parts of contract §9 that need a server.
"""
import base64
import hashlib
import json
import os
import pty
import select
import shutil
import subprocess
import sys
import termios

import _paths  # noqa: F401
from harness import Workplace, wait_for
from timing import DEADLINE
from cluster_tools import Cli

YEARS_3 = 3 * 365 * 86400
# A home in which the CLI remembers nothing. Root would create a folder that is merely missing, and later runs would find
# this run's certificate in it.
NO_HOME = os.devnull


class NodeCli(Cli):
    """Bound to one node; also checks what a command prints on standard error."""

    def __init__(self, program, node, home):
        super().__init__(program, home)
        self.program, self.env = program, self.variables(node)

    def run(self, *words, code=0, stdin=None, **more):
        done = subprocess.run([self.program, *words], env={**self.env, **more}, capture_output=True, text=True,
                              input=stdin, timeout=DEADLINE)
        assert done.returncode == code, (words, done)
        assert (code == 0) == (done.stderr == ""), (words, done.stderr)
        assert code == 0 or done.stderr.startswith("Error: "), done.stderr
        return done.stdout if code == 0 else done.stderr

    def json(self, *words, **more):
        return json.loads(self.run(*words, **more))


def log_in(cli, node):
    """The first command stores a token that the next one uses; a stale one is replaced, a wrong password told."""
    cli.run("info", "check")
    known, = (cli.home / ".cache/holdfast").iterdir()

    def token_kept():
        return json.loads(known.read_text())["Tokens"]["rocketskates"]

    first = token_kept()
    assert oct(known.stat().st_mode)[-3:] == "600"
    cli.run("info", "get")
    assert token_kept() == first
    known.write_text(known.read_text().replace(first, "stale"))
    cli.run("info", "get")
    assert token_kept() not in ("stale", "")
    refused = cli.run("info", "get", code=1, RS_KEY="rocketskates:wrong-pass", HOME=NO_HOME)
    assert "Error: users: Access Denied" in refused and "refused the user name or password of rocketskates" in refused, refused
    assert "wrong-pass" not in refused, refused
    assert "Invalid token" in cli.run("info", "get", code=1, RS_TOKEN="nonsense")
    assert "127.0.0.1" in cli.run("info", "get", code=1, RS_ENDPOINT="https://127.0.0.1:1")
    token = cli.json("users", "token", "rocketskates", "ttl", "3y")["Token"]
    payload = token.split(".")[1]
    claims = json.loads(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4)))
    assert claims["e"] - claims["i"] == YEARS_3, claims  # TOK-06
    cli.run("info", "get", RS_TOKEN=token)
    return [first, token]


def fingerprint(file):
    shown = subprocess.run(["openssl", "x509", "-noout", "-fingerprint", "-sha256", "-in", str(file)],
                           capture_output=True, text=True, check=True, timeout=DEADLINE).stdout
    return shown.strip().split("=")[1]


def trust(cli, node, place):
    """A certificate that changed is refused before anything is sent; the text says how to go on."""
    shown = node.root / "server.crt"
    first = fingerprint(shown)
    cli.run("--fingerprint", first, "info", "get", HOME=NO_HOME)
    assert "not the one expected" in cli.run("--fingerprint", "0" * 64, "info", "get", code=1)
    cli.run("--ca", str(shown), "info", "get", HOME=NO_HOME)
    stranger, key = place.path / "other.crt", place.path / "other.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1", "-subj", "/CN=evil",
                    "-keyout", str(key), "-out", str(stranger)], capture_output=True, check=True, timeout=DEADLINE)
    assert "do not verify" in cli.run("--ca", str(stranger), "info", "get", code=1)
    cli.run("system", "certs", "set", str(stranger), str(key))
    cli.run("info", "get")  # whoever set it knows it
    at = cli.home / ".cache/holdfast"
    at.rename(cli.home / "of-now")
    cli.run("--fingerprint", fingerprint(stranger), "info", "get")
    next(at.iterdir()).write_text(json.dumps({"Fingerprints": [first.replace(":", "").lower()]}))
    text = cli.run("info", "get", code=1)
    assert "different certificate" in text and "--fingerprint" in text, text
    cli.run("info", "get", RS_INSECURE="true")
    cli.run(*text.split()[-2:], "info", "get")
    cli.run("info", "get")


def typed(cli, *words, answer):
    """The output of a command at a terminal where a person answers its question."""
    child, terminal = pty.fork()
    if child == 0:
        os.execve(cli.program, [cli.program, *words], cli.env)
    seen = b""
    try:
        while chunk := os.read(terminal, 4096):
            if b"assword" in chunk and b"assword" not in seen:
                wait_for(lambda: not termios.tcgetattr(terminal)[3] & termios.ECHO, 10, "the terminal to stop showing")
                os.write(terminal, answer.encode() + b"\n")
            seen += chunk
    except OSError:  # it ended
        pass
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), seen.decode()


def objects(cli):
    made = cli.json("profiles", "create", "greeting")
    assert made["Name"] == "greeting" and made["Available"] is True
    assert "CREATE: profiles/greeting: already exists" in cli.run("profiles", "create", "greeting", code=1)
    assert cli.run("profiles", "exists", "greeting") == ""
    assert "profiles:none does not exist" in cli.run("profiles", "exists", "none", code=1)
    assert cli.json("profiles", "update", "greeting", "Description: hello")["Description"] == "hello"
    assert cli.json("profiles", "set", "greeting", "param", "a/b", "to", "[1, 2]") == [1, 2]
    assert cli.json("profiles", "get", "greeting", "param", "a/b") == [1, 2]
    assert cli.json("profiles", "get", "greeting", "param", "none") is None
    assert cli.json("profiles", "remove", "greeting", "param", "a/b") == [1, 2]
    assert "params/a/b: Not Found" in cli.run("profiles", "remove", "greeting", "param", "a/b", code=1)
    assert cli.run("profiles", "count", "Name=greeting") == "1\n"
    assert cli.run("-F", "table", "-J", "Name,Description", "profiles", "list", "Name=greeting") == (
        "Name     | Description\ngreeting | hello\n")
    assert "Name: greeting\n" in cli.run("-F", "yaml", "profiles", "show", "greeting")
    assert cli.run("-F", "text", "-H", "-J", "Name", "profiles", "list", "Name=greeting") == "greeting\n"
    assert "Unknown pretty format xml" in cli.run("-F", "xml", "profiles", "list", code=1)
    tag = cli.run("profiles", "etag", "greeting").strip()
    assert cli.run("profiles", "etag", "greeting", tag, "50ms") == "Timeout: no change\n"
    assert cli.run("profiles", "etag", "greeting", '"0"', "30s").strip() == tag
    assert cli.run("profiles", "wait", "greeting", "Description", "hello", f"{DEADLINE:.0f}") == "complete\n"
    assert cli.json("profiles", "meta", "set", "greeting", "key", "color", "to", "red")["color"] == "red"
    before = cli.run("profiles", "show", "greeting")
    cli.run("profiles", "update", "greeting", "Description: again")
    assert "Test op failed" in cli.run("--ref", before, "profiles", "update", "greeting", "Description: x", code=1)
    assert cli.run("profiles", "destroy", "greeting") == "Deleted profile greeting\n"
    assert "GET: profiles/greeting: Not Found" in cli.run("profiles", "show", "greeting", code=1)
    assert "has errors" in cli.run("-X", "stages", "create", '{"Name":"broken","BootEnv":"none-such"}', code=1)
    assert cli.json("objects", "list")[:3] == ["activities", "alerts", "batches"] and "bootenvs" in cli.json("objects", "list")
    assert "lo" in cli.run("interfaces", "list") and cli.json("interfaces", "count") == len(cli.json("interfaces", "list"))
    assert cli.json("prefs", "set", "logLevel", "info")["logLevel"] == "info"
    assert "Unknown Preference greg" in cli.run("prefs", "set", "greg", "x", code=1)


def jobs(cli, place):
    cli.run("tasks", "create", '{"Name":"one","Templates":[{"Name":"t","Contents":"echo hi"}]}')
    machine = cli.json("machines", "create", '{"Name":"m1","Tasks":["one"]}')["Uuid"]
    job = cli.json("jobs", "create", json.dumps({"Machine": machine}))["Uuid"]
    assert cli.json("jobs", "actions", job) == [{"Name": "t", "Path": "", "Content": "echo hi", "Meta": {}}]
    text = place.path / "job.txt"
    text.write_bytes(b"first line\n\xff\x00second\n")
    assert cli.run("jobs", "log", job, str(text)) == "Success\n"
    shown = subprocess.run([cli.program, "jobs", "log", job], env=cli.env, capture_output=True, timeout=DEADLINE)
    assert shown.stdout == f"Log for Job: {job}\n".encode() + text.read_bytes(), shown
    cli.run("jobs", "update", job, "State: failed")
    assert cli.json("machines", "show", "Name:m1")["Runnable"] is False
    assert "Deleted" in cli.json("jobs", "purge")
    return job, text.read_bytes()


def files(cli, place):
    """The words of the existing client; where a transfer breaks off see files_resume.py."""
    source, copy = place.path / "source.img", place.path / "copy.img"
    source.write_bytes(b"bytes of a file" * 20000)
    tried = subprocess.run([cli.program, "files", "upload", str(source)], env=cli.env, capture_output=True, text=True, timeout=DEADLINE)
    assert tried.returncode == 0 and json.loads(tried.stdout) == {"Path": "/source.img", "Size": 300000}, tried
    digest = hashlib.sha256(source.read_bytes()).hexdigest()
    assert cli.json("isos", "upload", str(source), "as", "a/b.iso") == {"Path": "a/b.iso", "Size": 300000}
    assert cli.json("files", "list") == ["source.img"] and cli.json("isos", "list") == ["a/"]
    assert cli.json("isos", "list", "a") == ["b.iso"]
    assert cli.run("files", "exists", "source.img") == f"source.img: {digest}\n"
    assert "files:none does not exist" in cli.run("files", "exists", "none", code=1)
    cli.run("files", "download", "source.img", "to", str(copy))
    assert copy.read_bytes() == source.read_bytes()
    assert cli.run("files", "show", "source.img").encode() == source.read_bytes()
    assert "Not a regular file" in cli.run("files", "show", "none", code=1)
    cli.run("files", "wait", "--all", f"{DEADLINE:.0f}s")
    assert cli.json("files", "status")["Members"][0]["Missing"] == 0
    assert cli.run("files", "destroy", "source.img") == "Deleted source.img"
    for name in ("a/b.iso", "a"):
        cli.run("isos", "destroy", name)
    assert cli.json("files", "list") == cli.json("isos", "list") == []


def contents_and_events(cli, place):
    pack = place.path / "pack.yaml"
    pack.write_text("meta: {Name: pack, Version: 1.0.0}\nsections:\n  profiles:\n    packed: {Name: packed}\n")
    assert cli.json("contents", "upload", str(pack))["Counts"] == {"profiles": 1}
    assert cli.json("contents", "upload", str(pack))["Counts"] == {"profiles": 1}
    assert cli.json("profiles", "show", "packed")["Bundle"] == "pack"
    assert "ReadOnly" in cli.run("profiles", "destroy", "packed", code=1)
    assert cli.run("contents", "destroy", "pack") == "Deleted content pack"
    watcher = subprocess.Popen([cli.program, "events", "watch", "profiles.*.*"], env=cli.env, stdout=subprocess.PIPE,
                               stderr=subprocess.DEVNULL)
    try:
        output = watcher.stdout.fileno()
        numbers = iter(range(1000))

        def seen():
            # The watcher says nothing when it is ready, so something happens until it has seen one.
            cli.run("profiles", "create", f"watched-{next(numbers)}")
            ready, _, _ = select.select([output], [], [], 0.1)
            return ready and b"watched-" in os.read(output, 65536)

        wait_for(seen, 30, "an event to be printed")
    finally:
        watcher.kill()
        watcher.communicate()
    files(cli, place)
    cli.run("events", "post", '{"Type":"custom","Action":"a","Key":"k"}')
    assert cli.json("logs", "get")


def users(cli):
    cli.run("users", "create", "anna")
    assert "no password given" in cli.run("users", "password", "anna", code=1)
    cli.run("users", "password", "anna", "-", stdin="annas-own-password\n")
    assert cli.json("profiles", "list", RS_KEY="anna:annas-own-password", HOME=NO_HOME) == []
    assert "AUTH" in cli.run("users", "show", "rocketskates", code=1, RS_KEY="anna:annas-own-password", HOME=NO_HOME)
    cli.run("users", "password", "rocketskates", "something-better")
    assert "Access Denied" in cli.run("info", "get", code=1, HOME=NO_HOME)
    code, seen = typed(cli, "-U", "anna", "profiles", "count", answer="x" * 1025)
    assert code == 1 and "longer than 1,024 bytes" in seen, seen
    code, seen = typed(cli, "-U", "anna", "profiles", "count", answer="annas-own-password")
    assert code == 0 and "annas-own-password" not in seen, seen
    cli.env["RS_KEY"] = "rocketskates:something-better"
    cli.run("info", "get")


def introspection(cli):
    table = cli.run("-F", "table", "actors")
    assert table.splitlines()[0].split() == ["Name", "|", "State", "|", "Mailbox", "|", "Messages", "|", "PerSecond",
                                             "|", "MeanNs", "|", "Restarts", "|", "LastError"], table
    assert "replay" in table and "running" in table
    cli.run("actors", "kill", "links")

    def back():
        row = next(row for row in cli.json("actors") if row["Name"] == "links")
        return row["Restarts"] == 1 and row["State"] == "running" and row["LastError"]

    wait_for(back, 20, "links to be started again")
    state = cli.json("ha", "state")
    assert cli.json("system", "ha", "id") == state["ConsensusID"] == cli.json("ha", "leader") == cli.json("ha", "active")
    assert [peer["ConsensusID"] for peer in cli.json("ha", "peers")] == [state["ConsensusID"]]
    assert cli.json("ha", "failOverSafe") is False
    assert cli.run("completion", "bash").startswith("_holdfast()")


def check_of_the_log(program, node, older):
    """Against what the node noted as synced: a start refuses an older copy, so that it must not pass as sound."""
    raft = ("--raft", str(node.root / "raft"))
    for folder, words, problem in ((node.wal, (), None), (older, raft, "were synced, the log ends at"),
                                   (older, (), "no metadata")):
        done = subprocess.run([program, "wal", "check", str(folder), *words], capture_output=True, text=True, timeout=DEADLINE)
        assert done.returncode == (1 if problem else 0) and (problem or "") in done.stderr, done
        assert json.loads(done.stdout)["Sound"] is (problem is None), done


def main():
    daemon, program = sys.argv[1:3]
    with Workplace(daemon) as place:
        node = place.node().start()
        home = place.path / "home"
        home.mkdir()
        cli = NodeCli(program, node, home)
        secrets = log_in(cli, node)
        objects(cli)
        job, logged = jobs(cli, place)
        contents_and_events(cli, place)
        users(cli)
        introspection(cli)
        trust(cli, node, place)
        node.kill()
        older = shutil.copytree(node.wal, place.path / "older" / "wal")
        node.start()
        shown = subprocess.run([program, "jobs", "log", job], env=cli.env, capture_output=True, timeout=DEADLINE)
        assert shown.stdout.endswith(logged), "a job's log was lost by kill -9"
        assert node.terminate() == 0
        log = node.log_text()
        for secret in (*secrets, "annas-own-password", "something-better", "wrong-pass"):
            assert secret not in log, "a secret stands in the daemon's log"
        check_of_the_log(program, node, older)
        print("cli: log-in, objects, jobs, contents, events, users, introspection, certificates, wal check")


if __name__ == "__main__":
    main()
