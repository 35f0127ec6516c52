#!/usr/bin/env python3
"""The real drpcli and the unchanged community pack discover, wipe and install a host, and the active member loses power during the wipe.

    HOLDFAST_DRPCLI=PATH HOLDFAST_PACKS=FOLDER real_install.py HOLDFASTD

Needs what real_workflow.py needs. Each boot is a new disposable root without block devices, in which stand-ins replace the kernel, the
installer, systemd and the disk tools. The pack's scripts run as they are served.
"""
import contextlib
import os
import pathlib
import shutil
import sys
import urllib.request

from asking import same
from real_agent import AgentProcess, Site, need_drpcli
from real_workflow import HERE, ROOT_FILES, upload

from boot_tools import tar_image
from harness import Workplace, need_program, skip, wait_for
from input_tools import RAW
from vip_rig import Rig, sh

ADDRESS, MAC = "10.77.0.15", "52:54:00:12:34:56"
WIPE = "erase-hard-disks-for-os-install"
STAND_INS = {
    **dict.fromkeys(("systemctl", "service", "mount", "apt-get", "blkdeactivate", "blkdiscard", "vgs", "pvs", "pvscan", "sync"), ""),
    "reboot": "touch /rebooted",
    "chroot": 'shift; exec "$@"',
    "vgscan": "echo wiping; until [ -e /wiped ]; do sleep 0.2; done",
}


class Host:
    def __init__(self, site):
        self.site, self.namespace = site, site.rig.ns("host")
        self.url = f"http://{site.rig.vip}:8091"
        sh(f"ip netns add {self.namespace} && ip -n {self.namespace} link set lo up")
        site.rig.plug(self.namespace, 5, "eth0", "brC", ADDRESS + "/24")
        sh(f"ip -n {self.namespace} link set eth0 address {MAC}")

    def boot_script(self):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{self.url}/holdfast.ipxe?mac={MAC}&ip={ADDRESS}") as reply:
            return reply.read().decode()

    @contextlib.contextmanager
    def booted(self, name, command, disk=None):
        folder = self.site.place.path / name
        self.root = folder / "root"
        files = {"root/" + path: text for path, text in ROOT_FILES.items()}
        files |= {f"root/{path}/.keep": "" for path in ("run/systemd/system", "etc/sysconfig", "etc/profile.d", "var/log")}
        files |= {f"upper/{place}/{tool}": f"#!/bin/sh\n{text}\n" for tool, text in STAND_INS.items() for place in ("bin", "sbin")}
        for path, text in files.items():
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).write_text(text)
            (folder / path).chmod(0o755)
        (self.root / "target").symlink_to(".")
        for path in ("usr/local/bin/drpcli", "var/lib/drp-agent/agent-cfg.yml") if disk else ():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(disk / path, self.root / path)
        environment = {"PATH": "/usr/local/bin:" + self.site.environment["PATH"], "HOME": "/root", "IP": ADDRESS, "HOSTNAME": "web1"}
        # The agent logs to syslog if its parent is process 1.
        self.system = AgentProcess(self.site, None, name, ["nsenter", f"--net=/run/netns/{self.namespace}", HERE / "disposable_root.sh",
                                                           folder, "bash", "-c", f"({command}; true); true"], environment)
        try:
            yield
        except Exception:
            print(self.system.text()[-4000:], *(log.read_text()[-4000:] for log in self.root.glob("root/*.log")))
            raise
        finally:
            self.system.stop()

    def wait(self, condition, what):
        def reached():
            same(self.site.api().get("jobs?State=failed"), [])
            return condition()
        return wait_for(reached, 90, what, step=0.3)


def prepare(site, packs):
    upload(site, packs / "content")
    api = site.api()
    api.call("POST", "files/drpcli.amd64.linux", pathlib.Path(site.drpcli).read_bytes(), RAW)
    for name in ("sledgehammer", "debian-10-install"):
        image = api.get("bootenvs/" + name)["OS"]["SupportedArchitectures"]["amd64"]
        files = [image["Kernel"], *image["Initrds"]] if name == "sledgehammer" else ["install.amd/vmlinuz", "dists/stable/Release"]
        api.call("POST", "isos/" + image["IsoFile"], tar_image(dict.fromkeys(files, b"stand-in")), RAW)
    api.post("prefs", {"defaultWorkflow": "discover-base", "unknownBootEnv": "discovery"})
    api.post("profiles/global/params/sledgehammer/enforce", b"false")  # it reads the kernel's command line
    api.make("workflows", "wipe-and-install", Stages=["prep-install", *api.get("workflows/debian-base")["Stages"]])


def install(site, host):
    def completed():
        return site.api().get("machines?WorkflowComplete=true")

    # The host has not reached the boot port yet.
    same(sh(f"ip netns exec {host.namespace} curl --noproxy '*' -ksI https://{site.rig.vip}:8092/machines/join-up.sh").split()[1], "307")
    assert "sledgehammer" in host.boot_script()
    with host.booted("discovery", f"curl -kfsSL https://{site.rig.vip}:8092/machines/join-up.sh | bash; drpcli agent"):
        machine, = host.wait(completed, "discovery")
        same((machine["HardwareAddrs"], machine["Address"], machine["Stage"]), ([MAC], ADDRESS, "sledgehammer-wait"))
        path = "machines/" + machine["Uuid"]
        site.api().change(path, Workflow="wipe-and-install")
        host.wait(lambda: any("wiping" in host.system.log(site.api(), job) for job in site.api().get("jobs?Task=" + WIPE)), "the wipe")
        with site.failed_over("power"):
            (host.root / "wiped").touch()
            host.wait((host.root / "rebooted").exists, "the reboot into the installer")
    assert "/netboot/debian-installer/amd64/linux " in host.boot_script(), host.boot_script()
    with host.booted("installer", f"curl -fsS {host.url}/{path}/post-install.sh | sh"):
        host.wait(lambda: host.system.process.poll() is not None, "the installer's end")
        same(host.boot_script(), "#!ipxe\nexit\n")
        assert "deb http" in (host.root / "etc/apt/sources.list").read_text()
    with host.booted("installed", "drpcli agent", disk=host.root):
        machine, = host.wait(completed, "the workflow")
    same((machine["Stage"], machine["BootEnv"], machine["OS"]), ("complete", "local", "debian-10"))
    jobs = [(job["BootEnv"], job["Task"], job["State"]) for job in site.api().get("jobs?Workflow=wipe-and-install&sort=StartTime")]
    same(jobs, [("sledgehammer", WIPE, "finished"),
                *(("debian-10-install", task, "finished") for task in ("debian-drp-only-repos", "ssh-access", "drp-agent-install"))])
    print(*jobs, sep="\n")


def main():
    drpcli = need_drpcli()
    packs = pathlib.Path(os.environ.get("HOLDFAST_PACKS") or skip("needs a checkout of provision-content in HOLDFAST_PACKS"))
    for program in ("nsenter", "pivot_root", "jq"):
        need_program(program)
    with Rig() as rig, Workplace(sys.argv[1]) as place:
        site = Site(rig, place, drpcli, ["--boot-port", "8091"])
        prepare(site, packs)
        install(site, Host(site))


if __name__ == "__main__":
    main()
