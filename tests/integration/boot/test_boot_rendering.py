"""Which template a path of the boot port leads to, and what it may contain."""
import urllib.parse

import pytest

from boot_tools import MACHINE_FILE, entries, key_of, start_server
from cluster_tools import expect
from harness import wait_for
from input_tools import contains, equal, status_of

BY_MAC = '{{.Machine.MacAddr "ipxe"}}.ipxe'
BY_ADDRESS = "{{.Machine.Address}}.ipxe"
SECRET = "correct-horse-battery"


@pytest.fixture(scope="module")
def server(module_place):
    return start_server(module_place)


def test_paths(server):
    env = server.bootenv({BY_MAC: "mac {{.Machine.MacAddr}}", BY_ADDRESS: "address", "pxelinux.cfg/{{.Machine.HexAddress}}": "hex",
                          'pxelinux.cfg/{{.Machine.MacAddr "pxelinux"}}': "pxelinux", "/{{.Machine.Path}}//a b+é": "cleaned",
                          "{{.Machine.Path}}/empty": "{{if false}}{{end}}"})
    machine = server.machine(env, HardwareAddrs=["52:54:00:00:00:0a", "52:54:00:00:00:0B"], Address="10.1.0.1")
    for path, wanted in (("52:54:00:00:00:0a.ipxe", "mac 52:54:00:00:00:0a"), ("52:54:00:00:00:0b.ipxe", "mac 52:54:00:00:00:0b"),
                         ("52%3A54%3A00%3A00%3A00%3A0a.ipxe", "mac 52:54:00:00:00:0a"), ("10.1.0.1.ipxe?unused=1", "address"),
                         ("pxelinux.cfg/0A010001", "hex"), ("pxelinux.cfg/01-52-54-00-00-00-0b", "pxelinux"),
                         (key_of(machine) + "/a%20b+%C3%A9", "cleaned"), (key_of(machine) + "/empty", "")):
        equal((path, server.text(path).lower()), (path, wanted))
    server.machine(env, HardwareAddrs=[])
    for path in (".ipxe", "%3Cnil%3E.ipxe", "pxelinux.cfg/", "pxelinux.cfg", "pxelinux.cfg/01-", ""):
        server.refuses(path, 404)  # what a machine without addresses would claim


def test_stage_templates_are_not_served(server):
    server.call("POST", "stages", {"Name": "staged", "Templates": entries({"{{.Machine.Path}}/stage": "of the stage"})})
    machine, path = server.machine_file("{{.Machine.Stage}}", Stage="staged")
    equal(server.text(path), "staged")
    server.refuses(key_of(machine) + "/stage", 404)


def test_order_of_lookup(server):
    server.machine(server.bootenv({"shared": "machine", "files/shared": "machine"}))
    equal(server.text("shared"), "machine")
    server.serve_unknown({"shared": "unknown", "files/shared": "unknown"})
    server.upload("files/shared", b"uploaded")
    equal((server.text("shared"), server.text("files/shared")), ("unknown", "uploaded"))
    server.call("POST", "prefs", {"unknownBootEnv": "ignore"})
    equal(server.text("shared"), "machine")


def test_conflicts(server):
    env = server.bootenv({'hosts/{{.Param "label"}}': "{{.Machine.Name}}", MACHINE_FILE: "own"})
    first, second, third = (server.machine(env, Params={"label": label}) for label in "aab")
    error = server.refuses("hosts/a", 409, first["Uuid"], second["Uuid"])
    expect(third["Uuid"] not in error, error)
    equal((server.text("hosts/b"), server.text(key_of(first) + "/file")), (third["Name"], "own"))
    server.change(key_of(second), Params={"label": "b"})
    equal(server.text("hosts/a"), first["Name"])
    server.refuses("hosts/b", 409, second["Uuid"], third["Uuid"])
    server.call("DELETE", key_of(third))
    equal(server.text("hosts/b"), second["Name"])
    other = server.machine(server.bootenv({"hosts/a": "constant"}))
    server.refuses("hosts/a", 409, first["Uuid"], other["Uuid"])
    server.change(key_of(first), BootEnv="local")
    equal(server.text("hosts/a"), "constant")


def test_a_machine_does_not_conflict_with_itself(server):
    env = server.bootenv({'{{if .Machine.MacAddr}}{{.Machine.Path}}/file{{end}}': "once"})
    equal(server.text(key_of(server.machine(env, HardwareAddrs=["52:54:00:00:01:01", "52:54:00:00:01:02"])) + "/file"), "once")


def test_failing_templates(server):
    machine, path = server.machine_file('{{.Param "absent"}}')
    server.refuses(path, 422, "absent")
    wait_for(lambda: "boot_file_failed" in server.node.log_text(), 10, "the log line")
    server.change(key_of(machine), Params={"absent": "present"})
    equal(server.text(path), "present")
    # A Path that fails hides neither the machine's other files nor those of other machines.
    env = server.bootenv({'by-param/{{.Param "late"}}': "found", MACHINE_FILE: "other"})
    lacking, _ = server.machine(env), server.machine(env, Params={"late": "one"})
    equal((server.text(key_of(lacking) + "/file"), server.text("by-param/one")), ("other", "found"))
    wait_for(lambda: any("boot_path_failed" in line and env in line for line in server.node.log_text().splitlines()), 10, "the log line")
    server.change(key_of(lacking), Params={"late": "two"})
    equal(server.text("by-param/two"), "found")


def test_links(server):
    server.upload("files/loader.efi", b"0123456789")
    links = {"stored": "files/loader.efi", "absolute": "/files/loader.efi", "rendered": MACHINE_FILE, "dangling": "files/absent",
             "loop": "{{.Machine.Path}}/loop", "outside": "files/../../ha-state.json", "private": ".holdfast/blobs", "api": "api/v3/info",
             "url": "http://127.0.0.1:1/loader.efi"}
    env = server.bootenv({MACHINE_FILE: "target"} | {"{{.Machine.Path}}/" + name: {"Link": link} for name, link in links.items()})
    base = key_of(server.machine(env))
    equal([server.text(f"{base}/{name}") for name in ("stored", "absolute", "rendered")], ["0123456789", "0123456789", "target"])
    equal(server.request(base + "/stored", headers={"Range": "bytes=3-4"})[::2], (206, b"34"))
    for name in ("dangling", "loop", "outside", "private", "api"):
        contains((404, 422), server.status(f"{base}/{name}"))
    server.refuses(base + "/url", 422, "its Link is a URL")
    server.serve_unknown({"loader.efi": {"Link": "files/loader.efi"}})
    equal(server.text("loader.efi"), "0123456789")


def entry(server, mac, address=""):
    """The second request of iPXE."""
    return server.text("holdfast.ipxe?" + urllib.parse.urlencode({"mac": mac, "ip": address}))


def expect_exit(script, *parts):
    lines = script.splitlines()
    expect(lines[0] == "#!ipxe" and lines[-1].startswith("exit"), f"the script does not exit: {script!r}")
    expect(all(line.startswith(("#", "echo", "sleep", "exit")) for line in lines if line), f"the script has other commands: {script!r}")
    for part in parts:
        contains(script, part)


def test_entry_script(server):
    server.call("POST", "prefs", {"unknownBootEnv": "ignore"})
    script = server.text("holdfast.ipxe")
    expect(script.startswith("#!ipxe\n") and "holdfast.ipxe?mac=" in script, script)
    equal(server.text("default.ipxe"), script)
    mac = "52:54:00:00:02:{:02x}".format
    expect_exit(entry(server, mac(99), "10.2.0.99"))
    server.serve_unknown({"default.ipxe": "#!ipxe\nunknown"})
    equal((server.text("default.ipxe"), server.text("holdfast.ipxe")), ("#!ipxe\nunknown", script))

    both = server.bootenv({BY_MAC: "#!ipxe\nmac", BY_ADDRESS: "#!ipxe\naddress"})
    by_address = server.bootenv({BY_ADDRESS: "#!ipxe\naddress"})
    server.machine(both, HardwareAddrs=[mac(1), mac(10)], Address="10.2.0.1")
    server.machine(by_address, HardwareAddrs=[mac(2)], Address="10.2.0.2")
    server.machine(by_address, HardwareAddrs=[], Address="10.2.0.3")
    for given, wanted in (((mac(1), "10.2.0.1"), "mac"), ((mac(10).upper(), "10.2.0.3"), "mac"), ((mac(2), "10.2.0.2"), "address"),
                          ((mac(1).replace(":", "-"),), "mac"), ((mac(2).replace(":", "-"), "10.2.0.2"), "address"),
                          ((mac(99), "10.2.0.3"), "address"), ((mac(99), "10.2.0.2"), "unknown"), ((mac(99),), "unknown")):
        equal((given, entry(server, *given)), (given, "#!ipxe\n" + wanted))
    expect_exit(entry(server, mac(2), "10.2.0.77"))  # a known machine is not discovered again

    server.machine("local", HardwareAddrs=[mac(4)], Address="10.2.0.4")
    for script in (entry(server, mac(4)), server.text(mac(4) + ".ipxe"), server.text("10.2.0.4.ipxe")):
        expect_exit(script)


def test_entry_script_errors(server):
    server.serve_unknown({"default.ipxe": "#!ipxe\nunknown"})
    broken = server.machine(server.bootenv({BY_MAC: '{{.Param\n"absent && shell"}}'}))
    script = entry(server, broken["HardwareAddrs"][0])
    expect_exit(script, "absent")
    expect("&&" not in script.split(), f"an error text became a command: {script!r}")
    env = server.bootenv({"52:54:00:00:03:01.ipxe": "#!ipxe"})
    first, second = server.machine(env), server.machine(env)
    expect_exit(entry(server, "52:54:00:00:03:01"), first["Uuid"], second["Uuid"])
    server.upload("files/other.ipxe", b"#!ipxe\nshell")
    for mac, address in (("files/other", "files/other"), ("x\nshell", "\nshell")):
        expect(b"\nshell" not in server.request("holdfast.ipxe?" + urllib.parse.urlencode({"mac": mac, "ip": address}))[2], mac)
    server.refuses("holdfast.ipxe?mac=", 400)  # the entry script would chain to itself without end


def test_secure_values(server, cli):
    server.call("POST", "params", {"Name": "word", "Secure": True})
    server.call("POST", "profiles", {"Name": "vault"})
    texts = ('{{.Param "word"}}', '{{.ParamAsJSON "word"}}', '{{.ParamExpand "indirect"}}', '{{.ParamCompose "word"}}',
             '{{.GenerateProfileToken "vault" 60}}')
    env = server.bootenv({f"{{{{.Machine.Path}}}}/{number}": text for number, text in enumerate(texts)} |
                         {"{{.Machine.Path}}/all": "{{toJson .Machine}} {{.Machine.Params}} {{.Machine.Secret}}",
                          'by-secret/{{.Param "word"}}': "found"})
    own, inheriting = (server.machine(env, Profiles=["vault"], Params={"indirect": texts[0]}) for _ in range(2))
    for holder in (("machines", own["Uuid"]), ("profiles", "vault"), ("profiles", "global")):
        equal(cli.run(server.node, holder[0], "set", holder[1], "param", "word", "to", SECRET)[::2], (0, ""))
    server.serve_unknown({"secret": texts[0]})
    server.call("POST", "profiles/global/params/security/trust-machines", True)
    seen = [server.refuses("secret", 422), server.refuses("by-secret/" + SECRET, 404).replace("by-secret/" + SECRET, "")]
    for machine in (own, inheriting):
        seen += [server.refuses(f"{key_of(machine)}/{number}", 422) for number in range(len(texts))]
        seen.append(server.text(key_of(machine) + "/all"))
    for text in (*seen, server.node.log_text()):
        expect(not any(secret in text for secret in (SECRET, own["Secret"], "hf1.")), f"a secret is in {text!r:.900}")
    server.call("DELETE", "profiles/global/params/security/trust-machines")


def test_machine_tokens(server):
    other = server.machine("local")
    for method in ("GenerateToken", "GenerateInfiniteToken"):
        machine, path = server.machine_file("{{." + method + "}}")
        _, headers, token = server.request(path)
        contains(headers.get("cache-control", ""), "no-")
        agent = server.with_token(token.decode())
        agent.call("POST", key_of(machine) + "/params/booted", True)
        equal([status_of(agent, "GET", path) for path in (key_of(machine), key_of(other), "users/rocketskates")], [200, 403, 403])
        equal(status_of(agent, "POST", "machines", {"Name": "another"}), 403)
        server.change(key_of(machine), Secret="rotated")
        equal(status_of(agent, "GET", "info"), 403)
        server.with_token(server.text(path)).call("GET", key_of(machine))
    server.call("POST", "prefs", {"knownTokenTimeout": "0"})
    expired, lasting = server.text(server.machine_file("{{.GenerateToken}} {{.GenerateInfiniteToken}}")[1]).split()
    equal([status_of(server.with_token(token), "GET", "info") for token in (expired, lasting)], [403, 200])
    server.call("POST", "prefs", {"knownTokenTimeout": "3600"})
