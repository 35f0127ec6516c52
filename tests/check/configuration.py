"""The configuration reference has the flags, variables and defaults of the daemon's option table, as --help prints it.

    configuration.py DAEMON PAGE

A default that is a phrase, such as "every address", may be worded differently on the page.
"""
import pathlib
import re
import subprocess
import sys

OPTION = re.compile(r"^  (--\S+) .*?(?:\[default: ([^]]*)\] )?\((RS_\w+)\)$", re.M)
ROW = re.compile(r"^\| (--.*?) \| (\w+) \|(.*?)\| \S.* \|$", re.M)


def entry(flags, variable, default):
    return f"{flags.replace(' ', '')} {variable} [{'a phrase' if ' ' in default.strip() else default.strip()}]"


def differences(help_text, page):
    options = {entry(flags, variable, default) for flags, default, variable in OPTION.findall(help_text)}
    assert len(options) == help_text.count("(RS_") > 0, "cannot parse every option of --help"
    rows = {entry(*row) for row in ROW.findall(page.replace("`", ""))}
    return [f"only in {'--help' if one in options else 'the page'}: {one}" for one in sorted(options ^ rows)]


def self_test():
    help_text, page = "  --a N  text [default: 1] (RS_A)", "| `--a` | `RS_A` | `1` | Text |\n"
    assert not differences(help_text, page)
    for wrong in ("", page.replace("1", "2"), page.replace("RS_A", "RS_B"), page + page.replace("--a", "--b")):
        assert differences(help_text, wrong), f"self-test: {wrong!r} was accepted"


def main():
    self_test()
    daemon, page = sys.argv[1:]
    found = differences(subprocess.check_output([daemon, "--help"], text=True), pathlib.Path(page).read_text())
    print("\n".join(found) or f"{page} matches the option table")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
