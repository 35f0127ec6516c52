"""Runs the commands of docs/start/first-boot.md and docs/operate/custom-bootenv.md on a service site, for tests and the demo.

The guide's addresses and paths are replaced by the site's. The harness stands in for apt and systemd.
"""
import os
import pathlib
import re
import shutil
import subprocess

from cluster_tools import expect
from service_site import EXAMPLES
from setup_site import PACKAGED_OPTIONS
from timing import DEADLINE

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = [ROOT / "docs/start/first-boot.md", ROOT / "docs/operate/custom-bootenv.md"]
STARTER = ROOT / "tools/package/starter/starter.yaml"
INSTALLER = "/usr/lib/debian-installer/images/12/amd64/text/debian-installer/amd64"
NAME, MAC = "web1", "52:54:00:12:34:56"
CLIENT = "10.77.0.10"  # stands in for the router, the DNS server and the mirror, and provides none of them
PROOF = "Loaded the preseed file of "


def read_sections():
    """The commands below each heading."""
    sections = {}
    for heading, text in re.findall(r"^## (.*?)\n(.*?)(?=^## |\Z)", "".join(page.read_text() for page in PAGES), re.M | re.S):
        blocks = re.findall(r"^```sh\n(.*?)^```$", text, re.M | re.S)
        expect(2 * len(blocks) == text.count("```") - 2 * text.count("```text"), f"a block in '{heading}' would not be tested")
        if blocks:
            sections[heading] = "".join(blocks)
    return sections


class Guide:
    def __init__(self, site, installer, echo=False):
        """`installer` is a directory with the files linux and initrd.gz."""
        self.site, self.installer, self.echo = site, installer, echo
        self.image_builder = f"cp -r {installer}"
        self.sections = read_sections()
        self.unused = set(self.sections)
        self.exported = {}  # the reader stays in one shell, but each section here gets a new one

    def commands(self, heading):
        self.unused.discard(heading)
        text = self.sections[heading].replace(INSTALLER, str(self.installer)).replace("deb.debian.org", CLIENT)
        text = text.replace("/usr/share/holdfast/starter/build-image.sh", self.image_builder).replace("~/.ssh/", f"{self.site.folder}/")
        text = text.replace("/usr/share/holdfast/starter", str(STARTER.parent))
        hosts = {"1": CLIENT, "9": self.site.rig.vip}
        return re.sub(r"\b10\.0\.0\.(\d+)", lambda found: hosts.get(found[1], f"10.77.0.{found[1]}"), text)

    def show(self, server, commands):
        if self.echo:
            print(re.sub(r"^(?=[a-z-]+ )", f"{server.name}$ ", commands.rstrip(), flags=re.M), flush=True)

    def shell(self, server, commands, typed="", timeout=DEADLINE):
        *prefix, cli = server.command()
        variables = {"PATH": f"{os.path.dirname(cli)}:{os.environ['PATH']}", **self.exported}
        done = subprocess.run([*prefix, "bash", "-euo", "pipefail", "-c", "apt-get() { :; }\n" + commands], cwd=self.site.folder,
                              env=variables, input=typed, capture_output=True, text=True, timeout=timeout)
        expect(done.returncode == 0, f"exit code {done.returncode} on {server.name} in:\n{commands}\n{done.stdout}{done.stderr}")
        self.exported |= re.findall(r"^export (\w+)=(\w+)$", commands, re.M)
        return done.stdout

    def run(self, heading, server, name=NAME, mac=MAC, **options):
        """Returns the output of a section, whose machine gets this name and address."""
        commands = self.commands(heading).replace(NAME, name).replace(MAC, mac)
        self.show(server, commands)
        return self.shell(server, commands, **options)

    def prepare(self, server):
        options = server.system / "etc/holdfast.options"
        shutil.copy(PACKAGED_OPTIONS, options)
        paths = {"/etc/default/holdfast": options, "/usr/share/holdfast/services": EXAMPLES, "/etc/holdfast/services": server.definitions}
        for line in self.commands("Prepare each member").splitlines():
            self.show(server, line)
            if line == "systemctl restart holdfastd":
                server.options |= dict(re.findall(r"^(RS_\w+)=(.*)", options.read_text(), re.M))
                server.node.terminate()
                server.start()
            elif line.startswith("holdfast services enable "):
                self.shell(server, line.replace("enable", "check"))
                server.start_runner(line.split()[-1])
            else:
                self.shell(server, re.sub("|".join(paths), lambda found: str(paths[found[0]]), line))

    def set_up(self, headings=("Upload an archive", "Create a boot environment")):
        """Everything that comes before the first machine."""
        for server in self.site.servers:
            self.prepare(server)
        for heading in ("Create a subnet", *headings):
            self.run(heading, self.site.servers[0])
        self.site.holder().wait_service("dhcp", State="running")
