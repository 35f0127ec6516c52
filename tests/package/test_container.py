"""Runs the container image's tree with the settings of the shipped Compose file, in namespaces and without an engine. Needs root.

The image is made from the build's programs, unless --image names one.
"""
import hashlib
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tarfile

import pytest
import yaml

from cluster_tools import expect
from harness import USER, Workplace, wait_for
from setup_site import GATE_OPTIONS
from timing import DEADLINE
from vip_rig import Rig, sh

pytestmark = [pytest.mark.heavy, pytest.mark.root]

PACKAGE = pathlib.Path(__file__).resolve().parents[2] / "tools/package"
COMPOSE = yaml.safe_load((PACKAGE / "deploy/compose.yaml").read_text())
SECRETS = {"cluster/secret": "the-secret-of-three-containers", "admin-password": "the password of the containers"}
# A setting that this test does not apply would go untested. The first four concern only an engine.
APPLIED = {"pull_policy", "restart", "stop_grace_period", "ports", "image", "read_only", "cap_drop", "security_opt", "tmpfs", "secrets",
           "networks", "environment", "healthcheck", "hostname", "volumes"}
ENTER = pathlib.Path(__file__).with_name("enter_container.py")


def make_image(daemon, cli, folder):
    with tarfile.open(folder / "tarball.tar", "w") as tarball:
        for program in (daemon, cli):
            tarball.add(os.path.realpath(program), f"holdfast/bin/{os.path.basename(program)}")
    subprocess.run([PACKAGE / "image.sh", folder / "tarball.tar", folder / "image.tar"], check=True)
    (folder / "tarball.tar").unlink()
    return folder / "image.tar"


def unpack(image, root):
    """Follows the OCI layout and checks its digests. Returns the image's name and configuration."""
    with tarfile.open(image) as archive:
        def blob(descriptor):
            content = archive.extractfile("blobs/" + descriptor["digest"].replace(":", "/")).read()
            digest = "sha256:" + hashlib.sha256(content).hexdigest()
            expect((digest, len(content)) == (descriptor["digest"], descriptor["size"]), descriptor)
            return content
        entry, = json.load(archive.extractfile("index.json"))["manifests"]
        manifest = json.loads(blob(entry))
        root.mkdir()
        for layer in manifest["layers"]:
            subprocess.run(["tar", "-x", "--numeric-owner", "-C", root], input=blob(layer), check=True)
        return entry["annotations"]["org.opencontainers.image.ref.name"], json.loads(blob(manifest["config"]))["config"]


class Container:
    def __init__(self, project, k, name, service):
        expect(set(service) <= APPLIED, f"settings that are not applied: {set(service) - APPLIED}")
        expect((service["image"], service["read_only"], service["cap_drop"], service["security_opt"]) ==
               (project.image, True, ["ALL"], ["no-new-privileges:true"]), service)
        self.project, self.k, self.name, self.service = project, k, name, service
        self.node, self.address = project.place.node(name), f"10.77.0.1{k}"
        volume, self.mount_point = service["volumes"][0].split(":")
        self.bind_mounts = [re.fullmatch(r"\./(.*):(.*):ro", text).groups() for text in service["volumes"][1:]]
        self.volume = project.place.path / volume
        project.rig_run(k, "ip link del r0")

    def command(self, words):
        config = self.project.config
        variables = dict(line.split("=", 1) for line in config["Env"]) | self.service["environment"] | GATE_OPTIONS
        return ["env", "-i", *map("=".join, variables.items()), sys.executable, ENTER, self.project.root, config["User"],
                config["WorkingDir"], *words]

    def start(self, entrypoint=(), mounts=()):
        """`mounts` are pairs of a path outside and a directory inside."""
        root, folder = self.project.root, self.project.place.path
        if not self.volume.exists():  # a new volume is a copy of the image's directory
            sh(f"cp -a {root}{self.mount_point} {self.volume}")
        steps = [f"hostname {self.service['hostname']}", f"mount --bind -o ro {root} {root}", f"mount -t proc proc {root}/proc",
                 f"mount -t tmpfs tmpfs {root}/dev", f"cp -a /dev/null /dev/urandom {root}/dev",
                 f"mount --bind {folder}/hosts {root}/etc/hosts", f"mount --bind {self.volume} {root}{self.mount_point}",
                 *(f"mount -t tmpfs tmpfs {root}{path}" for path in self.service["tmpfs"]),
                 *(f"mount --bind -o ro {folder}/{COMPOSE['secrets'][name]['file']} {root}/run/secrets/{name}"
                   for name in self.service["secrets"]),
                 *(f"mount --bind -o ro {folder}/{source} {root}{target}" for source, target in self.bind_mounts),
                 *(f"mount --bind -o ro {source} {root}{target}" for source, target in mounts), 'exec "$@"']
        with self.node.log_path.open("ab") as log:
            self.node.process = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.project.rig.ns(self.k)}", "unshare", "--mount", "--uts", "--ipc", "--pid", "--fork",
                 "--kill-child", "sh", "-ec", "\n".join(steps), "sh", *self.command(entrypoint or self.project.config["Entrypoint"])],
                stdout=log, stderr=log)

    def pid(self):
        """Of its PID 1, as seen from outside."""
        outer = self.node.process.pid
        return int(wait_for(pathlib.Path(f"/proc/{outer}/task/{outer}/children").read_text, 10, f"{self.name} to start"))

    def stop(self, number=signal.SIGTERM):
        os.kill(self.pid(), number)
        return self.node.process.wait(DEADLINE)

    def run(self, words):
        return subprocess.run(["nsenter", "-t", str(self.pid()), "-m", "-u", "-i", "-n", "-p", *self.command(words)], capture_output=True,
                              text=True, timeout=DEADLINE)

    def ask(self, words):
        done = self.run(["holdfast", *shlex.split(words)])
        expect(done.returncode == 0, f"{self.name}: holdfast {words}: {done.stdout}{done.stderr}")
        return done.stdout


class Project:
    def __init__(self, rig, place, image):
        self.rig, self.place, self.root = rig, place, place.path / "root"
        self.image, self.config = unpack(image, self.root)
        for name in ("etc/hosts", *(f"run/secrets/{name}" for name in COMPOSE["secrets"])):  # a runtime creates its mount points
            (self.root / name).parent.mkdir(exist_ok=True)
            (self.root / name).touch()
        (self.root / "run/cluster").mkdir()
        (place.path / "secrets").mkdir(0o700)
        (place.path / "secrets/cluster").mkdir()
        for name, text in SECRETS.items():
            (place.path / "secrets" / name).write_text(text + "\n")
        self.containers = [Container(self, k, *row) for k, row in enumerate(COMPOSE["services"].items(), 1)]
        self.publish_names()

    def rig_run(self, k, command):
        sh(f"ip netns exec {self.rig.ns(k)} {command}")

    def publish_names(self):
        (self.place.path / "hosts").write_text("".join(
            f"{one.address} {one.name} {' '.join(one.service['networks']['default']['aliases'])}\n" for one in self.containers))

    def wait_healthy(self):
        for one in self.containers:
            wait_for(lambda c=one: c.run(c.service["healthcheck"]["test"][1:]).returncode == 0, 60, f"{one.name}'s health check", step=0.5)
            wait_for(lambda c=one: "failure tolerance 1" in c.run(["holdfast", "status"]).stdout, 60, f"{one.name}'s peers", step=0.5)

    def curl(self, host, container, arguments):
        """With the one exported file."""
        return sh(f"curl -fsS --noproxy '*' --cacert {self.place.path}/holdfast.crt --resolve {host}:8092:{container.address} "
                  f"-u '{USER}:{SECRETS['admin-password']}' https://{host}:8092/api/v3/{arguments}")


@pytest.fixture(scope="module")
def project(request, module_stack):
    os.umask(0o022)
    rig = module_stack.enter_context(Rig())
    place = module_stack.enter_context(Workplace(None))
    image = request.config.getoption("image") or make_image(*map(request.getfixturevalue, ("holdfastd", "holdfast")), place.path)
    return Project(rig, place, image)


def test_forms_unprivileged(project):
    for one in reversed(project.containers):
        one.start()
    project.wait_healthy()
    for one in project.containers:
        facts = dict(line.split(":\t", 1) for line in pathlib.Path(f"/proc/{one.pid()}/status").read_text().splitlines() if ":\t" in line)
        expect("0" not in facts["Uid"].split() and int(facts["CapBnd"], 16) == 0 and facts["NSpid"].split()[-1] == "1", facts)
        wait_for(lambda c=one: c.run(["holdfast", "status"]).returncode == 0, 30, f"{one.name} to have no warning", step=0.5)
    (project.place.path / "holdfast.crt").write_text(project.containers[0].ask("system certs export"))
    for one in project.containers:
        project.curl(one.service["environment"]["RS_HA_ADDRESS"], one, f"""profiles --json '{{"Name": "{one.name}"}}'""")
        project.curl(one.name, one, f"files/{one.name} -H 'Content-Type: application/octet-stream' --data-binary @{__file__}")


def expect_all_data(project):
    for one in project.containers:
        for writer in project.containers:
            project.curl(one.name, one, f"profiles/{writer.name}")
            expect(project.curl(one.name, one, f"files/{writer.name}") == pathlib.Path(__file__).read_text(), "a file differs")


@pytest.mark.after("test_forms_unprivileged")
def test_returns_with_other_addresses(project):
    """As after `docker compose down` and `up`."""
    for one in project.containers:
        expect(one.stop() == 0, f"{one.name} did not stop in order")
    for one in project.containers:
        project.rig_run(one.k, f"ip addr del {one.address}/24 dev c0")
        one.address = f"10.77.0.1{one.k % 3 + 1}"
        project.rig_run(one.k, f"ip addr add {one.address}/24 dev c0")
    sh("ip neigh flush dev c0")
    project.publish_names()
    for one in project.containers:
        one.start()
    project.wait_healthy()
    expect_all_data(project)


@pytest.mark.after("test_forms_unprivileged")
def test_replaces_a_lost_volume(project):
    lost = project.containers[0]
    lost.stop(signal.SIGKILL)
    shutil.rmtree(lost.volume)
    lost.start()
    project.wait_healthy()
    expect_all_data(project)


@pytest.mark.after("test_forms_unprivileged")
def test_follows_a_secret_that_is_replaced_by_a_rename(project):
    """Only a container that starts afterwards would see the new file if the file itself were mounted."""
    (project.place.path / "secrets/next").write_text("another secret of three containers\n")
    (project.place.path / "secrets/next").rename(project.place.path / "secrets/cluster/secret")
    test_replaces_a_lost_volume(project)
    expect(not any("mounted by itself" in one.node.log_text() for one in project.containers), "the daemon warns about the recipe")


@pytest.mark.after("test_forms_unprivileged")
def test_restores_into_a_volume(project):
    source, restoring = project.containers[:2]
    source.ask("backup key /tmp/recovery.key")
    source.ask("backup run /tmp/backup --once")
    saved = project.place.path / "saved"
    sh(f"cp -a /proc/{source.pid()}/root/tmp/. {saved}")
    for one in project.containers:
        one.stop()
        shutil.rmtree(one.volume)
    restoring.start(["holdfast", "restore", "/tmp/backup", "--base-root", restoring.mount_point, "--recovery-key", "/tmp/recovery.key"],
                    [(saved, "/tmp")])
    expect(restoring.node.process.wait(DEADLINE) == 0, restoring.node.log_text()[-1000:])
    for one in project.containers:
        one.start()
    project.wait_healthy()
    expect_all_data(project)
