"""The scenarios of tests/integration/services/test_examples.py with the packages and holdfast-run@.service under a real systemd.

    services.py BUILD [TEST...]
"""
import functools
import pathlib

from one_command_tools import SystemdServer, main

# isort: split
from examples_tools import TESTS
from real_programs import database_and_application
from service_site import ServiceServer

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


def on_a_cluster(test):
    @functools.wraps(test)
    def run(site):
        site.form()
        test(site)
        host = site.holder().host
        host.run("apt-get -y -q purge holdfastd; ! pgrep -x 'holdfast|dnsmasq|haproxy|nginx|postgres' && test ! -e /var/lib/holdfast-run")
    return run


if __name__ == "__main__":
    main([on_a_cluster(test) for test in (*TESTS, database_and_application)], SystemdServices, " ".join([*PACKAGES.values(), "busybox"]),
         __doc__)
