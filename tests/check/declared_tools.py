#!/usr/bin/env python3
"""The build uses only programs, libraries and headers that tools/deps.sh installs, whatever else this machine has.

    declared_tools.py SOURCE_ROOT BUILD_ROOT

`meson setup` must succeed with only the programs and pkg-config files of the set `build`, its dependencies and Debian's essential
packages. BUILD_ROOT, which has optional parts too, may use only files of the set `all`. debian/control must name the same libraries.
Debian's python3 must parse every Python file.
"""
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

real_path = functools.cache(os.path.realpath)


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, errors="replace").stdout


def names(field):
    """The package names in a Depends or Provides field."""
    return re.findall(r"(?:^|[,|])\s*([\w.+-]+)", field)


def installed_closure(entries):
    """The installed packages that a minimal system would have after installing `entries`."""
    packages, providers, pending = {}, {}, list(entries)
    fields = "${db:Status-Status};${Package};${binary:Package};${Architecture};${Essential};${Provides};${Pre-Depends},${Depends}\n"
    native = ("all", output("dpkg", "--print-architecture").strip())
    for line in output("dpkg-query", "-W", "-f", fields).splitlines():
        status, name, qualified, architecture, essential, provides, depends = line.split(";")
        if status == "installed" and architecture in native:
            packages[name] = (qualified, depends.split(","))
            providers.update(dict.fromkeys(names(provides), packages[name]))
            if essential == "yes":
                pending.append(name)
    known, closure = providers | packages, set()
    while pending:
        package, depends = next((known[name] for name in names(pending.pop()) if name in known), (None, []))
        if package and package not in closure:
            closure.add(package)
            pending += depends
    return closure


def canonical(path):
    """Resolves only the folder: /lib is /usr/lib, but libx.so and libx.so.1 belong to different packages."""
    folder, _, name = path.rpartition("/")
    return f"{real_path(folder or '/')}/{name}"


def files_of(entries):
    listed = output("dpkg-query", "-L", *installed_closure(entries)).splitlines()
    return {canonical(path) for path in listed if path.startswith("/") and not path.startswith("/usr/share/doc/")}


def is_declared(path, files):
    return path in files or (os.path.islink(path) and os.readlink(path).startswith("/etc/alternatives/") and real_path(path) in files)


def restricted_setup(source, scratch, files):
    programs = [str(path) for folder in ("/usr/bin", "/usr/sbin") for path in pathlib.Path(folder).iterdir()]
    visible = {"PATH": [path for path in programs if is_declared(path, files)],
               "PKG_CONFIG_LIBDIR": [path for path in files if path.endswith(".pc")]}
    environment = {"HOME": str(scratch), "LC_ALL": "C.UTF-8", "CCACHE_DISABLE": "1"}
    for variable, paths in visible.items():
        folder = scratch / variable
        folder.mkdir()
        for name, path in {os.path.basename(path): path for path in paths}.items():
            (folder / name).symlink_to(path)
        environment[variable] = str(folder)
    return subprocess.run(["meson", "setup", scratch / "build", source], env=environment, check=False, text=True, capture_output=True)


def undeclared(build, files, set_name):
    """Yields a fault for each undeclared file of the system in the build's commands, or among the headers that it has read."""
    rules = (build / "build.ninja").read_text()
    # The log file itself also keeps the headers of earlier builds.
    headers = output("ninja", "-C", build, "-t", "deps") if (build / ".ninja_deps").exists() else ""
    used = set(re.findall(r"(?<=\s)/(?:usr/)?(?:s?bin|lib)/[\w/.+-]+", rules))
    used.update(re.findall(r"^ +(/usr/.*)", headers, re.M))
    used.update(output("g++", f"-print-file-name=lib{name}.so").strip() for name in set(re.findall(r" -l([\w.+-]+)", rules)))
    for path in sorted({canonical(path) for path in used if os.path.isfile(path)}):
        if not is_declared(path, files):
            yield f"the build uses {path}, which `deps.sh {set_name}` does not install (`dpkg -S` names its package)"


def newer_syntax(source):
    """Yields a fault for each Python file that Debian's interpreter, which a fresh machine uses, cannot parse."""
    files = [path for folder in ("actors", "subprojects", "tests", "tools") for path in (source / folder).rglob("*.py")]
    program = "import ast, pathlib, sys\nfor name in sys.argv[1:]: ast.parse(pathlib.Path(name).read_bytes(), name)"
    parsed = subprocess.run(["/usr/bin/python3", "-c", program, *files], check=False, text=True, capture_output=True)
    if parsed.returncode != 0:
        yield f"the python3 that deps.sh installs cannot parse a file:\n{parsed.stderr[-800:]}"


def faults(source, build):
    yield from newer_syntax(source)
    for_build, for_tests = (output(source / "tools/deps.sh", "--list", name).splitlines() for name in ("build", "all"))
    control = re.search(r"^Build-Depends:(.*?)^\S", (source / "tools/package/debian/control").read_text(), re.DOTALL | re.MULTILINE)
    for entry in sorted(set(for_build) ^ {entry.strip() for entry in control[1].split(",")}):
        if "-dev" in entry:
            yield f"only one of deps.sh and debian/control has {entry}"
    files = files_of(for_build)
    with tempfile.TemporaryDirectory(prefix="holdfast-declared-") as scratch:
        setup = restricted_setup(source, pathlib.Path(scratch), files)
        if setup.returncode != 0:
            yield f"`meson setup` fails with only the packages of `deps.sh build`:\n{(setup.stdout + setup.stderr)[-800:]}"
        else:
            yield from undeclared(pathlib.Path(scratch, "build"), files, "build")
    yield from undeclared(build, files_of(for_tests), "all")


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    if not shutil.which("dpkg-query"):
        print("skipped: this system has no Debian packages")
        sys.exit(77)
    found = list(faults(*(pathlib.Path(argument).resolve() for argument in sys.argv[1:])))
    if found:
        sys.exit("\n".join(found[:20]))
    print("the build uses only declared packages")


if __name__ == "__main__":
    main()
