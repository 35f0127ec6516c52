"""One script of commands gives the same results on an earlier release and on this build, except for the listed differences.

usage: same_commands.py HOLDFASTD HOLDFAST RELEASE

Each run has a fresh standalone node and the CLI of the same release. A listed difference that does not occur fails the test
too. Every difference belongs under "Breaking" in the changelog, unless the earlier release refused or ignored the command.
"""
import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))

import _paths  # noqa: E402, F401
from cluster_tools import expect, url_of
from harness import Workplace
from mixed_versions import last_release
from timing import DEADLINE

FAILS = "<exit code 1>"
FILES = {"motd": b"hello\n", "program": b"\x7fELF\0\0", "site.yaml": b"Name: site\nParams: {zip: 01234, country: NO, mtu: 9000}\n"}
CLOUD_CONFIG = "#cloud-config\nusers: []\n"
WORDS = ["plain", "12", "-1.5", "true", "null", '"12"', "[1,2]", '{"a":1}', "", "10.0.0.1", "1.2.3", "[::1]", "{{.Name}}", "one\ntwo",
         "a #b", "absent.yaml", "012345", "NO", "+4915112345", "Warning: keep out", CLOUD_CONFIG, "motd", "program", "-",
         '{{ "a" | upper }}']
SECRETS = ["s3cret", "012345", "123456", "NO", "a: b", '"quoted"']


def script(run):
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


# Each entry is (earlier release, this build). In these, 0.2.0 gave the input another meaning, which --as-json selects.
MEANINGS = {
    "YAML types": ({"zip": "01234", "country": "NO", "mtu": 9000}, {"zip": 668, "country": False, "mtu": 9000}),
    "replace params": ({"on-call": "yes", "mtu": 1500}, {"on-call": True, "mtu": 1500}),
    "set 012345": ("012345", 5349),
    "set NO": ("NO", False),
    "set +4915112345": ("+4915112345", 4915112345),
    "set Warning: keep out": ("Warning: keep out", {"Warning": "keep out"}),
    f"set {CLOUD_CONFIG}": (CLOUD_CONFIG, {"users": []}),
    "set motd": ("motd", "hello"),
    "set -": ("-", "typed"),
}
DIFFERENCES = {
    "0.2.0": {
        "missing document": ("absent.yaml", FAILS),
        "set [::1]": (" [::1]", "[::1]"),  # the space was a bug
        "empty field": ({}, {"b": 2}),
        "secure 123456": (123456, "123456"),
        "list rack=12": (["m2"], ["m1", "m2"]),
        "list reverse=1": (["m1", "m2"], ["m2", "m1"]),
    },
    "0.4.0": {},
    "0.3.0": {
        "unquoted JSON": (FAILS, "edge"),
        "null field": (["base"], []),
        "set program": (FAILS, "program"),
        'set {{ "a" | upper }}': (FAILS, '{{ "a" | upper }}'),
        "secure 012345": (5349, "012345"),
        "secure 123456": (123456, "123456"),
        "secure NO": (False, "NO"),
        "secure a: b": ({"a": "b"}, "a: b"),
        **{f"list {query}": (FAILS, ["m1", "m2"]) for query in ("retired=Ne(true)", "reverse=None", "slim=None", "decode=None")},
        **dict.fromkeys(("RS_NO_COLOR=x", "RS_TRUNCATE_LENGTH=40x"), (FAILS, "Name\nm1\nm2\n")),
    },
}


def stable_part(result, field):
    """Leaves out what a server generates, and fields that releases may add."""
    if isinstance(result, list):
        return [stable_part(one, field) for one in result]
    if isinstance(result, dict) and "Validated" in result:
        return result[field] if field else {name: result[name] for name in ("Name", "Description", "Params", "Profiles", "Meta")}
    return result


def run_script(daemon, holdfast, settings):
    """Returns the results by name, and the names of the commands that gave a warning."""
    results, warned = {}, set()
    with Workplace(daemon) as place:
        node, folder = place.node().start(), place.path / "work"
        folder.mkdir()
        for name, content in FILES.items():
            (folder / name).write_bytes(content)

        def run(name, *words, field=None, variables=None):
            environment = {"HOME": str(place.path), "RS_ENDPOINT": url_of(node), **settings, **(variables or {})}
            done = subprocess.run([holdfast, "--insecure", *words], env=environment, cwd=folder, input="typed\n", text=True,
                                  capture_output=True, timeout=DEADLINE, check=False)
            expect(done.returncode in ((0, 1) if name else (0,)), f"{holdfast} {words} exited with {done.returncode}: {done.stderr}")
            if name is None:
                return
            expect(name not in results, f"two commands are named {name}")
            try:
                results[name] = FAILS if done.returncode else stable_part(json.loads(done.stdout), field)
            except json.JSONDecodeError:
                results[name] = done.stdout
            if "warning: " in done.stderr:
                warned.add(name)

        script(run)
        node.terminate()
    return results, warned


def compare(title, old, new, listed):
    def text(result):  # in Python, False equals 0
        return json.dumps(result, sort_keys=True)

    found = {name: (old[name], new[name]) for name in old if text(old[name]) != text(new[name])}
    wrong = [f"{name!r}: expected {listed.get(name, 'no difference')}, found {found.get(name, 'no difference')}"
             for name in sorted(found.keys() | listed.keys()) if text(found.get(name)) != text(listed.get(name))]
    expect(not wrong, "\n".join([title, *wrong]))
    print(f"{title}: {len(old)} results, {len(found)} expected differences")


def main():
    daemon, holdfast = map(os.path.abspath, sys.argv[1:3])
    release = sys.argv[3]
    old_daemon = pathlib.Path(last_release(daemon, release))
    old, _ = run_script(str(old_daemon), old_daemon.with_name(f"holdfast-{release}"), {})
    new, warned = run_script(daemon, holdfast, {})
    compare(release, old, new, DIFFERENCES[release] | (MEANINGS if release == "0.2.0" else {}))
    expect(MEANINGS.keys() <= warned, f"no warning for {MEANINGS.keys() - warned}")
    as_json, warned = run_script(daemon, holdfast, {"RS_VALUES": "json"})
    compare("this build with RS_VALUES=json", as_json, new, MEANINGS)
    expect(not MEANINGS.keys() & warned, f"a warning despite RS_VALUES for {MEANINGS.keys() & warned}")


if __name__ == "__main__":
    main()
