#!/usr/bin/env python3
"""The scenarios of tests/integration/vip/site_setup.py, each on three fresh servers with the packages and a real systemd.

    one_command.py BUILD [TEST...]

BUILD is as for test_installed.py. Needs root and a mirror.
"""


# isort: split
from one_command_tools import main


if __name__ == "__main__":
    main()
