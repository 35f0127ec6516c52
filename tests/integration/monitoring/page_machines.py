"""The tests of the web UI's Machines view. test_page.py runs them."""
import urllib.parse

import _paths  # noqa: F401
from cluster_tools import expect
from harness import wait_for
from input_tools import RAW, equal

MARKUP = "<img src=x onerror=alert(1)>"
KEPT_BYTES = 256 << 10


def rows(browser, label):
    return browser.run("""return [...document.querySelectorAll(`table[aria-label="${arguments[0]}"] tbody tr`)]
        .map(row => [...row.cells].map(cell => cell.textContent.replace(/^[✓✕!]/, '')))""", label)


def sees_rows(browser, label, wanted, columns=slice(None)):
    wait_for(lambda: [row[columns] for row in rows(browser, label)] == wanted, 30, f"{wanted} in the table {label}", step=0.2)


def set_state(client, job, state):
    client.call("PATCH", f"jobs/{job}", [{"op": "replace", "path": "/State", "value": state}])


def start_job(client, machine):
    job = client.call("POST", "jobs", {"Machine": machine})["Uuid"]
    set_state(client, job, "running")
    return job


def shows_the_progress_of_machines(cluster, browser):
    admin = cluster.active().client()
    for name in ("probe", "wipe", "install"):
        admin.call("POST", "tasks", {"Name": name})
    admin.call("POST", "stages", {"Name": "prepare", "Tasks": ["probe", "wipe"]})
    admin.call("POST", "stages", {"Name": "deploy", "Tasks": ["install"]})
    admin.call("POST", "workflows", {"Name": "build", "Stages": ["prepare", "deploy"]})
    for number in range(50):
        admin.call("POST", "machines", {"Name": f"spare-{number:02}"})
    web = admin.call("POST", "machines", {"Name": "web.1", "Workflow": "build"})["Uuid"]
    admin.call("POST", "machines", {"Name": "web-1"})

    browser.go("machines", "1 to 50 of 52")
    equal(rows(browser, "Machines")[0], ["spare-00", "–", "none", "idle", "–", "–"])
    browser.run("document.querySelector('footer button:last-of-type').click()")
    sees_rows(browser, "Machines", [["web-1"], ["web.1"]], slice(1))
    browser.tab_to("Filter by name")
    browser.press("WEB.")
    sees_rows(browser, "Machines", [["web.1", "build", "prepare", "waiting", "probe", "0 of 3"]])
    set_state(admin, start_job(admin, web), "finished")
    job = start_job(admin, web)
    sees_rows(browser, "Machines", [["web.1", "build", "prepare", "running", "wipe", "1 of 3"]])
    set_state(admin, job, "failed")
    sees_rows(browser, "Machines", [["web.1", "build", "prepare", "failed", "wipe", "1 of 3"]])
    browser.check_legible("the machines")

    browser.use("web.1")
    sees_rows(browser, "Tasks", [["1. probe", "prepare", "done"], ["2. wipe", "prepare", "failed"], ["3. install", "deploy", "pending"]])
    admin.call("PATCH", f"machines/{web}", [{"op": "replace", "path": "/Runnable", "value": True}])
    set_state(admin, start_job(admin, web), "finished")
    sees_rows(browser, "Tasks", [["done"], ["done"], ["waiting"]], slice(2, 3))
    set_state(admin, start_job(admin, web), "finished")
    sees_rows(browser, "Recent jobs", [["install", "finished"], ["wipe", "finished"], ["wipe", "failed"], ["probe", "finished"]], slice(2))
    for text in ("complete", "3 of 3"):
        browser.sees(text, ".facts")
    admin.call("POST", f"machines/{web}/inventory", {"Ports": ["52:54:00:00:00:01"], "Serial": MARKUP, "SystemUUID": "uuid-1", "Disks": [
        {"Name": "/dev/sda", "Bytes": 1 << 40, "HasData": True}, {"Name": "/dev/sdb", "Bytes": 1 << 30, "HasData": False}]})
    sees_rows(browser, "Disks", [["/dev/sda", "1024G", "holds data"], ["/dev/sdb", "1024M", "empty"]])
    for text in (MARKUP, "uuid-1", "52:54:00:00:00:01"):
        browser.sees(text, "main")
    browser.check_legible("a machine")
    lists = [url for url in browser.requested() if "/api/v3/machines" in url]
    expect(lists and all("slim=Params" in url for url in lists), f"machines were read with their params: {lists}")
    browser.go("machines/" + urllib.parse.quote(f"{web}/token", safe=""), "is not a UUID")


def log_text(browser):
    return browser.run("return document.querySelector('.log')?.textContent ?? ''")


def sees_log_end(browser, end):
    wait_for(lambda: browser.run("return document.querySelector('.log')?.textContent.endsWith(arguments[0])", end), 60,
             f"the log to end with {end!r}", step=0.2)


def follows_a_log_through_a_failover(cluster, browser):
    first = cluster.active()
    admin = first.client()
    machine = admin.call("POST", "machines", {"Name": "logger", "Workflow": "build"})["Uuid"]
    job = start_job(admin, machine)
    path, accent = f"jobs/{job}/log", "é".encode()
    admin.call("PUT", path, f"\x1b[31m{MARKUP}\x1b[0m\r\ncaf".encode() + accent[:1], RAW)
    browser.go(f"machines/{machine}", "Recent jobs")
    browser.use("probe")
    sees_log_end(browser, "caf")
    browser.check_legible("a job")
    expect(browser.run("return document.images.length") == 1, "the log made an element of a text")

    first.kill()
    admin = cluster.active().client()
    admin.call("PUT", path, accent[1:] + b"\nafter\n", RAW)
    sees_log_end(browser, "after\n")
    equal(log_text(browser), f"Log for Job: {job}\n{MARKUP}\ncafé\nafter\n")
    first.start()

    browser.requested()
    admin.call("PUT", path, "".join(f"{number:099}\n" for number in range(6000)), RAW)
    sees_log_end(browser, "5999\n")
    admin.call("PUT", path, "last\n", RAW)
    set_state(admin, job, "finished")
    sees_log_end(browser, "5999\nlast\n")
    browser.sees("finished", ".facts")
    browser.sees(f"holdfast jobs log {job}", "main")
    equal(log_text(browser), "".join(f"{number:099}\n" for number in range(6000 - KEPT_BYTES // 100, 6000)) + "last\n")
    at_end = "const box = document.querySelector('.log'); return box.scrollTop > box.scrollHeight - box.clientHeight - 20"
    wait_for(lambda: browser.run(at_end), 30, "the end of the log to be in view")
    reads = [url for url in browser.requested() if f"{job}/log" in url]
    expect(all("offset=" in url for url in reads) and sum("offset=-" in url for url in reads) == 1, f"the log was read again: {reads}")
    browser.sees("3 of 3 up", "header")


def shows_machines_as_far_as_permitted(cluster, browser):
    admin = cluster.active().client()
    own = browser.run("return [sessionStorage.user, sessionStorage.token]")

    def become(user, token):
        browser.run("[sessionStorage.user, sessionStorage.token] = arguments; location.hash = '#/machines'", user, token)
        browser.driver.refresh()

    details = "machines/" + admin.call("GET", "machines/Name:logger")["Uuid"]
    for user, claims, views in (("outsider", [], {"machines": "No machines", details: "Requires: machines get"}),
                                ("watcher", [{"scope": "machines", "action": "list,get", "specific": "*"}],
                                 {"machines": "in progress", details: "Requires: jobs get"})):
        admin.call("POST", "roles", {"Name": user, "Claims": [{"scope": "system", "action": "list", "specific": "*"}, *claims]})
        admin.call("POST", "users", {"Name": user, "Roles": [user]})
        become(user, admin.call("GET", f"users/{user}/token")["Token"])
        for view, text in views.items():
            browser.go(view, text)
    become(*own)
    browser.sees("3 of 3 up", "header")
