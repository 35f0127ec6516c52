"""What an approval gives, and that nothing revoked returns. gains.py searches for what these cases miss."""
import json

import pytest

from input_tools import contains, equal, status_of
from site_tools import Agent, Site, claims, is_superuser, patch

READ = '{{.Param "word"}}'
EVERYTHING = "* * *"


def next_job_gets(agent):
    """Whether the next job has all claims, and its script."""
    agent.start()
    got = is_superuser(agent.job_client()), agent.script()
    agent.report()
    return got


@pytest.fixture(scope="module")
def site(module_place, holdfast):
    return Site(module_place, holdfast)


def test_a_grant_covers_one_run(site):
    task, vault = site.task(READ, EVERYTHING), site.vault("hush")
    repeats = ((lambda agent: agent.change(CurrentTask=-1), "hush"), (lambda agent: agent.change(CurrentJob=""), "hush"),
               (lambda agent: agent.change(Tasks=[task, task]), "hush"), (lambda agent: agent.report(CurrentIndex=7), 403),
               (lambda agent: (agent.report("failed"), agent.change(Runnable=True)), 403),
               (lambda agent: (agent.work(), agent.change(CurrentTask=-1)), 403),
               (lambda agent: site.user("jobs delete *").call("DELETE", "jobs/" + agent.job["Uuid"]), 403),
               (lambda agent: site.user("machines update *").call("PATCH", agent.path, patch(CurrentTask=-1)), 403))
    for repeat, secret in repeats:
        agent = site.agent(Tasks=[task, site.task()], Profiles=[vault])
        agent.change(CurrentTask=-1)
        agent.start()
        agent.report("failed")
        agent.change(Runnable=True, CurrentTask=-1)
        equal(next_job_gets(agent), (True, "hush"))
        repeat(agent)
        equal(next_job_gets(agent), (False, secret))
        contains(agent.log(), "holdfast machines approve " + agent.uuid)
        site.change(agent.path, CurrentTask=-1)
        equal(next_job_gets(agent), (True, "hush"))


def test_a_superuser_rewinds_after_the_machine(site):
    agent = site.agent(Tasks=[site.task(), site.task("x", EVERYTHING)])
    agent.work()
    agent.change(CurrentTask=0)
    site.change(agent.path, CurrentTask=-1)
    equal([next_job_gets(agent)[0] for _ in range(2)], [False, True])


def test_no_more_than_the_approver_had(site):
    task, vault, agent = site.task(READ, "subnets list *"), site.vault("hush"), site.agent()
    user = site.user("machines get,update *", "subnets list *")
    user.call("PATCH", agent.path, patch(Tasks=[task, task], Profiles=[vault]))
    site.change("tasks/" + task, ExtraClaims=claims("subnets list *", EVERYTHING))
    equal((next_job_gets(agent), agent.job["ExtraClaims"]), ((False, 403), claims("subnets list *")))
    equal([status_of(client, "POST", agent.path + "/approve") for client in (user, agent.client)], [403, 403])
    site.run("machines", "meta", "remove", agent.uuid, "key", "unapproved-assignments")
    equal(next_job_gets(agent), (True, "hush"))
    grant, = (one for one in json.loads(site.run("machines", "grants", agent.uuid))["Grants"] if "tasks/" + task in one["Assignments"])
    equal(grant["By"], "rocketskates")
    site.user("machines update *", "profiles getSecure " + vault).call("PATCH", agent.path, patch(Tasks=[site.task(READ)], CurrentTask=-1))
    equal(next_job_gets(agent), (False, "hush"))


def test_only_tasks_that_lack_something_are_listed(site):
    site.set_secret("profiles/global", "hush")
    site.call("POST", "templates", {"ID": "reads", "Contents": READ})
    named = [site.task(READ), site.make("tasks", Templates=[{"Name": "script", "ID": "reads"}]), site.task(READ, RequiredParams=["word"])]
    harmless, included, agent = site.task('echo "words"'), site.task('{{template "reads" .}}'), site.agent()
    site.user("machines get,update *").call("PATCH", agent.path, patch(Tasks=[harmless, *named, included, included]))
    equal(agent.show("Meta")["unapproved-assignments"].split(","), sorted("tasks/" + task for task in named))
    for script, warns in (('echo "words"', False), *[(403, True)] * len(named), (403, False)):
        equal((next_job_gets(agent)[1], "holdfast machines approve" in agent.log()), (script, warns))
    site.run("machines", "approve", agent.uuid)
    equal(next_job_gets(agent)[1], "hush")
    site.run("profiles", "remove", "global", "param", "word")


def test_only_an_explicit_approval_approves(site):
    agent, task, key = site.agent(), site.task(READ, EVERYTHING), "unapproved-assignments"
    agent.change(Tasks=[task] * 9, Profiles=[site.vault("hush")])
    for method, path, body in (("PATCH", agent.path, patch(Meta={"rack": "r1"})),
                               ("PUT", agent.path, None), ("PATCH", "meta/" + agent.path, [{"op": "replace", "path": "", "value": {}}]),
                               ("PATCH", agent.path, [{"op": "remove", "path": "/Meta/" + key}, *patch(Description="x")]),
                               ("PATCH", agent.path + "?declarative=true", [{"op": "remove", "path": "/Meta/" + key}])):
        site.call(method, path, body or site.call("GET", agent.path) | {"Meta": {}})
        equal((next_job_gets(agent), key in agent.show("Meta")), ((False, 403), True))
    site.call("PATCH", agent.path, [{"op": "remove", "path": "/Meta/" + key}])
    equal(next_job_gets(agent), (True, "hush"))


def test_more_permissions_never_allow_less(site):
    web, other = site.vault("hush"), site.vault("other")
    as_machine = ["machines,jobs * *", "events post *", "info get *", f"profiles get,update,getSecure,updateSecure {web}",
                  "bootenvs,contexts,params,profiles,stages,tasks,templates,workflows,files,isos list,get *"]
    site.set_secret("profiles/global", "global")
    for further in ([], as_machine, [*as_machine, "tasks,templates * *"]):
        user, agent = site.user("machines get,list,update *", "profiles getSecure " + web, *further), site.agent()
        user.call("PATCH", agent.path, patch(Tasks=[site.task("echo hi")]))
        equal("unapproved-assignments" in agent.show("Meta"), False)
        user.call("POST", agent.path + "/approve")
        user.call("PATCH", agent.path, patch(Tasks=[site.task(READ)] * 2, Profiles=[web]))
        equal(next_job_gets(agent), (False, "hush"))
        user.call("PATCH", agent.path, patch(Profiles=[other]))
        equal(next_job_gets(agent), (False, 403))
        contains(user.request("POST", f"/api/v3/{agent.path}/approve")[2].decode(), "needs the permission profiles getSecure " + other)
    site.run("profiles", "remove", "global", "param", "word")


def test_an_unlisted_task_of_a_machine_is_not_approved(site):
    task, agent = site.task("echo hi"), site.agent()
    agent.change(Tasks=[task, task])
    equal("unapproved-assignments" in agent.show("Meta"), False)
    next_job_gets(agent)
    site.call("PUT", "tasks/" + task, site.call("GET", "tasks/" + task) | {"ExtraClaims": claims(EVERYTHING)})
    site.change(agent.path, CurrentTask=-1)
    equal(next_job_gets(agent)[0], False)


def test_edits_of_an_approved_task(site):
    for name, contents in (("inner", "x"), ("outer", '{{template "inner" .}}')):
        site.call("POST", "templates", {"ID": name, "Contents": contents})
    task, author = site.task('{{template "outer" .}}', EVERYTHING), site.user("tasks,templates update *")
    for client, path, fields in ((site.api, "templates/inner", {"Contents": "y"}), (author, "templates/inner", {"Contents": "z"}),
                                 (author, "tasks/" + task, {"Templates/0/Contents": "z"})):
        agent = site.agent(Tasks=[task, task], Locked=True)
        client.call("PATCH", path, patch(**fields))
        equal(next_job_gets(agent)[0], client is site.api)
        site.run("machines", "approve", agent.uuid)
        equal(next_job_gets(agent)[0], True)


def test_discovery_needs_consent(site):
    other = site.agent()
    workflow = site.workflow(("live", site.task("x", "machines list,get,update *", "reservations * *")))

    def controls_others(number, consent=None):
        agent = Agent(site, site.discovery.call("POST", "machines", {"Name": f"found{number}", "Address": f"10.0.0.{number}"}))
        if consent:
            site.run("machines", consent, agent.uuid)
        agent.start()
        return [status_of(agent.job_client(), method, path) for method, path in (
            ("DELETE", f"reservations/10.0.0.{number}"), ("DELETE", "reservations/10.0.0.99"), ("GET", other.path))]
    site.user("preferences * *").call("POST", "prefs", {"defaultWorkflow": workflow})
    equal(controls_others(1), [403, 403, 403])
    site.call("POST", "prefs", {"defaultWorkflow": workflow})
    equal((controls_others(2), controls_others(3, "approve")), ([404, 403, 403], [404, 404, 200]))
    for param in ("security/trust-discovery", "security/trust-machines"):
        equal(status_of(site.user("profiles * *"), "POST", "profiles/global/params/" + param, True), 403)
        site.run("profiles", "set", "global", "param", param, "to", "true")
        equal(controls_others(len(param)), [404, 404, 200])
        contains(site.findings("machines-trusted"), param)
        site.run("profiles", "remove", "global", "param", param)
    site.call("POST", "prefs", {"defaultWorkflow": ""})


def test_job_tokens_end_with_the_assignment(site):
    workflow = site.workflow(("", site.task("x", EVERYTHING)))
    for change in ({"Workflow": "", "Runnable": False}, {"CurrentTask": -1}, {"CurrentJob": ""}):
        agent = site.agent(Workflow=workflow)
        agent.start()
        clients = [agent.job_client()]
        for _ in range(2):
            clients.append(site.with_token(clients[-1].call("GET", "users/rocketskates/token")["Token"]))
        equal(set(map(is_superuser, clients)), {True})
        site.change(agent.path, **change)
        site.change(agent.path, Workflow=workflow, CurrentJob=agent.job["Uuid"])
        equal(set(map(is_superuser, clients)), {False})
        clients[0].call("GET", agent.path)


def test_profile_tokens_end_with_the_assignment(site):
    vault = site.vault("hush")
    agent = site.agent(Tasks=[site.task(f'{{{{.GenerateProfileToken "{vault}" 0}}}}')], Profiles=[vault])
    agent.start()
    holder, path = site.with_token(agent.script()), f"profiles/{vault}/params/word?decode=true"
    for client in (holder, site.discovery):
        equal({client.request("GET", one)[0] for one in ("/metrics", "/api/v3/info", "/api/v3/system/consensus/peers")}, {403})
    for profiles, status in (([site.make("profiles"), vault], 200), ([], 403), ([vault], 403)):
        site.change(agent.path, Profiles=profiles)
        equal(status_of(holder, "GET", path), status)
    equal(site.with_token(agent.script()).call("GET", path), "hush")


def test_secrets_cannot_be_reused(site):
    for path in (site.agent().path, "users/" + site.make("users")):
        for revoke in ("rotate", "delete"):
            stored, old = site.call("GET", path), site.with_token(site.call("GET", path + "/token")["Token"])
            old.call("GET", path)
            if revoke == "rotate":
                site.change(path, Secret="other")
                site.change(path, Secret=stored["Secret"])
            else:
                site.call("DELETE", path)
                site.call("POST", path.split("/")[0], stored)
            equal(status_of(old, "GET", path), 403)


def test_a_successor_inherits_nothing(site):
    agent = site.agent(Tasks=[site.task()])
    agent.start()
    site.set_secret(agent.path, "hush")
    stored = site.call("DELETE", agent.path)
    equal(status_of(site.discovery, "POST", "machines", stored), 403)
    successor = Agent(site, site.discovery.call("POST", "machines", stored | {"Params": {}}))
    equal(status_of(successor.client, "POST", agent.path + "/params", stored["Params"]), 422)
    equal(status_of(successor.client, "GET", f"jobs/{agent.job['Uuid']}/log"), 403)
    site.set_secret(agent.path, "new")
    site.call("POST", "machines", site.call("DELETE", agent.path))  # an administrator can import it again
    equal(site.call("GET", agent.path + "/params/word?decode=true"), "new")
