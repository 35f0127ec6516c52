"""Puts the harness and the areas of the integration tests on the module path. An area with scripts links to this file."""
import pathlib
import sys

HARNESS = pathlib.Path(__file__).resolve().parent
FOLDERS = [HARNESS, *sorted({file.parent for file in HARNESS.parent.glob("integration/*/*.py")})]
sys.path[1:1] = map(str, FOLDERS)
