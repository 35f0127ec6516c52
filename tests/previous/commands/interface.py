"""What a release offers to scripts, as that release describes it: commands, options, output formats and GET routes."""
import dataclasses
import functools
import re
import subprocess

import yaml
from earlier_tests import ROOT, commit_of
from timing import DEADLINE


@dataclasses.dataclass(frozen=True)
class Command:
    options: frozenset
    runs: bool  # false for a group that needs a subcommand
    has_arguments: bool


@dataclasses.dataclass
class Interface:
    commands: dict  # by their words; the empty tuple has the global options
    formats: list
    routes: list  # path templates of the API
    etcd_routes: list

    def command_of(self, words):
        """The command that these words run, or None if the release lacks it or one of the long options."""
        name = max((tuple(words[:count]) for count in range(len(words) + 1) if tuple(words[:count]) in self.commands), key=len)
        command, rest = self.commands[name], words[len(name):]
        rest = rest[:rest.index("--")] if "--" in rest else rest
        known = set().union(*(self.commands[name[:count]].options for count in range(len(name) + 1)))
        is_new_subcommand = rest and not rest[0].startswith("-") and not command.has_arguments
        if not command.runs or is_new_subcommand or not {word for word in rest if word.startswith("--")} <= known:
            return None
        return " ".join(name)

    def route_of(self, target):
        """The most specific template that fits, or None."""
        def fits(route):
            return re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", route.replace("{path}", ".+")), target.partition("?")[0])
        return min(filter(fits, self.routes), key=lambda route: [part.startswith("{") for part in route.split("/")], default=None)

    def required(self):
        """What must succeed at least once, as (command or route, format). The format of a route, and the default one, is None."""
        commands = [" ".join(name) for name, command in self.commands.items() if command.runs]
        routes = [f"GET {route}" for route in self.routes] + [f"etcd GET {route}" for route in self.etcd_routes]
        return {(name, chosen) for name in commands for chosen in (None, *self.formats)} | {(route, None) for route in routes}


def subcommands(page):
    """The first page has its own sections, and lists the kinds of objects without descriptions."""
    if kinds := re.search(r"^Objects\b.*\n((?:  .*\n)+)", page, re.M):
        return re.findall(r"^  ([\w-]+) ", page[:kinds.start()], re.M) + kinds[1].split()
    listed = re.search(r"^Subcommands:\n((?:.+\n)+)", page, re.M)
    return re.findall(r"^  ([\w-]+)", listed[1], re.M) if listed else []


def read_commands(page_of, name=()):
    page = page_of(name)
    usage = re.search(r"^Usage: .*?\[OPTIONS\](.*)", page, re.M)[1].split()
    below = subcommands(page)
    assert bool(below) == any("SUBCOMMAND" in word for word in usage), f"cannot read the subcommands of {name}:\n{page}"
    options = {option for names in re.findall(r"^  (-\S+)", page, re.M) for option in re.findall(r"--?\w[\w-]*", names)}
    commands = {name: Command(frozenset(options), "SUBCOMMAND" not in usage, bool(set(usage) - {"SUBCOMMAND", "[SUBCOMMAND]"}))}
    for word in below:
        commands |= read_commands(page_of, (*name, word))
    return commands


def read_formats(first_page):
    described = re.search(r"^  -F,--format \S+\s+(.*)", first_page, re.M)[1]
    return re.split(r", | or ", re.sub(r" \(.*?\)", "", described))


def help_page(holdfast, name):
    """Since 0.6.0, --help omits the less common commands and options."""
    whole = subprocess.run([holdfast, "help", "--all", *name], env={}, capture_output=True, text=True, timeout=DEADLINE)
    if whole.returncode == 0:
        return whole.stdout
    return subprocess.check_output([holdfast, *name, "--help"], env={}, text=True, timeout=DEADLINE)


@functools.cache
def commands_of(holdfast):
    return read_commands(functools.partial(help_page, holdfast))


def read_interface(holdfast, release):
    def document(path):
        return subprocess.check_output(["git", "-C", ROOT, "show", f"{commit_of(release)}:{path}"], text=True)

    routes = [path for path, methods in yaml.safe_load(document("docs/openapi.yaml"))["paths"].items() if "get" in methods]
    etcd_routes = sorted(set(re.findall(r"`(/[a-z]+)`", document("docs/reference/etcd.md"))))
    assert routes and etcd_routes, f"cannot read the routes of {release}"
    return Interface(commands_of(holdfast), read_formats(help_page(holdfast, ())), routes, etcd_routes)
