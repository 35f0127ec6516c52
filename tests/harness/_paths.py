"""Puts the harness and the areas of the integration tests on the module path. Each area links to this file."""
import pathlib
import sys

HARNESS = pathlib.Path(__file__).resolve().parent
FOLDERS = [HARNESS, *sorted(link.parent for link in HARNESS.parent.glob("integration/*/_paths.py"))]
sys.path[1:1] = map(str, FOLDERS)
