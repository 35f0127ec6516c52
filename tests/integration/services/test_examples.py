"""The shipped service files with Debian's HAProxy, nginx and dnsmasq. Needs root.

    examples.py DAEMON CLI [TEST...]
"""
import sys

import _paths  # noqa: F401
from cluster_tools import run_tests, select_tests
from examples_tools import TESTS
from harness import need_program
from service_site import service_site


def main():
    for program in ("haproxy", "nginx", "dnsmasq", "busybox"):
        need_program(program)
    for test in select_tests(TESTS, sys.argv[3:]):
        with service_site(*sys.argv[1:3]) as site:
            run_tests([test], site)


if __name__ == "__main__":
    main()
