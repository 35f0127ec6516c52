#!/usr/bin/env python3
"""tools/test.sh --changed chooses what a change can break, says what it leaves out, and its table names tests that exist.

    changed_tests.py ROOT BUILD_FOLDER
"""
import pathlib
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from changed_tests import MOST_BY_HELPER, Test, Tree, choose  # noqa: E402
from test_areas import AREAS, areas_of, is_in_area  # noqa: E402
from test_targets import introspect  # noqa: E402

DAEMON = {"actors/vip/vip_lease.cpp", "actors/api/forward/forward_rules.cpp", "net/address.hpp"}


def daemon_test(name, script, *helpers):
    return Test(name, {"integration"}, DAEMON, {script: 0} | dict.fromkeys(helpers, 1), [])


TESTS = [
    Test("references lead somewhere", {"check"}, set(), {}, []),
    Test("man pages", {"check"}, {"net/address.hpp"}, {}, []),
    Test("unit_ vip", {"unit"}, {"actors/vip/vip_lease.cpp", "net/address.hpp"}, {}, []),
    Test("api system", {"pure"}, {"actors/api/forward/forward_rules.cpp", "net/address.hpp"}, {}, []),
    daemon_test("vip_ the script form", "tests/integration/vip/vip_faults.py"),
    daemon_test("cluster_ forwarding", "tests/integration/api/test_forwarding.py", "harness.py"),
    *(daemon_test(f"other {number}", f"other{number}.py", "harness.py") for number in range(MOST_BY_HELPER + 1)),
]
OTHERS = [test.name for test in TESTS if test.name.startswith("other")]


def expect(changed, wanted, left_out):
    chosen, rest = choose(changed, TESTS)
    assert list(chosen) == ["references lead somewhere", *wanted], f"{changed}: {chosen}"
    assert rest == left_out, f"{changed} leaves out {rest}"


def main():
    expect({"README.md"}, [], [])
    expect({"actors/vip/vip_lease.cpp"}, ["unit_ vip", "vip_ the script form"], ["cluster_ forwarding", *OTHERS])
    expect({"actors/api/forward/forward_rules.cpp"}, ["api system", "cluster_ forwarding"], ["vip_ the script form", *OTHERS])
    expect({"other1.py"}, ["other 1"], [])
    expect({"harness.py"}, ["cluster_ forwarding", *OTHERS[:MOST_BY_HELPER - 1]], OTHERS[MOST_BY_HELPER - 1:])

    root, build = (pathlib.Path(word).resolve() for word in sys.argv[1:])
    names = [test["name"] for test in introspect(build, "--tests")]
    assert len(names) == len(set(names)), "two tests have one name, so one cannot be selected alone"
    scripts = {str((build / word.partition("::")[0]).resolve()).removeprefix(f"{root}/")
               for test in introspect(build, "--tests") for word in test["cmd"] if "holdfast:soak" not in test["suite"]}
    for folder, areas in AREAS.items():
        assert (root / folder).is_dir(), f"test_areas.py names {folder}, which does not exist"
        for area in areas.split():
            assert any(is_in_area(script, area) for script in scripts), f"no test is in the area '{area}'"
    for source in (path.relative_to(root) for top in ("actors", "subprojects", "tools") for path in (root / top).rglob("*.?pp")):
        assert areas_of(str(source)) is not None, f"test_areas.py lacks the folder of {source}"
    for folder in ("new", "actors/new", "actors/api/new/deep", "subprojects/new/src", "tools/holdfast/new"):
        assert areas_of(folder + "/a.cpp") is None, f"{folder} inherits the tests of another component"
    daemon_tests = [daemon_test(script, script) for script in scripts]
    for folder, script in (("actors/transfer/links", "files/files_spread"), ("actors/standby", "pairs/test_standby_pair"),
                           ("actors/rotation", "trust/rotation"), ("actors/etcd", "etcd/test_etcdctl"),
                           ("actors/api/rebar/boot", "boot/test_boot_isos"), ("tools/runner/dhcp", "services/test_runner"),
                           ("tools/backup", "recovery/test_backup_safety")):
        assert f"tests/integration/{script}.py" in choose({folder + "/a.cpp"}, daemon_tests)[0], f"{folder} does not select {script}"

    # A program is made of its sources, of what they include however far away, and of its libraries.
    parts = Tree(root, build).made_of("tests/unit/net/test_net")
    for part in ("tests/unit/net/http_server_test.cpp", "tests/unit/net/net_fixture.hpp", "net/http/http_server.cpp",
                 "net/address.hpp", "tests/unit/net/meson.build", "meson.build"):
        assert part in parts, f"{part} is missing in the parts of a program"
    assert not any(part.startswith("actors/vip") for part in parts), "parts of another program"
    print("what a change can break is chosen")


if __name__ == "__main__":
    main()
