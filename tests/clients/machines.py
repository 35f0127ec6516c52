#!/usr/bin/env python3
"""What existing clients expect of machines: task lists, pools and whoami, asked of one real node. Each case has the number of its
requirement.

    machines.py HOLDFASTD
"""
import concurrent.futures
import sys

from asking import Asker, cases_in, finish, patch_of, run_cases, same

from harness import Workplace, wait_for
from timing import DEADLINE


def furnish(api):
    api.make("tasks", "t1", "t2", "t3")
    api.make("bootenvs", "inst")
    api.make("stages", "look", Tasks=["t1"])
    api.make("stages", "install", BootEnv="inst", Tasks=["t2", "t3"])
    api.make("workflows", "whole", Stages=["look", "install", "local"])
    api.make("workflows", "short", Stages=["look"])


def progress(machine):
    return [machine[key] for key in ("Stage", "BootEnv", "Tasks", "CurrentTask", "WorkflowComplete")]


def test_15_stage(api):
    """API-15."""
    entered = ["install", "inst", ["t2", "t3"], -1, False]
    same(progress(api.make("machines", "by-post", Stage="install")), entered)
    put = api.make("machines", "by-patch", "by-put")
    same(progress(api.call("PUT", "machines/Name:by-put", {**put, "Stage": "install"})), entered)
    same(progress(api.change("machines/Name:by-patch", Stage="install")), entered)


def test_16_workflow(api):
    """API-16: listed, then run to its end."""
    machine = api.make("machines", "flow")["Uuid"]
    path = "machines/" + machine
    tasks = ["stage:look", "t1", "stage:install", "bootenv:inst", "t2", "t3", "stage:local", "bootenv:local"]
    same(progress(api.change(path, Workflow="whole")), ["look", "local", tasks, -1, False])
    api.refused(422, "remove workflow first", "PATCH", path, patch_of({"Stage": "install"}))
    same(api.run_job(machine)["Task"], "t1")
    same(api.run_job(machine), None)  # the agent boots first
    same(progress(api.get(path)), ["install", "inst", tasks, 3, False])
    api.change(path, Runnable=True)
    same([api.run_job(machine)["Task"] for _ in range(2)], ["t2", "t3"])
    same((api.run_job(machine), api.get(path)["Runnable"]), (None, False))
    same(progress(api.get(path)), ["local", "local", tasks, 8, True])
    same(progress(api.change(path, Workflow="")), ["none", "local", [], 0, True])
    api.post("prefs", {"defaultWorkflow": "short"})
    made = api.make("machines", "by-default")
    api.post("prefs", {"defaultWorkflow": ""})
    same(made["Tasks"], ["stage:look", "t1"])


def test_16_job_of_an_earlier_list(api):
    """API-16: it neither completes the new list nor goes on in it."""
    for state in ("finished", "incomplete"):
        machine = api.make("machines", "left-" + state, Tasks=["t1", "t2", "t3"])["Uuid"]
        job = [api.run_job(machine, now) for now in ("finished", "finished", "running")][-1]
        api.change("machines/" + machine, Workflow="short")
        api.change("jobs/" + job["Uuid"], State=state)
        same(api.get("machines/" + machine)["WorkflowComplete"], False)
        same(api.run_job(machine)["Task"], "t1")


def test_17_first_and_last_tasks(api):
    """API-17."""
    api.make("machines", "filled")
    same(progress(api.change("machines/Name:filled", Tasks=["t1"]))[2:], [["t1"], -1, False])
    same(progress(api.change("machines/Name:filled", Tasks=[]))[2:], [[], 0, True])


def test_18_current_task(api):
    """API-18."""
    machine = api.make("machines", "placed", Tasks=["t1"])["Uuid"]
    for to in (0, 99):
        api.refused(422, f"Cannot advance CurrentTask from -1 to {to} without running jobs", "PATCH", "machines/" + machine,
                    patch_of({"CurrentTask": to}))
    api.run_job(machine)
    same(api.change("machines/" + machine, CurrentTask=-1)["WorkflowComplete"], False)
    same(api.run_job(machine)["Task"], "t1")


def test_19_pending_and_begun_tasks(api):
    """API-19."""
    machine = api.make("machines", "busy", Stage="install")["Uuid"]
    path = "machines/" + machine
    api.run_job(machine, "running")
    for text, change in (("Can not change stages with pending tasks unless forced", {"Stage": "look"}),
                         ("Cannot change tasks that have already executed or are executing", {"Tasks": ["t1", "t3"]}),
                         ("Cannot remove tasks that have already executed or are already executing", {"Tasks": []})):
        api.refused(422, text, "PATCH", path, patch_of(change))
    same(api.change(path, Tasks=["t2", "t1", "t1"])["CurrentTask"], 0)
    same(progress(api.change(path + "?force=true", Stage="look")), ["look", "inst", ["t1"], -1, False])


def test_21_circles_and_systems(api):
    """API-21."""
    api.make("tasks", "aa", Prerequisites=["t1", "bb"])
    api.make("tasks", "bb", Prerequisites=["cc", "t1"])
    error = api.refused(422, "Task cc depends on itself!", "POST", "tasks", {"Name": "cc", "Prerequisites": ["aa"]})
    same(error["Messages"][1], "cc: cc -> aa -> bb -> cc")
    api.refused(422, "Task dd depends on itself!", "POST", "tasks", {"Name": "dd", "Prerequisites": ["dd"]})
    for_systems = lambda systems: [{"Name": "one", "Contents": "true", "Meta": {"OS": systems}}]
    api.make("tasks", "known", Templates=for_systems("linux, darwin"))
    api.refused(422, "Invalid OS `plan9`", "POST", "tasks", {"Name": "unknown", "Templates": for_systems("linux,plan9")})


def test_13_whoami(api):
    """API-13."""
    links = ["52:54:00:aa:00:01", "52:54:00:aa:00:02"]
    known = api.make("machines", "known", HardwareAddrs=links, Fingerprint={"SystemUUID": "board-1"})["Uuid"]
    api.make("machines", "twin1", "twin2", HardwareAddrs=["52:54:00:bb:00:01"])
    asked = {"MacAddrs": [link.upper() for link in links], "Fingerprint": {"SystemUUID": "board-1"}}
    same(api.post("whoami", asked), {**asked, "Result": {"Score": 150, "Uuid": known}})
    same([api.post("whoami", {"MacAddrs": some})["Result"] for some in (links[:1], ["52:54:00:bb:00:01"], [])], [{}, {}, {}])
    same(api.post("whoami", {"OnDiskUUID": known})["Result"]["Uuid"], known)
    api.user("reader", ("machines", "list,get", "*")).refused(403, "whoami", "POST", "whoami", asked)
    finder = api.user("finder", ("machines", "whoami", "*"))
    same(finder.post("whoami", asked)["Result"]["Uuid"], known)
    api.make("tenants", "finders", Users=["finder"], Members={"machines": []})
    same(finder.post("whoami", asked)["Result"], {})


def states(results):
    return sorted((one["Name"], one["Status"], one["Allocated"]) for one in results)


def test_14_pools(api):
    """API-14: a machine's way through a pool."""
    api.make("profiles", "in-lab", "mine")
    api.post("pools", {"Id": "lab", "EnterActions": {"AddProfiles": ["in-lab"]}, "ExitActions": {"RemoveProfiles": ["in-lab"]},
                       "ReleaseActions": {"RemoveParameters": ["owner"], "Workflow": "short"}})
    machine = api.make("machines", "lab1", Params={"rack": 7})["Uuid"]
    same(states(api.post("pools/lab/addMachines", {"pool/filter": ["rack=Eq(7)"]})), [("lab1", "Free", False)])
    same(api.get("pools-active"), ["default", "lab"])
    api.refused(409, "Not enough machines", "POST", "pools/lab/allocateMachines", {"pool/count": 2})
    wishes = {"pool/count": 2, "pool/minimum": 1, "pool/workflow": "short", "pool/add-parameters": {"owner": "anna"}}
    same(states(api.post("pools/lab/allocateMachines", wishes)), [("lab1", "Building", True)])
    api.run_job(machine, "failed")
    same(list(api.get("pools/lab/status")), ["HoldBuild"])
    same(api.change("machines/" + machine, Runnable=True)["PoolStatus"], "Building")
    api.run_job(machine)
    same(states(api.get("pools/lab/status")["InUse"]), [("lab1", "InUse", True)])
    same([api.get("machines/" + machine)[key] for key in ("Profiles", "Params")], [["in-lab"], {"rack": 7, "owner": "anna"}])
    api.refused(409, "not free", "POST", "pools/lab/removeMachines", {"pool/machine-list": ["Name:lab1"]})
    with concurrent.futures.ThreadPoolExecutor() as threads:
        waiting = threads.submit(Asker(api.node).post, "pools/lab/releaseMachines", {"pool/wait-timeout": f"{DEADLINE:.0f}s"})
        wait_for(lambda: "Destroying" in api.get("pools/lab/status"), 20, "the release to begin")
        same(api.run_job(machine)["Task"], "t1")  # the same workflow once more
        same(states(waiting.result()), [("lab1", "Free", False)])
    api.post("pools/lab/allocateMachines", {})
    same(states(api.post(f"machines/{machine}/releaseToPool")), [("lab1", "Destroying", True)])
    api.run_job(machine)
    api.post("pools/lab/removeMachines", {"pool/all-machines": True})
    same([api.get("machines/" + machine)[key] for key in ("Pool", "Profiles", "Params")], ["default", [], {"rack": 7}])


def test_14_nobody_gets_the_machine_of_another(api):
    """API-14: many ask at once; and rights to a pool are none to machines."""
    api.make("machines", *(f"crowd{number}" for number in range(6)), Pool="crowd")
    with concurrent.futures.ThreadPoolExecutor(6) as threads:
        got = list(threads.map(lambda _: Asker(api.node).post("pools/crowd/allocateMachines", {})[0]["Name"], range(6)))
    same(len(set(got)), 6)
    release = "pools/crowd/releaseMachines"
    api.user("outsider", ("machines", "*", "*")).refused(403, "action:releaseMachines", "POST", release, {})
    idle = api.user("idle", ("pools", "*", "*"))
    idle.refused(409, "Not enough", "POST", release, {})
    idle.refused(403, "update:/Pool", "POST", release, {"pool/machine-list": ["Name:crowd0"]})
    same(idle.get("pools/crowd/status"), {})
    mover = api.user("mover", ("pools", "action", "crowd"), ("machines", "update:/Pool", "*"))
    for wish, right in (({"pool/workflow": "short"}, "Workflow"), ({"pool/add-parameters": {"a": 1}}, "Params")):
        mover.refused(403, "update:/" + right, "POST", release, wish)
    api.make("tenants", "movers", Users=["mover"], Members={"machines": [api.get("machines/Name:crowd3")["Uuid"]]})
    mover.refused(404, "Not Found", "POST", release, {"pool/machine-list": ["Name:crowd0"]})
    same(states(mover.post(release, {"pool/all-machines": True})), [("crowd3", "Free", False)])


if __name__ == "__main__":
    with Workplace(sys.argv[1]) as place:
        asker = Asker(place.node().start())
        furnish(asker)
        finish(run_cases(cases_in(globals(), "test_"), asker))
