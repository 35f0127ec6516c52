#!/usr/bin/env python3
"""Each tool of tools/lint.py reports a fault in a new file, and none reports the same fault in an old or moved file.

    lint_rules.py ROOT BUILD
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

FAULTS = {
    "clang-format": ("layout.hpp", "int   badly_spaced( );\n"),
    "clang-tidy": ("half.cpp", "double half(int whole) {\n  return whole / 2 * 1.0;\n}\n"),
    "shellcheck": ("run", "#!/bin/sh\nls $1\n"),
    "ruff": ("unused.py", "import os\n"),
    "mypy": ("untyped.py", "def double(value):\n    return 2 * value\n"),
}


def check(source, real_build, root, build):
    def git(*words):
        subprocess.run(["git", "-C", root, "-c", "user.name=test", "-c", "user.email=test@example.org", *words],
                       check=True, capture_output=True)

    def commit():
        git("add", ".")
        git("commit", "-m", "change")

    def add_faults(folder):
        (root / folder).mkdir()
        for name, text in FAULTS.values():
            (root / folder / name).write_text(text)

    def expect_findings(tools, *options):
        result = subprocess.run([sys.executable, source / "tools/lint.py", build, "--root", root, "--base", "release", *options],
                                capture_output=True, text=True)
        found = set(re.findall(r"== (\S+) failed", result.stdout))
        assert (found, result.returncode) == (tools, int(bool(tools))), result
        return result.stdout

    (build / "python").symlink_to(real_build / "python")
    installed = set(FAULTS)
    if b"version 14." not in subprocess.check_output(["clang-format", "--version"]):
        installed.remove("clang-format")
    if not shutil.which("clang-tidy-22"):
        installed.remove("clang-tidy")
    (build / "compile_commands.json").write_text(json.dumps([{"file": "main.cpp", "command": "c++ -std=c++23 -c main.cpp"}]))
    for name in (".clang-format", ".clang-tidy", "ruff.toml"):
        shutil.copy(source / name, root)
    git("init")
    add_faults("old")
    commit()
    git("tag", "release")
    expect_findings(set())

    git("mv", "old", "moved")
    expect_findings(set())
    commit()
    (root / "clean.hpp").write_text("#pragma once\n\nconsteval int one() {\n  return 1;\n}\n")
    (root / "moved/run").write_text("#!/bin/bash\n" + "cat $2\n" * 20)
    commit()
    git("mv", "moved", "moved again")
    commit()
    expect_findings(set())

    for edited in (["one", "two"], ["two"], []) if "clang-tidy" in installed else ():
        for name in edited:
            (root / f"tools/{name}").mkdir(parents=True, exist_ok=True)
            (root / f"tools/{name}/{name}.cpp").write_text(f"int {name} = {len(edited)};\n")
        (build / "compile_commands.json").write_text(json.dumps([{"command": f"c++ -std=c++23 -Itarget{len(edited)} -c main.cpp"}]))
        assert sorted(re.findall(r"clang-tidy reads tools/(\w+)", expect_findings(set()))) == edited

    if "clang-tidy" in installed:  # small components share a unit, in which a fault of each one is found
        for name in ("one", "two"):
            (root / f"actors/{name}").mkdir(parents=True)
            (root / f"actors/{name}/half.cpp").write_text(FAULTS["clang-tidy"][1].replace("half", f"half_{name}"))
        output = expect_findings({"clang-tidy"})
        assert "clang-tidy reads actors/one actors/two" in output, output
        assert re.findall(r"actors/(\w+)/half.cpp:\d+:\d+: error", output) == ["one", "two"], output
        shutil.rmtree(root / "actors")

    (root / "null.cpp").write_text("int first(bool given) {\n  int value = 1;\n  int* found = given ? &value : nullptr;\n"
                                   "  return *found;\n}\n")
    expect_findings(set())
    expect_findings(installed & {"clang-tidy"}, "--analyzer")
    (root / "null.cpp").unlink()

    add_faults("tests")
    expect_findings(installed - {"mypy"})
    (root / "tests").rename(root / "old")
    commit()
    expect_findings(installed)

    (build / "clang-format").write_text("#!/bin/sh\necho clang-format version 99.0.0\nexit 1\n")
    (build / "clang-format").chmod(0o755)
    os.environ["PATH"] = f"{build}:{os.environ['PATH']}"
    assert "skipped: clang-format is version 99" in expect_findings(installed - {"clang-format"})


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as repository, tempfile.TemporaryDirectory() as scratch:
        check(*(pathlib.Path(word).resolve() for word in (*sys.argv[1:], repository, scratch)))
