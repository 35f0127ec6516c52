"""The server's side of Digital Rebar's workflow rules."""
import pytest

from boot_tools import tar_image
from input_tools import contains, equal, status_of
from site_tools import Site, patch


def next_job_status(agent):
    return status_of(agent.client, "POST", "jobs", {"Machine": agent.uuid})


@pytest.fixture(scope="module")
def site(module_place, holdfast):
    return Site(module_place, holdfast)


def test_wipe_then_install(site):
    installer = site.bootenv(name="debian-12-install", OS={"Name": "debian-12"})
    wipe, keys, service = site.task(), site.task(), site.task()
    agent = site.agent("local", OS="centos-8")
    site.change(agent.path, Workflow=site.workflow(("live", wipe), (installer, keys), (installer, service), ("local",)))
    equal((agent.show("BootEnv", "Runnable", "CurrentTask"), next_job_status(agent)), (("live", False, -1), 409))
    equal(agent.boot(), [wipe])
    equal((agent.show("BootEnv", "Runnable", "OS"), next_job_status(agent)), ((installer, False, "debian-12"), 409))
    stage = agent.show("Stage")
    agent.change(Runnable=True, CurrentTask=-1)
    for task in (keys, service):
        equal(agent.start(), task)
        agent.report()
    site.change(agent.path + "?force=true", CurrentTask=-1)
    equal(agent.show("Stage", "CurrentTask"), (stage, 4))
    equal((agent.boot(), agent.boot()), ([keys, service], []))
    equal(agent.show("BootEnv", "WorkflowComplete", "OS"), ("local", True, "debian-12"))
    site.change(agent.path, CurrentTask=0)
    equal(agent.show("BootEnv", "Runnable"), ("live", False))
    agent.change(CurrentTask=-1)
    site.change(agent.path, CurrentTask=0)  # a script may repeat its command
    equal(agent.boot(), [wipe])


def test_reset_without_a_workflow(site):
    wipe = site.task()
    agent = site.agent(Tasks=["bootenv:live", wipe, "bootenv:local"])
    equal((agent.work(), agent.boot(), agent.show("BootEnv")), ([wipe], [], "local"))
    equal(site.change(agent.path, CurrentTask=-1)["CurrentTask"], -1)


def test_stage_changes(site):
    task, agent = site.task(), site.agent()
    for env, runnable in (("", True), ("live", True), ("local", False)):
        site.change(agent.path + "?force=true", Stage=site.make("stages", BootEnv=env, Tasks=[task]))
        equal(agent.show("BootEnv", "Runnable", "Tasks", "CurrentTask"), (env or "live", runnable, [task], -1))
    site.change(agent.path, BootEnv="live")
    equal(agent.boot(), [])
    contains(agent.log(), "belongs to the bootenv local")


def test_a_task_changes_its_workflow(site):
    """drpcli reboots only after it has seen the machine runnable in another bootenv."""
    wipe = site.task()
    for reboots in (True, False):
        agent = site.agent("local", Tasks=[site.task()])
        agent.start()
        equal(agent.change(Workflow=site.workflow(("live", wipe)))["Runnable"], False)
        agent.report(ExitState="complete")
        equal(agent.show("Runnable"), True)
        if reboots:
            agent.change(Runnable=False)
        equal((agent.work(), agent.boot()), ([], [wipe]))


def test_contexts(site):
    box, base = site.make("contexts"), site.make("contexts")
    one, two = site.task(), site.task()
    agent = site.agent(Tasks=["context:" + box, one, "context:", two])
    equal((agent.work(), agent.work(), agent.show("Context")), ([], [], box))
    contains(site.findings("machine-waiting"), box)
    equal((agent.work(box), agent.work(box), agent.work()), ([one], [], [two]))
    equal([site.change(agent.path, CurrentTask=at)["Context"] for at in (1, -1)], [box, ""])
    for meta, wanted in (({}, ""), ({"BaseContext": base}, base)):
        for change in ({"Workflow": site.workflow(("", one))}, {"Workflow": ""}, {"Stage": site.make("stages")}):
            site.change(agent.path, Context=box, Meta=meta)
            equal(site.change(agent.path, **change)["Context"], wanted)


def test_entries_that_cannot_run(site):
    first, last = site.task(), site.task()
    for entry, reason in (("action:poweron", "cannot run"), ("chroot:/target", "cannot run"), ("context:absent", "does not exist"),
                          ("stage:absent", "does not exist"), ("bootenv:ignore", "only for unknown"),
                          ("bootenv:" + site.bootenv(Kernel="absent"), "files/absent")):
        agent = site.agent(Tasks=[first, entry, last])
        equal((agent.work(), agent.show("Runnable")), ([first], False))
        job = site.call("GET", "jobs/" + agent.show("CurrentJob"))
        equal((job["Task"], job["State"]), (entry, "failed"))
        contains(agent.log(), reason)
        site.change(agent.path, Tasks=[first, last], Runnable=True)
        equal(agent.work(), [last])
    contains(site.call("POST", "plugins", {"Name": "ipmi", "Provider": "ipmi"})["PluginErrors"][0], "does not run")


def test_lock_stops_only_users(site):
    task = site.task()
    agent = site.agent(Tasks=[task], Locked=True)
    equal(agent.boot(), [task])
    for method, path, body in (("PATCH", agent.path, patch(Description="x")), ("POST", agent.path + "/params/p", 1)):
        equal([status_of(client, method, path, body) for client in (site.api, agent.client)], [409, 200])


def test_a_booting_machine_is_not_on_hold(site):
    agent = site.agent("local")
    wishes = {"pool/machine-list": [agent.uuid], "pool/workflow": site.workflow(("live", site.task()))}
    equal(site.call("POST", "pools/default/allocateMachines", wishes)[0]["Status"], "Building")
    equal(agent.change(Runnable=False)["PoolStatus"], "Building")
    agent.boot()
    equal(agent.show("PoolStatus"), "InUse")


def test_unusable_iso_stops_no_job(site):
    site.upload("isos/broken.iso", tar_image({"vmlinuz": b"kernel"}))
    env = site.bootenv(OS={"Name": "broken", "IsoFile": "broken.iso"}, Kernel="vmlinuz")
    tasks = [site.task(), site.task()]
    agent = site.agent(Workflow=site.workflow((env, tasks[0]), (env, tasks[1])))
    site.upload("isos/broken.iso", b"garbage")
    site.wait_unavailable("bootenvs/" + env, "cannot be unpacked")
    equal((agent.show("Available"), agent.work()), (True, tasks))
    equal(status_of(site.api, "PATCH", site.agent().path, patch(Workflow=site.workflow(("live", tasks[0]), (env,)))), 422)
