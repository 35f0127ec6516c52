#!/usr/bin/env python3
"""Lints the files added after release 0.2.0. Older files are exempt, also when they have been moved.

BUILD is a configured build folder: it supplies the compiler flags, and ruff and mypy (tools/install_python.sh).
Exit status: 1 for findings, 77 without the git history that tells new files from old ones.
"""
import argparse
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

LAST_EXEMPT_COMMIT = "0a671f55"
SKIP = 77
# Versions of clang-format demand contradictory layouts. CI has this one.
FORMAT_VERSION = "14"
# Unlike Debian 12's default, this version does not spend time on the declarations of system headers.
TIDY = "clang-tidy-22"
LANGUAGES = {".cpp": "c++", ".hpp": "c++", ".py": "python", ".sh": "shell"}
# Each folder directly below one of these is a component, whose files clang-tidy reads as one translation unit.
CONTAINERS = ("actors", "subprojects", "tools", "tests", "tests/unit", "tools/chaos/simulation")
# Parsing the libraries' headers takes most of a small unit's time, so the small components of each of these share one unit.
# Those of the other containers are programs, which all define main().
SHARING_CONTAINERS = ("actors", "subprojects", "tests/unit")
SMALL_COMPONENT = 100_000  # bytes
# Debian 12's RapidJSON assigns to a const member in a function that nothing calls. clang 19 and later reject it.
RAPIDJSON = Path("/usr/include/rapidjson")
RAPIDJSON_FAULT = "GenericStringRef& operator=(const GenericStringRef& rhs) { s = rhs.s; length = rhs.length; }"
# New source may call untyped modules, because those are exempt.
MYPY = ["--strict", "--allow-untyped-calls", "--follow-imports=silent", "--ignore-missing-imports",
        "--explicit-package-bases", "--scripts-are-modules", "--cache-dir=/dev/null"]


def git(command: str, *arguments: str) -> list[str]:
    output = subprocess.run(["git", command, "-z", *arguments], check=True, capture_output=True, text=True).stdout
    return [field for field in output.split("\0") if field]


def new_files(base: str) -> list[Path]:
    """Follows renames commit by commit, so that a moved file stays exempt however much it is edited later."""
    exempt = set(git("ls-tree", "-r", "--name-only", base))
    options = ("--name-status", "--find-renames", "-l0", "--diff-filter=RD")
    changes = iter(git("log", "--reverse", "--topo-order", "--format=", *options, f"{base}..HEAD") + git("diff", *options, "HEAD"))
    for status in changes:
        source = next(changes)
        destinations = [next(changes)] if status.startswith("R") else []
        if source in exempt:
            exempt.remove(source)
            exempt.update(destinations)
    present = set(git("ls-files", "--cached", "--others", "--exclude-standard"))
    return sorted(path for path in map(Path, present - exempt) if path.is_file())


def language(path: Path) -> str:
    with path.open("rb") as file:
        interpreter = re.match(rb"#!.*\b(python3|bash|sh)\b", file.readline(200))
    if interpreter:
        return "python" if interpreter[1] == b"python3" else "shell"
    return LANGUAGES.get(path.suffix, "")


def compiler_flags(build: Path) -> list[str]:
    """The include paths and macros of all targets together."""
    flags: dict[tuple[str, ...], None] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        words = iter(shlex.split(entry["command"]))
        for word in words:
            if word in ("-include", "-isystem"):
                flags[word, str(build / next(words))] = None
            elif word.startswith("-I"):
                flags[f"-I{build / word[2:]}",] = None
            elif word.startswith(("-D", "-std=", "-isystem")):
                flags[word,] = None
    return [word for flag in flags for word in flag]


def corrected_rapidjson(build: Path) -> Path:
    """An include folder with a copy of RapidJSON that lacks RAPIDJSON_FAULT."""
    copy = build / "lint/include/rapidjson"
    shutil.copytree(RAPIDJSON, copy, dirs_exist_ok=True)
    (copy / "document.h").write_text((RAPIDJSON / "document.h").read_text().replace(RAPIDJSON_FAULT, ""))
    return copy.parent


def tidy_command(names: list[str], build: Path, flags: list[str], checks: str) -> list[str]:
    text = "".join(f'#include "{name}" // NOLINT(bugprone-suspicious-include)\n' for name in names)
    # Only under this name does the analyzer enter included sources.
    unit = build / f"lint/UnifiedSource{hashlib.sha256(text.encode()).hexdigest()[:12]}.cpp"
    unit.write_text(text)
    return [TIDY, "--quiet", "--config-file=.clang-tidy", f"--header-filter=/({'|'.join(map(re.escape, names))})$",
            checks, str(unit), "--", *flags]


def component(name: str) -> str:
    if name.startswith("tests/fuzz/"):  # each target defines the same functions
        return name
    folders = [str(parent) for parent in Path(name).parents if parent.name]
    return next((folder for folder in folders if os.path.dirname(folder) in CONTAINERS), Path(name).parts[0])


def size_of(names: list[str]) -> int:
    return sum(map(os.path.getsize, names))


def translation_units(names: list[str]) -> list[list[str]]:
    components: dict[str, list[str]] = {}
    for name in names:
        components.setdefault(component(name), []).append(name)
    units: dict[str, list[str]] = {}
    for folder, members in components.items():
        container = os.path.dirname(folder)
        shares = container in SHARING_CONTAINERS and size_of(members) < SMALL_COMPONENT
        units.setdefault(f"{container}/*" if shares else folder, []).extend(members)
    return list(units.values())


def tidy_commands(names: list[str], build: Path, analyzer: bool) -> Iterator[list[str]]:
    """The largest unit first, so that the processors finish together."""
    flags = ["-xc++", "-w", f"-I{Path.cwd()}", "-isystem", str(corrected_rapidjson(build)), *compiler_flags(build),
             "-Xclang", "-analyzer-config", "-Xclang", "mode=shallow"]
    checks = "--checks=-clang-diagnostic-*" + ("" if analyzer else ",-clang-analyzer-*")
    for members in sorted(translation_units(names), key=size_of, reverse=True):
        yield tidy_command(members, build, flags, checks)


def skipped_for_version(tool: str) -> bool:
    """A tool that is missing or broken is not skipped, so that running it fails."""
    output = subprocess.run([tool, "--version"], capture_output=True, text=True).stdout if shutil.which(tool) else ""
    version = re.search(r"version (\d+)\.", output)
    if not version or version[1] == FORMAT_VERSION:
        return False
    print(f"skipped: {tool} is version {version[1]}; to check the layout, put version {FORMAT_VERSION} first in PATH or use Debian 12")
    return True


def commands(files: list[Path], build: Path, analyzer: bool) -> Iterator[list[str]]:
    cpp, python, shell = ([str(path) for path in files if language(path) == kind] for kind in ("c++", "python", "shell"))
    if cpp and not skipped_for_version("clang-format"):
        yield ["clang-format", "--dry-run", "--Werror", *cpp]
    if cpp and shutil.which(TIDY):
        yield from tidy_commands(cpp, build, analyzer)
    elif cpp:
        print(f"skipped: {TIDY} is not installed; run tools/deps.sh")
    if shell:
        yield ["shellcheck", "--external-sources", *shell]
    if python:
        yield [str(build / "python/bin/ruff"), "check", "--no-cache", *python]
    if typed := [name for name in python if "tests" not in Path(name).parts]:
        yield [str(build / "python/bin/mypy"), *MYPY, *typed]


def tidy_stamp(command: list[str]) -> Path:
    """The file that records a clean clang-tidy run. Its name covers everything that the result depends on."""
    split = command.index("--")
    unit = Path(command[split - 1])
    # Include paths change with every new target. Their effect is part of the preprocessed text.
    options = sorted(word for word in command if not word.startswith("-I"))
    digest = hashlib.sha256(repr(options).encode() + Path(".clang-tidy").read_bytes())
    for part in ([TIDY, "--version"], [TIDY.replace("-tidy", ""), "-E", "-frewrite-includes", *command[split + 1:], str(unit)]):
        digest.update(subprocess.run(part, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout)
    return unit.with_name(digest.hexdigest())


def unit_files(command: list[str]) -> list[str]:
    return re.findall(r'#include "(.+)"', Path(command[command.index("--") - 1]).read_text())


def split_unit(command: list[str]) -> list[list[str]]:
    names, split = unit_files(command), command.index("--")
    middle, build = len(names) // 2, Path(command[split - 1]).parents[1]
    return [tidy_command(half, build, command[split + 1:], command[split - 2]) for half in (names[:middle], names[middle:]) if half]


def passes(command: list[str]) -> bool:
    tool = "clang-tidy" if command[0] == TIDY else Path(command[0]).name
    try:
        stamp = tidy_stamp(command) if tool == "clang-tidy" else None
        if stamp and stamp.exists():
            return True
        if stamp:
            components = " ".join(dict.fromkeys(map(component, unit_files(command))))
            print(f"clang-tidy reads {components}\n", end="", flush=True)  # one write, because threads share it
        result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    except FileNotFoundError as error:
        print(f"{error.filename} is not installed; run tools/test.sh --suite lint")
        return False
    if stamp and "[clang-diagnostic-error]" in result.stdout and len(halves := split_unit(command)) > 1:
        print(f"slow: files of different targets use the same name, so clang-tidy reads them apart\n{result.stdout[:500]}")
        return [passes(half) for half in halves].count(False) == 0
    if result.returncode != 0:
        print(f"== {tool} failed\n{result.stdout}")
    elif stamp:
        stamp.touch()
    return result.returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD", type=Path)
    parser.add_argument("--root", type=Path, default=Path(__file__).resolve().parents[1], help="the repository to lint")
    parser.add_argument("--base", default=LAST_EXEMPT_COMMIT, help="the commit whose files are exempt")
    parser.add_argument("--analyzer", action="store_true", help="also run clang's static analyzer, which takes much longer")
    options = parser.parse_args()
    build = options.build.resolve()
    if not (build / "compile_commands.json").exists():
        parser.error(f"{build} is not a configured build folder; run meson setup {build}")
    os.chdir(options.root)
    try:
        files = new_files(options.base)
    except subprocess.CalledProcessError as error:
        print(f"skipped: linting needs a clone with the history back to {options.base}: {error.stderr.strip()}")
        return SKIP
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(passes, commands(files, build, options.analyzer)))
    print(f"{len(files)} new files; {results.count(False)} of {len(results)} checks have findings")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
