"""Simulated servers that run the starter pack's real scripts and the real agent, with disks on loop devices. Needs root.

The scripts erase disks. Each boot therefore has its own mount, PID, UTS and IPC namespaces, and a root that holds nothing of the host
but a read-only /usr. Its /dev has only that server's disks. `Boot.check_isolation` verifies this before any script of the pack runs.

The servers use only the boot port and the API, so they work with every release that has the pack. HOLDFAST_STARTER selects another pack.
"""
import contextlib
import hashlib
import http.server
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import stat
import subprocess
import threading
import time
import urllib.parse
import uuid

import _paths  # noqa: F401
from boot_guide import STARTER
from boot_tools import NUMBERS, Server, boot_cluster, port_option
from cluster_harness import TRANSPORT, serve
from cluster_tools import Cli, expect, url_of
from harness import need_program, skip, wait_for
from input_tools import equal, write_file
from timing import DEADLINE

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4 administrator"
CHECKING = "Checking the mirror and the packages. Nothing is erased yet."
MIB = 1 << 20
ROOT_OFFSET = 514 * MIB  # of the pack's third partition
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
CHARACTER_DEVICES = {"null": 3, "zero": 5, "full": 7, "random": 8, "urandom": 9}  # the minor numbers of major 1
PACKAGES = """apt base-files linux-image-amd64 grub-pc grub-efi-amd64 systemd-sysv systemd-resolved systemd-timesyncd udev dbus e2fsprogs
    dosfstools zstd openssh-server libpam-systemd ca-certificates curl iproute2 procps less nano""".split()

# They record their calls in /control/commands. Other files in /control tell them to fail or to pause.
STAND_INS = {
    # The boot ends when its first process gets SIGTERM.
    "reboot": "echo reboot >/control/power; kill 1",
    "poweroff": "echo poweroff >/control/power; kill 1",
    "modprobe": "",
    "hwclock": "",
    "busybox": "",
    "systemctl": "",
    "sync": "",  # which would flush the host's file systems
    "ip": "",
    "sulogin": "exec /usr/bin/sleep infinity",
    # The test decides when a longer time has passed.
    "sleep": '[ "$1" = 1 ] || { echo "$$ sleep $1" >/control/waiting && read -r _ </control/resume; }',
    "date": """
        case " $* " in
          *" -s"* | *" --set"*) rm -f /control/clock-offset ;;
          *" -d"* | *" --date"* | *" -ud"*) exec /usr/bin/date "$@" ;;
          *) exec /usr/bin/date -d "@$(($(/usr/bin/date +%s) + $(cat /control/clock-offset 2>/dev/null || echo 0)))" "$@" ;;
        esac""",
    # A kernel may lack vfat.
    "mount": """
        if [ -e /control/fail-mount ]; then echo "mount: the test makes this fail" >&2 && exit 32; fi
        case " $* " in
          *" vfat "*) for target; do :; done; exec /usr/bin/mount -t tmpfs vfat "$target" ;;
          *) exec /usr/bin/mount "$@" ;;
        esac""",
    # A kernel may also lack the parsers of partition tables. /hardware/NAME is the loop device's folder in the real sysfs.
    "udevadm": """
        for real in /hardware/*; do
          [ -e "$real/dev" ] || continue
          name=${real##*/}
          folder=/sys/devices/pci/block/$name
          for old in "$folder/$name"[0-9]*; do
            [ ! -e "$old" ] || rm -r "/sys/dev/block/$(cat "$old/dev")" "/sys/class/block/${old##*/}" "/dev/${old##*/}" "$old"
          done
          partx -g -o NR,START,SECTORS "/dev/$name" 2>/dev/null | while read -r number start size; do
            [ -e "$real"/loop*p"$number" ] || addpart "/dev/$name" "$number" "$start" "$size"
            read -r device <"$(echo "$real"/loop*p"$number")/dev"
            part=$folder/$name$number
            mkdir "$part" "$part/holders"
            echo "$device" >"$part/dev"; echo "$number" >"$part/partition"; echo "$start" >"$part/start"; echo "$size" >"$part/size"
            echo 0 >"$part/ro"
            ln -s "../../devices/pci/block/$name/$name$number" "/sys/dev/block/$device"
            ln -s "../../devices/pci/block/$name/$name$number" /sys/class/block/
            mknod "/dev/$name$number" b "${device%:*}" "${device#*:}"
          done
        done""",
    "chroot": """
        root=$1 && shift
        case $1 in
          debconf-set-selections) cat >/dev/null ;;
          chpasswd)
            [ "$2" = -e ] || [ "$2" = --encrypted ] || exit 1
            IFS=: read -r user hash
            sed -i "s|^$user:[^:]*|$user:$hash|" "$root/etc/shadow" ;;
          usermod) sed -i "s|^$4:[^:]*|$4:$3|" "$root/etc/shadow" ;;
        esac""",
    "mmdebstrap": """
        set -e
        read -r _ mirror release _
        if [ -e /control/clock-offset ]; then echo "E: Release file is not valid yet" && exit 1; fi
        curl -fsS -o /dev/null "$mirror/dists/$release/Release"
        case " $* " in *" --simulate "*) exit ;; esac
        if rm /control/pause-install 2>/dev/null; then echo "$$ install" >/control/waiting && read -r _ </control/resume; fi
        curl -fsS -o /dev/null "$mirror/pool/openssh-server.deb"
        cd /target
        mkdir -p dev proc sys run root srv usr/local var/lib etc/default etc/systemd/network etc/apt/apt.conf.d etc/ssh
        echo 'root:*:20000:0:99999:7:::' >etc/shadow
        echo "$release" >etc/debian_version
        cd "$OLDPWD"
        for word; do
          case $word in
            --setup-hook=* | --customize-hook=*) sh -c "${word#*=}" hook /target ;;
            --aptopt=*) echo "${word#*=};" >>/target/etc/apt/apt.conf.d/99mmdebstrap ;;
          esac
        done""",
}

# Runs in the new namespaces, in the folder that becomes the root. Nothing of the pack runs until the test has sent a line.
ENTER = """
set -eu
mount --bind . .
cd "$PWD"
mount --bind -o ro /usr usr
mount -t tmpfs local usr/local
[ ! -d /etc/alternatives ] || mount --bind -o ro /etc/alternatives etc/alternatives
mount -t tmpfs -o mode=755 dev dev
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount --bind -o ro control/boot_id proc/sys/kernel/random/boot_id
mount --bind -o ro control/cmdline proc/cmdline
ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr
. control/devices
pivot_root . old
cd /
umount -l /old
: >/control/entered
read -r _
exec setpriv --bounding-set=-sys_time,-sys_module,-sys_boot,-sys_rawio,-net_admin env PATH="/stand-ins:$PATH" bash /control/init </dev/null
"""

NETWORK_SYSTEM = """
until curl -fsS -g -o /run/starter.sh "$1"; do sleep 5; done
bash /run/starter.sh
reboot
"""

# A real system mounts its root at /. Like that, /system is another place than the installer's /target in the file system's superblock.
INSTALLED_SYSTEM = """
mount -t ext4 "$1" /system || poweroff
[ -e /system/srv/data ] || echo "$2" >/system/srv/data
/usr/bin/sync -f /system
: >/control/booted
for folder in etc/holdfast-agent usr/local var/lib; do mount --bind /system/$folder /$folder; done
set -a
. /etc/holdfast-agent/settings
until $(sed -n 's/^ExecStart=//p' /system/etc/systemd/system/holdfast-agent.service); do sleep 10; done
sleep infinity
"""


def run(*words):
    done = subprocess.run(list(map(str, words)), env={"PATH": SYSTEM_PATH}, capture_output=True, text=True, timeout=DEADLINE)
    expect(done.returncode == 0, f"{words}: {done.stderr}")
    return done.stdout


def text_of(path):
    """Empty if the file or its process is gone."""
    try:
        return path.read_text(errors="replace")
    except (FileNotFoundError, ProcessLookupError):
        return ""


def children_of(process):
    return list(map(int, text_of(pathlib.Path(f"/proc/{process}/task/{process}/children")).split()))


class Mirror(http.server.ThreadingHTTPServer):
    """An unsigned Debian archive with empty packages. It also responds as an HTTP proxy would, without contacting anything."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), MirrorRequest)
        self.origin = f"http://127.0.0.1:{self.server_port}"
        self.requests, self.missing = [], set()
        self.gates = {}  # by user agent, which is the name of the server
        essential = "Essential: yes\n"
        index = "".join(f"Package: {name}\nVersion: 1\nArchitecture: amd64\nPriority: required\nFilename: pool/{name}.deb\n"
                        f"{essential * (name == 'base-files')}Size: {len(name)}\n"
                        f"SHA256: {hashlib.sha256(name.encode()).hexdigest()}\nDescription: dummy\n\n" for name in PACKAGES).encode()
        lists = {"main/binary-amd64/Packages": index, "non-free-firmware/binary-amd64/Packages": b""}
        sums = "".join(f" {hashlib.sha256(data).hexdigest()} {len(data)} {path}\n" for path, data in lists.items())
        self.files = {f"pool/{name}.deb": name.encode() for name in PACKAGES}
        for release in ("bookworm", "trixie"):
            head = f"Codename: {release}\nDate: Sat, 10 Jun 2023 00:00:00 UTC\nArchitectures: amd64\nComponents: main non-free-firmware\n"
            for path, data in {"Release": f"{head}SHA256:\n{sums}".encode(), **lists}.items():
                self.files[f"dists/{release}/{path}"] = data
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, request, client_address):
        """A server that loses power drops its connections."""

    def close(self):
        self.shutdown()
        self.server_close()


class MirrorRequest(http.server.BaseHTTPRequestHandler):
    def do_HEAD(self):
        if gate := self.server.gates.pop(self.headers["User-Agent"], None):
            gate.reached = True
            gate.opened.wait()
        path = urllib.parse.urlsplit(self.path).path.removeprefix("/debian/")
        self.server.requests.append(path)
        data = None if path in self.server.missing else self.server.files.get(path)
        self.send_response(404 if data is None else 200)
        self.send_header("Content-Length", str(len(data or b"")))
        self.send_header("Connection", "close")
        self.end_headers()
        return data or b""

    def do_GET(self):
        self.wfile.write(self.do_HEAD())

    def log_message(self, *_):
        pass


class Gate:
    """Holds one request to the mirror."""

    def __init__(self):
        self.reached, self.opened = False, threading.Event()


class Disk:
    """A sparse file on a loop device. The test sees an erasure in the file, and needs no report from the product."""

    def __init__(self, site, name, data=False):
        self.name, self.link = name, f"/dev/disk/by-id/ata-{name}"
        self.file = site.place.path / f"{name}.img"
        with self.file.open("wb") as file:
            file.truncate(600 * MIB)
            if data:
                file.write(b"bluestore block device\n" + f"user data of {name}\n".encode() * 200)
        self.device = pathlib.Path(run("losetup", "--find", "--show", "--partscan", self.file).strip())
        # A device that is detached while it is open disappears when it is closed, so a test that is killed leaves none behind.
        site.cleanup.callback(os.close, os.open(self.device, os.O_RDONLY))
        run("losetup", "--detach", self.device)
        self.sysfs = (pathlib.Path("/sys/block") / self.device.name).resolve()
        self.has_data, self.seen = data, self.structure()

    def structure(self):
        """What a running system does not change: the start of the disk with its GPT, and the root's magic number and UUID."""
        with self.file.open("rb") as file:
            superblock = os.pread(file.fileno(), 1024, ROOT_OFFSET + 1024)
            return file.read(32768), superblock[56:58], superblock[104:120]

    def was_written(self):
        """Since the last call."""
        before, self.seen = self.seen, self.structure()
        return before != self.seen

    def read(self, path):
        """A file of the installed system, or "". Without its journal, the file system must not be mounted."""
        return subprocess.run(["debugfs", "-c", "-R", f"cat {path}", f"{self.file}?offset={ROOT_OFFSET}"], env={"PATH": SYSTEM_PATH},
                              capture_output=True, text=True).stdout

    def is_bootable(self):
        return self.structure()[0][512:520] == b"EFI PART" and "ExecStart" in self.read("/etc/systemd/system/holdfast-agent.service")

    def copy_from(self, other):
        with other.file.open("rb") as source, self.device.open("r+b") as target:
            end = 0
            with contextlib.suppress(OSError):  # there is no data after the last extent
                while True:
                    start = os.lseek(source.fileno(), end, os.SEEK_DATA)
                    end = os.lseek(source.fileno(), start, os.SEEK_HOLE)
                    os.pwrite(target.fileno(), os.pread(source.fileno(), end - start, start), start)
            os.fsync(target.fileno())
        self.has_data, self.seen = other.has_data, self.structure()


class Boot:
    """One run of a server, from its kernel's start to its reboot or loss of power."""

    def __init__(self, server, script, *arguments, mac="", cmdline=""):
        self.server, self.disks = server, {f"sd{letter}": disk for letter, disk in zip("abcd", server.disks, strict=False)}
        self.root = server.folder / f"boot{next(NUMBERS)}"
        self.make_root()
        self.make_hardware()
        write_file(self.root / "control/cmdline", cmdline + "\n")
        write_file(self.root / "control/init", f"trap exit TERM\nset -- {shlex.join(arguments)}\nudevadm settle\n({script}) &\nwait\n")
        os.mkfifo(self.root / "control/resume")
        self.resume = os.open(self.root / "control/resume", os.O_RDWR)
        self.console_start = len(server.console())
        with server.console_file.open("ab") as console:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--propagation=private", "--pid", "--uts", "--ipc", "--kill-child",
                 "sh", "-c", ENTER], cwd=self.root, stdin=subprocess.PIPE, stdout=console, stderr=console, start_new_session=True,
                env={"PATH": SYSTEM_PATH, "HOME": "/root", "APT_CONFIG": "/etc/apt/test.conf", "OPENSSL_CONF": "/dev/null",
                     "RES_OPTIONS": "attempts:0", **({"STARTER_MAC": mac} if mac else {})})
        wait_for(lambda: self.has("entered") or self.process.poll() is not None, 10, "the namespaces of a boot", step=0.005)
        expect(self.has("entered"), f"the boot has no namespaces: {self.console()}")
        self.init = children_of(self.process.pid)[0]
        self.inside = pathlib.Path(f"/proc/{self.init}/root")

    def start(self):
        self.check_isolation()
        self.process.stdin.write(b"\n")
        self.process.stdin.close()

    def make_root(self):
        for folder in """usr dev proc old run tmp root system hardware control var/lib var/tmp var/log etc/alternatives etc/holdfast-agent
                etc/apt/apt.conf.d etc/apt/preferences.d etc/apt/trusted.gpg.d sys/block sys/class/block sys/dev/block""".split():
            (self.root / folder).mkdir(parents=True)
        self.root.chmod(0o755)
        (self.root / "tmp").chmod(0o1777)
        for name in ("bin", "sbin", "lib", "lib64"):
            (self.root / name).symlink_to("usr/" + name)
        shutil.copy("/etc/mke2fs.conf", self.root / "etc")
        name = self.server.name
        for path, content in {
                "etc/passwd": "root:x:0:0::/root:/bin/bash\n", "etc/shadow": "root:*:20000:0:99999:7:::\n", "etc/group": "root:x:0:\n",
                "etc/resolv.conf": "", "root/.curlrc": f'user-agent = "{name}"\n', "control/boot_id": f"{uuid.uuid4()}\n",
                "etc/apt/test.conf": f'Acquire::http::User-Agent "{name}";\nAcquire::http::Timeout "3600";\nAPT::Sandbox::User "root";\n'
                                     'Acquire::AllowInsecureRepositories "true";\nAPT::Get::AllowUnauthenticated "true";\n',
                **{f"control/{fault}": value for fault, value in self.server.faults.items()}}.items():
            write_file(self.root / path, content)
        for name, script in STAND_INS.items():
            write_file(self.root / "stand-ins" / name, f'#!/bin/bash\necho {name} "$@" >>/control/commands\n{script}\n').chmod(0o755)

    def make_hardware(self):
        sysfs, server = self.root / "sys", self.server
        files = {"class/dmi/id/product_uuid": server.system_uuid, "class/dmi/id/product_serial": server.serial,
                 "class/dmi/id/sys_vendor": "Holdfast tests", "class/dmi/id/product_name": "Simulated server",
                 "class/net/lo/address": "00:00:00:00:00:00", "class/net/lo/type": 772, "class/net/lo/addr_assign_type": 0}
        for number, mac in enumerate(server.ports):
            port = {"address": mac, "type": 1, "addr_assign_type": 0, "device/vendor": "0x1af4"}
            files |= {f"class/net/eth{number}/{name}": value for name, value in port.items()}
        commands = [f"mknod -m 666 dev/{name} c 1 {minor}" for name, minor in CHARACTER_DEVICES.items()] + ["mkdir -p dev/disk/by-id"]
        for name, disk in self.disks.items():
            number, folder = (disk.sysfs / "dev").read_text().strip(), f"devices/pci/block/{name}"
            facts = {"dev": number, "size": disk.file.stat().st_size // 512, "ro": 0, "removable": 0, "device/model": "Loop",
                     "device/type": 0, "device/serial": disk.name}
            files |= {f"{folder}/{fact}": value for fact, value in facts.items()}
            (sysfs / "block" / name).symlink_to("../" + folder)
            for link in (f"class/block/{name}", f"dev/block/{number}"):
                (sysfs / link).symlink_to("../../" + folder)
            (self.root / "hardware" / name).mkdir()
            commands += [f"mknod dev/{name} b {number.replace(':', ' ')}", f"ln -s ../../{name} .{disk.link}",
                         f"mount --bind -o ro {disk.sysfs} hardware/{name}"]
        for path, value in files.items():
            write_file(sysfs / path, f"{value}\n")
        write_file(self.root / "control/devices", "\n".join(commands))

    def check_isolation(self):
        for kind in ("mnt", "pid", "uts"):
            expect(os.readlink(f"/proc/{self.init}/ns/{kind}") != os.readlink(f"/proc/self/ns/{kind}"), f"the boot has the host's {kind}")
        expect(self.inside.samefile(self.root), "the boot has another root")
        mounts = {}
        for line in pathlib.Path(f"/proc/{self.init}/mountinfo").read_text().splitlines():
            expect("shared:" not in line, f"a mount would reach the host: {line}")
            mounts[line.split()[4]] = (line.split()[5][:2], line.partition(" - ")[2].split()[0])
        equal({path for path, (mode, _) in mounts.items() if mode != "ro"}, {"/", "/usr/local", "/dev", "/proc"})
        equal((mounts["/dev"][1], mounts["/usr/local"][1], "/sys" in mounts), ("tmpfs", "tmpfs", False))
        nodes = [path.lstat() for path in (self.inside / "dev").rglob("*")]
        equal({one.st_rdev for one in nodes if stat.S_ISBLK(one.st_mode)}, {disk.device.stat().st_rdev for disk in self.disks.values()})
        equal({one.st_rdev for one in nodes if stat.S_ISCHR(one.st_mode)}, {os.makedev(1, minor) for minor in CHARACTER_DEVICES.values()})
        for disk in self.disks.values():
            expect(disk.file.samefile((disk.sysfs / "loop/backing_file").read_text().strip()), f"{disk.device} is not the test's")

    def has(self, name):
        return (self.root / "control" / name).exists()

    def text(self, name):
        return text_of(self.root / "control" / name)

    def read(self, path):
        return (self.inside / path.lstrip("/")).read_text()

    def console(self):
        return self.server.console()[self.console_start:]

    def waiting(self):
        """The words with which a stand-in waits for the test: ["install"], ["sleep", SECONDS] or none."""
        number, *words = self.text("waiting").split() or ["none"]
        return words if (self.inside / "proc" / number).exists() else []

    def wake(self):
        (self.root / "control/waiting").unlink()
        os.write(self.resume, b"\n")

    def processes(self):
        found = children_of(self.process.pid) if self.process.poll() is None else []
        for process in found:
            found += children_of(process)
        return found

    def agent(self):
        """The process ID and the state folder of the agent that runs jobs, or None. Commands such as `register` do not hold its lock."""
        with contextlib.suppress(OSError):
            for process in self.processes():
                folder = pathlib.Path(f"/proc/{process}")
                if text_of(folder / "comm") == "holdfast-agent\n":
                    for lock in (path for path in map(os.readlink, (folder / "fd").iterdir()) if path.endswith("/agent.lock")):
                        return process, self.inside / os.path.dirname(lock).lstrip("/")
        return None

    def signal(self, number, processes=None):
        for process in self.processes() if processes is None else processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, number)

    def end(self):
        self.signal(signal.SIGKILL, self.processes()[:1])  # with its first process, the kernel ends the whole namespace
        self.process.wait(DEADLINE)
        os.close(self.resume)
        # The kernel releases the mounts of a namespace in the background. Until then a partition is busy.
        for disk in self.disks.values():
            wait_for(lambda one=disk: not any(pathlib.Path("/proc/fs/ext4").glob(one.device.name + "p*")), 10, "a disk to be unmounted")


class SimulatedServer:
    """It has two ports. Its firmware tries one or both, and then each disk. It reboots and its time passes only within `settle`."""

    STALL = 5  # seconds without any sign of work, after which an agent that seems to have work counts as waiting

    def __init__(self, site, data=False, data_disk=False, tries_both_ports=False):
        self.site, self.tries_both_ports, number = site, tries_both_ports, next(NUMBERS)
        self.name, self.serial, self.system_uuid = f"server{number}", f"SN{number:06}", str(uuid.uuid4())
        self.folder = site.place.path / self.name
        self.console_file = write_file(self.folder / "console", "")
        self.system_disk, self.data_disk = Disk(site, self.name + "-system", data), Disk(site, self.name + "-data", True)
        self.disks = [self.system_disk, self.data_disk][:1 + data_disk]  # those that the next boot finds
        self.replace_card()
        self.faults = {}
        self.boot = self.gate = None
        self.state = "off"  # or "disk", or "network"
        self.record = None  # the UUID of the machine whose boot script it has last been given
        self.commands = ""  # of the stand-ins in earlier boots
        site.cleanup.callback(self.power_off)

    def replace_card(self):
        self.ports = ["52:54:01:00:{:02x}:{:02x}".format(*divmod(next(NUMBERS), 256)) for _ in range(2)]
        self.first_port = 0

    def console(self):
        return text_of(self.console_file)

    def note(self, text):
        with self.console_file.open("a") as console:
            console.write(f"[{text}]\n")

    def called(self):
        """The calls of the stand-ins in all boots."""
        return (self.commands + (self.boot.text("commands") if self.boot else "")).splitlines()

    def power_off(self):
        if boot := self.boot:
            self.boot, self.state = None, "off"
            boot.end()
            self.commands += boot.text("commands")
            self.faults = {name: value for name, value in self.faults.items() if boot.has(name)}
            shutil.rmtree(boot.root)
            if self.gate and self.gate.reached:
                self.open_gate()

    def reboot(self, port=0):
        """That port stays the first in the boot order."""
        self.first_port = port
        self.power_on()
        return self.settle()

    def power_on(self):
        self.power_off()
        for mac in (self.ports[self.first_port], self.ports[1 - self.first_port])[:1 + self.tries_both_ports]:
            status, _, script = self.site.request("holdfast.ipxe?mac=" + mac)
            if kernel := status == 200 and re.search(r"^kernel .*starter\.script=(\S+).*", script.decode(), re.M):
                self.note(f"{mac} boots {kernel[1]}")
                self.record = (re.search("/machines/([^/]+)/", kernel[1]) or [None, None])[1]
                self.boot, self.state = Boot(self, NETWORK_SYSTEM, kernel[1], mac=mac, cmdline=kernel[0]), "network"
                return self.boot.start()
        return self.boot_disk()

    def boot_disk(self):
        self.power_off()
        for letter, disk in zip("abcd", self.disks, strict=False):
            if disk.is_bootable():
                self.note(f"{disk.name} boots")
                self.boot, self.state = Boot(self, INSTALLED_SYSTEM, f"/dev/sd{letter}3", f"user data of {disk.name}"), "disk"
                self.boot.start()
                wait_for(lambda: self.boot.has("booted") or self.boot.process.poll() is not None, 10, "the disk to boot", step=0.005)
                return self.site.on_disk_boot(self, disk)
        return self.note("nothing to boot")

    def pause_next_check(self):
        """Holds the installer's first request to the mirror, which it makes before it writes."""
        if not self.gate:
            self.gate = self.site.mirror.gates[self.name] = Gate()

    def pause_next_installation(self):
        """Holds the installer after it has made the file systems."""
        self.set_fault("pause-install")

    def set_fault(self, name, value=""):
        """A file in /control, until a stand-in or the value None removes it: fail-mount, pause-install or clock-offset in seconds."""
        self.faults.pop(name, None)
        if self.boot:
            (self.boot.root / "control" / name).unlink(missing_ok=True)
        if value is not None:
            self.faults[name] = value
            if self.boot:
                write_file(self.boot.root / "control" / name, value)

    def open_gate(self):
        self.site.mirror.gates.pop(self.name, None)
        if self.gate:
            self.gate.opened.set()
        self.gate = None

    def paused(self):
        """Where the installer waits for the test: "check", "install" or None."""
        if self.boot and self.gate and self.gate.reached:
            return "check"
        return "install" if self.boot and self.boot.waiting() == ["install"] else None

    def resume(self):
        if self.paused() == "install":
            self.boot.wake()
        self.open_gate()

    def settle(self):
        """Runs until the server is off, paused, or waits for something that only the test can change."""
        reboots, sleeps, began = 0, 0, time.monotonic()
        progress, changed = None, began
        while self.boot:
            expect(time.monotonic() - began < DEADLINE, f"{self.name} does not come to rest:\n{self.boot.console()[-3000:]}")
            if self.boot.process.poll() is not None:
                again, reboots, sleeps = self.boot.text("power") == "reboot\n", reboots + 1, 0
                self.power_off()
                self.site.on_rest(self)
                if again and reboots <= 6:  # a server in a reboot loop is switched off
                    self.power_on()
            elif waiting := self.boot.waiting():
                if waiting == ["install"] or waiting[-1] == "infinity" or (sleeps := sleeps + 1) > 2:
                    break
                self.boot.wake()
            elif self.paused() or (activity := self.activity()) is None:
                break
            else:
                if activity == "busy" or progress != (activity, self.console_file.stat().st_size):
                    progress, changed = (activity, self.console_file.stat().st_size), time.monotonic()
                if time.monotonic() - changed > self.STALL:
                    self.note("stalled")
                    self.site.stalls += 1
                    break
                time.sleep(0.02)
        self.site.on_rest(self)
        return self

    def activity(self):
        """None if the agent waits for its machine to change, "busy" if a script runs, and otherwise the machine that gives it work.

        This reads the product's state only to know how long to wait."""
        if not (found := self.boot.agent()):
            return "busy"
        process, state_folder = found
        try:
            # An agent that cannot store a log does not reap its script.
            if any("State:\tZ" not in text_of(pathlib.Path(f"/proc/{child}/status")) for child in children_of(process)):
                return "busy"
            before = (state_folder / "agent.json").read_text()
            variables = dict(one.split("=", 1) for one in text_of(pathlib.Path(f"/proc/{process}/environ")).split("\0") if one)
            token = variables.get("RS_TOKEN") or self.boot.read("/etc/holdfast-agent/token").strip()
            status, _, data = self.site.api.request("GET", "/api/v3/machines/" + variables["RS_UUID"],
                                                    headers={"Authorization": "Bearer " + token})
            machine = json.loads(data) if status == 200 else {}
            running = machine.get("CurrentJob") and (self.site.get("jobs/" + machine["CurrentJob"]) or {}).get("State") == "running"
            saved = json.loads((state_folder / "agent.json").read_text())
        except (*TRANSPORT, KeyError, ValueError):
            return "busy"
        if status in (401, 403, 404):
            # The agent retries for a minute and then exits with an error. The test does not wait that long.
            self.site.refusals[process] = self.site.refusals.get(process, 0) + 1
            if self.site.refusals[process] > 10:
                self.boot.signal(signal.SIGKILL, [process])
            return "busy"
        if status != 200 or saved != json.loads(before) or not saved["BootID"].startswith(self.boot.text("boot_id").strip()):
            return "busy"
        if (machine.get("Meta") or {}).get("holdfast/installation", "").startswith("held"):
            waits = not saved["BootEnv"].endswith("-install")
        elif machine["BootEnv"] != saved["BootEnv"]:
            waits = saved["RebootedFor"].split()[:1] == [machine["BootEnv"]] and "has rebooted for" in self.boot.console()
        else:
            waits = saved["Announced"] and not running and (machine["WorkflowComplete"] or not machine["Runnable"])
        return None if waits and not saved["Power"] and self.boot.agent() == found else machine


class ServerSite(Server):
    """A node or a cluster that is set up as in the tutorial, with a mirror and simulated servers."""

    def __init__(self, place, stack, members=1, pack=None):
        for program in ("apt-get", "curl", "jq"):
            need_program(program)
        for program in ("losetup", "sfdisk", "mkfs.vfat", "mkfs.ext4", "debugfs", "addpart"):
            if not shutil.which(program, path=SYSTEM_PATH):
                skip(f"needs the program {program}")
        if not os.path.exists("/dev/loop-control") or subprocess.run(["unshare", "--mount", "--pid", "--fork", "true"]).returncode:
            skip("needs loop devices and namespaces")
        self.place, self.cleanup = place, stack.enter_context(contextlib.ExitStack())
        self.cluster = boot_cluster(place, members) if members > 1 else None
        super().__init__(self.cluster.nodes[0] if self.cluster else place.node("n1", extra=port_option()).start())
        self.cli = Cli(place.holdfast, place.path / "home")
        self.servers, self.refusals, self.stalls = [], {}, 0
        self.cleanup.push(self.print_consoles)
        self.mirror = self.new_mirror()
        self.run("system", "certs", "ca", "--use")
        self.run("contents", "upload", pack or os.environ.get("HOLDFAST_STARTER", STARTER))
        for name in ("linux", "initrd.img"):
            self.upload(f"files/starter/{name}", name.encode())
        # No load balancer listens at the cluster's address, so the servers use the first member.
        self.change("profiles/global", Params={
            "starter/ssh-keys": KEY, "starter/mirror": self.mirror.origin + "/debian", "starter/security-mirror": "",
            **({"holdfast/api-url": url_of(self.node), "holdfast/provisioner-url": self.url} if self.cluster else {})})
        self.run("prefs", "set", "unknownBootEnv", "starter-unknown", "defaultWorkflow", "discover")

    def print_consoles(self, kind, *_):
        for server in self.servers if kind else ():
            print(f"--- {server.console_file}", *server.console().splitlines()[-30:], sep="\n")

    def new_mirror(self):
        return self.cleanup.enter_context(contextlib.closing(Mirror()))

    def server(self, **options):
        self.servers.append(SimulatedServer(self, **options))
        return self.servers[-1]

    def on_disk_boot(self, server, disk):
        disk.has_data = True

    def on_rest(self, server):
        """Called when a boot has ended, and when the server has settled."""

    def attempt(self, *words, typed=""):
        """The CLI's exit status and all its output."""
        done = subprocess.run([self.cli.binary, *map(str, words)], env=self.cli.variables(self.node), input=typed, capture_output=True,
                              text=True, timeout=DEADLINE)
        return done.returncode, done.stdout + done.stderr

    def run(self, *words):
        status, output = self.attempt(*words)
        expect(status == 0, f"holdfast {shlex.join(map(str, words))}: {output}")
        return output

    def get(self, path):
        """None if it does not exist."""
        try:
            status, _, data = self.api.request("GET", "/api/v3/" + path)
        except TRANSPORT:  # the server has closed an idle connection
            status, _, data = self.api.request("GET", "/api/v3/" + path)
        expect(status in (200, 404), f"GET {path}: {status} {data[:400]!r}")
        return json.loads(data) if status == 200 else None

    def published_token(self, machine=None):
        """What any client of the boot port can read: the token of that UUID or the discovery token. None if it is not served."""
        status, _, data = self.request(f"machines/{machine}/settings.sh" if machine else "starter/settings.sh")
        return re.search("RS_TOKEN='([^']*)'", data.decode())[1] if status == 200 else None

    @contextlib.contextmanager
    def frozen(self, servers):
        """Agents that miss an outage reconnect at once, instead of after a random delay of seconds."""
        boots = [server.boot for server in servers if server.boot]
        for boot in boots:
            boot.signal(signal.SIGSTOP)
        yield
        self.api.close()
        for boot in boots:
            boot.signal(signal.SIGCONT)

    def fail_over(self):
        """Kills the active member, and starts it again once another has taken over. A standalone node only restarts."""
        lost = self.cluster.active() if self.cluster else self.node
        lost.kill()
        if self.cluster:
            self.cluster.active()
        lost.start()
        serve(*(self.cluster.nodes if self.cluster else [lost]))

    def back_up(self):
        key, folder = self.place.path / "recovery.key", self.place.path / f"backup{next(NUMBERS)}"
        if not key.exists():
            self.run("backup", "key", key)
        self.run("backup", "run", folder, "--once")
        return folder

    def restore(self, backup):
        """Replaces all members with one standalone node at the servers' address."""
        for node in self.cluster.nodes if self.cluster else [self.node]:
            node.kill()
        old, self.cluster = self.node, None
        self.node = self.place.node(f"restored{next(NUMBERS)}", address=old.address, api_port=old.api_port, extra=old.extra)
        self.run("restore", backup, "--base-root", self.node.root, "--recovery-key", self.place.path / "recovery.key")
        serve(self.node.start())
        self.cli = Cli(self.place.holdfast, self.place.path / f"home{next(NUMBERS)}")  # the node has another certificate
