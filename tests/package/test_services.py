"""The scenarios of tests/integration/services/test_examples.py with the packages and holdfast-run@.service under a real systemd.
"""
import pathlib

import pytest

from examples_tools import dhcp, proxy
from one_command_tools import SystemdServer, system_with_packages, systemd_site
from real_programs import database_and_application
from service_site import ServiceServer

pytestmark = pytest.mark.root

PACKAGES = {"dhcp": "dnsmasq-base ipxe", "lb": "haproxy", "http": "nginx", "db": "postgresql"}


class SystemdServices(SystemdServer, ServiceServer):
    def __init__(self, rig, host):
        super().__init__(rig, host)
        self.system = pathlib.Path(f"/proc/{host.init}/root")

    def run(self, words, given=""):
        return super().run(words.replace(str(self.system), ""), given)

    def enable_example(self, name):
        self.host.run(f"apt-get -y -q --no-install-recommends install {PACKAGES[name]}; "
                      f"cp /usr/share/holdfast/services/{name}.* /etc/holdfast/services/")
        if name in ("lb", "http"):
            self.refuses(f"services enable {name}", f"systemctl disable --now {PACKAGES[name]}")
        if name != "dhcp":
            self.host.run(f"systemctl disable --now {PACKAGES[name]}")
        self.ask(f"services enable {name}")


@pytest.fixture(scope="session")
def base(pytestconfig, build):
    return system_with_packages(build, pytestconfig.getoption("package_root"), " ".join([*PACKAGES.values(), "busybox"]))


@pytest.mark.parametrize("scenario", [proxy, dhcp, database_and_application])
def test_scenario(stack, base, holdfast, scenario):
    site = systemd_site(stack, base, holdfast, SystemdServices)
    site.form()
    scenario(site)
    host = site.holder().host
    host.run("apt-get -y -q purge holdfastd; ! pgrep -x 'holdfast|dnsmasq|haproxy|nginx|postgres' && test ! -e /var/lib/holdfast-run")
