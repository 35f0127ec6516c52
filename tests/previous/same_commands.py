"""Scripts get the same results from consecutive releases, except for additions and the entries of commands/differences.toml.

    build/test/python/bin/python3 -m pytest tests/previous/same_commands.py --holdfastd HOLDFASTD --holdfast HOLDFAST

Each release runs with its own CLI on fresh nodes. Every conflict belongs under "Breaking" in the changelog.
"""
import functools
import pathlib

import pytest
from commands.comparison import differences
from commands.expected import THIS_BUILD, listed_differences, listed_exceptions, matches, uncovered, unexplained
from commands.input_script import inputs
from commands.interface import read_interface
from commands.scripts import record_release, record_script
from mixed_versions import last_release

CONSECUTIVE = [("0.4.0", "0.5.0"), ("0.5.0", THIS_BUILD)]
AS_JSON = "this build with RS_VALUES=json"
KNOWN_BREAKS = [
    r'*: kv get app/text -F json: output: "abc" -> "\"abc\"\n"',
    r'*: profiles wait * -F json: output: "complete\n" -> "\"complete\"\n"',
    r'*: ha join-token -F json: output: "<*>\n" -> "\"<*>\"\n"',
    r'*: system certs export -F json: output: "-----BEGIN * -> "\"-----BEGIN *',
    r'*: jobs log $job -F json: output: "Log for Job: * -> "\"Log for Job: *',
    r'*: etcd GET /readyz: body: JSON *health* -> text "ok\n"',
    r'*: etcd GET /readyz: headers/content-type: "application/json" -> "text/plain*',
    r'*: etcd GET /livez: body: JSON *etcdserver* -> text "ok\n"',
    r'*: etcd GET /livez: headers/content-type: "application/json" -> "text/plain*',
]


class Releases:
    """Makes each recording once."""

    def __init__(self, holdfastd, holdfast):
        self.this_build = holdfastd, holdfast
        self.interface, self.recording, self.inputs = map(functools.cache, (self.interface, self.recording, self.inputs))

    def programs(self, release):
        if release == THIS_BUILD:
            return self.this_build
        daemon = pathlib.Path(last_release(self.this_build[0], release))
        return str(daemon), str(daemon.with_name(f"holdfast-{release}"))

    def interface(self, release):
        return read_interface(self.programs(release)[1], release)

    def recording(self, release, earlier):
        return record_release(*self.programs(release), self.interface(earlier))

    def differences(self, old, new):
        return differences(self.recording(old, old).results, self.recording(new, old).results)

    def inputs(self, release):
        if release == AS_JSON:
            return record_script(inputs, *self.this_build, RS_VALUES="json").results
        return record_script(inputs, *self.programs(release)).results


@pytest.fixture(scope="module")
def releases(holdfastd, holdfast):
    return Releases(holdfastd, holdfast)


def expect_none(problems):
    if problems:
        pytest.fail("\n".join(problems), pytrace=False)


@pytest.mark.parametrize(("old", "new"), CONSECUTIVE)
def test_every_command_and_route_succeeds(releases, old, new):
    expect_none(uncovered(releases.interface(old).required(), releases.recording(old, old), listed_exceptions(old)))


@pytest.mark.parametrize(("old", "new"), CONSECUTIVE)
def test_every_difference_is_listed(releases, old, new):
    expect_none(unexplained(releases.differences(old, new), listed_differences(old, new)))


def test_finds_the_known_breaks_of_0_5_0(releases):
    found = releases.differences("0.4.0", "0.5.0")
    expect_none([f"not found: {change}" for change in KNOWN_BREAKS if not any(matches(change, line) for line in found)])


@pytest.mark.parametrize("old", ["0.2.0", "0.3.0", "0.4.0", "0.5.0", AS_JSON])
def test_inputs_keep_their_meaning(releases, old):
    found = differences(releases.inputs(old), releases.inputs(THIS_BUILD))
    expect_none(unexplained(found, listed_differences(old, THIS_BUILD, "input_differences.toml")))


def test_inputs_with_two_meanings_warn_unless_one_is_chosen(releases):
    default, as_json = releases.inputs(THIS_BUILD), releases.inputs(AS_JSON)
    ambiguous = [name for name in default if differences({name: as_json[name]}, {name: default[name]})]
    assert ambiguous
    assert [name for name in ambiguous if "warning: " not in default[name]["errors"]] == []
    assert [name for name in ambiguous if "warning: " in as_json[name]["errors"]] == []
