"""The CLI and the daemon read users' files as they were meant, or refuse them and change nothing."""
import base64
import json
import subprocess

from cluster_tools import expect, url_of
from input_tools import contains, equal, status_of, write_file
from recovery_tools import Operator


def test_documents(place, holdfast):
    node, operator = place.node().start(), Operator(place, holdfast)
    client = node.client()
    for name, text, cause in (("tab.yaml", "Name: web\nParams:\n\tmtu: 1\n", ", line 3"), ("empty.yaml", "", " is empty"),
                              ("comment.json", '{"Name": "web",\n"Description": 1 // x\n}', ", line 2"), ("list", "- a", ", line 1"),
                              ("open.yaml", 'Name: web\nDescription: "open\n', ", line 3"), ("latin.yaml", b"\nName: \xe9t", ", line 2")):
        operator.fails(node, "profiles", "create", write_file(place.path / name, text), saying=name + cause)
    operator.fails(node, "profiles", "create", "missing.YML", saying="no such file")
    operator.fails(node, "profiles", "create", "web", "-F", "xml", saying="xml")
    equal(len(client.call("GET", "profiles")), 1)
    text = "name: web\r\nMeta: {version: 1.10, beta: no}\r\nParams: {wipe: False, load: 99.99999999999999}\r\n---\r\n"
    operator.ok(node, "profiles", "create", write_file(place.path / "web.yaml", text.encode("utf-16")))
    contains(operator.ok(node, "profiles", "update", "web", "-", typed="description: 12\nParams:\nParms: {}"), "unknown field Parms")
    stored = json.loads(operator.ok(node, "profiles", "show", "web"))
    equal([stored["Description"], stored["Meta"], stored["Params"]],
          ["12", {"version": "1.10", "beta": "no"}, {"wipe": False, "load": 99.99999999999999}])

    old = write_file(place.path / "old.json", json.dumps(stored))
    operator.ok(node, "profiles", "set", "web", "param", "wipe", "to", "true", "--ref", "false")
    for words in (["destroy", "web"], ["remove", "web", "param", "wipe"], ["params", "web", "{}"], ["create", "other"]):
        operator.fails(node, "profiles", *words, "--ref", old, saying="--ref")
    operator.ok(node, "profiles", "destroy", "web", "--ref", json.dumps(client.call("GET", "profiles/web")))


def test_values(place, holdfast):
    node, operator = place.node().start(), Operator(place, holdfast)
    client = node.client()
    client.call("POST", "params", {"Name": "pw", "Secure": True, "Schema": {"type": "string"}})
    for param, word, typed, wanted in [
            ("pw", "-", "\ufeff1234\r\n\r\n", "1234"), ("pw", "a: b #c", "", "a: b #c"), ("any", "-", "one\ntwo\n", "one\ntwo\n"),
            ("any", "-", "- 1\n- no\n", [1, False]), ("any", write_file(place.path / "v.json", "[1]"), "", [1]),
            ("any", "a: 1", "", {"a": 1}), ("any", "False", "", False), ("any", "[1,2]", "", [1, 2]),
            *(("any", word, "", word) for word in ("[::1]", "[fd00::1]", "{{.Name}}", "*a #b", "/dev/null", ""))]:
        operator.ok(node, "profiles", "set", "global", "param", param, "to", word, typed=typed)
        equal(client.call("GET", f"profiles/global/params/{param}?decode=true"), wanted)
    operator.ok(node, "profiles", "meta", "set", "global", "key", "rack", "to", "-", typed="12\n")
    equal(client.call("GET", "meta/profiles/global")["rack"], "12")
    for word, cause in (("-", "is empty"), ('{"a": 1', "invalid JSON")):
        operator.fails(node, "profiles", "set", "global", "param", "any", "to", word, "--as-yaml", saying=cause)


def test_two_meanings(place, holdfast):
    """Where 0.2.0 and 0.3.0 differ, the newer meaning comes with a warning, and each flag selects one without it."""
    node, operator = place.node().start(), Operator(place, holdfast)
    client = node.client()

    def stores(words, wanted, warns):
        output = operator.ok(node, "profiles", *words, typed="typed\n")
        stored = client.call("GET", "profiles/global/params/any")
        equal((words, json.dumps(stored), "warning" in output), (words, json.dumps(wanted), warns))

    motd, program = str(write_file(place.path / "motd", "hello\n")), str(write_file(place.path / "program", b"\x7fELF\0"))
    set_to = ["set", "global", "param", "any", "to"]
    for words, newer, older in [
            *(([*set_to, word], newer, word) for word, newer in (
                ("012345", 5349), ("NO", False), ("+49151", 49151), ("Warning: keep out", {"Warning": "keep out"}),
                ("#cloud-config\nusers: []\n", {"users": []}), (motd, "hello"), ("-", "typed"))),
            (["update", "global", "Params: {any: [01234, 1e3, '010', 7, ~]}\n---\n"],
             [668, "1e3", "010", 7, None], ["01234", 1e3, "010", 7, None]),
            (["params", "global", "any: {beta: on}"], {"beta": True}, {"beta": "on"})]:
        stores(words, newer, True)
        stores([*words, "--as-json"], older, False)
        stores([*words, "--as-yaml"], newer, False)
    for word in (program, '{{ "a" | upper }}'):
        stores([*set_to, word], word, True)
    stores([*set_to, "12"], 12, False)
    stores(["update", "global", "Description: no\nMeta: {zip: 01234}\nParams: {any: true}"], True, False)
    stores(["update", "global", '{"Params": {"any": edge}}'], "edge", True)
    stores(["update", "global", "Params:\n"], "edge", True)
    for text in ('{"Params": null}', "Params: null", "params: ~"):
        for flags, wanted, warns in (([], None, True), (["--null", "keep"], "word", False), (["--null", "clear"], None, False)):
            stores([*set_to, "word"], "word", False)
            stores(["update", "global", text, *flags], wanted, warns)
        stores(["update", "global", text], None, False)
    stores([*set_to, "word"], "word", False)
    stores(["update", "global", "Params: {any: null}", "--null", "keep"], None, False)
    stores(["patch", json.dumps(client.call("GET", "profiles/global")), "Description: null"], None, True)
    operator.fails(node, "profiles", *set_to, "1", "--as-json", "--as-yaml", saying="excludes")
    operator.fails(node, "profiles", "create", "10g-nics", saying="Invalid Name `10g-nics`: it must start with a letter,")

    write_file(place.path / "source/params/mode.yaml", "Name: mode\nSchema: {default: 0644}")
    bundle = ["contents", "bundle", place.path / "site.json", "Name=site", "--src", place.path / "source"]
    contains(operator.ok(None, *bundle), "Schema.default")
    write_file(place.path / ".drpclirc", "RS_VALUES=json\nRS_NO_COLOR=x\n")
    equal(operator.ok(None, *bundle), "holdfast: warning: RS_NO_COLOR must be true or false; 'x' is read as false\n")
    equal(json.loads((place.path / "site.json").read_text())["sections"]["params"]["mode"]["Schema"], {"default": "0644"})


def test_secure_values(place, holdfast):
    """They are stored as typed unless the schema asks for another type, and no message shows them."""
    node, operator = place.node().start(), Operator(place, holdfast)
    client = node.client()
    for name, schema in (("any", None), ("text", {"type": "string"}), ("either", {"type": ["integer", "string"]}),
                         ("number", {"type": "integer"}), ("map", {"anyOf": [{"type": "object"}, {"type": "null"}]})):
        client.call("POST", "params", {"Name": name, "Secure": True, "Schema": schema})
    named = str(write_file(place.path / "hush", "0777\n"))
    for param, word, wanted, *flags in [
            *(("any", word, word) for word in ("012345", "123456", "true", "null", "hush: b", '{"hush":1}', '["hush', "hush.yaml")),
            ("any", "012345", "012345", "--as-yaml"), ("any", "1.10", "1.10", "--as-json"),
            ("any", named, "0777"), ("any", '"hush"', "hush"),
            ("text", "123456", "123456"), ("either", "123456", "123456"), ("number", "123456", 123456),
            ("map", "hush: 1\nhush: 2\n", {"hush": 2})]:
        output = operator.ok(node, "profiles", "set", "global", "param", param, "to", word, *flags)
        equal(client.call("GET", f"profiles/global/params/{param}?decode=true"), wanted)
        warnings = [line for line in output.splitlines() if "warning: " in line]
        expect(warnings or param in ("text", "number") or word in ('["hush', "hush.yaml"), f"no warning for {word}")
        expect(not any(secret in line for line in warnings for secret in (word, "hush")), output)
    for content in (b"", b"\0"):
        write_file(place.path / "hush", content)
        expect("hush" not in operator.fails(node, "profiles", "set", "global", "param", "any", "to", named, saying="--as-json"), "a leak")


def test_secure_collections(place, holdfast):
    """A map or list keeps its structure where the schema describes it or a flag asks. Scalars stay as typed."""
    node, operator = place.node().start(), Operator(place, holdfast)
    client = node.client()
    text, parsed, file = '{"user":"hush"}', {"user": "hush"}, write_file(place.path / "cred.yaml", "user: hush\r\n")

    def reference(target):
        return {"$ref": "#/definitions/it", "definitions": {"it": target}}
    for number, (schema, word, wanted, *flags) in enumerate([
            (None, text, parsed, "--as-json"), (None, "[1]", [1], "--as-json"), (None, file, parsed, "--as-yaml"),
            (None, "a: b", "a: b", "--as-json"), (None, file, "user: hush"), (None, '{"hush', '{"hush', "--as-yaml"),
            ({"required": ["user"]}, text, parsed), ({"required": ["user"]}, file, parsed), ({"required": ["user"]}, "012", "012"),
            ({"minItems": 1}, "[a]", ["a"]), ({"minItems": 1}, text, text), ({"type": ["string", "object"]}, text, parsed),
            ({"type": ["string", "object"]}, "hush: a #b", "hush: a #b"), ({"type": ["string", "array"]}, "[hush]", "[hush]"),
            (reference({"type": "object"}), text, parsed), (reference({"type": "integer"}), "12", 12),
            (reference({"type": "string"}), text, text, "--as-json"), ({"type": "string"}, text, text, "--as-yaml"),
            ({"oneOf": [{"type": "string"}, {"type": "array"}]}, "[1]", [1]), ({"allOf": [{}, {"required": ["user"]}]}, text, parsed)]):
        client.call("POST", "params", {"Name": f"p{number}", "Secure": True, "Schema": schema})
        output = operator.ok(node, "profiles", "set", "global", "param", f"p{number}", "to", word, *flags)
        equal((schema, client.call("GET", f"profiles/global/params/p{number}?decode=true")), (schema, wanted))
        expect(not any("hush" in line for line in output.splitlines() if "warning: " in line), output)


def test_name_hints(place, holdfast):
    """The rule that the CLI states is the one that the server applies."""
    node, operator = place.node().start(), Operator(place, holdfast)
    for kind, key in (("profiles", "Name"), ("machines", "Name"), ("users", "Name"), ("params", "Name"), ("templates", "ID"),
                      ("endpoints", "Id"), ("tasks", "Name")):
        rule = operator.fails(node, kind, "create", json.dumps({key: "a!"}), saying="`a!`: it must start").partition("it must")[2]
        for name, stated in (("1a", "or digit"), ("a@", "@"), ("a/b", "/"), ("a:", ":")):
            equal((kind, name, status_of(node.client(), "POST", kind, {key: name})), (kind, name, 201 if stated in rule else 422))
    pack = {"meta": {"Name": "pack"}, "sections": {"params": {"a!": {"Name": "a!"}}}}
    operator.fails(node, "contents", "upload", json.dumps(pack), saying="and - _ . /")


def test_strict_templates(place, holdfast):
    node, operator = place.node().start(), Operator(place, holdfast)
    for text in ("{{ ansible_host }}", '{{ now | date "2006" }}'):  # the second one replaces the first
        upload = ["templates", "upload", write_file(place.path / "hosts", text), "as", "hosts"]
        operator.fails(node, *upload, "--strict-templates", saying="hosts:1:4")
        contains(operator.ok(node, *upload), "rendering it will fail")
        equal(node.client().call("GET", "templates/hosts")["Contents"], text)


def test_settings(place, holdfast):
    operator = Operator(place, holdfast)
    first = write_file(place.path / "password", "first\r\n".encode("utf-16"))
    node = place.node(extra=["--admin-password-file", first, "--files-limit", "1.5TB", "--token-rotation", "1h30m",
                             "--log-level", "Warning"]).start()
    operator.ok(node, "-P", "first", "users", "password", "rocketskates", "-", typed="\ufeffsecond\r\n")
    operator.ok(node, "-P", "second", "users", "password", "rocketskates", "[third]")
    write_file(place.path / ".drpclirc", "\ufeffRS_KEY = rocketskates:[third]\r\n\r\nrs_format=TEXT\r\nRS_NO_HEADER=yes\r\n")
    equal(operator.ok(node, "profiles", "list", "-J", "Name"), "global\n")
    equal(operator.ok(node, "journal", "--json", "--since", "2999-01-31 12:00:00"), "")
    operator.ok(node, "journal", "--since", "00:00")
    (place.path / ".drpclirc").unlink()
    (place.path / ".drpclirc").mkdir()  # as a container runtime does for a mount whose source is missing
    operator.fails(node, "profiles", "list", saying=".drpclirc: Is a directory")


def test_packs(place, holdfast):
    node, operator = place.node().start(), Operator(place, holdfast)
    for name, text in {"._Name.meta": "site\r\n", "._Version.meta": "tip\n", "._RequiredFeatures.meta": "virtual-media-boot, roles\n",
                       "params/a.yaml": "Name: same", "params/b.yaml": "Name: same\nDescription: a\nDescription: last",
                       "tasks/t.yaml": "Name: t1\nTemplates: [{Name: 1, Contents: true, Meta: {OS: esxi}}]"}.items():
        write_file(place.path / "source" / name, text)
    warnings = operator.ok(None, "contents", "bundle", place.path / "site.yaml", "--src", place.path / "source")
    contains(warnings, "params/b.yaml, line 3")
    contains(warnings, "params/b.yaml: another file")
    contains(json.loads(operator.ok(node, "contents", "upload", place.path / "site.yaml"))["Warnings"][0], "virtual-media-boot")
    equal(node.client().call("GET", "params/same")["Description"], "last")
    equal(node.client().call("GET", "tasks/t1")["Templates"][0]["Contents"], "true")


def test_certificates(place, holdfast):
    node, operator = place.node().start(), Operator(place, holdfast)

    def openssl(words):
        return subprocess.run(["openssl", *words.split()], cwd=place.path, check=True, capture_output=True).stdout

    for name, options in (("root", ""), ("middle", "-CA root.crt -CAkey root.key"), ("leaf", "-CA middle.crt -CAkey middle.key")):
        openssl(f"req -x509 -newkey ed25519 -nodes -subj /CN={name} -keyout {name}.key -out {name}.crt -config /dev/null {options} "
                f"-addext basicConstraints=CA:TRUE -addext subjectAltName=IP:{node.address}")
    certificate, key = openssl("x509 -in leaf.crt"), openssl("pkey -in leaf.key")
    write_file(place.path / "index", "")
    write_file(place.path / "ca.cnf", "[own]\ndatabase=index\nserial=serial\npolicy=names\n[names]\ncommonName=supplied\n")
    expired = openssl("ca -batch -config ca.cnf -name own -rand_serial -outdir . -cert root.crt -keyfile root.key -ss_cert root.crt "
                      "-startdate 20000101000000Z -enddate 20010101000000Z")
    for pair, cause in (((certificate, openssl("pkey -in leaf.key -aes128 -passout pass:secret")), "is encrypted"),
                        ((b"\n", key), "is empty"), ((certificate + certificate[:200], key), "certificate 2 is corrupt"),
                        ((expired, openssl("pkey -in root.key")), "expired")):
        operator.fails(node, "system", "certs", "set", *(write_file(place.path / str(n), pair[n]) for n in (0, 1)), saying=cause)
        body = {"Cert": base64.b64encode(pair[0]).decode(), "Key": base64.b64encode(pair[1]).decode()}
        equal(status_of(node.client(), "POST", "system/cert", body), 422)
    both = write_file(place.path / "both.pem", (key + certificate).decode().replace("\n", "\r\n").encode("utf-16"))
    for words in (("set", both, both), ("get", "--no-key")):
        equal(json.loads(operator.ok(node, "system", "certs", *words)), {"Cert": base64.b64encode(certificate).decode()})
    contains(base64.b64decode(json.loads(operator.ok(node, "system", "certs", "get"))["Key"]), key)
    done = subprocess.run([holdfast, "-E", url_of(node), "--ca", place.path / "middle.crt", "info", "get"], env={}, capture_output=True)
    expect(done.returncode == 0, done.stderr)
