"""The commands and routes of a standalone node other than those on objects: files, packs, keys, services, backups and the server."""
import base64
import contextlib
import hashlib
import json
import os
import subprocess

from cluster_tools import quietly
from console_tools import fail_for_good
from etcd_gate import PORT as ETCD_PORT
from etcd_gate import gateway
from harness import wait_for

from .cluster_script import wait_status
from .object_script import BINARY, populate

PACK = {"meta": {"Name": "pack", "Version": "1.0.0", "Documentation": "About the pack"},
        "sections": {"profiles": {"packed": {"Name": "packed", "Params": {"mtu": 9000}}}}}
NOTE = b"a note\n"
KEY_VALUES = {"text": "abc", "quoted": '"abc"', "number": "1.10", "document": '{"a": 1}'}


def files(site, group):
    site.write("note", NOTE)
    with site.storing(f"{group}/note", group):
        site.run(*(f"{group} {words}" for words in ("upload note as note", "wait --all", "list", "exists note", "exists absent", "status")))
        site.run(f"{group} download note to -", f"{group} verify")
        site.run(f"{group} download note to {group}-copy", files=[f"{group}-copy"])
        (site.target.root / "tftpboot" / group / "untracked").write_bytes(NOTE)
        site.run(f"{group} adopt untracked", f"system signurl {group}/note", f"{group} destroy note")


def packs(site):
    site.write("pack.json", json.dumps(PACK))
    with site.storing("contents/pack", "profiles/packed"):
        site.run(*(f"contents {words}" for words in ("create pack.json", "update pack.json", "upload pack.json", "list", "show pack",
                                                     "exists pack", "destroy pack", "exists pack", "convert pack.json")))
    site.run("contents unbundle pack.json --dst tree", files=["tree/._Name.meta", "tree/profiles/packed.json", "tree/profiles/packed.yaml"])
    site.run("contents bundle bundled.json --src tree", files=["bundled.json"])
    site.run("contents bundlize chosen.json Name=chosen profiles:packed", files=["chosen.json"])
    site.run("contents document pack.json")


def keys(site):
    site.write("pushed/app.conf", "port 80\n")
    site.write("binary", bytes(range(256)))
    site.write("txn.json", json.dumps({"Changes": [{"Key": "app/txn", "Value": base64.b64encode(b"value").decode()}]}))
    with site.storing("kv?decode=true"):
        for name, value in KEY_VALUES.items():
            site.run(f"kv put app/{name} '{value}'", f"kv get app/{name}")
        site.run("kv put app/binary --file binary", "kv get app/binary", "kv get absent", "kv put app/text other --if-absent",
                 "kv put secret word --seal", "kv list app/", "kv list --decode", "kv txn txn.json", "kv push pushed conf/",
                 "kv export app/")
        site.write("keys.json", site.prepare("kv export app/"))
        site.run("kv delete app/text", "kv import keys.json", "kv put held me --ttl 1h", "kv get held --revision")
        site.values["revision"] = site.prepare("kv get held --revision").strip()
        site.run("kv renew held --if-rev $revision", "kv revoke held --if-rev $revision")
    site.watch("kv watch conf/")


def etcd(site):
    source = site.add_node().start()
    wait_for(lambda: quietly(lambda: gateway(source, "kv/put", key="a2V5", value="dmFsdWU=")["header"]), 30, "an etcd write")
    with site.storing("etcd"):
        site.run(f"etcd import http://$net.2:{ETCD_PORT}", "etcd status")
    source.kill()


def services(site):
    site.run("lock nightly -- echo held", "lock nightly -- false")
    site.write("../system/etc/holdfast/services/greeter.yaml", 'where: all\nrun: [/bin/sh, -c, "echo hello; exec sleep 600"]\n')
    site.run("services check greeter")
    with site.watching("run greeter"):
        wait_for(lambda: '"running"' in site.execute("services", "json")[1].decode(), 20, "the service to run")
        site.run("services", "services list")
    (site.path / "system/etc/holdfast/services/greeter.yaml").unlink()


def agent(site):
    """The one task prints a line, and the unit goes into a folder of the test."""
    if not site.has("agent"):
        return
    site.write("ca.crt", site.prepare("system certs export"))
    site.write("token", site.prepare("machines token $machine -F text -J Token -H -j 0"))
    site.write("admin-token", site.api("GET", "users/rocketskates/token")["Token"])
    site.write("image" + os.path.realpath(site.holdfast), "")
    site.api("PATCH", "jobs/$job", [{"op": "replace", "path": "/State", "value": "failed"}])
    site.prepare("machines update $machine 'Runnable: true'")
    options = "--ca ca.crt --machine $machine --token-file token --state-dir state --skip-power"
    with site.storing("machines/$machine"):
        site.run(f"agent {options} --oneshot")
        site.run(f"agent install {options} --root image", files=["image/etc/holdfast-agent/settings"])
        site.run(f"agent revoke {options}")
    with site.storing("machines/Name:m-525400123456"):
        site.run("agent register 52:54:00:12:34:56 --ca ca.crt --token-file admin-token")


def backups(site):
    site.run("backup key recovery.key", "backup run copy --once", "backup run daily.12:30 --once", "backup verify copy", "backup list copy",
             "restore copy --base-root restored --dry-run", "restore copy --base-root restored --to latest --recovery-key recovery.key",
             "wal check restored/wal", "backup run copy --once --name nightly --max-age 1d", "backup jobs", "backup forget nightly")


def server(site):
    site.write("release.zip", NOTE)
    wait_status(site, "1/1 up", "default-password")
    site.run("info get", "info check", "info status", "objects list", "prefs list", "system actions", "system action absent",
             "system runaction absent", "system upgrade release.zip", "logs get", "completion bash", "completion zsh", "completion fish",
             "help profiles show", "version", "status", "doctor", "support bundle.tgz")
    with site.storing("prefs"):
        site.run("prefs set debugDhcp warn", "prefs set '{\"knownTokenTimeout\": \"4000\"}'")
    for kind in ("drill", "standby", "trust"):
        site.run(f"events post '{{\"Type\": \"{kind}\", \"Action\": \"begin\", \"Key\": \"k\"}}'")
    site.watch("events watch alarm.*.*", lambda: site.api("POST", "events", {"Type": "alarm", "Action": "begin", "Key": "k"}))
    site.watch("logs watch", lambda: [site.api("POST", f"system/actors/vip/{verb}") for verb in ("suspend", "resume")])


def certificates(site):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=api",
                    "-days", "400", "-keyout", "own.key", "-out", "own.crt"], cwd=site.work, check=True, capture_output=True)
    groups = ("system", "files", "isos")
    for group in groups:
        site.run(*(f"{group} certs {words}" for words in ("get", "get --no-key", "export", f"names --add {group}.test", "names", "ca")))
    site.run(*(f"{group} certs set own.crt own.key" for group in groups))


def node(site):
    populate(site)
    server(site)
    for group in ("files", "isos"):
        files(site, group)
    for part in (packs, keys, etcd, backups, services, agent, certificates):
        part(site)


def actors(site):
    """An actor that keeps failing is revived after longer and longer pauses. The command comes in one of 8 s."""
    site.add_node().start()
    site.name_nodes()
    site.run("actors suspend vip --why drill", "actors resume vip", "actors stall checkup", "actors kill vip")
    fail_for_good(site.target, "vip")
    site.run("actors revive vip")


@contextlib.contextmanager
def running_upload(site):
    """Gives the ID of an upload whose last part is still being sent."""
    with contextlib.closing(site.target.client()) as client:
        resumable = BINARY | {"Upload-Draft-Interop-Version": "8", "Upload-Complete": "?0"}
        client.connect()
        client.connection.request("POST", "/api/v3/files/large", NOTE, resumable | {"Authorization": client.authorization,
                                                                                   "Content-Length": str(2 * len(NOTE))})
        yield client.connection.getresponse().getheader("Location").rpartition("/")[2]


def node_routes(site):
    site.add_node().start()
    site.name_nodes()
    site.api("POST", "contents", PACK)
    site.api("PUT", "kv/app/text", b"abc", BINARY)
    for group in ("files", "isos"):
        site.api("POST", f"{group}/note", NOTE, BINARY)
        site.get(group, f"{group}?details=true", f"{group}/note", f"{group}/absent", f"system/signurl/{group}/note")
    site.values["digest"] = hashlib.sha256(NOTE).hexdigest()
    site.get("/health/ready", "/health/active", "/metrics", "/swagger.json", "info", "prefs", "contents", "contents/pack", "kv",
             "kv/app/text", "etcd", "logs", "static/cert")
    site.get(*(f"system/{path}" for path in ("param-secret", "actions", "actions/absent", "cert", "cert/public", "cert/names", "crashes",
                                             "backup/position", "backup/jobs", "validation", "standby/content/$digest")))
    for target in ("ws", "system/console", "system/standby/stream?content=objects"):
        site.open_websocket(target)
    with running_upload(site) as site.values["upload"]:
        site.get("uploads/$upload/copies", "uploads/$upload")
    wait_for(lambda: quietly(lambda: gateway(site.target, "kv/range", key="a2V5")["header"]), 30, "the etcd port")
    for route in site.interface.etcd_routes:
        site.get_etcd(route)
        site.get_etcd(route, Accept="application/json")
