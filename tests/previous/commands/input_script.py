"""How the CLI reads values, files and filters. The script uses only what 0.2.0 has, and records only the values in question."""
import json
import shlex

FAILS = "<exit code 1>"
FILES = {"motd": b"hello\n", "program": b"\x7fELF\0\0", "site.yaml": b"Name: site\nParams: {zip: 01234, country: NO, mtu: 9000}\n"}
CLOUD_CONFIG = "#cloud-config\nusers: []\n"
WORDS = ["plain", "12", "-1.5", "true", "null", '"12"', "[1,2]", '{"a":1}', "", "10.0.0.1", "1.2.3", "[::1]", "{{.Name}}", "one\ntwo",
         "a #b", "absent.yaml", "012345", "NO", "+4915112345", "Warning: keep out", CLOUD_CONFIG, "motd", "program", "-",
         '{{ "a" | upper }}']
SECRETS = ["s3cret", "012345", "123456", "NO", "a: b", '"quoted"']


def cases(run):
    """`run(name, *words)` records a result under that name. Without a name, the command must only succeed."""
    run(None, "profiles", "create", "base")
    run("create", "profiles", "create", '{"Name": "web", "Description": "d", "Profiles": ["base"], "Meta": {"a": "b"}}')
    run("create twice", "profiles", "create", "web")
    run("invalid name", "profiles", "create", "10g-nics")
    run("YAML types", "profiles", "create", "site.yaml", field="Params")
    run("missing document", "profiles", "create", "absent.yaml", field="Name")
    run("unquoted JSON", "profiles", "update", "base", '{"Description": edge}', field="Description")
    run("merge", "profiles", "update", "web", '{"Params": {"a": 1, "b": 2}}')
    run("null in a map", "profiles", "update", "web", '{"Params": {"a": null}}')
    run("replace params", "profiles", "params", "base", "{on-call: yes, mtu: 1500}")
    run("meta", "profiles", "meta", "set", "base", "key", "rack", "to", "012")
    run(None, "profiles", "update", "web", '{"Profiles": null}')
    run("null field", "profiles", "show", "web", field="Profiles")
    run(None, "profiles", "update", "web", "Params:\n")
    run("empty field", "profiles", "params", "web")

    for word in WORDS:
        run(f"set {word}", "profiles", "set", "global", "param", "any", "to", word)
    run(None, "params", "create", '{"Name": "pin", "Secure": true}')
    for word in SECRETS:
        run(None, "profiles", "set", "base", "param", "pin", "to", word)
        run(f"secure {word}", "profiles", "get", "base", "param", "pin", "--decode")

    run(None, "machines", "create", '{"Name": "m1", "Params": {"rack": "12"}}')
    run(None, "machines", "create", '{"Name": "m2", "Params": {"rack": 12}}')
    for query in ("Name=m1", "Name=In(m1,m2)", "Name=Re(2$)", "rack=12", "retired=Ne(true)", "reverse=true", "reverse=None", "reverse=1",
                  "slim=None", "decode=None", "limit=1", "limit=x"):
        run(f"list {query}", "machines", "list", "sort=Name", query, field="Name")
    run("count", "machines", "count")
    run("addprofile", "machines", "addprofile", "Name:m1", "base", field="Profiles")
    run("destroy in use", "profiles", "destroy", "base")
    run("destroy", "profiles", "destroy", "site")
    run("exists", "profiles", "exists", "site")
    for name, text in (("RS_NO_COLOR", "x"), ("RS_NO_HEADER", "true"), ("RS_TRUNCATE_LENGTH", "40x")):
        run(f"{name}={text}", "machines", "list", "sort=Name", "-F", "text", "-J", "Name", variables={name: text})

    run(None, "files", "upload", "motd", "as", "notes/motd")
    run("download", "files", "download", "notes/motd", "to", "-")
    run("list files", "files", "list", "notes")


def stable_part(result, field):
    """Leaves out what a server generates, and fields that releases may add."""
    if isinstance(result, list):
        return [stable_part(one, field) for one in result]
    if isinstance(result, dict) and "Validated" in result:
        return result[field] if field else {name: result[name] for name in ("Name", "Description", "Params", "Profiles", "Meta")}
    return result


def inputs(site):
    site.target = site.node().start()  # without the options of later releases
    for name, content in FILES.items():
        site.write(name, content)

    def run(name, *words, field=None, variables=None):
        code, output, errors = site.execute(shlex.join(words), None, "typed\n", variables)
        assert code in ((0, 1) if name else (0,)), f"{site.holdfast} {words} exited with {code}: {errors.decode()}"
        if name is None:
            return
        try:
            value = FAILS if code else stable_part(json.loads(output), field)
        except json.JSONDecodeError:
            value = output.decode()
        site.record(name.replace("\n", "\\n"), None, False, {"value": value, "errors": errors.decode()})

    cases(run)
