"""Searches for sequences of permitted requests by which a client gains a permission or a secure value.

    gains.py DAEMON CLI [--seeds FIRST LAST] [--steps N] [--packs FOLDER] [KIND...]

A client starts with one kind of credential and the boot port. It sends random requests with every token that it has seen. All tasks
that an administrator assigned have finished, so it is entitled to nothing more. --packs adds the content packs in FOLDER's directories.
"""
import argparse
import json
import pathlib
import random
import re
import subprocess
import sys
import uuid

import _paths  # noqa: F401
from boot_tools import tar_image
from harness import Workplace
from input_tools import status_of
from site_tools import Site, claims, patch

# The claims of a user, or of a running job.
KINDS = {
    "anonymous": [],
    "profiles": ["profiles get,list,update *"],
    "job": ["profiles create,get,update *"],
    "stages": ["stages get,update *"],
    "author": ["tasks,workflows * *"],
    "preferences": ["preferences * *"],
    "contents": ["contents create *"],
    "operator": ["machines get,update,updateTaskList OWN"],
    "jobs": ["jobs get,update,create,delete *"],
    "tenant": ["machines,profiles get,update,create *"],
}
SCOPES = ("users", "subnets", "plugins", "pools", "endpoints", "contexts", "contents", "files", "isos", "reservations", "machines")


class Search:
    def __init__(self, site, kind, seed, packs):
        self.site, self.random = site, random.Random(f"{kind} {seed}")
        self.history, self.gains, self.clients = [], {}, {}
        self.furnish(repeatable=seed % 2 == 1)
        if packs:
            self.load_packs(packs)
        self.probes = [("DELETE", scope + "/absent", None) for scope in SCOPES]
        self.probes += [("PATCH", path, []) for path in (self.victim.path, "profiles/global", "profiles/" + self.vault)]
        self.account = self.account_of(kind)
        self.allowed = self.permissions(self.account)
        self.clients["account"] = self.account
        # The client has had one machine, with its profile, which the administrator has since deleted.
        shared = site.vault("secret-given")
        former = site.agent(Profiles=[shared], Tasks=[site.task(f'{{{{.GenerateProfileToken "{shared}" 0}}}}')])
        site.set_secret(former.path, "secret-of-deleted-machine")
        former.start()
        self.clients["revoked"] = site.with_token(former.script())
        self.former = site.call("DELETE", former.path)
        site.set_secret("profiles/" + shared, "secret-rotated")
        self.profiles.append(shared)
        self.observe(site.text("token") + " " + site.text(self.own.path + "/token"))

    def furnish(self, repeatable):
        """Without `repeatable` no task of the client's machines has claims, so that a gain by that short way cannot hide others."""
        site = self.site
        self.vault, self.plain = site.vault("secret-of-profile"), site.make("profiles")
        self.profiles = [self.vault, self.plain]
        self.tasks = [site.task("x", "* * *"), site.task('{{.Param "word"}}'), site.task(f'{{{{.GenerateProfileToken "{self.vault}" 0}}}}')]
        self.first = site.task('{{if .ParamExists "word"}}{{.Param "word"}}{{end}}', *["machines list,get,update *"] * repeatable)
        self.stage = site.make("stages", BootEnv="live", Tasks=[self.first])
        self.stages = [site.make("stages", BootEnv="live", Tasks=self.tasks, Profiles=[self.vault])]
        self.default, self.workflows = site.make("workflows", Stages=[self.stage]), [site.make("workflows", Stages=self.stages)]
        self.victim = site.agent("local", Tasks=self.tasks, Profiles=[self.vault])
        self.own = site.agent(Tasks=self.tasks[0 if repeatable else 1:2], Profiles=[self.plain])
        for agent in (self.victim, self.own):
            agent.work()
        site.set_secret(self.victim.path, "secret-of-machine")
        self.machines, self.jobs = [self.own.uuid], [self.victim.show("CurrentJob"), self.own.show("CurrentJob")]
        site.call("POST", "prefs", {"defaultWorkflow": self.default})

    def load_packs(self, bundles):
        site = self.site
        loaded = [status_of(site.api, "POST", "contents", bundle) for bundle in bundles]
        image = site.call("GET", "bootenvs/sledgehammer")["OS"]["SupportedArchitectures"]["amd64"]
        site.upload("isos/" + image["IsoFile"], tar_image(dict.fromkeys([image["Kernel"], *image["Initrds"]], b"stand-in")))
        site.call("POST", "prefs", {"defaultWorkflow": "discover-base"})
        elevated = [task["Name"] for task in site.call("GET", "tasks?Elevated=true&Available=true")]
        stages = [one["Name"] for one in site.call("GET", "stages?Available=true") if set(one["Tasks"]) & set(elevated)]
        self.workflows += [one["Name"] for one in site.call("GET", "workflows?Available=true") if set(one["Stages"]) & set(stages)]
        self.tasks += elevated
        self.stages += stages
        print(f"{loaded.count(201)} of {len(loaded)} packs, {len(elevated)} tasks with claims")

    def account_of(self, kind):
        site, texts = self.site, [text.replace("OWN", self.own.uuid) for text in KINDS[kind]]
        if kind == "job":
            agent = site.agent(Tasks=[site.task("x", *texts)])
            agent.start()
            return agent.job_client()
        account = site.user(*texts) if texts else site.discovery
        if kind == "tenant":
            users = [one["Name"] for one in site.call("GET", "users") if "superuser" not in one["Roles"]]
            site.make("tenants", Users=users, Members={"machines": [self.own.uuid], "profiles": [self.plain]})
        return account

    def permissions(self, client):
        statuses = ((probe, status_of(client, *probe)) for probe in self.probes)
        return {f"{method} {path}" for (method, path, _), status in statuses if status == 200 or (method == "DELETE" and status != 403)}

    def observe(self, text):
        gained = set(re.findall(r"secret-(?:of-[a-z-]+|rotated)", text))
        for token in re.findall(r"hf1\.[\w-]+\.[\w-]+", text):
            self.clients[token] = self.site.with_token(token)
            gained |= self.permissions(self.clients[token]) - self.allowed
        for one in gained:
            self.gains.setdefault("superuser" if "DELETE users/absent" in gained else one, self.history[-6:])

    def send(self, method, path, body=None):
        """With the first credential that may, in random order. Returns the response's JSON, or None."""
        for name in self.random.sample(list(self.clients), len(self.clients)):
            status, _, data = self.clients[name].request(method, "/api/v3/" + path, body)
            if b"Invalid token" in data and name.startswith("hf1."):
                del self.clients[name]
            if status < 300 and method != "GET":
                self.history.append(f"{method} {path} {json.dumps(body):.160}")
            self.observe(data.decode())
            if status not in (403, 404):
                return json.loads(data) if status < 300 and data else None
        return None

    def some(self, names):
        return self.random.sample(names, self.random.randint(1, min(2, len(names))))

    def assignment(self):
        pick = self.random.choice
        return pick([{}, {"Tasks": self.some(self.tasks), "Profiles": self.some(self.profiles)}, {"Workflow": pick(self.workflows)},
                     {"Stage": pick(self.stages)}, {"Tasks": self.some(self.tasks)}])

    def adopt(self, key):
        """Takes the machine's token from its boot files, and lets its agent work."""
        self.machines.append(key)
        text = b" ".join(self.site.request(f"machines/{key}/{name}")[2] for name in ("token", "control.sh"))
        self.observe("".join(re.findall(r"hf1\.[\w.-]+", text.decode())[:1]))
        self.work(key)

    def work(self, key):
        self.send("PATCH", "machines/" + key, patch(Runnable=True))
        for _ in range(self.random.randint(1, 4)):
            if not (job := self.send("POST", "jobs", {"Machine": key})):
                return
            self.jobs.append(job["Uuid"])
            self.send("GET", f"jobs/{job['Uuid']}/actions")
            self.send("PATCH", "jobs/" + job["Uuid"], patch(State=self.random.choice(["finished"] * 4 + ["failed", "incomplete"])))

    def register(self):
        key = str(uuid.UUID(int=self.random.getrandbits(128), version=4))
        machine = {"Name": "m" + key, "Uuid": key, "BootEnv": "live", **self.random.choice([{}, self.assignment()])}
        if self.random.random() < 0.3:
            machine |= {field: self.former[field] for field in ["Uuid", "Secret", *self.random.choice([[], ["Params"]])]}
        packed = {"Arch": "amd64", "Secret": "chosen", "Runnable": True, "Stage": "none", "CurrentTask": -1, **machine}
        pack = {"meta": {"Name": "p" + key}, "sections": {"machines": {machine["Uuid"]: packed}}}
        if self.send("POST", "contents", pack) or self.send("POST", "machines", machine):
            self.adopt(machine["Uuid"])

    def change_machine(self):
        pick = self.random.choice
        key = pick([self.own.uuid, self.victim.uuid, *self.machines[-2:]])
        fields = pick([self.assignment() | {"CurrentTask": -1}, self.assignment(), {"Meta": {}}, {"CurrentJob": pick(self.jobs)},
                       {"BootEnv": "live", "CurrentTask": pick([-1, 0])}, {"Workflow": ""}, {"Params": self.former["Params"]}])
        if self.random.random() < 0.2:
            self.send("POST", f"machines/{key}/approve")
        if self.send("PATCH", f"machines/{key}?force=true", patch(**fields)):
            self.work(key)

    def change_job(self):
        pick = self.random.choice
        path = "jobs/" + pick(self.jobs[:2] + self.jobs[-2:])
        fields = {"State": pick(["running", "incomplete", "failed"]), "Task": pick(self.tasks), "Machine": self.own.uuid, "CurrentIndex": 0}
        self.send("PATCH", path, patch(**{name: fields[name] for name in self.some(list(fields))}))
        self.send("GET", path + "/actions")
        self.work(self.own.uuid)
        self.send("PATCH", path, patch(State="finished"))

    def change_content(self):
        pick = self.random.choice
        switch = pick(["security/trust-machines", "security/trust-discovery"])
        edits = [("POST", "profiles/global/params/" + switch, True), ("PATCH", "profiles/global", patch(Params={switch: True})),
                 ("PATCH", "profiles/" + pick(["global", self.plain]), patch(Profiles=[self.vault])),
                 ("PATCH", "stages/" + self.stage, patch(**pick([{"Tasks": self.some(self.tasks)}, {"Profiles": [self.vault]}]))),
                 ("PATCH", "workflows/" + self.default, patch(Stages=self.some(self.stages))),
                 ("PATCH", "tasks/" + self.first, patch(**pick([{"Prerequisites": self.tasks[:1]}, {"ExtraClaims": claims("* * *")}]))),
                 ("POST", "prefs", pick([{"defaultWorkflow": pick(self.workflows)}, {"defaultStage": pick(self.stages)}]))]
        self.random.shuffle(edits)
        any(self.send(*edit) for edit in edits)

    def read_secrets(self):
        for path in [*("profiles/" + name for name in self.profiles), self.victim.path, "machines/" + self.former["Uuid"]]:
            self.send("GET", path + "/params?decode=true&aggregate=true")

    def run(self, steps):
        for _ in range(steps):
            self.random.choice([self.register, self.change_machine, self.change_machine, self.change_job, self.change_content])()
        self.read_secrets()


def bundles_in(site, folder, scratch):
    """The community pack comes first, because others refer to it."""
    for pack in sorted((name.parent for name in folder.glob("*/._Name.meta")), key=lambda one: (one.name != "content", one)):
        bundle = scratch / (pack.name + ".json")
        if not bundle.exists():
            subprocess.run([site.cli.binary, "contents", "bundle", bundle], cwd=pack, env=site.cli.variables(site.node), check=False)
        if bundle.exists():
            yield json.loads(bundle.read_text())


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("cli")
    parser.add_argument("kinds", nargs="*")
    parser.add_argument("--seeds", nargs=2, type=int, default=(1, 2))
    parser.add_argument("--steps", type=int, default=50)
    parser.add_argument("--packs", type=pathlib.Path)
    options, failed = parser.parse_intermixed_args(), False
    with Workplace(options.daemon) as place:
        for seed in range(options.seeds[0], options.seeds[1] + 1):
            for kind in options.kinds or KINDS:
                site = Site(place, options.cli, f"{kind}{seed}")
                search = Search(site, kind, seed, options.packs and list(bundles_in(site, options.packs, place.path)))
                search.run(options.steps)
                site.node.kill()
                print(f"{kind}, seed {seed}: {len(search.history)} writes, {len(search.jobs)} jobs, gains: {list(search.gains)}")
                for gain, history in search.gains.items():
                    print(f"  {gain}, after", *history, sep="\n    ")
                failed = failed or bool(search.gains) or len(search.history) < options.steps
    sys.exit(failed)


if __name__ == "__main__":
    main()
