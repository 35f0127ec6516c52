"""The web page in Chromium, at the virtual address of three real members, by keyboard alone. Needs root.

With HOLDFAST_QUIET_MACHINE=1 it also measures how soon the overview is there, how soon it goes on after a kill, and what ten pages cost.
Requirements: B-16, C-23.
"""
import pytest

import page_machines
from page_browser import Browser, Keys, webdriver  # first: it may start the test anew

import base64
import contextlib
import datetime
import http.server
import json
import pathlib
import re
import signal
import socket
import ssl
import statistics
import threading
import time
import urllib.parse

from cluster_harness import serve
from cluster_tools import expect, own_id, peer_ids, quietly
from harness import PASSWORD, USER, Workplace, wait_for
from input_tools import equal
from page_tools import key_of, log_in
from steady import STEADY_ACTIVE
from timing import QUIET, SOAK, figure
from vip_rig import Rig, VipCluster, enter

pytestmark = [pytest.mark.root, pytest.mark.browser, pytest.mark.time_limit(240)]

PORTAL, FOREIGN = "https://10.77.0.10:4443", "https://127.0.0.1:4443"
MARKUP = "<img src=x onerror=alert(1)>"
OF_THE_NETWORK = "Failed to load resource", "WebSocket connection to", "WebSocket is already in"
NEW_PASSWORD = "nobody knöws"


class OtherSite(http.server.BaseHTTPRequestHandler):
    """An empty page. Below /api it asks for a password, which the browser then remembers."""

    def do_GET(self):
        asks = self.path.startswith("/api") and not self.headers["Authorization"]
        self.send_response(401 if asks else 200)
        self.send_header("WWW-Authenticate", 'Basic realm="earlier"')
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<body>another site")

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def other_site(node, address):
    """With that node's certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(node.root / "server.crt", node.root / "server.key")
    with http.server.ThreadingHTTPServer(address, OtherSite) as server:
        server.handle_error = lambda *_: None
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        accepted = []
        server.verify_request = lambda connection, _: accepted.append(connection) or True
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield
        server.shutdown()
        for connection in accepted:  # a browser opens spare ones, and would send its next request for that address here
            with contextlib.suppress(OSError):
                socket.socket.shutdown(connection, socket.SHUT_RDWR)


def task(browser, button, *keys):
    """Opens it, gives a reason, and returns what the dialog said before."""
    browser.use(button)
    browser.sees("Cancel", "dialog")
    said = browser.text("dialog")
    browser.use("Reason", *keys)
    browser.sees("Done", "dialog")
    return said


def close_task(browser):
    browser.use("Close")
    wait_for(lambda: not browser.text("dialog"), 20, "the dialog to close")


def kept_to_itself(cluster, browser, *expected):
    """Since the last call. `expected`: words of what the browser itself says of a refusal or a lost connection."""
    expect(not browser.run("return refused"), f"the policy refused {browser.run('return refused')}")
    errors = [error for error in browser.errors() if not any(words in error for words in expected)]
    expect(not errors, f"errors in the console: {errors}")
    token = browser.run("return sessionStorage.token")
    strangers = [url for url in browser.requested() if token in url or (url.startswith(("http", "ws")) and f"//{cluster.rig.vip}:8092/" not in url)]
    expect(not strangers, f"requests to others, or with the token: {strangers}")


@pytest.fixture(scope="module")
def cluster(module_stack, holdfastd):
    rig = module_stack.enter_context(Rig())
    place = module_stack.enter_context(Workplace(holdfastd))
    cluster = VipCluster(rig, place, extra=["--ui-origin", PORTAL + "/", "--services-root", str(place.path),
                                            *(() if QUIET else STEADY_ACTIVE)])
    cluster.node(1).extra += ["--etcd-local", "127.0.0.1:2379", "--etcd-local-user", USER]
    cluster.form().active()
    return cluster


@pytest.fixture(scope="module")
def browser(module_stack, cluster):
    own = [(node.root / "server.crt").read_text() for node in cluster.nodes]
    shared = wait_for(lambda: (pem := quietly(lambda: ssl.get_server_certificate((cluster.rig.vip, 8092)))) not in own and pem, 30,
                      "the cluster's certificate")
    return module_stack.enter_context(Browser(cluster.workplace.path, [key_of(pem) for pem in (shared, *own)]))


def test_logs_in_and_shows_all_members(cluster, browser):
    page = f"https://{cluster.rig.vip}:8092"
    browser.driver.get(page + "/")
    browser.sees("Log in")
    expect(browser.driver.current_url == page + "/ui/", browser.driver.current_url)
    expect("server-" not in browser.driver.page_source and "testers" not in browser.driver.page_source, "facts before the log-in")
    browser.check_legible("the log-in")
    log_in(browser, USER, PASSWORD)
    browser.sees("3 of 3 up, failure tolerance 1")
    browser.sees("still has the default password")
    shown = []
    for _ in range(5 if QUIET else 1):
        browser.driver.refresh()
        shown.append(round(wait_for(lambda: browser.run("return window.shownMs"), 30, "the overview", step=0.3)))
    figure("web page: overview shown after a reload", statistics.median(shown), at_most=300, unit="ms")
    expect(not browser.driver.get_cookies() and browser.run("return localStorage.length") == 0, "something outlives the tab")


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_every_view_is_legible_and_shows_markup_as_text(cluster, browser):
    active = cluster.active()
    admin = active.client()
    admin.call("POST", "profiles", {"Name": "marked", "Description": MARKUP})
    admin.call("POST", "files/" + urllib.parse.quote(MARKUP), b"x", {"Content-Type": "application/octet-stream"})
    admin.request("GET", "/api/v3/info", headers={"X-Log-Token": MARKUP, "X-Log-Request": "info"})
    admin.call("PUT", "kv/app/marked", MARKUP)
    admin.call("PUT", "kv/app/secret?sealed=true", "hidden")
    views = {"overview": "Recent events", "members": "Links between members", f"members/{own_id(active)}": "ConsensusID",
             "actors": "log_writer", "actors/server-2/consensus": "Watched by", "address": "holds it", "files": MARKUP,
             "supervision": "supervises all members",
             "keys": "app/secret", "keys/app/marked": MARKUP, "keys/app/secret": "The value is sealed", "services": "No member has",
             "objects/profiles": MARKUP, "objects/profiles/marked": MARKUP, "journal": "server-3", "logs": MARKUP, "writes": "profiles"}
    judged = 0
    for view, text in views.items():
        browser.go(view, text)
        if SOAK:
            judged += browser.check_legible(view)
        expect(browser.run("return document.images.length") == 1, f"{view} made an element of a text")
    browser.run("location.hash = [...document.querySelectorAll('tbody tr')].find(row => row.innerText.includes('profiles')).querySelector('a').hash")
    browser.sees("committed", "table")
    print(f"{judged + browser.check_legible('a write')} texts have a contrast of 4.5 or more")
    browser.go("actors/server-2/consensus", "Watched by")
    browser.use("Trace")
    browser.sees("frame", "table")
    for label in browser.run("return [...document.querySelectorAll('nav a')].map(link => link.innerText)"):
        browser.use(label)
        browser.sees(label, "nav [aria-current]")
    kept_to_itself(cluster, browser, "WebSocket is closed before")  # the page abandons a slow connection and opens another


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_offers_the_join_command(cluster, browser):
    browser.go("members", "Add member")
    browser.use("Add member")
    browser.use("Show join command")
    browser.sees("holdfast ha join hfjoin1.", "dialog")
    (token,) = cluster.active().client().call("GET", "system/consensus/joinTokens")["Tokens"]
    expect(f"hfjoin1.{token['Id']}." in browser.text("dialog code"), "the command has another token")
    browser.check_legible("the join command")
    close_task(browser)
    browser.go("overview", "Recent events")


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_draws_the_actors_and_explains_a_wait(cluster, browser):
    active = cluster.active()
    passive = next(node for node in cluster.nodes if node is not active)
    browser.go(f"actors/server-{active.k}", f"Message rates on server-{active.k}")
    edges = "return [...document.querySelectorAll('.graph .edge title')].map(one => one.textContent).join()"
    admin = active.client()
    wait_for(lambda: admin.request("PUT", "/api/v3/kv/graph", b"x") and all(
        re.search(rf"{edge}: [\d.,]+/s", browser.run(edges)) for edge in ("api to replay", "replay to consensus", "consensus to log_writer")),
        30, "the path of a write in the graph", step=0.2)
    admin.request("DELETE", "/api/v3/kv/graph")
    browser.check_legible("the graph")
    passive.client().call("POST", "system/actors/rotation/suspend")
    browser.use("Waits")
    browser.sees("is suspended, with", "main")
    browser.check_legible("the waits")
    browser.run("[...document.querySelectorAll('tr')].find(row => row.innerText.includes('is suspended')).querySelector('a').click()")
    for text in (f"server-{passive.k}", "Last known state", "certificate authorities", "Handling times"):
        browser.sees(text, "main")
    browser.sees("tick\trotation\t1", "[aria-label=Mailbox]")
    browser.check_legible("an inspection")
    passive.client().call("POST", "system/actors/rotation/resume")
    browser.use("Filter of the next trace", "due")
    browser.use("Trace")
    browser.sees("for consensus", "[aria-label=Messages]")
    expect("tick" not in browser.text("[aria-label=Messages]"), "the trace is not filtered")
    browser.go("members", "Links between members")
    wait_for(lambda: "actor-suspended" not in browser.text(), 30, "the finding to end")
    kept_to_itself(cluster, browser, "WebSocket is closed before")


def stored_key(admin, name):
    """(value, lifetime in ms, sealed), or None."""
    found = [one for one in admin.call("GET", "kv?decode=true&prefix=" + urllib.parse.quote(name))["Keys"] if one["Key"] == name]
    return (base64.b64decode(found[0]["Value"]), found[0].get("TtlMs"), found[0]["Sealed"]) if found else None


def edit_key(browser, name, field, *keys):
    browser.go("keys/" + urllib.parse.quote(name, safe=""), name)
    browser.sees("Revision", "main")
    browser.use("Edit")
    browser.sees("Edit as", "main")
    browser.tab_to(field)
    webdriver.ActionChains(browser.driver, duration=0).key_down(Keys.CONTROL).send_keys(Keys.END).key_up(Keys.CONTROL).perform()
    browser.press(*keys)


def save_key(browser, button="Save"):
    browser.use(button)
    wait_for(lambda: not browser.text(".editor"), 30, "the form to close")


@pytest.mark.after("test_every_view_is_legible_and_shows_markup_as_text")
def test_edits_keys_without_damage(cluster, browser):
    admin, name = cluster.active().client(), "app/new #1?ü%"
    browser.go("keys", "app/marked")
    browser.use("New key")
    browser.sees("Edit as", "main")
    browser.tab_to("Name")
    browser.press(name, Keys.TAB, Keys.ENTER, "größe")
    save_key(browser)
    equal(stored_key(admin, name), ("\ngröße".encode(), None, False))
    for key, query, before, typed, after in (("windows", "", b"\xef\xbb\xbfa\r\nb", ["\n", "c"], (b"\xef\xbb\xbfa\r\nb\r\nc", None, False)),
                                             ("mixed", "", b"a\r\nb\n", [], (b"a\r\nb\n", None, False)),
                                             ("binary", "?ttl=1h", b"\xff\0\r", ["AQID"], (b"\xff\0\r\1\2\3", 3600_000, False)),
                                             ("sealed", "?sealed=true", b"old", ["new"], (b"new", None, True))):
        admin.call("PUT", f"kv/edit/{key}{query}", before)
        edit_key(browser, f"edit/{key}", "New value" if key == "sealed" else "Value", *typed)
        save_key(browser)
        equal(stored_key(admin, f"edit/{key}"), after)

    path = "kv/" + urllib.parse.quote(name)
    edit_key(browser, name, "Value", " mine")
    revision = admin.call("PUT", path + "?ttl=2h", MARKUP)["Revision"]
    browser.use("Save")
    browser.sees(MARKUP, ".editor [role=alert]")
    browser.check_legible("a conflict")
    equal(stored_key(admin, name)[0], MARKUP.encode())
    save_key(browser, f"Overwrite revision {revision}")
    equal(stored_key(admin, name), ("\ngröße mine".encode(), 7200_000, False))

    browser.use("Delete")
    browser.sees("cannot be undone", ".editor")
    etag = admin.request("GET", "/api/v3/" + path)[1]["etag"]
    revision = admin.call("PUT", path, "newer", {"If-Match": etag})["Revision"]
    browser.use("Delete key")
    browser.sees("newer", ".editor [role=alert]")
    save_key(browser, f"Delete revision {revision}")
    browser.sees("This key does not exist")
    equal(stored_key(admin, name), None)
    kept_to_itself(cluster, browser, "status of 412", *OF_THE_NETWORK[1:])


def download(browser, folder, name):
    """The bytes that the browser saves for that row of the view Files."""
    folder.mkdir()
    browser.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
    browser.use(f"Download: {name}")
    return wait_for(lambda: next(folder.glob("*.html"), None), 30, "the download").read_bytes()


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_downloads_files(cluster, browser):
    name, content = "a #1 ü%.html", b"<script>document.title = 'ran'</script>".ljust(3 << 20)
    cluster.active().client().call("POST", "files/web/" + urllib.parse.quote(name), content, {"Content-Type": "text/html"})
    browser.go("files/files/web", "3 MiB")
    browser.check_legible("files")
    expect(download(browser, cluster.workplace.path / "saved", name) == content, "the download differs")
    expect(browser.driver.title.startswith("Files"), "the page has left the view")
    kept_to_itself(cluster, browser, *OF_THE_NETWORK[1:])


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_shows_addresses_priorities_and_log_times(cluster, browser):
    admin = cluster.active().client()
    admin.call("POST", "system/consensus/priorities", {"Member": "server-2", "Priority": 77})
    browser.go("members", "10.88.0.13:8093")
    wait_for(lambda: re.search(r"server-2\s.*?\s10\.77\.0\.12:8092\s+77\s", browser.text("table"), re.S), 30, "the address and priority")
    browser.check_legible("the members")
    for node in cluster.nodes:
        node.client().request("GET", "/api/v3/info", headers={"X-Log-Token": "logged-before", "X-Log-Request": "info"})
    logged = time.time()
    wait_for(lambda: int(time.time()) > logged, 5, "the next second")
    browser.go("logs", "logged-before")
    for node in cluster.nodes:
        node.client().request("GET", "/api/v3/info", headers={"X-Log-Token": "logged-after", "X-Log-Request": "info"})

    def rows(word):
        return sorted(row.split()[:2] for row in browser.run("return [...document.querySelectorAll('tbody tr')].map(row => row.innerText)")
                      if word in row)
    wait_for(lambda: len({member for _, member in rows("logged-after")}) == 3, 30, "new lines of all members")
    equal(rows("logged-before"), sorted(
        [datetime.datetime.fromisoformat(line["Time"]).astimezone().strftime("%H:%M:%S"), f"server-{node.k}"]
        for node in cluster.nodes for line in node.client().call("GET", "logs") if "logged-before" in line["Message"]))


@pytest.mark.after("test_every_view_is_legible_and_shows_markup_as_text")
def test_shows_the_etcd_keyspace_where_it_is_used(cluster, browser):
    """Only the first member serves etcd."""
    def keys_at(node, token, user=USER):
        browser.driver.get(f"https://{node.address}:8092/ui/#/keys")
        browser.run("[sessionStorage.user, sessionStorage.token] = arguments", user, token)
        browser.driver.refresh()
        browser.sees("app/marked", "main")
        wait_for(lambda: browser.run("return performance.getEntriesByType('resource').some(one => one.name.includes('/v3/etcd'))"), 30,
                 "the response about etcd")

    page, token = browser.driver.current_url, browser.run("return sessionStorage.token")
    serving, other, _ = cluster.nodes
    keys_at(other, token)
    expect("etcd" not in browser.text("main"), "an unused etcd keyspace is shown")
    keys_at(serving, token)
    browser.sees("loopback only", "main")
    admin, key = serving.client(), {"key": "AP8=", "create_revision": "2", "mod_revision": "2", "version": "1"}
    if cluster.active() is not serving:
        admin.call("POST", f"system/consensus/transfer/{own_id(serving)}")
    for step in ({"step": "BEGIN"}, {"step": "ADD", "kvs": [key]}, {"step": "FINISH", "revision": "7654320"}):
        revision = admin.call("POST", "etcd/import", {"id": "1", **step})["Revision"]
    admin.call("POST", "roles", {"Name": "native", "Claims": [{"scope": "system,kv", "action": "list", "specific": "*"}]})
    admin.call("POST", "users", {"Name": "native", "Roles": ["native"]})
    keys_at(serving, admin.call("GET", "users/native/token")["Token"], "native")
    expect("etcd" not in browser.text("main"), "a user without the permission sees the etcd keyspace or an error")
    browser.use("Sign out")
    keys_at(other, token)
    browser.sees(str(revision), "main")
    browser.sees("not served", "main")
    browser.check_legible("the etcd keyspace")
    browser.use("Sign out")
    browser.driver.get(page)
    browser.sees("3 of 3 up", "header")
    browser.errors(), browser.requested()  # the next test looks only at its own


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_an_accepted_switchover_is_not_done(browser):
    """The virtual IP responds before the role moves. Here the page gets that response, and the role stays."""
    browser.go("overview", "Recent events")
    browser.run("""const real = fetch;
        window.fetch = async (url, options) => {
          if (!url.includes('/transfer/')) return real(url, options);
          window.fetch = real;
          const text = async () => { setTimeout(() => requestAnimationFrame(() => window.handled = true)); return '"id"'; };
          return {ok: true, headers: new Headers({'X-Holdfast-Pending': 'switchover'}), text};
        };""")
    browser.use("Switch over")
    browser.use("Reason", "never moves")
    wait_for(lambda: browser.run("return window.handled"), 20, "the page to handle the response")
    expect("In progress" in browser.text("dialog"), browser.text("dialog"))
    close_task(browser)


@pytest.mark.only_if(SOAK)
@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_tasks_say_what_will_happen_and_do_it(cluster, browser):
    first = cluster.active()
    passive = next(node for node in cluster.nodes if node is not first)
    browser.go(f"actors/server-{passive.k}/rotation", "Watched by")
    for verb, state in (("Suspend", "suspended"), ("Resume", "idle"), ("Kill", "after 1 restart")):
        task(browser, verb, f"{verb} {MARKUP}")
        browser.sees(f"{verb} {MARKUP}", "dialog")  # as the journal tells it
        close_task(browser)
        browser.sees(state, "main")
    browser.go("overview", "Recent events")
    task(browser, f"Drain: server-{passive.k}", "new disk")
    close_task(browser)
    browser.sees("draining", "table")
    browser.use(f"Restart: server-{passive.k}")
    browser.use("Reason", "in vain")
    browser.sees("Nothing would start", "dialog [role=alert]")
    browser.press(Keys.ESCAPE)
    said = task(browser, "Switch over", "for a change")
    second = cluster.active()
    expect(second not in (first, passive) and f"server-{second.k} takes both" in said, f"the role is at {second.k} after: {said}")
    browser.sees("for a change", "dialog")
    browser.check_legible("a task")
    close_task(browser)
    browser.sees(f"active: server-{second.k}")
    task(browser, f"End drain: server-{passive.k}", "done")
    close_task(browser)
    browser.go("journal", "for a change")
    kept_to_itself(cluster, browser, *OF_THE_NETWORK)


def seconds_away(browser):
    told = re.search(r"unreachable for (\d+) s", browser.text())
    return int(told.group(1)) if told else 0


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_shows_the_progress_of_machines(cluster, browser):
    page_machines.shows_the_progress_of_machines(cluster, browser)


@pytest.mark.after("test_shows_the_progress_of_machines")
def test_follows_a_log_through_a_failover(cluster, browser):
    page_machines.follows_a_log_through_a_failover(cluster, browser)


@pytest.mark.after("test_follows_a_log_through_a_failover")
def test_shows_machines_as_far_as_permitted(cluster, browser):
    page_machines.shows_machines_as_far_as_permitted(cluster, browser)


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_goes_on_at_the_next_holder(cluster, browser):
    browser.go("overview", "Recent events")
    holder, certificate = cluster.active(), ssl.get_server_certificate((cluster.rig.vip, 8092))
    browser.sees(f"active: server-{holder.k}")
    began = time.monotonic()
    holder.kill()
    browser.sees("2 of 3 up, failure tolerance 0", "header")
    if QUIET:
        figure("web page: live again after the active member is killed", time.monotonic() - began, at_most=3)
    browser.sees(f"active: server-{cluster.active().k}")
    expect(ssl.get_server_certificate((cluster.rig.vip, 8092)) == certificate, "the next holder shows another certificate")
    browser.sees("member-away")
    browser.check_legible("a member that is away")
    wait_for(lambda: seconds_away(browser) >= 3, 30, "it to be away for a while", step=0.2)
    reloaded = time.monotonic()
    browser.driver.refresh()
    browser.sees("2 of 3 up", "header")
    browser.sees("member-away")
    browser.sees("unreachable for")
    # A page that counted from its own start would never show more than its age.
    wait_for(lambda: seconds_away(browser) > time.monotonic() - reloaded + 1, 5, "a fresh page to tell since when it is away", step=0.1)
    holder.start()
    browser.sees("3 of 3 up")
    kept_to_itself(cluster, browser, *OF_THE_NETWORK)


def cpu_seconds(node):
    return sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/schedstat")) / 1e9


@pytest.mark.only_if(QUIET)
@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_ten_pages_cost_little(cluster, browser):
    def share():
        before = [cpu_seconds(node) for node in cluster.nodes]
        time.sleep(10)
        return [(cpu_seconds(node) - was) * 10 for node, was in zip(cluster.nodes, before)]
    driver, own = browser.driver, browser.driver.current_window_handle
    page = driver.current_url
    driver.get("about:blank")
    closed = share()
    driver.get(page)
    for _ in range(9):
        driver.switch_to.new_window("window")
        driver.get(page)
        log_in(browser, USER, PASSWORD)
        browser.sees("3 of 3 up")
    costs = [now - was for now, was in zip(share(), closed)]
    for window in set(driver.window_handles) - {own}:
        driver.switch_to.window(window)
        browser.sees("3 of 3 up")
        driver.close()
    driver.switch_to.window(own)
    print("ten pages cost the members", ", ".join(f"{cost:.1f} %" for cost in costs), "of a core")
    figure("web page: CPU cost of ten open pages per member", max(costs), at_most=2, unit="%")


@pytest.mark.after("test_shows_the_etcd_keyspace_where_it_is_used")
def test_reads_without_a_quorum(cluster, browser):
    page, node = browser.driver.current_url, cluster.active()
    others = [one for one in cluster.nodes if one is not node]
    node.client().call("POST", "files/stale/old.html", b"old", {"Content-Type": "application/octet-stream"})
    wait_for(lambda: node.client().request("GET", "/api/v3/files/stale/old.html?consistency=local")[0] == 200, 30, "its copy")
    for other in others:
        other.signal(signal.SIGSTOP)
    browser.sees("own address:", ".notice")
    browser.sees(f"server-{node.k}", ".notice")  # it served the page, and has given up the virtual IP
    browser.driver.get(f"https://{node.address}:8092/ui/")
    log_in(browser, USER, PASSWORD)
    browser.sees("Writes unavailable")
    for view, text in {"keys": "app/marked", "objects/profiles": MARKUP, "objects/profiles/global": '"global"', "files/files/stale": "3 B"}.items():
        browser.go(view, text)
        browser.sees("Possibly stale", "main")
    equal(download(browser, cluster.workplace.path / "stale", "old.html"), b"old")
    browser.go("keys", "etcd keyspace")
    edit_key(browser, "app/marked", "Value", " kept")
    for other in others:
        other.signal(signal.SIGCONT)
    wait_for(lambda: "Possibly stale" not in browser.text(), 60, "current data")
    equal(browser.run("return document.querySelector('textarea').value"), MARKUP + " kept")
    browser.use("Sign out")
    cluster.active(60)
    browser.driver.get(page)
    browser.sees("3 of 3 up")


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_keeps_the_last_picture_of_a_member_that_went(cluster, browser):
    node, page = cluster.node(1), browser.driver.current_url
    admin = cluster.active().client()
    admin.call("POST", "roles", {"Name": "looks", "Claims": [{"scope": "system", "action": "list", "specific": "*"}]})
    for name, roles in (("viewer", ["looks"]), ("nobody", [])):
        admin.call("POST", "users", {"Name": name, "Roles": roles})
        admin.call("PUT", f"users/{name}/password", {"Password": name})
    browser.driver.get(f"https://{node.address}:8092/ui/")
    log_in(browser, "nobody", "wrong")
    browser.sees("The user or the password is wrong")
    browser.press("nobody", Keys.ENTER)
    browser.sees("Requires: system list")
    browser.driver.refresh()
    log_in(browser, "viewer", "viewer")
    browser.sees("3 of 3 up")
    expect("…" not in browser.text("table"), "tasks for a user who may not control")
    node.kill()
    browser.sees("What you see is")
    expect(browser.run("return [...document.querySelectorAll('.notice a')].map(one => one.href)") ==
           [f"https://{other.address}:8092/ui/" for other in cluster.nodes[1:]], "links to the other members")
    expect("server-3" in browser.text(".stale table"), "the last picture")
    browser.check_legible("the last picture")
    cluster.active()
    browser.driver.get(page)


ATTEMPTS = """
const [api, token, done] = arguments;
const read = options => fetch(`${api}/profiles`, options).then(answer => answer.json()).then(() => 'read', () => 'refused');
const socket = path => new Promise(told => Object.assign(new WebSocket(api.replace('https', 'wss') + path),
  {onmessage: () => told('read'), onopen: event => event.target.send('register *.*.*'), onclose: () => told('refused')}));
const post = {method: 'POST', body: '{"Name": "forged"}', credentials: 'include'};
Promise.all([read({credentials: 'include'}), read({...post, mode: 'no-cors'}), read({...post, headers: {'Content-Type': 'application/json'}}),
  socket('/ws'), socket('/system/console'), read({headers: {Authorization: `Bearer ${token}`}}),
  read({method: 'POST', body: '{"Name": "by-token"}', headers: {Authorization: `Bearer ${token}`, 'Content-Type': 'application/json'}})]).then(done);
"""


@pytest.mark.after("test_keeps_the_last_picture_of_a_member_that_went")
def test_foreign_pages_get_nothing(cluster, browser):
    """A member never asks a browser for a password, so something else at its address does, while it is away."""
    node, page = cluster.node(1), browser.driver.current_url
    api, token = f"https://{node.address}:8092/api/v3", browser.run("return sessionStorage.token")
    with contextlib.ExitStack() as stack:
        enter(cluster.rig.ns(1))
        stack.enter_context(other_site(node, (node.address, 8092)))
        enter(cluster.rig.client)
        browser.driver.get(api.replace("//", f"//{USER}:{PASSWORD}@") + "/info")
    serve(node.start())
    browser.driver.get(api + "/system/actors")
    browser.sees("log_writer")  # so the browser adds the password by itself
    with other_site(node, ("0.0.0.0", 4443)):
        for site, with_token in ((PORTAL, "read"), (FOREIGN, "refused")):
            browser.driver.get(site)
            got = browser.driver.execute_async_script(ATTEMPTS, api, token)
            expect(got == ["refused"] * 5 + [with_token] * 2, f"{site}: {got}")
        browser.run("Object.assign(document.body.appendChild(document.createElement('form')), {method: 'POST', action: arguments[0]}).submit()",
                    api + "/system/actors/rotation/suspend")
        browser.sees("Cross-origin requests cannot")
    names = [one["Name"] for one in node.client().call("GET", "profiles")]
    expect("by-token" in names and "forged" not in names, f"profiles: {names}")
    browser.driver.get(page)
    browser.sees("3 of 3 up")


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_removes_a_member_and_changes_the_password(cluster, browser):
    browser.go("overview", "Recent events")
    cluster.node(1).kill()
    active = cluster.active()
    browser.sees("2 of 3 up")
    browser.sees(f"active: server-{active.k}")
    browser.sees("Remove…", "main")  # once no other member hears it
    browser.use("Remove: server-1")
    browser.use("Reason", "burnt", Keys.TAB, "server-2")
    browser.sees("Type server-1 to continue", "dialog")
    expect(len(peer_ids(active)) == 3, "removed without its name")
    browser.press(Keys.BACKSPACE, "1", Keys.ENTER)
    browser.sees("Done", "dialog")
    close_task(browser)
    browser.sees("2 of 2 up")
    browser.use("Change it")
    browser.use("New password", NEW_PASSWORD, Keys.TAB, NEW_PASSWORD)
    browser.sees("Done", "dialog")
    close_task(browser)
    wait_for(lambda: "still has the default" not in browser.text() and "2 of 2 up" in browser.text(), 30, "the red line to go")
    browser.use("Sign out")
    browser.sees("Log in")
    expect(browser.run("return sessionStorage.length") == 0 and "server-" not in browser.driver.page_source, "something stayed")
    log_in(browser, USER, NEW_PASSWORD)
    browser.sees("2 of 2 up")


@pytest.mark.after("test_logs_in_and_shows_all_members")
def test_shows_a_failing_service(cluster, browser):
    """All members share one --services-root, so all fail and the role stays."""
    root = cluster.workplace.path
    definition, status = root / "etc/holdfast/services/proxy.yaml", root / "run/holdfast-run/proxy/status.json"
    for file in (status, definition):
        file.parent.mkdir(parents=True)
        file.write_text(json.dumps({"Status": {"State": "stopped", "Failing": True, "Error": MARKUP}}))
    browser.go("services", "proxy")
    for text in ("failing", MARKUP):
        browser.sees(text, "table")
    definition.unlink()
    browser.sees("No member has")


@pytest.mark.only_if(SOAK)
@pytest.mark.after("test_removes_a_member_and_changes_the_password")
def test_changes_the_address_and_ends_the_cluster(cluster, browser):
    def open_at(node, view):
        browser.driver.get(f"https://{node.address}:8092/ui/#/{view}")
        log_in(browser, USER, NEW_PASSWORD)
    cluster.node(2).authorization = cluster.node(3).authorization = "Bearer " + browser.run("return sessionStorage.token")
    leaving = cluster.active()
    last = cluster.node(5 - leaving.k)
    open_at(leaving, "address")
    browser.sees("holds it")
    browser.use("Change: the address")
    browser.use("New address", "10.77.0.201/24", Keys.TAB, "renumbered")
    browser.sees("Done", "dialog")
    close_task(browser)
    browser.sees("10.77.0.201/24", ".facts")
    browser.go(f"members/server-{leaving.k}", "ConsensusID")
    task(browser, "Leave", "too old", Keys.TAB, f"server-{leaving.k}")
    open_at(last, f"members/server-{last.k}")
    browser.sees("Dissolve")
    task(browser, "Dissolve", "alone", Keys.TAB, f"server-{last.k}")
    wait_for(lambda: not last.state_file()["ConsensusEnabled"], 30, "a node that stands alone")


@pytest.mark.after("test_removes_a_member_and_changes_the_password")
def test_no_ui(cluster):
    node = cluster.node(1)
    node.extra.append("--no-ui")
    node.start(wait=False)
    status = wait_for(lambda: quietly(lambda: node.client(authorization="").request("GET", "/ui/")[0]), 30, "an answer")
    expect(status != 200, "--no-ui serves the page")
