"""The short and the whole help, the man page, and the errors for common slips. None of them needs a server."""
import re
import subprocess

import pytest

from timing import DEADLINE

OPTION = re.compile(r"--[a-z][a-z-]+")


@pytest.fixture(name="run")
def run_fixture(holdfast):
    return lambda line: subprocess.run([holdfast, *line.split()], env={}, capture_output=True, text=True, timeout=DEADLINE)


def options_of(page):
    return set(OPTION.findall(" ".join(re.findall(r"^  (-\S+)", page, re.M))))


def test_short_help_omits_what_the_whole_help_has(run):
    short, whole = run("--help").stdout, run("help --all").stdout
    rare = {"--colors", "--catalog", "--download-proxy", "--as-yaml", "--as-json", "--strict-templates", "--null", "--allow-open-files"}
    assert {"--endpoint", "--format", "--ca"} <= options_of(short) < options_of(whole)
    assert rare <= options_of(whole) - options_of(short)
    assert "help --all" in short and "help --all ha" in run("ha --help").stdout
    for name in ("showHa", "dump", "introduction"):
        assert f"  {name} " not in run("ha --help").stdout + run("system ha --help").stdout
        assert f"  {name} " in run("help --all ha").stdout and f"  ha {name} " in whole
        assert f"Usage: holdfast ha {name}" in run(f"ha {name} --help").stdout
    assert run("-C x --catalog y --as-yaml version").stdout == run("version").stdout


def test_man_page_has_every_command_with_its_options(run):
    page = run("help --man").stdout.replace("\\-", "-").replace("\\&", "")
    head, *entries = page.split("\n.SS holdfast ")
    assert options_of(run("help --all").stdout) <= set(OPTION.findall(head))
    described = {}
    for entry in entries:
        others = re.search(r"^Likewise: (.*)", entry, re.M)
        for name in [re.match(r"([a-z][\w-]* ?)+", entry)[0].strip(), *(others[1].split(", ") if others else ())]:
            described[name] = set(OPTION.findall(" ".join(re.findall(r"^\.B (.*)", entry, re.M))))
    commands = dict(re.findall(r"^    'holdfast (.*)'\) choices='(.*)'", run("completion bash").stdout, re.M))
    leaves = [name for name in commands if not name.startswith("system ha ") and not any(one.startswith(name + " ") for one in commands)]
    assert len(leaves) > 400 and {"--vip", "--interface-script"} <= described["ha init"]
    for name in leaves:
        assert set(OPTION.findall(commands[name])) - {"--help"} <= described[name], name
    assert not re.search(r"^['.](?!(TH|SH|SS|TP|PP|BR?|RI|IR?|nh|ad|nf|fi)\b)", page, re.M), "text is taken for a request"


@pytest.mark.parametrize("line, named", [
    ("machines get web1", "'holdfast machines show Name:web1'"),
    ("profiles get site", "'holdfast profiles show site'"),
    ("profiles set site a b", "Usage: holdfast profiles set ID param NAME to VALUE"),
    ("machines meta set web1", "Usage: holdfast machines meta set ID key KEY to VALUE"),
    ("machines show", "Usage: holdfast machines show"),
    ("subnets get lan", "Did you mean 'show'?"),
    ("ha status", "Did you mean 'holdfast status'?"),
    ("members", "Did you mean 'holdfast ha peers'?"),
    ("ha nodes", "Did you mean 'holdfast ha peers'?"),
    ("failover", "Did you mean 'holdfast ha transfer'?"),
    ("kv del a", "Did you mean 'delete'?"),
    ("kv set a b", "Did you mean 'put'?"),
    ("actors list", "Did you mean 'holdfast actors'?"),
    ("ha peers -o yaml", "Did you mean '--format'?"),
    ("journal --grep vip", "Did you mean '--filter'?"),
    ("logs get --follow", "Did you mean 'holdfast logs watch'?"),
    ("lock -n -w 1 x -- true", "excludes"),
    ("drain server-1", "Did you mean 'ha drain'?"),
])
def test_a_slip_names_the_right_command(run, line, named):
    done = run(line)
    assert (done.returncode, done.stdout) == (1, "") and named in done.stderr and "words" not in done.stderr, done.stderr
