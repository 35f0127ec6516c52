"""The completion scripts offer commands, options, formats, actors and members in real shells."""
import os
import re
import subprocess

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import own_id, url_of
from harness import need_program
from timing import DEADLINE

BASH = """source <(holdfast completion bash); COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _holdfast; printf '%s\\n' "${COMPREPLY[@]}" """
ZSH = """source <(holdfast completion zsh); COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))
         compgen -F _holdfast | grep -e "^$COMP_WORDS[-1]" """  # zsh compares the prefix only when it inserts a word
FISH = "holdfast completion fish | source; complete -C $argv[1]"
MEMBERS = ["server-1", "server-2"]


@pytest.fixture(scope="module")
def site(module_place):
    return Cluster(module_place, count=2, extra=STEADY).form()


def check_shell(site, place, holdfast, command_for):
    home = place.path / "home"
    home.mkdir()
    node = site.nodes[0]
    programs = place.path / "bin"
    programs.mkdir()
    (programs / "holdfast").symlink_to(os.path.abspath(holdfast))
    (programs / "timeout").write_text('#!/bin/sh\n[ "$1" = 3 ] && shift && exec "$@"\n')  # a busy test machine may need longer
    (programs / "timeout").chmod(0o755)
    variables = {"HOME": str(home), "PATH": f"{programs}:{os.environ['PATH']}", "RS_ENDPOINT": url_of(node)}

    def offered(line, **changed):
        done = subprocess.run(command_for("holdfast " + line), env=variables | changed, cwd=home, capture_output=True, text=True,
                              timeout=DEADLINE)
        assert not done.stderr, done.stderr
        return sorted(set(done.stdout.split()))

    assert offered("ha tran") == offered("-f -F summary ha tran") == ["transfer"]
    assert offered("status -F ") == ["json", "summary", "table", "text", "yaml"]
    assert offered("kv list --consistency lo") == ["local"]
    assert {"api", "consensus", "vip"} <= set(offered("actors kill ")) and "clock" not in offered("actors kill ")
    assert offered("actors inspect vip --o") == ["--on"]
    assert offered("actors kill vip --on ") == offered("ha drain s") == offered("ha join TOKEN --replace ") == MEMBERS
    assert own_id(node) in offered("ha remove ")
    assert not set(MEMBERS) & set(offered("ha drain server-1 "))
    nowhere = "https://127.0.0.1:1"
    for given in (f"-E {url_of(node)}", f"--endpoint={url_of(node)}"):
        assert offered(f"{given} ha transfer s", RS_ENDPOINT=nowhere) == MEMBERS
    assert offered("ha transfer s", RS_ENDPOINT=nowhere, HOME=str(place.path)) == []


def test_bash(site, place, holdfast):
    def words(line):  # as readline splits them
        return [part for word in line.split(" ") for part in re.findall(r"[=:]|[^=:]+", word) or [""]]
    check_shell(site, place, holdfast, lambda line: ["bash", "-c", BASH, "bash", *words(line)])


@pytest.mark.heavy
def test_zsh(site, place, holdfast):
    need_program("zsh")
    check_shell(site, place, holdfast, lambda line: ["zsh", "-fc", ZSH, "zsh", *line.split(" ")])


@pytest.mark.heavy
def test_fish(site, place, holdfast):
    need_program("fish")
    check_shell(site, place, holdfast, lambda line: ["fish", "--no-config", "-c", FISH, line])
