#!/usr/bin/env python3
"""A day in the life of an operator who has the Python client and a cluster of three, whose active node is killed at noon (API-35).
Every answer goes through the client's own decoding. python_client.py starts this.

    operators_day.py HOLDFASTD
"""
import inspect
import sys

from asking import cases_in, finish, patch_of, run_cases, same, unbase64

import drppy_client as drp
import urllib3
from cluster_harness import STEADY, Cluster
from cluster_tools import wait_member
from drppy_client.rest import ApiException
from harness import PASSWORD, USER, Workplace, wait_for

# prefix: the client's word for one, the key's field, what else a new one needs
KINDS = {
    "activities": ("activity", "Id", {}), "alerts": ("alert", "Uuid", {}), "batches": ("batch", "Uuid", {}),
    "blueprints": ("blueprint", "Name", {}), "bootenvs": ("boot_env", "Name", {}), "catalog_items": ("catalog_item", "Id", {}),
    "clusters": ("cluster", "Uuid", {"Name": "any"}), "contexts": ("context", "Name", {}), "endpoints": ("endpoint", "Id", {}),
    "filters": ("filter", "Id", {}), "identity_providers": ("identity_provider", "Name", {}),
    "leases": ("lease", "Addr", {"Addr": "10.1.0.20"}), "machines": ("machine", "Uuid", {"Name": "any"}), "params": ("param", "Name", {}),
    "pipelines": ("pipeline", "Name", {}), "plugins": ("plugin", "Name", {"Provider": "none"}), "pools": ("pool", "Id", {}),
    "profiles": ("profile", "Name", {}), "reservations": ("reservation", "Addr", {"Addr": "10.1.0.21", "Token": "aa"}),
    "resource_brokers": ("resource_broker", "Uuid", {"Name": "any"}), "roles": ("role", "Name", {}), "stages": ("stage", "Name", {}),
    "subnets": ("subnet", "Name", {"Subnet": "10.1.0.0/24", "OnlyReservations": True}), "tasks": ("task", "Name", {}),
    "templates": ("template", "ID", {}), "tenants": ("tenant", "Name", {}), "trigger_providers": ("trigger_provider", "Name", {}),
    "triggers": ("trigger", "Name", {}), "users": ("user", "Name", {}), "ux_options": ("ux_option", "Id", {}),
    "ux_settings": ("ux_setting", "Id", {}), "ux_views": ("ux_view", "Id", {}), "version_sets": ("version_set", "Id", {}),
    "work_orders": ("work_order", "Uuid", {"Blueprint": "any"}), "workflows": ("workflow", "Name", {}), "zones": ("zone", "Name", {}),
}


class Operator:
    """Has every call of the client as a method, and talks to a passive member with a token."""

    def __init__(self, cluster):
        self.cluster = cluster
        node = next(node for node in cluster.nodes if node is not cluster.active())
        settings = drp.Configuration()
        settings.host = f"https://{node.address}:{node.api_port}/api/v3"
        settings.verify_ssl = False
        settings.username, settings.password = USER, PASSWORD
        self.client = drp.ApiClient(settings)
        self.apis = [kind(self.client) for name, kind in vars(drp).items() if name.endswith("Api")]
        settings.api_key["Authorization"] = "Bearer " + self.at_path("GET", f"/users/{USER}/token", "UserToken").token
        settings.get_basic_auth_token = lambda: None  # or the client sends that in place of the token

    def __getattr__(self, name):
        """The call with the keys first and the body last; the client has the body in three different places."""
        call = next(getattr(api, name) for api in self.apis if hasattr(api, name))
        keys = [one for one in inspect.signature(call).parameters if one not in ("body", "kwargs")]
        return lambda *given, **options: call(**dict(zip([*keys, "body"], given)), **options)

    def at_path(self, method, path, answer, body=None):
        """For the calls of 4.17.0 that leave a name in braces in their path, and so reach no object at any server."""
        return self.client.call_api(path, method, body=body, response_type=answer, auth_settings=["Bearer", "basicAuth"],
                                    _return_http_data_only=True)

    def refused(self, status, call, *given):
        try:
            call(*given)
        except ApiException as error:
            return same(error.status, status)
        raise AssertionError(f"{given} was not refused")

    def run_task(self, machine):
        job = self.create_job({"Machine": machine})
        self.patch_job(job.uuid, patch_of({"State": "running"}))
        self.get_job_actions(job.uuid)
        same(job.uuid in self.get_job_log(job.uuid), True)
        return self.patch_job(job.uuid, patch_of({"State": "finished"}))


def day_begins_with_a_look(me):
    info = me.get_info()
    same((info.ha_is_active, len(info.cluster_state.nodes)), (False, 3))
    same(set(me.list_objects()), {*KINDS, "jobs", "preferences"})
    same(me.list_indexes()["machines"]["Name"].unique, True)
    same((me.get_index("machines")["Name"].type, me.get_single_index("machines", "Name").regex), ("string", True))
    same(me.get_interface(me.list_interfaces()[0].name).read_only, True)
    same((bool(me.get_logs()), me.list_plugin_providers(), me.get_system_actions()), (True, [], []))
    me.post_event({"Type": "diary", "Action": "opens", "Key": "today"})


def day_every_kind(me):
    me.create_param(drp.Param(name="size", secure=False))  # the client looks each param up before it sets it
    for prefix, (word, key_field, more) in KINDS.items():
        plural = "boot_envs" if prefix == "bootenvs" else prefix
        made = getattr(me, "create_" + word)({**({} if key_field == "Uuid" else {key_field: "any"}), **more})
        key = me.client.sanitize_for_serialization(made)[key_field]
        same(getattr(me, "get_" + word)(key, expand="true", commented="true", decode="true"), made)
        getattr(me, "head_" + word)(key)
        same(made in getattr(me, "list_" + plural)(), True)
        getattr(me, "list_" + plural)(reduced="true", slim="params,meta", sort="Key", aggregate="true", expand="true")
        same(getattr(me, "list_stats_" + plural)()[0].count > 0, True)
        same(getattr(me, "put_" + word)(key, made), made)
        getattr(me, "patch_" + word)(key, [{"op": "add", "path": "/Meta/color", "value": "red"}])
        same(me.get_meta(prefix, key)["color"], "red")
        if any(hasattr(api, f"post_{word}_param") for api in me.apis):
            getattr(me, f"post_{word}_param")(key, "size", 3)
            same(getattr(me, f"get_{word}_params")(key), {"size": 3})
            same(len(unbase64(getattr(me, f"get_{word}_pub_key")(key))), 32)
        getattr(me, "delete_" + word)(key)
        me.refused(404, getattr(me, "get_" + word), key)


def day_site_is_set_up(me):
    """With API-01, API-03, API-05 and API-06."""
    sections = {"params": {"root-word": {"Name": "root-word", "Secure": True}},
                "tasks": {name: {"Name": name, "Templates": [{"Name": "run", "Contents": "true"}]} for name in ("wipe", "image")},
                "stages": {"build": {"Name": "build", "Tasks": ["wipe", "image"]}},
                "workflows": {"build": {"Name": "build", "Stages": ["build"]}}}
    same(me.create_content({"meta": {"Name": "site", "Version": "1.0.0"}, "sections": sections}).counts["tasks"], 2)
    me.upload_content("site", me.get_content("site"))
    same([one.meta.name for one in me.list_contents()], ["BackingStore", "BasicStore", "site"])
    same(me.get_task("wipe").meta["feature-flags"], "sane-exit-codes")
    me.refused(422, me.set_prefs, {"defaultWorkflow": "nothing"})
    same(me.list_prefs()["defaultWorkflow"], "")
    same((me.upload_file("motd", body="hello").size, me.upload_iso("disc.iso", body="disc").path), (5, "disc.iso"))
    same((me.list_files(), me.list_isos(), me.get_file("motd")), (["motd"], ["disc.iso"], "hello"))
    for number in range(3):
        made = me.create_machine(drp.Machine(name=f"m{number}", hardware_addrs=[f"52:54:00:00:00:0{number}"]))
        same(made.meta["feature-flags"], "change-stage-v2")
    me.post_machine_param("Name:m1", "root-word", "open sesame")  # the client seals it
    same(set(me.get_machine_param("Name:m1", "root-word")), {"Key", "Nonce", "Payload"})
    same(len(me.post_pool_add_machines("lab", {"pool/all-machines": True})), 3)
    taken = me.post_pool_allocate_machines("lab", {"pool/machine-list": ["Name:m1"], "pool/workflow": "build"})[0]
    same(me.fill_whoami(body={"MacAddrs": ["52:54:00:00:00:01"]}).result.uuid, taken.uuid)
    same((taken.status, me.run_task(taken.uuid).task), ("Building", "wipe"))


def day_active_is_killed_while_he_writes(me):
    """What was acknowledged stays; a refusal says that the outcome is open, or that he may try again."""
    written = []

    def write():
        name = f"noon-{len(written)}"
        try:
            me.create_profile(drp.Profile(name=name))
        except ApiException as error:
            same(error.status in (409, 503, 504), True)  # 409: the attempt before has taken effect
            if error.status != 409:
                return False
        written.append(name)
        return len(written) % 10 == 0

    wait_for(write, 30, "ten profiles")
    me.cluster.active().kill()
    wait_for(write, 30, "ten more profiles")
    same({one.name for one in me.list_profiles(name="Re(^noon)")}, set(written))


def day_work_goes_on(me):
    machine = me.get_machine("Name:m1").uuid
    job = me.run_task(machine)
    same((job.task, me.get_machine(machine).workflow_complete, list(me.get_pool_status("lab"))), ("image", True, ["Free", "InUse"]))
    same(me.get_machine_param(machine, "root-word", aggregate="true", decode="true"), "open sesame")
    same((me.get_file("motd"), me.list_active_pools()), ("hello", ["default", "lab"]))
    same(me.get_machine_token(machine).info.ha_enabled, True)
    released = me.at_path("POST", f"/machines/{machine}/releaseToPool", "list[PoolResult]")
    same((released[0].status, len(me.list_jobs(machine=machine))), ("Free", 2))
    same(me.put_job(job.uuid, me.get_job(job.uuid)), job)
    me.delete_job(job.uuid)
    same(me.get_machine_render(machine, body="{{.Machine.UUID}}"), machine)
    me.create_user(drp.User(name="evening"))
    same(me.at_path("PUT", "/users/evening/password", "User", drp.UserPassword(password="good night")).name, "evening")
    me.delete_file("motd")
    me.delete_iso("disc.iso")
    me.delete_content("site")


if __name__ == "__main__":
    urllib3.disable_warnings()  # the members' certificates are their own
    with Workplace(sys.argv[1]) as place:
        three = Cluster(place, extra=STEADY).form()
        for member in three.nodes[1:]:
            wait_member(three, member)
        finish(run_cases(cases_in(globals(), "day_"), Operator(three)))
