#!/usr/bin/env python3
"""The commands of docs/start/first-boot.md discover a QEMU guest, install Debian on it and log in, through two power losses.

    installation.py DAEMON CLI CACHE [12|13] [BIOS|UEFI]

CACHE keeps Debian's packages between runs. The guest has an empty disk and a second one with a swap partition, which must not change.
It tries two network ports before its disk, of which UEFI has only one connected. Its clock is two years behind, and it
reaches the mirror only through a proxy.
"""
import hashlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import _paths  # noqa: E402, F401
from boot_guide import CLIENT, MAC, NAME, STARTER, Guide  # noqa: E402
from cluster_tools import expect  # noqa: E402
from debian_mirror import Mirror  # noqa: E402
from harness import need_program, wait_for  # noqa: E402
from service_site import service_site  # noqa: E402
from vip_rig import sh  # noqa: E402

STEP_SECONDS = 5400  # the processor is emulated
DISCOVERED = "m-" + MAC.replace(":", "")
SECOND_MAC, SYSTEM_UUID, SERIAL = "52:54:00:12:34:57", "6f1c1c7e-8d0a-4b57-9c35-0d6f5b3a9e11", "SN-4711"
PASSWORD = "console password"
LINES = 200_000
TASK = f"""#!/bin/sh
echo run >>/root/runs
seq {LINES // 2}
until [ -e /root/go ]; do sleep 1; done
seq {LINES // 2 + 1} {LINES}
"""
BEGAN = time.monotonic()


def say(text):
    print(f"{time.monotonic() - BEGAN:5.0f} s  {text}", flush=True)


def digest(file):
    with file.open("rb") as content:
        return hashlib.file_digest(content, "sha256").hexdigest()


class Guest:
    def __init__(self, site, firmware):
        self.site, self.console = site, site.folder / "console"
        self.system, self.data = site.folder / "system.img", site.folder / "data.img"
        sh(f"truncate -s 12G {self.system} && truncate -s 64M {self.data} && echo ',,S' | sfdisk -q {self.data}")
        sh(f"truncate -s 63M {self.data}.swap && mkswap {self.data}.swap && dd if={self.data}.swap of={self.data} bs=1M seek=1")
        switch = f"{site.rig.prefix}-sw"
        clock = time.strftime("%Y-%m-%d", time.gmtime(time.time() - 2 * 365 * 86400))
        self.command = ["nsenter", f"--net=/run/netns/{switch}", "qemu-system-x86_64", "-m", "2048", "-nographic",
                        "-accel", "tcg", "-device", "virtio-rng-pci", "-rtc", f"base={clock}",
                        "-uuid", SYSTEM_UUID, "-smbios", f"type=1,serial={SERIAL}"]
        for order, mac in enumerate((MAC, SECOND_MAC), 1):
            sh(f"ip -n {switch} tuntap add guest{order} mode tap")
            # OVMF hangs before the kernel starts once Debian 12's iPXE has returned to it from two ports.
            if firmware == "BIOS" or mac == MAC:
                sh(f"ip -n {switch} link set guest{order} master brC up")
            self.command += ["-netdev", f"tap,id=lan{order},ifname=guest{order},script=no,downscript=no", "-device",
                             f"virtio-net-pci,netdev=lan{order},mac={mac},bootindex={order}" + (",romfile=" if firmware == "UEFI" else "")]
        for name, file, order in (("data", self.data, ""), ("system", self.system, ",bootindex=3")):
            self.command += ["-drive", f"if=none,id={name},file={file},format=raw,cache=unsafe",
                             "-device", f"virtio-blk-pci,drive={name},serial={name}{order}"]
        if firmware == "UEFI":
            variables = shutil.copy("/usr/share/OVMF/OVMF_VARS_4M.fd", site.folder)
            self.command += ["-drive", "if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd",
                             "-drive", f"if=pflash,format=raw,file={variables}"]

    def __enter__(self):
        with self.console.open("w") as out:
            self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=out)
        return self

    def __exit__(self, kind, *_):
        self.process.kill()
        self.process.wait()
        if kind:
            print(f"The end of the guest's console:\n{self.screen()[-3000:]}")

    def screen(self):
        return re.sub(r"\x1b(\[[\d;?]*\w|[()]\w|c)", "", self.console.read_text(errors="replace"))

    def wait(self, condition, what):
        def met():
            expect(self.process.poll() is None and "Kernel panic" not in self.screen(), "the guest has stopped")
            return condition()
        result = wait_for(met, STEP_SECONDS, what, step=3)
        say(what)
        return result

    def answer(self, prompt, text):
        self.wait(lambda: re.search(prompt + r".*(\n.*){0,20}\Z", self.screen()[-4000:]), f"the console shows '{prompt}'")
        self.process.stdin.write(text.encode() + b"\n")
        self.process.stdin.flush()

    def run_on_console(self, word):
        self.answer(r"root@\S+#", f"echo {word}-$(id -u)")
        self.wait(lambda: f"{word}-0" in self.screen(), f"root has a shell in the {word}")


class Story:
    def __init__(self, site, guide, guest, mirror):
        self.site, self.guide, self.guest, self.mirror = site, guide, guest, mirror
        self.server = site.servers[0]

    def jobs(self, task):
        return sorted(self.server.ask(f"jobs list Task={task}"), key=lambda job: job["StartTime"])

    def log(self, job):
        return self.server.ask(f"jobs log {job['Uuid']}")

    def wait_job(self, task, state, count=1):
        def found():
            for job in self.server.ask("jobs list State=failed Task=Ne(starter-select-disk)"):
                expect(False, self.log(job)[-3000:])
            jobs = [job for job in self.jobs(task) if job["State"] == state]
            return len(jobs) >= count and jobs[-1]
        return self.guest.wait(found, f"job {count} of {task} is {state}")

    def cut_power(self):
        self.site.check_whole()
        active = self.site.holder()
        active.power_off()
        self.server = self.site.holder(other_than=active)
        say(f"{active.name} has lost power, and {self.server.name} is active")
        return active

    def ssh(self, command):
        address = self.server.ask(f"machines show {NAME}")["Address"]
        return sh(f"ssh -F none -i {self.site.folder}/id_ed25519 -o BatchMode=yes -o StrictHostKeyChecking=no "
                  f"-o UserKnownHostsFile=/dev/null root@{address} {shlex.quote(command)}")

    def discover(self):
        self.wait_job("starter-inventory", "finished")
        listed = self.guide.run("Discover the machine", self.server)
        expect(re.search(rf"{DISCOVERED} +10\.77\.0\.1\d\d +discover +true", listed), listed)
        expect(self.guest.system.stat().st_blocks == 0 and not self.mirror.requested, "discovery has used the disk or the mirror")
        shown = self.server.ask(f"machines show {DISCOVERED} -F summary")
        for fact in (f"{MAC} {SECOND_MAC}", SYSTEM_UUID, SERIAL, "64M data /dev/disk/by-id/virtio-data",
                     "12G empty /dev/disk/by-id/virtio-system"):
            expect(fact in shown, shown)
        self.guest.answer("root password", PASSWORD)
        self.guest.run_on_console("image")

    def install(self):
        assign, wait = self.guide.commands("Install Debian").splitlines()
        self.guide.shell(self.server, assign)
        refusal = self.log(self.wait_job("starter-select-disk", "failed"))
        expect("2 fixed disks" in refusal and "/dev/disk/by-id/virtio-system" in refusal, refusal)
        expect(self.guest.system.stat().st_blocks == 0, "the installer has written to a disk that nobody chose")
        for line in re.findall(r"^  (holdfast .*)", refusal, re.M):
            self.guide.shell(self.server, line.replace("PATH", "/dev/disk/by-id/virtio-system"))
        job = self.wait_job("starter-install", "running")
        self.guest.wait(lambda: re.search("Unpacking|Task starter-install", self.log(job)), "packages are being unpacked")
        expect("Unpacking" in self.log(job), self.log(job)[-3000:])
        lost = self.cut_power()
        key = self.server.ask(f"machines show {NAME}")["Uuid"]
        published = re.search("RS_TOKEN='(.*?)'", sh(f"curl -fsS http://{self.site.rig.vip}:8091/machines/{key}/settings.sh"))[1]
        self.wait_job("starter-inventory", "finished", 2)
        expect("Invalid token" in self.server.run(f"--token {published} info get").stderr, "a published token has outlived the installer")
        self.guide.shell(self.server, wait)
        lost.power_on()

    def check_system(self, release):
        facts = self.guest.wait(lambda: sh(f"busybox nc -w 5 {self.server.ask(f'machines show {NAME}')['Address']} 22 </dev/null", False)
                                and self.ssh("hostname; cat /etc/debian_version; systemctl is-active holdfast-agent; "
                                             "grep root: /etc/shadow"), "SSH login")
        expect(re.match(rf"{NAME}\n{release}\.\d+\nactive\n", facts) and "root:$6$" in facts, facts)
        expect(len(self.server.ask("machines list")) == 1, "the second port has registered the server again")
        expect(abs(int(self.ssh("date +%s")) - time.time()) < 600, "the installed system has the wrong time")
        self.ssh("apt-get update --error-on=any")
        self.guest.answer(f"{NAME} login:", "root")
        self.guest.answer("Password:", PASSWORD)
        self.guest.run_on_console("system")
        expect(len(self.jobs("starter-install")) == 1, "the installation has run twice")
        key = self.ssh("ssh-keygen -l -f /etc/ssh/ssh_host_ed25519_key.pub").split()[1]
        expect(key in self.log(self.jobs("starter-configure")[0]), "the job's log lacks the host key")

    def run_task(self):
        self.server.ask("tasks create -", json.dumps({"Name": "count", "Templates": [{"Name": "script", "Contents": TASK}]}))
        self.server.ask("stages create -", '{"Name": "count", "Tasks": ["count"]}')
        self.server.ask("workflows create -", '{"Name": "count", "Stages": ["count"]}')
        self.server.ask(f"machines workflow {NAME} count")
        job = self.wait_job("count", "running")
        self.guest.wait(lambda: "\n1\n" in self.log(job), "the task prints")
        lost = self.cut_power()
        self.ssh("touch /root/go")
        self.wait_job("count", "finished")
        expect(re.findall(r"^\d+$", self.log(job), re.M) == [str(n + 1) for n in range(LINES)], "the log differs from the output")
        expect(self.ssh("cat /root/runs") == "run\n" and len(self.jobs("count")) == 1, "the task did not run exactly once")
        lost.power_on()

    def reinstall(self):
        token = self.ssh("cat /etc/holdfast-agent/token").strip()
        self.server.ask(f"--token {token} info get")
        self.guide.run("Install it again", self.server, typed="y\n")
        self.wait_job("starter-select-disk", "finished", 2)
        self.server.ask(f"--token {token} info get")
        self.wait_job("starter-install", "finished", 2)
        self.guest.wait(lambda: "Invalid token" in self.server.run(f"--token {token} info get").stderr, "the old system's token has ended")


def main(daemon, cli, cache, release="12", firmware="BIOS"):
    for program in ("qemu-system-x86_64", "dnsmasq", "ssh", "sfdisk", "busybox"):
        need_program(program)
    mirror = Mirror(os.path.abspath(cache))
    with service_site(daemon, cli) as site:
        guide, url = Guide(site, None), mirror.serve(CLIENT)
        guide.image_builder = f"{STARTER.parent}/build-image.sh --mirror {url} --release {'trixie' if release == '13' else 'bookworm'}"
        guide.sections = {heading: text.replace("debian-12", f"debian-{release}") for heading, text in guide.sections.items()}
        sh(f"ssh-keygen -q -t ed25519 -N '' -f {site.folder}/id_ed25519")
        guide.set_up([])
        guide.run("Load the starter pack", site.servers[0], timeout=STEP_SECONDS)
        say(f"the image has {(site.folder / 'image/initrd.img').stat().st_size >> 20} MiB")
        mirror.requested.clear()
        # On a busy host, emulated timer interrupts come too late for the kernel's check at boot, and it panics.
        params = {"mirror": "http://mirror.test/debian", "proxy": f"http://{CLIENT}", "security-mirror": "", "components": "main",
                  "kernel-args": "console=ttyS0,115200 no_timer_check",
                  "root-password-hash": sh(f"openssl passwd -6 {shlex.quote(PASSWORD)}").strip()}
        for name, value in params.items():
            site.servers[0].ask(f"profiles set global param starter/{name} to -", json.dumps(value))
        guest = Guest(site, firmware)
        data = digest(guest.data)
        with guest:
            story = Story(site, guide, guest, mirror)
            story.discover()
            story.install()
            story.check_system(release)
            story.run_task()
            story.reinstall()
        expect(digest(guest.data) == data, "the second disk has changed")
    say(f"Debian {release} was installed with {firmware}")


if __name__ == "__main__":
    main(*sys.argv[1:])
