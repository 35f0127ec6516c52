"""Commands have forms that may be repeated, and those still fail in an outage."""
import base64
import os
import subprocess

from apply_tools import Operator, proxy, refusal
from cluster_harness import STEADY, Cluster
from cluster_tools import expect
from harness import skip_part
from input_tools import contains, equal, status_of, write_file


def test_creating_and_deleting(place, holdfast):
    operator = Operator(place, holdfast)
    write_file(place.path / "note", "text")
    for line in ("files upload note as folder/note", "files upload note", "kv put aa value", "profiles set global param aa to 1",
                 "contents upload 'meta: {Name: pack}'"):
        operator.run(line)
    contains(operator.run("files destroy folder --if-exists", code=1), "Unable to delete")
    for line, option in (("machines create web1", "--if-missing"), ("templates create '{ID: note}'", "--if-missing"),
                         ("reservations create '{Addr: 192.0.2.5, Token: aa}'", "--if-missing"), ("machines destroy web1", "--if-exists"),
                         ("files destroy note", "--if-exists"), ("files destroy folder --recursive", "--if-exists"),
                         ("kv delete aa", "--if-exists"), ("contents destroy pack", "--if-exists"),
                         ("profiles remove global param aa", "--if-exists")):
        operator.run(f"{line} {option}")
        operator.run(line, code=1)
        operator.run(f"{line} {option}")
        with proxy(operator.node, lambda request, forward: forward() if "token" in request else refusal(503, "no quorum")) as options:
            operator.run(f"{line} {option} {options}", code=1)
    equal(operator.json("templates create '{ID: note, Contents: other}' --if-missing")["Contents"], "")
    contains(operator.run("stages destroy none --if-exists", code=1), "ReadOnly")


def test_cluster_commands(place, holdfast):
    cluster = Cluster(place, count=1, extra=STEADY).start()
    operator = Operator(place, holdfast, cluster.nodes[0])
    address = cluster.consensus_addr(operator.node)
    for _ in range(2):
        report = operator.json(f"ha init --load-balancer {cluster.virtual} --address {address} --no-join-token")
        expect("JoinCommand" not in report, report)
    equal(operator.json("ha join-token --list"), [])
    operator.run("ha address --remove 127.255.0.9", code=1)
    equal(operator.json("ha address --remove 127.255.0.9,127.255.0.10/8 --if-exists")["VirtAddr"], cluster.virtual)
    for kept in ("nonsense", cluster.virtual):
        operator.run(f"ha address --remove {kept} --if-exists", code=1)


def test_unchanged_password(place, holdfast):
    operator = Operator(place, holdfast)
    operator.api.call("POST", "users", {"Name": "bob"})
    command = "users password bob - --if-changed"
    equal(operator.json(command, "first word\n"), {"Changed": True})
    bob = operator.node.client(authorization="Bearer " + operator.api.call("GET", "users/bob/token")["Token"])
    equal(operator.json(command, "first word\n"), {"Changed": False})
    with proxy(operator.node, lambda request, forward: refusal(405, "no") if request.startswith("POST") else forward()) as options:
        contains(operator.run(f"{command} {options}", "first word\n", 1), "release without --if-changed; nothing was changed")
    equal(status_of(bob, "GET", "info"), 200)
    equal(operator.json(command, "second word\n"), {"Changed": True})
    equal(status_of(bob, "GET", "info"), 403)
    bob.authorization = "Bearer " + operator.json("users token bob -U bob -P 'second word'")["Token"]
    operator.run("users password bob 'second word'")
    equal(status_of(bob, "GET", "info"), 403)


def test_password_cannot_be_guessed(place, holdfast):
    operator = Operator(place, holdfast)
    operator.account("bob", ("machines", "get"))
    operator.account("helper", ("users", "password"))
    helper = operator.node.client(authorization="Basic " + base64.b64encode(b"helper:password").decode())
    bob = operator.node.client(authorization="Bearer " + operator.api.call("GET", "users/bob/token")["Token"])
    for client, headers, status in ((helper, {}, 403), (bob, {"If-Match": '"1"'}, 412)):
        right, wrong = (client.request("POST", "/api/v3/users/bob/password", {"Password": word}, headers)[::2]
                        for word in ("password", "other"))
        equal((right, right[0]), (wrong, status))
    equal(operator.node.log_text().count("event=access_denied user=bob"), 1)
    equal(status_of(bob, "GET", "info"), 200)


def test_help_and_version(place, holdfast):
    operator = Operator(place, holdfast)
    for command, option in (("version", "--version"), ("help", "--help"), ("help ha transfer", "ha transfer --help"),
                            ("help profiles delete", "profiles destroy --help")):
        equal(operator.run(command), operator.run(option))
    contains(operator.run("help profiles nothing", code=1), "has no command 'nothing'")


def test_disabling_a_service(place, holdfast):
    """A script takes the place of systemctl."""
    if not os.path.exists("/bin/systemctl") or subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode != 0:
        return skip_part("needs /bin/systemctl and a mount namespace")
    calls, broken, files = place.path / "calls", place.path / "broken", place.path / "etc/holdfast/services"
    script = f'#!/bin/sh\ncase $1 in is-*) exit 1;; esac\necho "$*" >> {calls}; test ! -e {broken}\n'
    write_file(place.path / "systemctl", script).chmod(0o755)
    operator = Operator(place, holdfast)
    operator.binary = write_file(place.path / "cli", f"""#!/bin/sh
        RS_SERVICES_ROOT={place.path} exec unshare -m sh -c 'mount --bind systemctl /bin/systemctl && exec "$@"' - {holdfast} "$@"\n""")
    operator.binary.chmod(0o755)
    write_file(files / "db.yaml", "where: all\nrun: [/bin/sleep, '9']\n")
    write_file(files / "app.yaml", "where: all\nrun: [/bin/sleep, '9']\nafter: [db]\n")
    contains(operator.run("services disable db", code=1), "disable app first")
    contains(operator.run("services disable typo", code=1), "there is no service typo")
    for line in ("disable app", "disable app", "disable db", "enable db", "disable typo --if-exists"):
        operator.run("services " + line)
    broken.touch()
    for line in ("disable db", "enable app"):
        contains(operator.run("services " + line, code=1), "cannot " + line.split()[0])
    equal(sorted(file.name for file in files.iterdir()), ["app.yaml.disabled", "db.yaml"])
    equal(calls.read_text().splitlines()[2:4], ["disable --now holdfast-run@db", "enable --now holdfast-run@db"])
    return None
