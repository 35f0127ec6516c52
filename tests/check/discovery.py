"""A new test file runs without another edit, each case is in exactly one Meson test, and no test file imports another."""
import ast
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools"))
from test_discovery import FOLDER, SUITE_MARKERS, discover  # noqa: E402

PLANTED = """
import pytest

@pytest.fixture(scope="module")
def shared():
    return []

def test_first(shared):
    shared.append("first")

def test_breaks(shared):
    shared.append("damage")
    assert False

@pytest.mark.after("test_first")
def test_continues(shared):
    assert shared == ["first"]

@pytest.mark.heavy
@pytest.mark.time_limit(200)
def test_large():
    pass

@pytest.mark.apart
def test_long():
    pass
"""


def imports_of_tests(folder):
    files = sorted(folder.rglob("test_*.py"))
    tests = {file.stem for file in files}
    for file in files:
        for node in ast.walk(ast.parse(file.read_bytes())):
            if isinstance(node, ast.Import | ast.ImportFrom):
                names = [getattr(node, "module", None) or "", *(alias.name for alias in node.names)]
                for test in tests & {part for name in names for part in name.split(".")}:
                    yield f"{file}:{node.lineno}: imports {test}.py: move what they share to a *_tools.py module"


def plant(root):
    """Copies what finds and runs tests, and adds a test file in a new area."""
    for name in ("tools/test_discovery.py", "tests/conftest.py", "tests/pytest.ini"):
        (root / name).parent.mkdir(exist_ok=True)
        shutil.copy(ROOT / name, root / name)
    (root / "tests/harness").symlink_to(ROOT / "tests/harness")
    file = root / "tests/integration/area/test_new.py"
    file.parent.mkdir(parents=True)
    file.write_text(PLANTED)
    return file


def check_listing(file):
    found = {test.name: test[1:] for test in discover(file.parents[1])}
    assert found == {"area/new": (["integration"], 150, [str(file), "-m", "not heavy and not apart"]),
                     "area/new (heavy)": (["integration", "heavy"], 200, [str(file), "-m", "heavy and not apart"]),
                     "area/new long": (["integration"], 150, [f"{file}::test_long"])}, found


def check_imports(file):
    other = file.with_name("test_other.py")
    for line, offences in (("import test_new", 1), ("from test_new import shared", 1), ("from area import test_new", 1), ("import new", 0)):
        other.write_text(line)
        assert len(list(imports_of_tests(file.parent))) == offences, line
    other.unlink()
    found = list(imports_of_tests(ROOT / "tests"))
    assert not found, "\n".join(found)


def check_outdated_build(root, file):
    """The build knows only one of the file's tests."""
    (root / "meson-info").mkdir()
    (root / "meson-info/intro-tests.json").write_text(json.dumps([{"cmd": ["pytest", f"{file}::test_long"]}]))
    done = subprocess.run([sys.executable, root / "tools/test_discovery.py", "--run-missing", root], capture_output=True, text=True)
    results = ("test_first PASSED", "1 failed, 2 passed", "test_continues PASSED", "test_large PASSED")
    assert done.returncode == 1 and all(text in done.stdout for text in results) and "test_long" not in done.stdout, done


def selects(test, item):
    file, _, function = test.arguments[0].partition("::")
    terms = test.arguments[2].split(" and ") if test.arguments[1:] else []
    return file == str(item.path) and function in ("", item.originalname) and all(
        bool(item.get_closest_marker(term.split()[-1])) != term.startswith("not ") for term in terms)


def check_against_pytest(pytest):
    """The listing sees only the markers on functions and in `pytestmark`."""
    items = []

    class Collector:
        def pytest_itemcollected(self, item):
            items.append(item)
    assert pytest.main([str(FOLDER), "--collect-only", "-qq", "--import-mode=importlib"], [Collector()]) in (0, 77), "collection failed"
    tests = discover()
    for item in items:
        found = [test.suites for test in tests if selects(test, item)]
        marked = [marker for marker in SUITE_MARKERS if item.get_closest_marker(marker)]
        assert len(found) == 1 and set(found[0]) - {"integration"} == set(marked), \
            f"{item.nodeid} is marked {marked}, but its Meson tests have the suites {found}: put the markers on the function"
    print(f"{len(items)} cases in {len(tests)} Meson tests")


def main():
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder).resolve()
        file = plant(root)
        check_listing(file)
        check_imports(file)
        try:
            import pytest
        except ImportError:
            print("skipped: running the planted file needs pytest; run tools/install_python.sh")
            return
        check_outdated_build(root, file)
    check_against_pytest(pytest)


if __name__ == "__main__":
    main()
