"""Nothing is stored or removed silently that a file's author did not write."""
import json
import subprocess

import pytest
from cluster_tools import url_of
from input_tools import write_file
from timing import DEADLINE

SITE = """
- {Kind: params, Name: pin, Secure: true, Schema: {type: string}}
- {Kind: params, Name: code, Secure: true, Schema: {type: number}}
- {Kind: params, Name: release, Schema: {type: string}}
- {Kind: profiles, Name: bmc, Meta: {rack: r1}, Params: {pin: sesame, mtu: 1500, login: {user: root, pass: hush}}}
"""


class Site:
    def __init__(self, node, holdfast):
        self.node, self.holdfast, self.api = node, holdfast, node.client()
        self.reset()

    def reset(self):
        self.run("apply", "-", typed=SITE)

    def run(self, *words, typed="", status=0):
        done = subprocess.run([self.holdfast, "--insecure", "-E", url_of(self.node), *map(str, words)], input=typed, text=True,
                              env={"HOME": str(self.node.root.parent)}, capture_output=True, timeout=DEADLINE)
        assert done.returncode == status, done
        return done

    def apply(self, body, *flags, status=0):
        return self.run("apply", "-", *flags, typed="Kind: profiles\nName: bmc\n" + body, status=status)

    def param(self, name):
        return self.api.call("GET", f"profiles/bmc/params/{name}?decode=true")


@pytest.fixture
def site(node, holdfast):
    return Site(node, holdfast)


def test_apply_refuses_a_key_without_a_value(site):
    before = site.api.call("GET", "profiles/bmc")
    for body, key, line in (("Params:\n  pin:\n", "Params.pin", 4), ("Params:\n  mtu: 1\n  pin: #hunter2\n", "Params.pin", 5),
                            ("Params:\n  pin: &4kT9x\n", "Params.pin", 4), ("params: {mtu, x: 1}\n", "Params.mtu", 3),
                            ("Meta:\n  rack:\r\n", "Meta.rack", 4), ("Params:\n  <<: {pin: }\n", "Params.pin", 4)):
        for flags in ([], ["--null", "keep"], ["--as-json"], ["--dry-run"]):
            said = site.apply(body, *flags, status=1).stderr
            assert f"line {line}: {key} has no value" in said and "hunter2" not in said and "4kT9x" not in said
    assert site.api.call("GET", "profiles/bmc") == before


def test_apply_reports_a_removal(site):
    assert "Params.pin would be removed" in site.apply("Params: {pin: null}", "--dry-run").stderr
    done = site.apply("Params: {pin: ~, mtu: 9000}")
    assert done.stdout.splitlines()[0] == "profiles/bmc updated: Params.mtu, Params.pin"
    assert "Params.pin was removed" in done.stderr and "mtu" not in done.stderr and site.param("pin") is None
    report = json.loads(site.apply("Params: {mtu: 1}", "--prune-params", "-F", "json").stdout)
    assert report["Objects"][0]["Changes"] == [{"Field": "Params.login", "Removed": True}, {"Field": "Params.mtu"}]


def test_apply_warns_where_the_meaning_stays(site):
    for body, name, stored, warning in (("pin: &4kT 9x", "pin", "9x", "line 4: Params.pin begins with a YAML anchor"),
                                        ("pin: 4k #T9x", "pin", "4k", "line 4: Params.pin ends before a #"),
                                        ('pin: ""', "pin", "", "an empty string replaces the secret in Params.pin"),
                                        ("login: {pass: }", "login", {"pass": None}, "line 4: Params.login.pass has no value")):
        said = site.apply(f"Params:\n  {body}\n").stderr
        assert warning in said and "4kT" not in said and site.param(name) == stored
    assert site.apply("Params:\n  a: &x one #note\n  b: *x\n  pin: 4k # note\n").stderr == ""
    assert "empty string" in site.run("profiles", "set", "bmc", "param", "pin", "to", "").stderr


def test_update_warns_of_a_key_without_a_value(site):
    said = site.run("profiles", "update", "bmc", "Params:\n  pin:\n  login:\n    pass:\nMeta:\n  rack:\n").stderr
    for line, key in ((2, "Params.pin"), (4, "Params.login.pass"), (6, "Meta.rack")):
        assert (f"line {line}: {key}" in said or f"line {line}: a part of Params.login" in said) and "so it is removed" in said
    assert (site.param("pin"), site.param("login"), site.api.call("GET", "meta/profiles/bmc")) == (None, {"user": "root"}, {})
    assert site.run("profiles", "update", "bmc", "Params: {mtu: null}").stderr == ""
    assert "Params.a has no value" in site.run("profiles", "create", "Name: new\nDescription:\nParams:\n  a:\n").stderr


def test_repeated_json_keys(site):
    text = '{"Name": "bmc", "Params": {"a": 1},\n"Params": {"b": 1}}'
    said = site.run("apply", "-", "--kind", "profiles", typed=text, status=1).stderr
    assert "line 2: the key 'Params' appears twice" in said and site.param("b") is None
    assert "line 2: the key 'Params' appears twice" in site.run("profiles", "update", "bmc", "-", typed=text).stderr
    assert (site.param("a"), site.param("b")) == (None, 1)
    for words in (["set", "bmc", "param", "any", "to"], ["params", "bmc"]):
        assert "the key 'k' appears twice" in site.run("profiles", *words, '{"k": 1, "\\u006b": 2}').stderr
    assert site.run("profiles", "params", "bmc", '{"x": {"k": 1}, "y": {"k": 1}}').stderr == ""
    _, headers, _ = site.api.request("POST", "/api/v3/profiles", text.replace("bmc", "raw"))
    assert "the key Params appears twice" in headers["warning"]


def test_values_that_do_not_print_as_written(site):
    for written, kind, printed in (("1.30", "number", "1.3"), ("2.0", "number", "2"), ("012345", "number", "5349"),
                                   ("20270104.1", "number", "2.02701041e+07"), ("NO", "boolean", "false")):
        wanted = f"kube/version: {written}` is stored as the {kind} {printed}"
        assert f"line 4: `Params.{wanted}" in site.apply(f"Params:\n  kube/version: {written}\n").stderr
        assert wanted in site.run("profiles", "update", "bmc", f"Params: {{kube/version: {written}}}").stderr
        assert wanted in site.run("profiles", "set", "bmc", "param", "kube/version", "to", written).stderr
        assert json.loads(printed) == site.param("kube/version")
        assert site.apply(f"Params: {{kube/version: {written}}}", "--as-yaml").stderr == ""
    assert "`Params.v[1]: 1.10` is stored" in site.run("profiles", "update", "bmc", '{"Params": {"v": [1, 1.10]}}').stderr
    assert site.run("profiles", "set", "bmc", "param", "v", "to", '"1.30"').stderr == "" and site.param("v") == "1.30"
    site.run("profiles", "update", "bmc", '{"Meta": {"version": 1.10}}')
    assert site.api.call("GET", "meta/profiles/bmc")["version"] == "1.10"


def test_no_warning_where_nothing_is_lost(site):
    done = site.apply("Meta: {v: 1.30}\nParams: {pin: 012345, release: 1.30, a: 1.5, b: true, c: '1.30', d: 1234e56, e: -7}")
    assert done.stderr == "" and [site.param(name) for name in ("pin", "release")] == ["012345", "1.30"]
    assert site.run("params", "create", "{Name: share, Secure: no, Schema: {type: number, minimum: 0.0}}").stderr == ""
    assert site.apply("Params: {share: 0.50}").stderr == ""
    site.apply("Params: {v: 2.0, w: 1234567.5}")
    assert site.run("apply", "-", "--kind", "profiles", typed=site.run("profiles", "show", "bmc").stdout).stderr == ""


def test_warnings_show_no_secret(site):
    for said in (site.apply("Params: {code: 077.70}").stderr, site.apply("Params: {db/password: 077.70}").stderr,
                 site.run("profiles", "set", "bmc", "param", "code", "to", "077.70").stderr,
                 site.apply("Params: {root_pass: 0777, login: {api-key: 0777}}").stderr,
                 site.run("profiles", "update", "bmc", "Params: {db/password: 77.70}").stderr,
                 site.run("params", "create", "{Name: other, Secure: true, Schema: {default: 77.70}}").stderr):
        assert "does not print as it was written" in said and "77" not in said


def test_a_comment_in_the_file_of_a_secure_value(site, tmp_path):
    file = write_file(tmp_path / "pin", "# Ansible managed\nhunter2\n")
    said = site.run("profiles", "set", "bmc", "param", "pin", "to", file, "--as-yaml").stderr
    assert "has a comment" in said and "hunter2" not in said and site.param("pin") == file.read_text()
