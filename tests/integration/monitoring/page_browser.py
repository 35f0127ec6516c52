"""Debian's Chromium, driven by keys alone, and what can be measured of a page in it."""
import json
import shutil
import sys

import _paths  # noqa: F401
from cluster_tools import expect
from harness import need_program, skip, wait_for
from timing import DEADLINE, sized

try:
    from selenium import webdriver
    from selenium.webdriver.chrome.service import Service
    from selenium.webdriver.common.keys import Keys
except ImportError:
    skip("needs selenium: use the interpreter that tools/install_python.sh makes")
need_program("chromium")
need_program("chromedriver")

# Runs before each document: notes what the policy refused, and when the overview first had all members.
WITNESS = """
window.refused = [];
addEventListener('securitypolicyviolation', event => refused.push(`${event.violatedDirective} ${event.blockedURI}`));
new MutationObserver(() => {
  if (/3 of 3/.test(document.querySelector('.tiles')?.textContent)) window.shownMs ??= performance.now();
}).observe(document, {childList: true, subtree: true, characterData: true});
"""

# Each visible text whose contrast (WCAG 2.1) to what is behind it is below 4.5, and how many were looked at.
FAINT = """
const parts = colour => colour.match(/[\\d.]+/g).map(Number);
const light = colour => parts(colour).slice(0, 3).map(one => one / 255).map(one => one <= 0.03928 ? one / 12.92 : ((one + 0.055) / 1.055) ** 2.4)
  .reduce((sum, one, at) => sum + one * [0.2126, 0.7152, 0.0722][at], 0);
const behind = element => {
  const colour = getComputedStyle(element).backgroundColor;
  return parts(colour)[3] === 0 ? behind(element.parentElement) : colour;
};
const faint = [];
let seen = 0;
for (const element of document.body.querySelectorAll('*')) {
  const own = element.matches('input, select') || [...element.childNodes].some(node => node.nodeType === 3 && node.data.trim());
  if (!own || !element.getClientRects().length) continue;
  for (const part of [null, element.placeholder && '::placeholder', element.matches('td') && '::before'].filter(one => one === null || one)) {
    const [a, b] = [light(getComputedStyle(element, part).color), light(behind(element))].sort((x, y) => y - x);
    if ((a + 0.05) / (b + 0.05) < 4.5) faint.push(element.outerHTML.slice(0, 120));
    ++seen;
  }
}
return [faint, seen];
"""

# What one would have to scroll sideways for.
TOO_WIDE = """
return [document.documentElement, ...document.querySelectorAll('.scrolls, dialog[open]')]
  .filter(element => element.scrollWidth > element.clientWidth).map(element => element.outerHTML.slice(0, 120));
"""

FOCUSED = """
const element = document.activeElement;
const name = element.ariaLabel ?? element.labels?.[0]?.firstChild.data ?? (element.matches('a, button') ? element.textContent : '');
return [name, getComputedStyle(element).outlineStyle];
"""


class Browser:
    """Use as a context manager. It accepts the certificates with these keys (SHA-256 in base64), as a person would have, and no other."""

    def __init__(self, folder, keys):
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for word in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-proxy-server", "--disable-extensions",
                     "--disable-component-update", f"--user-data-dir={folder}/chromium", "--window-size=1280,900",
                     "--ignore-certificate-errors-spki-list=" + ",".join(keys)):
            options.add_argument(word)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        self.driver.set_script_timeout(DEADLINE)
        self.run = self.driver.execute_script

    def __enter__(self):
        self.devtools("Page.addScriptToEvaluateOnNewDocument", source=WITNESS)
        return self

    def __exit__(self, kind, *_):
        try:
            if kind is AssertionError:
                print(f"--- the page\n{self.text()[:3000]}\n--- its console\n{self.errors()}", file=sys.stderr)
        finally:
            self.driver.quit()

    def devtools(self, command, **words):
        return self.driver.execute_cdp_cmd(command, words)

    def resize(self, width, height=900):
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def prefer(self, theme):
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme}])
        wait_for(lambda: self.run("return document.documentElement.dataset.theme") == theme, 20, f"the {theme} theme")

    def text(self, selector="body"):
        return self.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)

    def sees(self, text, selector="body", seconds=30):
        wait_for(lambda: text in self.text(selector), seconds, f"'{text}' in {selector}", step=sized(0.2, 0.05))

    def go(self, view, text):
        self.run("location.hash = arguments[0]", f"#/{view}")
        self.sees(text, "main")

    def press(self, *keys):
        webdriver.ActionChains(self.driver, duration=0).send_keys(*keys).perform()

    def tab_to(self, name):
        """Presses Tab until the focus is on what a screen reader calls so, and can be seen there."""
        self.devtools("Emulation.setFocusEmulationEnabled", enabled=True)  # without a screen, a new page gets the focus late
        for _ in range(80):
            focused, outline = self.run(FOCUSED)
            if focused.startswith(name):
                return expect(outline != "none", f"the focus on '{name}' cannot be seen")
            self.press(Keys.TAB)
        raise AssertionError(f"Tab does not lead to '{name}'")

    def use(self, name, *keys):
        """Types into it, then presses Enter."""
        self.tab_to(name)
        self.press(*keys, Keys.ENTER)

    def errors(self):
        """Of the console, since the last call."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] in ("SEVERE", "WARNING")]

    def requested(self):
        """The addresses of requests and websockets since the last call."""
        events = (json.loads(entry["message"])["message"] for entry in self.driver.get_log("performance"))
        return [event["params"].get("request", event["params"])["url"] for event in events
                if event["method"] in ("Network.requestWillBeSent", "Network.webSocketCreated")]

    def check_legible(self, what):
        """Dark and light, at 320 px and wide. Returns how many texts were judged."""
        judged = 0
        for theme, width in sized((("dark", 320), ("light", 1280)), (("light", 320), ("dark", 320), ("dark", 1280), ("light", 1280))):
            self.resize(width)
            self.prefer(theme)
            faint, seen = self.run(FAINT)
            expect(seen > 3 and not faint, f"{what}, {theme}: too little contrast in {faint}")
            expect(not self.run(TOO_WIDE), f"{what} is wider than {width} px: {self.run(TOO_WIDE)}")
            judged += seen
        return judged
