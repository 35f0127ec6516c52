#!/usr/bin/env python3
"""Who gets which tokens and secure values from jobs and templates, and what the tokens allow.

    render_tokens.py HOLDFASTD HOLDFAST
"""
import json
import sys

from asking import Asker, cases_in, finish, patch_of, run_cases, same
from render_tools import Machine, make_task, running, set_secret, with_token

from cluster_tools import Cli
from harness import Workplace
from timing import DEADLINE
from websocket_client import WebSocket

CREATE_PROFILES = [{"scope": "profiles", "action": "create", "specific": "*"}]
EVERYTHING = [{"scope": "*", "action": "*", "specific": "*"}]
# All that 0.3.0 required of a user who obtains a machine's token.
AS_MACHINE = [("machines", "*", "*"), ("jobs", "*", "*"), ("info", "get", "*"), ("events", "post", "*"),
              ("bootenvs,contexts,params,profiles,stages,tasks,templates,workflows,files,isos", "list,get", "*")]


def status(caller, method, path, body=None):
    return caller.client.request(method, "/api/v3/" + path, body)[0]


def test_job_token(api, cli):
    api.make("roles", "lister", Claims=[{"scope": "users", "action": "get", "specific": "*"}])
    task = make_task(api, "plain", ExtraClaims=CREATE_PROFILES, ExtraRoles=["lister"])
    for ending in ("finished", "failed", "incomplete", "deleted"):
        machine = Machine(api, Tasks=[task, make_task(api, "next")])
        created = machine.start()
        same([claim["scope"] for claim in created["ExtraClaims"]], ["users", "profiles"])
        assert "Token" not in api.get(machine.job)
        job = with_token(api.node, created["Token"])
        job.make("profiles", "by-" + ending)
        job.get("users/rocketskates")
        job.change(machine.path, Description="still the machine")
        job.refused(403, "profiles delete", "DELETE", "profiles/by-" + ending)
        machine.agent.refused(403, "profiles create", "POST", "profiles", {"Name": "no"})
        derived = with_token(api.node, job.get(machine.path + "/token")["Token"])
        derived.refused(403, "profiles create", "POST", "profiles", {"Name": "no"})
        if ending == "deleted":
            api.call("DELETE", machine.path)
        else:
            machine.agent.change(machine.job, State=ending)
        job.refused(403, "Invalid token", "POST", "profiles", {"Name": "no"})
        if ending == "incomplete":
            with_token(api.node, machine.start()["Token"]).make("profiles", "resumed")
        elif ending != "deleted":
            machine.agent.change(machine.job, State="running")
            job.refused(403, "Invalid token", "GET", "info")
        if ending == "finished":
            machine.agent.change(machine.job, State="finished")
            assert "Token" not in machine.start()
    for path in api.node.root.rglob("*"):
        assert not path.is_file() or created["Token"].encode() not in path.read_bytes(), path


def test_streams_end_with_their_job(api, cli):
    machine = Machine(api, Tasks=[make_task(api, "x", ExtraClaims=CREATE_PROFILES)])
    of_job, of_agent = (WebSocket(api.node, authorization="Bearer " + token)
                        for token in (machine.start()["Token"], machine.token))
    for stream in (of_job, of_agent):
        stream.send("register machines.update." + machine.uuid)
        same(stream.receive(DEADLINE)["Action"], "register")
    machine.agent.change(machine.job, State="incomplete")
    same(of_job.receive(DEADLINE), None)
    api.change(machine.path, Address="10.9.9.9")
    api.change(machine.path, Description="later")
    same([of_agent.receive(DEADLINE)["Object"]["Description"] for _ in range(2)], ["", "later"])


def test_who_gets_the_job_token(api, cli):
    task = make_task(api, "x", ExtraClaims=EVERYTHING)
    restricted = Machine(api, Tasks=[task])
    narrow = with_token(api.node, restricted.agent.get(restricted.path + "/token?scope=jobs,machines")["Token"])
    assert "Token" not in narrow.post("jobs", {"Machine": restricted.uuid})
    assert "Token" not in api.user("starter", ("jobs", "*", "*")).post("jobs", {"Machine": Machine(api, Tasks=[task]).uuid})
    plain = Machine(api, Tasks=[make_task(api, "x")])
    plain.agent.refused(403, "cannot grant", "POST", "jobs", {"Machine": plain.uuid, "Task": task, "ExtraClaims": EVERYTHING})
    plain.start()
    plain.agent.refused(403, "cannot grant", "PATCH", plain.job,
                        [*patch_of({"Task": task}), {"op": "add", "path": "/ExtraClaims", "value": EVERYTHING}])
    missing = running(api, "{{1}}", {"ExtraRoles": ["absent"]})
    assert "extra role absent does not exist" in missing.log()


def test_machine_token(api, cli):
    other = Machine(api)
    for method in ("GenerateToken", "GenerateInfiniteToken"):
        machine = running(api, "{{." + method + "}}")
        holder = with_token(api.node, machine.script())
        address = "10.0.0." + str(len(method))
        holder.refused(403, "reservations", "GET", "reservations/" + address)
        holder.change(machine.path, Address=address)
        holder.refused(403, "reservations create", "POST", "reservations", {"Addr": "10.0.0.99", "Token": method})
        holder.post("reservations", {"Addr": address, "Token": method})
        holder.change("reservations/" + address, Description="its own")
        same([status(holder, "GET", path) for path in (other.path, "users/rocketskates", "reservations/10.0.0.99")], [403] * 3)
        same(status(holder, "DELETE", machine.path), 403)
        api.change(machine.path, Secret="rotated")
        holder.refused(403, "Invalid token", "GET", "info")
    code, out, err = cli.run(api.node, "machines", "token", other.uuid, "roles", "lister")
    same((code != 0, "hf1." in out, "has no roles" in err), (True, False, True))
    operator = api.user("operator", *AS_MACHINE)
    api.change(other.path, Address="10.0.0.98")
    issued = with_token(api.node, operator.get(other.path + "/token")["Token"])
    for holder in (issued, with_token(api.node, issued.get(other.path + "/token")["Token"])):
        holder.refused(403, "reservations create", "POST", "reservations", {"Addr": "10.0.0.98", "Token": "x"})
    api.post("prefs", {"knownTokenTimeout": "0"})
    expired = with_token(api.node, other.render("{{.GenerateToken}}", query="?decode=true"))
    api.post("prefs", {"knownTokenTimeout": "3600"})
    expired.refused(403, "expired", "GET", "info")


def test_profile_token(api, cli):
    api.make("profiles", "group", "foreign")
    set_secret(api, cli, "profiles/group", "word", "join")
    machine = running(api, '{{.GenerateProfileToken "group" 60}} {{.GenerateProfileToken "foreign" 60}}', Profiles=["group"])
    token, invalid = machine.script().split()
    same(invalid, "InvalidTokenNotAllowedNotOnMachine")
    holder = with_token(api.node, token)
    holder.post("profiles/group/params/leader", '"me"')
    same(holder.get("profiles/group/params?decode=true"), {"leader": "me", "word": "join"})
    same({status(holder, "GET", path) for path in ("profiles/foreign", machine.path, machine.path + "/token", machine.job)}, {403})
    holder.refused(403, "getSecure", "PATCH", "profiles/group", patch_of({"Profiles": ["foreign"]}))
    machine.refuses('{{.GenerateProfileToken "group" 0}}', "profiles/group", 403, machine.agent, "?decode=true")
    machine.agent.change(machine.job, State="finished")
    machine.agent.refused(403, "its running job", "GET", machine.job + "/actions")


def test_readers(api, cli):
    """Each caller gets what it could obtain by other routes, and no more."""
    api.make("profiles", "vault", Params={"plain": "open"})
    set_secret(api, cli, "profiles/vault", "word", "hush")
    plain, field, param, secret, token = (running(api, text, Profiles=["vault"]) for text in (
        "echo", "{{.Machine.Arch}}", '{{.Param "plain"}}', '{{.Param "word"}}', "{{.GenerateToken}}"))
    reader = api.user("reader", ("jobs", "get", "*"))
    viewer = api.user("viewer", ("*", "list,get", "*"))
    keeper = api.user("keeper", ("*", "list,get,getSecure", "*"))
    tenant = api.user("tenant", ("*", "*", "*"))
    api.make("tenants", "tenants", Users=["tenant"], Members={"profiles": []})
    for caller, wanted in ((reader, [200, 403, 403, 403, 403]), (viewer, [200, 200, 200, 403, 403]), (keeper, [200, 200, 200, 200, 403]),
                           (tenant, [200, 200, 403, 403, 403]), (Machine(api).agent, [403] * 5), (api, [200] * 5)):
        same([status(caller, "GET", one.job + "/actions") for one in (plain, field, param, secret, token)], wanted)
    same((plain.script(reader), secret.script(), secret.script(keeper)), ("echo", "hush", "hush"))
    narrow = with_token(api.node, token.agent.get(token.path + "/token?scope=jobs,machines")["Token"])
    narrow.refused(403, "machine's token", "GET", token.job + "/actions")
    both = '{{.Param "word"}} {{.GenerateToken}}'
    same((secret.render(both), secret.render(both, viewer)), ("<secure value> <machine token>",) * 2)
    secret.refuses('{{.Param "word"}}', "profiles getSecure vault", 403, secret.agent, "?decode=true")
    secret.refuses("{{.GenerateToken}}", "machine's token", 403, keeper, "?decode=true")
    owner = json.loads((api.node.root / "owner-token.json").read_text())["Token"]
    secret.refuses("{{.GenerateToken}}", "only a user", 403, with_token(api.node, owner), "?decode=true")


def test_a_machine_gains_nothing_by_its_own_changes(api, cli):
    api.make("profiles", "database", "assigned")
    api.make("profiles", "wrapper", Profiles=["database"])
    api.make("stages", "with-database", Profiles=["database"])
    set_secret(api, cli, "profiles/database", "password", "hush")
    set_secret(api, cli, "profiles/assigned", "password", "hush")
    reading, elevated = make_task(api, '{{.Param "password"}}'), make_task(api, "{{1}}", ExtraClaims=EVERYTHING)
    api.make("stages", "elevated", Tasks=[elevated])
    api.make("workflows", "elevated", Stages=["elevated"])
    for given, change, unapproved in (
            ({"Tasks": [reading]}, {"Profiles": ["database"]}, "profiles/database"),
            ({"Tasks": [reading]}, {"Profiles": ["wrapper"]}, "profiles/wrapper"),
            ({"Tasks": [reading]}, {"Tasks": ["stage:with-database", reading]}, "stages/with-database"),
            ({"Profiles": ["assigned"]}, {"Tasks": [reading]}, "tasks/" + reading),
            ({}, {"Tasks": [elevated]}, "tasks/" + elevated), ({}, {"Workflow": "elevated"}, "tasks/" + elevated)):
        machine = Machine(api, **given)
        with_token(api.node, machine.agent.get(machine.path + "/token?scope=machines")["Token"]).change(machine.path, **change)
        machine.agent.change(machine.path, Meta={})
        machine.agent.call("PATCH", "meta/" + machine.path, [{"op": "remove", "path": "/unapproved-assignments"}])
        same(machine.unapproved(), unapproved)
        machine.agent.refused(403, "cannot grant", "POST", "jobs", {"Machine": machine.uuid, "ExtraClaims": EVERYTHING})
        assert "Token" not in machine.start()
        explanation = machine.log() if elevated in unapproved else machine.agent.refused(
            403, "getSecure", "GET", machine.job + "/actions")["Messages"][-1]
        assert unapproved + " was assigned" in explanation, explanation
        for_one, for_all = (command.split()[1:] for command in explanation.split("`")[1::2])
        same(cli.run(api.node, *for_one)[0], 0)
        machine.agent.change(machine.job, State="failed")
        api.change(machine.path, Runnable=True)
        same(("Token" in machine.start(), machine.script()), (True, "1") if elevated in unapproved else (False, "hush"))
    machine = running(api, '{{.ParamExpand "text"}}', Profiles=["assigned"])
    for text in ('{{.Param "password"}}', '{{.GenerateProfileToken "assigned" 0}}'):
        machine.agent.post(machine.path + "/params/text", json.dumps(text))
        machine.agent.refused(403, "may have written the text", "GET", machine.job + "/actions")
    machine.agent.change(machine.job, Task=reading)
    machine.agent.refused(403, "not assigned to the machine", "GET", machine.job + "/actions")
    same(cli.run(api.node, *for_all)[0], 0)
    same(machine.script(), "hush")
    api.call("DELETE", "profiles/global/params/security/trust-machines")


def test_a_task_forms_a_cluster(api, cli):
    api.make("profiles", "with-secret")
    set_secret(api, cli, "profiles/with-secret", "word", "hush")
    claims = [{"scope": "profiles", "action": "create,get,update", "specific": "*"}]
    machine = Machine(api, Tasks=[make_task(api, "x", ExtraClaims=claims)])
    job = with_token(api.node, machine.start()["Token"])
    job.make("profiles", "formed")
    job.make("profiles", "including", Profiles=["with-secret"])
    job.change(machine.path, Profiles=["formed", "including", "with-secret"])
    same(machine.unapproved(), "profiles/including,profiles/with-secret")


def test_authors_gain_no_secrets_through_logs(api, cli):
    api.make("profiles", "theirs", "ours")
    api.make("profiles", "around-theirs", Profiles=["theirs"])
    api.make("stages", "ours")
    set_secret(api, cli, "profiles/theirs", "word", "hush")
    set_secret(api, cli, "profiles/ours", "word", "known")
    lodger = api.user("lodger", ("*", "*", "*"))
    api.make("tenants", "lodgers", Users=["lodger"], Members={"profiles": ["ours", "around-theirs"]})
    for user, wanted in ((lodger, "profiles/theirs"),
                         (api.user("author", ("machines,tasks", "*", "*"), ("profiles", "getSecure", "ours")), None),
                         (api.user("no-author", ("machines", "*", "*")), None)):
        machine = Machine(api)
        _, headers, _ = user.client.request("PATCH", "/api/v3/" + machine.path, patch_of({"Profiles": ["ours", "theirs", "around-theirs"]}))
        same((machine.unapproved(), "profiles/theirs" in headers.get("warning", "")), (wanted, wanted is not None))
        for profile in ("theirs", "around-theirs"):
            machine = Machine(api, Tasks=[make_task(api, '{{.Param "word"}}')])
            user.change(machine.path, Profiles=[profile])
            machine.start()
            machine.agent.refused(403, "getSecure", "GET", machine.job + "/actions")
    for path in ("profiles/ours", "stages/ours"):
        lodger.refused(403, "outside the tenant", "PATCH", path, patch_of({"Profiles": ["around-theirs"]}))
    lodger.change("stages/ours", Profiles=["ours"])
    api.make("profiles", "spaced ")
    machine = Machine(api, Tasks=[make_task(api, '{{.GenerateProfileToken "spaced " 1}}')])
    machine.agent.change(machine.path, Profiles=["spaced "])
    machine.start()
    machine.agent.refused(403, "was assigned by the machine", "GET", machine.job + "/actions")


def test_users_grant_only_what_they_have(api, cli):
    elevated, reading = make_task(api, "x", ExtraClaims=CREATE_PROFILES), make_task(api, '{{.Param "word"}}')
    for user, wanted in ((api.user("assigner", ("machines", "get,update", "*")), [elevated]),
                         (api.user("creator", ("machines", "get,update", "*"), ("profiles", "create", "*")), []),
                         (api.user("impersonator", *AS_MACHINE), [elevated])):
        machine = Machine(api)
        user.change(machine.path, Tasks=[elevated, reading])
        same(machine.unapproved(), ",".join(sorted("tasks/" + name for name in wanted)) or None)
        api.change(machine.path, Description="an unrelated change approves nothing")
        same("Token" in machine.start(), not wanted)
    api.make("stages", "default", Tasks=[elevated])
    api.make("workflows", "default", Stages=["default"])
    api.post("prefs", {"defaultWorkflow": "default"})
    created = api.user("registrar", ("machines", "create", "*")).make("machines", "registered")
    api.post("prefs", {"defaultWorkflow": ""})
    same((created["Workflow"], "unapproved-assignments" in created["Meta"]), ("default", False))


if __name__ == "__main__":
    with Workplace(sys.argv[1]) as place:
        finish(run_cases(cases_in(globals(), "test_"), Asker(place.node().start()), Cli(sys.argv[2], place.path / "home")))
