"""The shipped service files with Debian's HAProxy, nginx and dnsmasq. Needs root."""
import pytest

from examples_tools import dhcp, proxy
from harness import need_program
from service_site import service_site

pytestmark = pytest.mark.root


@pytest.fixture(autouse=True, scope="module")
def programs():
    for program in ("haproxy", "nginx", "dnsmasq", "busybox"):
        need_program(program)


@pytest.fixture
def site(stack, holdfastd, holdfast):
    return stack.enter_context(service_site(holdfastd, holdfast))


@pytest.mark.heavy
def test_proxy(site):
    proxy(site)


def test_dhcp(site):
    dhcp(site)
