"""Fixtures, options and the effects of markers (pytest.ini) for the tests that pytest runs. See docs/internals/testing.md."""
import contextlib
import inspect
import pathlib
import signal
import sys

import pytest

TESTS = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(TESTS / "harness"))

import _paths  # noqa: E402, F401
import pair_tools  # noqa: E402
from cluster_harness import STEADY, Cluster  # noqa: E402
from cluster_tools import Cli  # noqa: E402
from harness import SKIP, Workplace, is_skip, need_root  # noqa: E402
from host_tools import isolate_mounts  # noqa: E402

# Kept on a case's module: the exception that the running case has raised, and the names of the cases that have failed.
ERROR, FAILED = pytest.StashKey(), pytest.StashKey()


def pytest_addoption(parser):
    group = parser.getgroup("holdfast")
    group.addoption("--build", default=str(TESTS.parent / "build/test"), help="the Meson build folder with the programs under test")
    for name in ("holdfastd", "holdfast"):
        group.addoption(f"--{name}", help="use this program instead of the build's")
    group.addoption("--rounds", type=int, help="test_files_votes.py, test_installed.py: how often a fault is repeated")
    group.addoption("--megabytes", type=int, help="test_files_votes.py: the size of all files")
    group.addoption("--write", action="store_true", help="test_console_screens.py: replace the expected screens")
    group.addoption("--image", help="test_container.py: test this image instead of making one")
    group.addoption("--package-root", default=str(TESTS.parent / "build/package-root"),
                    help="tests/package: where the minimal Debian system is kept")


def pytest_configure():
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that fixtures still stop their daemons and remove their namespaces


def pytest_collection_modifyitems(config, items):
    if not config.option.keyword:
        left_out = [item for item in items if not all(mark.args[0] for mark in item.iter_markers("only_if"))]
        items[:] = [item for item in items if item not in left_out]
        config.hook.pytest_deselected(items=left_out)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    if item.get_closest_marker("root"):
        need_root()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report, module = (yield).get_result(), item.getparent(pytest.Module)
    if report.failed and call.excinfo and is_skip(call.excinfo.value):  # a helper that scripts share has exited with 77
        report.outcome, report.longrepr = "skipped", (str(item.path), 0, "for the reason printed above")
    elif report.failed and call.excinfo and call.when != "teardown":
        module.stash[ERROR] = call.excinfo.value
        module.stash.setdefault(FAILED, set()).add(item.name)
        # The traceback comes at the end of the run, which a timeout may prevent.
        print(f"\nfailed: {item.name}: {call.excinfo.exconly()[:2000]}", file=sys.stderr, flush=True)
    elif report.passed and call.when == "call":
        item.funcargs["passed_cases"].add(item.name)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown(item):
    """A failed case may have damaged what its module shares, so the next case gets new module fixtures."""
    module = item.getparent(pytest.Module)
    if ERROR in module.stash:
        try:
            item.session._setupstate.teardown_exact(item.session)  # pytest has no public way to end a scope early
        finally:
            del module.stash[ERROR]


def pytest_sessionfinish(session, exitstatus):
    """Meson counts a file as skipped if all of its cases were."""
    results = session.config.pluginmanager.get_plugin("terminalreporter").stats
    if exitstatus in (pytest.ExitCode.OK, pytest.ExitCode.NO_TESTS_COLLECTED) and "skipped" in results and "passed" not in results:
        session.exitstatus = SKIP


def pytest_terminal_summary(terminalreporter):
    for report in terminalreporter.stats.get("skipped", []):  # tools/test_summary.py counts these lines
        terminalreporter.write_line(f"skipped: {report.head_line}: {report.longrepr[2].removeprefix('Skipped: ')}")


@pytest.fixture(scope="module")
def passed_cases():
    """The names of those that have passed on the present module fixtures."""
    return set()


@pytest.fixture(autouse=True)
def prerequisites(request, passed_cases):
    """Runs the cases that the marker `after` names, so that each case of a sequence can be selected by itself."""
    failed = request.node.getparent(pytest.Module).stash.get(FAILED, ())

    def run_earlier(marks):
        for name in (name for mark in marks if mark.name == "after" for name in mark.args if name not in passed_cases):
            if name in failed:
                pytest.fail(f"continues {name}, which has failed", pytrace=False)
            case = getattr(request.module, name)
            run_earlier(getattr(case, "pytestmark", ()))
            case(*map(request.getfixturevalue, inspect.signature(case).parameters))
            passed_cases.add(name)
    run_earlier(request.node.own_markers)


@pytest.fixture(scope="session")
def build(pytestconfig):
    return pathlib.Path(pytestconfig.getoption("build")).absolute()


def built(path, option=None):
    """A fixture for the absolute path of a program or a preload library. Meson must list it in `pytest_programs`."""
    @pytest.fixture(scope="session")
    def program(pytestconfig, build):
        file = pathlib.Path(option and pytestconfig.getoption(option) or build / path).absolute()
        if not file.exists():
            pytest.fail(f"{file} does not exist: run tools/build.sh quick {build}, or give --build=FOLDER", pytrace=False)
        return str(file)
    return program


holdfastd = built("tools/holdfastd/holdfastd", "holdfastd")
holdfast = built("tools/holdfast/holdfast", "holdfast")
holdfast_chaos = built("tools/chaos/holdfast-chaos")
clock_shift = built("tools/chaos/clock_shift.so")
sync_delay = built("tests/chaos/sync_delay.so")


@pytest.fixture(scope="session")
def own_mounts():
    """What the cases mount disappears with this process. Needs root."""
    isolate_mounts()


def exit_stack(request):
    """pytest does not raise a case's exception inside its fixtures, but a Workplace needs it to keep and print its logs."""
    contexts = contextlib.ExitStack()
    yield contexts
    error = request.node.getparent(pytest.Module).stash.get(ERROR, None)
    contexts.__exit__(error and type(error), error, error and error.__traceback__)


@pytest.fixture
def stack(request):
    """An ExitStack that ends with the case, and passes its failure to the contexts."""
    yield from exit_stack(request)


@pytest.fixture(scope="module")
def module_stack(request):
    """Likewise for what the cases of a file share."""
    yield from exit_stack(request)


@pytest.fixture
def place(stack, holdfastd, holdfast):
    """A folder for nodes. After a failure it is kept, and the nodes' logs are printed."""
    return stack.enter_context(Workplace(holdfastd, holdfast))


@pytest.fixture(scope="module")
def module_place(module_stack, holdfastd, holdfast):
    """Likewise for nodes that the cases of a file share."""
    return module_stack.enter_context(Workplace(holdfastd, holdfast))


@pytest.fixture
def cli(place, holdfast):
    """The CLI with a home of its own."""
    return Cli(holdfast, place.path / "home")


@pytest.fixture
def node(place):
    """A standalone node that serves."""
    return place.node("standalone").start()  # `cluster` has the default name


@pytest.fixture
def cluster(place):
    """Three members whose leader stays in place on a busy machine."""
    return Cluster(place, extra=STEADY).form()


@pytest.fixture
def pair(place):
    """The active node and its standby, in sync."""
    return pair_tools.pair(place)
