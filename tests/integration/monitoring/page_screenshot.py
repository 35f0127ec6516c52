"""Takes the README's picture of the web UI, from three members on loopback. It is not a test.

    page_screenshot.py DAEMON PNG
"""
import base64
import secrets
import ssl
import sys
import time

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from harness import USER, Workplace
from page_tools import key_of, log_in
from page_browser import Browser

LOAD_SECONDS = 60  # gives the charts something to show


def main():
    daemon, picture = sys.argv[1:]
    with Workplace(daemon) as place:
        cluster = Cluster(place, extra=STEADY).start()
        cluster.found(cluster.nodes[0], HaID="site")
        for node in cluster.nodes[1:]:
            cluster.enroll(node)
        active = cluster.active()
        password = secrets.token_hex()
        active.client().call("PUT", f"users/{USER}/password", {"Password": password})
        client = active.client(authorization="Basic " + base64.b64encode(f"{USER}:{password}".encode()).decode())
        key = key_of(ssl.get_server_certificate((active.address, active.api_port)))
        with Browser(place.path, [key]) as browser:
            browser.resize(1200, 640)
            browser.driver.get(f"https://{active.address}:{active.api_port}/ui/")
            log_in(browser, USER, password)
            browser.sees("3 of 3")
            for number in range(LOAD_SECONDS * 20):
                client.call("POST", "profiles", {"Name": f"profile-{number}"})
                time.sleep(0.05)
            browser.driver.save_screenshot(picture)


if __name__ == "__main__":
    main()
