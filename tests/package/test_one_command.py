"""The scenarios of tests/integration/vip/site_setup.py, each on three fresh servers with the packages and a real systemd.

--build is as for test_installed.py. Needs root and a mirror.
"""
import pytest

from one_command_tools import SystemdServer, system_with_packages, systemd_site
from site_setup import TESTS

pytestmark = pytest.mark.root


@pytest.fixture(scope="session")
def base(pytestconfig, build):
    return system_with_packages(build, pytestconfig.getoption("package_root"))


@pytest.mark.parametrize("scenario", TESTS)
def test_scenario(stack, base, holdfast, scenario):
    scenario(systemd_site(stack, base, holdfast, SystemdServer))
