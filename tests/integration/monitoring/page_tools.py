"""Lets the browser trust a certificate and log in."""
import _paths  # noqa: F401
from page_browser import Keys  # first: it may start the test anew

import base64
import hashlib
import subprocess



def key_of(pem):
    key = subprocess.run("openssl x509 -pubkey -noout | openssl pkey -pubin -outform der", shell=True, input=pem.encode(),
                         capture_output=True, check=True).stdout
    return base64.b64encode(hashlib.sha256(key).digest()).decode()


def log_in(browser, user, password):
    browser.sees("Log in")
    browser.tab_to("User")
    browser.press(user, Keys.TAB, password, Keys.ENTER)
