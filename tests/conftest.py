"""Fixtures for the daemon tests that pytest runs."""
import pathlib
import sys

import pytest

TESTS = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(TESTS / "harness"))

import _paths  # noqa: E402, F401
from harness import SKIP, Workplace  # noqa: E402

FAILURE = pytest.StashKey()


def pytest_addoption(parser):
    for name in ("holdfastd", "holdfast"):
        parser.addoption(f"--{name}", default=str(TESTS.parent / "build/test/tools" / name / name), help="the program under test")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if call.excinfo and call.excinfo.errisinstance(SystemExit) and call.excinfo.value.code == SKIP:  # from the harness's skip()
        report.outcome, report.longrepr = "skipped", (str(item.path), 0, report.capstderr.rpartition("skipped: ")[2].strip())
    elif report.failed:
        item.stash[FAILURE] = call.excinfo


def pytest_terminal_summary(terminalreporter):
    for report in terminalreporter.stats.get("skipped", []):  # tools/test_summary.py counts these lines
        terminalreporter.write_line(f"skipped: {report.head_line}: {report.longrepr[2]}")


@pytest.fixture(scope="session")
def holdfastd(pytestconfig):
    return str(pathlib.Path(pytestconfig.getoption("holdfastd")).absolute())


@pytest.fixture(scope="session")
def holdfast(pytestconfig):
    return str(pathlib.Path(pytestconfig.getoption("holdfast")).absolute())


@pytest.fixture
def place(request, holdfastd):
    """A folder for nodes. After a failure it is kept, and the nodes' logs are printed."""
    workplace = Workplace(holdfastd)
    yield workplace
    failure = request.node.stash.get(FAILURE, None)
    workplace.__exit__(*((failure.type, failure.value, failure.tb) if failure else (None, None, None)))


@pytest.fixture
def node(place):
    """A standalone node that serves."""
    return place.node().start()
