"""The web UI at each member names a faulty link or disk, and offers to remove nobody. Needs root.

With HOLDFAST_SCREENSHOTS=FOLDER, it saves a picture of each page.
"""
import pytest

from page_browser import Browser  # first: it may start the test anew

import os
import ssl

from cluster_tools import quietly
from diagnosed_site import Site
from harness import PASSWORD, USER, wait_for
from link_faults import blocked, cut, lossy
from page_tools import key_of, log_in
from timing import sized

pytestmark = [pytest.mark.root, pytest.mark.browser, pytest.mark.time_limit(400)]

FAULTS = {
    "cut": (lambda site: cut(site.rig, 1, 3), "server-3 cannot reach server-1;"),
    "block": (lambda site: blocked(site.rig, 2, 1), "server-2 cannot reach server-1;"),
    "loss": (lambda site: lossy(site.rig, 1), "server-1 loses packets"),
    "disk": (lambda site: site.hung_disk(1), "the disk is hung"),
}


@pytest.mark.parametrize("count", sized([3], [3, 5]))
@pytest.mark.parametrize("fault", sized(["cut"], FAULTS))
def test_names_the_cause(stack, holdfastd, holdfast, sync_delay, count, fault):
    site = Site(stack, count, holdfastd, holdfast, sync_delay)
    served = [wait_for(lambda n=node: quietly(lambda: ssl.get_server_certificate((n.address, 8092))), 30, "a certificate")
              for node in site.nodes]
    browser = stack.enter_context(Browser(site.cluster.workplace.path, [key_of(pem) for pem in served]))
    begin, cause = FAULTS[fault]
    with begin(site):
        for node in site.nodes[:3]:
            browser.driver.get(f"https://{node.address}:8092/ui/")
            log_in(browser, USER, PASSWORD)
            browser.sees(cause, "ul.findings li", seconds=60)
            wait_for(lambda: not any(words in browser.text("main") for words in ("writes unavailable", "Remove")), 30,
                     "a page without a false alarm or an offer to remove a member")
            assert fault == "disk" or "Links between members" in browser.text("main")
            if folder := os.environ.get("HOLDFAST_SCREENSHOTS"):
                browser.driver.save_screenshot(f"{folder}/{fault}-{count}-{node.k}.png")
