#!/usr/bin/env python3
"""Each expected difference from an earlier release has a reason of a known kind, and fits exactly one passage of that release's tests."""
import pathlib
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "previous"))
from earlier_tests import RELEASES, apply_difference, check_out, read_differences  # noqa: E402

ENTRY = """[[difference]]
releases = ["0.4.0"]
file = "meson.build"
kind = "internal"
reason = "why"
old = "'0.4.0'"
new = "'0.4.0'"
"""


def is_accepted(source, text):
    try:
        apply_difference(source, *read_differences(text))
    except SystemExit:
        return False
    return True


for release in RELEASES:
    with tempfile.TemporaryDirectory() as scratch:
        source = pathlib.Path(scratch)
        for entry in check_out(release, source):
            if entry["file"].endswith(".py"):
                compile((source / entry["file"]).read_text(), entry["file"], "exec")
        right = ENTRY.replace("0.4.0", release)
        assert is_accepted(source, right)
        for old, new in (("internal", "harmless"), ("why", ""), ("reason", "cause"), ('["0', '["9'), ("old = \"'", 'old = "absent'),
                         (f"'{release}'", "subdir")):
            assert not is_accepted(source, right.replace(old, new)), new
