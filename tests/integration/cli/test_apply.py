"""`holdfast apply` converges, checks everything first, keeps secrets and other clients' changes, and reports what it did."""
import json

from apply_tools import Operator, proxy, refusal
from cluster_harness import STEADY, Cluster
from cluster_tools import expect, wait_member
from input_tools import contains, equal, replace, status_of, write_file

# Each object comes before those that it needs.
SITE = """\
Kind: Machine
Name: web1
Workflow: install
Profiles: [web]
Params: {ipmi/pin: 012345}
Meta: {feature-flags: extra}
---
{kind: workflows, name: install, stages: [setup]}
---
{Kind: stages, Name: setup, Tasks: [greet], RunnerWait: false}
---
- {Kind: tasks, Name: greet, Prerequisites: [prepare], Templates: [{Name: note, ID: note}], ExtraRoles: []}
- {Kind: tasks, Name: prepare}
- {Kind: profiles, Name: web, Profiles: [base], Description: 1.10}
- {Kind: profiles, Name: base, Params: {dns: {servers: [a, b], search: lab}, ipmi/pin: hunter2}}
- {Kind: templates, ID: note, Contents: hello}
- {Kind: reservations, Addr: 192.0.2.5, Token: "52:54:00:00:00:01", Scoped: true, Strategy: ""}
- {Kind: subnets, Name: lab, Subnet: 192.0.2.0/24, ActiveStart: 192.0.2.10, ActiveEnd: 192.0.2.20, Pickers: [], ActiveLeaseTime: 0}
- {Kind: tenants, Name: team, Users: [bob]}
- {Kind: users, Name: bob, Roles: [viewer]}
- {Kind: roles, Name: viewer, Claims: [{Scope: machines, Action: get, Specific: "*"}]}
- {Kind: params, Name: ipmi/pin, Secure: true}
"""
ORDER = ["params/ipmi/pin", "roles/viewer", "users/bob", "tenants/team", "templates/note", "profiles/base", "profiles/web",
         "tasks/prepare", "tasks/greet", "stages/setup", "workflows/install", "subnets/lab", "reservations/192.0.2.5", "machines/web1"]
THREE = "[{Kind: profiles, Name: p1}, {Kind: profiles, Name: p2}, {Kind: profiles, Name: p3}]"


def profile(**fields):
    return json.dumps({"Kind": "profiles", "Name": "p1", **fields})


def names(operator, kind):
    return [one["Name"] for one in operator.api.call("GET", kind)]


def test_converges_through_a_passive_member(place, holdfast):
    cluster = Cluster(place, count=2, extra=STEADY).form()
    wait_member(cluster, cluster.nodes[1])
    operator = Operator(place, holdfast, cluster.nodes[1])
    equal(operator.results(SITE), [f"{one} created" for one in ORDER])
    equal(operator.results(SITE), [f"{one} unchanged" for one in ORDER])
    equal([operator.report[key] for key in ("Ok", "Changed", "Previewed")], [True, False, True])


def test_dry_run_and_second_run_write_nothing(place, holdfast):
    operator = Operator(place, holdfast)
    changed = SITE.replace("hunter2", "hunter3").replace(", search: lab", "").replace("1.10", "new")
    for text in (SITE, changed):
        before = operator.log_state()
        predicted = operator.json("apply - --dry-run --diff", text)
        operator.expect_no_write(before)
        equal(operator.json("apply - --diff", text), predicted | {"DryRun": False})
        before = operator.log_state()
        contains(operator.run("apply -", text), "14 unchanged; nothing was changed")
        operator.expect_no_write(before)
    equal([one["Changes"] for one in predicted["Objects"] if one["Result"] == "updated"],
          [[{"Field": "Params.dns", "Old": {"search": "lab", "servers": ["a", "b"]}, "New": {"servers": ["a", "b"]}},
            {"Field": "Params.ipmi/pin", "Old": "(hidden)", "New": "(hidden)"}],
           [{"Field": "Description", "Old": "1.10", "New": "new"}]])
    equal(operator.api.call("GET", "machines/Name:web1/params/ipmi/pin?decode=true"), "012345")
    equal(operator.api.call("GET", "profiles/base/params/ipmi/pin?decode=true"), "hunter3")
    equal(operator.api.call("GET", "stages/setup")["RunnerWait"], False)
    for kind in ("machines", "users", "subnets", "stages", "bootenvs", "profiles"):  # some belong to a content pack
        equal({one.split()[-1] for one in operator.results(operator.run(f"{kind} list"), f"--kind {kind}")}, {"unchanged"})


def test_maps_and_nulls(place, holdfast):
    operator = Operator(place, holdfast)
    operator.api.call("POST", "profiles", {"Name": "p1", "Description": "d", "Params": {"aa": 1, "bb": 2, "cc": 3}, "Meta": {"x": "y"}})
    operator.run("apply -", "Kind: profiles\nName: p1\nDescription:\nParams:\n  # none\n")
    contains(operator.run("apply -", profile(Params={"aa": 1.0, "bb": None, "d/~d": 4})), "p1 updated: Params.bb, Params.d/~d")
    stored = operator.api.call("GET", "profiles/p1")
    equal([stored["Description"], stored["Params"]], ["d", {"aa": 1, "cc": 3, "d/~d": 4}])
    operator.run("apply - --prune-params", profile(Params={"aa": 1}, Description=None, Meta={}))
    stored = operator.api.call("GET", "profiles/p1")
    equal([stored["Description"], stored["Params"], stored["Meta"]], ["", {"aa": 1}, {"x": "y"}])


def test_exit_code_for_drift(place, holdfast):
    operator = Operator(place, holdfast)
    operator.run("apply - --dry-run", profile())
    operator.run("apply - --dry-run --exit-code", profile(), code=3)
    operator.run("apply - --exit-code", profile(), code=3)
    operator.run("apply - --dry-run --exit-code", profile())
    operator.run("apply - --dry-run --exit-code", THREE + "\n---\n{Kind: profiles, Name: p4, Profiles: 1}", code=1)


def test_whole_objects(place, holdfast):
    operator = Operator(place, holdfast)
    site = SITE.replace(", RunnerWait: false", "").replace(", Pickers: [], ActiveLeaseTime: 0", "")
    operator.run("apply - --whole", site)
    before = operator.log_state()
    contains(operator.run("apply - --whole --exit-code", site), "14 unchanged")  # the server's defaults are no drift
    operator.expect_no_write(before)
    for kind in ("machines", "users", "subnets", "stages", "bootenvs", "profiles", "tasks", "params", "pools"):
        if operator.api.call("GET", kind):
            operator.run(f"apply - --whole --exit-code --kind {kind}", operator.run(f"{kind} list"))

    machine = operator.api.call("GET", "machines/Name:web1")
    operator.run("apply -", "[{Kind: profiles, Name: web, Meta: {a: b}, Params: {cc: 1}}, {Kind: subnets, Name: lab, Proxy: false, "
                            "ActiveLeaseTime: 999, Params: {cc: 1}}]")
    less = site.replace(", Roles: [viewer]", "").replace("Workflow: install\n", "").replace("Params: {ipmi/pin: 012345}\n", "")
    operator.run("apply - --dry-run --exit-code", less)
    said = operator.run("apply - --whole --exit-code", less, code=3)
    for line in ("users/bob updated: Roles", "profiles/web updated: Meta.a, Params.cc", "lab updated: ActiveLeaseTime, Params.cc",
                 "4 updated", "users/bob: Roles was emptied"):
        contains(said, line)
    equal(operator.api.call("GET", "users/bob")["Roles"], [])
    equal(operator.api.call("GET", "machines/Name:web1"), machine | {"Params": {}})
    operator.run("apply - --whole --exit-code", less)


def test_whole_keeps_a_field_that_may_be_a_mistake(place, holdfast):
    operator = Operator(place, holdfast)
    operator.run("apply -", profile(Description="d", Params={"aa": 1}))
    before = operator.log_state()
    for field in ("Description", "params"):
        contains(operator.run("apply - --whole", f"Kind: profiles\nName: p1\n{field}:\n", code=1), f"{field} has no value")
    operator.run("apply - --whole --null keep --exit-code", profile(Description=None, Params=None))
    operator.expect_no_write(before)


def test_files_and_directories(place, holdfast):
    operator = Operator(place, holdfast)
    write_file(place.path / "site/a.YML", "\ufeffKind: profiles\r\nName: p1\r\n---\r\n".encode("utf-16-le"))
    write_file(place.path / "site/below/b.json", profile(Name="p2"))
    for ignored in ("site/README.md", "site/.git/c.yaml"):
        write_file(place.path / ignored, "not: [yaml")
    write_file(place.path / "one", "Name: p3")
    contains(operator.run("apply site - -f one --kind profile", "Name: p4"), "4 created")
    (place.path / "empty").mkdir()
    contains(operator.run("apply empty", code=1), "empty has no .yaml")
    contains(operator.run("apply site absent.yaml", code=1), "cannot read absent.yaml")


def test_bad_input_changes_nothing(place, holdfast):
    operator = Operator(place, holdfast)
    operator.api.call("POST", "machines", {"Name": "old", "Uuid": "11111111-2222-3333-4444-55555555aaaa"})
    before = operator.log_state()
    for text, message in (
            ("Name: p2", "line 3: the object has no Kind"),
            ("{Kind: jobs}", "cannot apply the kind 'jobs'"),
            ("{Kind: profiles}", "the object has no Name"),
            ("{Kind: profiles, Name: p2, Descripton: x}", "unknown field Descripton"),
            ("{Kind: profiles, Name: p2, Profiles: base}", "field Profiles"),
            ("Kind: profiles\nName: p2\nKind: profiles\nName: p3", "line 5: the key 'Kind' appears twice"),
            ("{Kind: profiles, Name: p1}", "profiles/p1 is also defined in standard input, line 1"),
            ("{Kind: profiles, Name: global/params}", "leads to something else"),
            ("[{Kind: machines, Name: old}, {Kind: machines, Name: new, Uuid: 11111111-2222-3333-4444-55555555AAAA}]", "the same object"),
            ("{Kind: users, Name: bob, Password: hunter2}", "--if-changed"),
            ("[text]", "item 1: expected an object"),
            ('""', "expected an object"),
            ("{Kind: profiles, Name: '1'}", "Invalid Name"),
            ("{Kind: machines, Name: web1, Workflow: absent}", "Workflow absent does not exist"),
            ("{Kind: stages, Name: none, Description: mine}", "ReadOnly"),
            ("[{Kind: params, Name: port, Schema: {type: integer}}, {Kind: profiles, Name: p2, Params: {port: x}}]", "Invalid type")):
        for options in ("", "--dry-run"):
            printed = operator.run(f"apply - {options}", f"{{Kind: profiles, Name: p1}}\n---\n{text}\n", code=1)
            contains(printed, message)
            contains(printed, "Nothing was changed")
    operator.expect_no_write(before)


def test_machine_progress_and_secrets_stay(place, holdfast):
    operator = Operator(place, holdfast)
    operator.run("apply -", SITE)
    machine, user = operator.run("machines show web1"), operator.run("users show bob")
    job = operator.api.call("POST", "jobs", {"Machine": json.loads(machine)["Uuid"]})["Uuid"]
    for state in ("running", "failed"):
        operator.api.call("PATCH", f"jobs/{job}", replace("/State", state))
    operator.api.call("PUT", "users/bob/password", {"Password": "revokes"})
    before = operator.log_state()
    contains(operator.run("apply - --kind machines", machine), "kept Runnable")
    equal(operator.results(user, "--kind users"), ["users/bob unchanged"])
    operator.expect_no_write(before)
    contains(operator.run("apply - --kind machines --force", machine), "web1 updated: Runnable")
    for name, work in (("idle", "Stage: setup, Tasks: [greet]"), ("held", "Workflow: install")):
        text = f"{{Kind: machines, Name: {name}, {work}, OS: debian, Runnable: false}}"
        equal(operator.results(text) + operator.results(text), [f"machines/{name} created", f"machines/{name} unchanged"])
        stored = operator.api.call("GET", f"machines/Name:{name}")
        equal([stored["OS"], stored["Runnable"]], ["debian", False])


def test_secrets(place, holdfast):
    operator = Operator(place, holdfast)
    operator.run("apply -", profile(Params={"pin": "hunter1", "db/password": "hunter2"}))
    secure = "{Kind: params, Name: pin, Secure: true, Schema: {default: hunter5}}\n---\n"
    printed = operator.run("apply - --diff", secure + profile(Params={"pin": "hunter3", "db/password": "hunter4"}))
    equal(operator.api.call("GET", "profiles/p1/params/pin?decode=true"), "hunter3")
    login = operator.account("blind", ("profiles", "get,update,updateSecure"))
    printed += operator.run(f"apply - --diff {login}", profile(Params={"pin": "hunter6"}))
    contains(printed, "cannot decrypt Params.pin")
    equal(operator.api.call("GET", "profiles/p1/params/pin?decode=true"), "hunter6")
    printed += operator.run("apply - --diff", secure.replace("5", "7") + profile(Params={"pin": None}))
    expect("hunter" not in printed, printed)


def test_preview_has_the_permissions_of_the_writes(place, holdfast):
    operator = Operator(place, holdfast)
    login = operator.account("helper", ("profiles,users", "get,create"), ("params", "get"))
    operator.api.call("POST", "params", {"Name": "pin", "Secure": True})
    for text in ("{Kind: users, Name: boss, Roles: [superuser]}", "{Kind: profiles, Name: global, Description: x}",
                 "{Kind: profiles, Name: p2, Params: {pin: x}}"):
        equal(sorted(one.split()[1] for one in operator.results(f"- {profile()}\n- {text}", login, code=1)), ["failed", "skipped"])
    equal(names(operator, "profiles"), ["global"])
    machine = operator.api.call("POST", "machines", {"Name": "web1"})["Uuid"]
    equal([one["Status"] for one in operator.api.call("POST", "objects/preview", [{"Model": "jobs", "Object": {"Machine": machine}},
                                                                                  {"Model": "profiles"}, 7])], [400] * 3)
    agent = operator.node.client(authorization="Bearer " + operator.api.call("GET", f"machines/{machine}/token")["Token"])
    equal(status_of(agent, "POST", "objects/preview", []), 403)


def test_concurrent_changes(place, holdfast):
    operator = Operator(place, holdfast)

    def race(write, method, path, body, text, code):
        pending = [body]

        def intercept(request, forward):
            if request == write and pending:
                operator.api.call(method, path, pending.pop())
            return forward()
        with proxy(operator.node, intercept) as options:
            return operator.results(text, options, code)[0].split()[1]

    equal(race("POST profiles", "POST", "profiles", {"Name": "p1", "Params": {"aa": 1}}, profile(Params={"aa": 1}), 0), "unchanged")
    equal(race("POST profiles", "POST", "profiles", {"Name": "p2"}, profile(Name="p2", Description="mine"), 1), "failed")
    for theirs, value, mine, result in (("aa", 2, {"aa": 3}, "failed"), ("bb", 2, {"bb": 3}, "failed"), ("cc", 2, {"dd": 3}, "updated"),
                                        ("ee", 2, {"dd": 4}, "updated"), ("ff", 2, {"ff": 2}, "unchanged")):
        code = int(result == "failed")
        equal(race("PATCH profiles/p1", "POST", f"profiles/p1/params/{theirs}", value, profile(Params=mine), code), result)
    equal(operator.api.call("GET", "profiles/p1/params"), {"aa": 2, "bb": 2, "cc": 2, "dd": 4, "ee": 2, "ff": 2})


def test_failures_midway(place, holdfast):
    operator = Operator(place, holdfast)

    def disturbed(later_writes, code):
        writes = []

        def intercept(request, forward):
            writes.extend([request] if request == "POST profiles" else [])
            if request != "POST profiles" or len(writes) == 1 or len(writes) > 1 + len(later_writes):
                return forward()
            return later_writes[len(writes) - 2](forward)
        with proxy(operator.node, intercept) as options:
            results = [one.split()[1] for one in operator.results(THREE, options, code)]
        stored = names(operator, "profiles")[1:]
        for name in stored:
            operator.api.call("DELETE", f"profiles/{name}")
        return results, stored

    def unavailable(_):
        return refusal(503, "Nothing was changed")

    def lose_response(forward):
        forward()

    equal(disturbed([unavailable], 1), (["created", "failed", "skipped"], ["p1"]))
    equal(disturbed([lambda forward: forward() and refusal(504, "unknown")], 2), (["created", "unknown", "skipped"], ["p1", "p2"]))
    equal(disturbed([lose_response, unavailable], 2), (["created", "unknown", "skipped"], ["p1", "p2"]))
    equal(disturbed([lose_response], 0), (["created"] * 3, ["p1", "p2", "p3"]))
    secure = "{Kind: params, Name: pin, Secure: true}\n---\n" + profile(Params={"pin": "x"})
    with proxy(operator.node, lambda request, forward: unavailable(0) if request.startswith("PATCH") else forward()) as options:
        contains(operator.run(f"apply - {options}", secure, 1), "it was created, but the write of Params.pin failed")
    equal(operator.results(secure), ["params/pin unchanged", "profiles/p1 updated"])


def test_server_without_preview(place, holdfast):
    operator = Operator(place, holdfast)
    with proxy(operator.node, lambda request, forward: refusal(404, "No route") if "preview" in request else forward()) as options:
        contains(operator.run(f"apply - --dry-run {options}", SITE), "did not check the changes in advance")
        equal(names(operator, "machines"), [])
        operator.results(SITE, options)
        equal(operator.results(SITE, options), [f"{one} unchanged" for one in ORDER])
        equal(operator.report["Previewed"], False)
