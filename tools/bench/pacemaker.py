"""Prints the seconds that Pacemaker needs to move an address off an isolated node. Needs root.

    pacemaker.py TRIALS

Three nodes run in namespaces, with the default timings of corosync and Pacemaker and without STONITH.
"""
import json
import subprocess
import sys
import time
from typing import Any

from peer_warnings import check_warnings
from systems import wait_for

# isort: split
from vip_rig import Rig

NODES = (1, 2, 3)
COROSYNC = ("totem {;version: 2;cluster_name: bench;};quorum {;provider: corosync_votequorum;};logging {;to_syslog: no;};"
            "resources {;watchdog_device: off;};system {;sched_rr: no;move_to_root_cgroup: no;allow_knet_handle_fallback: yes;};"
            "nodelist {;" + "".join(f"node {{;nodeid: {k};name: node{k};ring0_addr: 10.88.0.1{k};}};" for k in NODES) + "};")
# Pacemaker reboots its host when it panics, so it gets neither SysRq nor CAP_SYS_BOOT.
START = """
if [ -e /proc/sysrq-trigger ]; then mount --bind /dev/null /proc/sysrq-trigger; fi
for directory in /etc/corosync /var/lib/corosync /var/lib/pacemaker /var/log /dev/shm /run; do mount -t tmpfs none $directory; done
cd /var/lib/pacemaker
mkdir -m 777 cib pengine cores /var/log/pacemaker /run/resource-agents
hostname "$1"
printf %s "$2" | tr ';' '\\n' >/etc/corosync/corosync.conf
exec setpriv --bounding-set -sys_boot sh -ec 'corosync; pacemakerd & wait'
"""
RESOURCE = ('<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="settings">'
            '<nvpair id="ip" name="ip" value="{}"/></instance_attributes></primitive>')


def output_on(node: Any, *command: str) -> str | None:
    """None if the command fails."""
    assert node.poll() is None, "Pacemaker did not start; run tools/deps.sh bench"
    init = subprocess.run(["pgrep", "-P", str(node.pid)], capture_output=True, text=True).stdout.strip()
    done = subprocess.run(["nsenter", "-a", "-t", init, *command], capture_output=True, text=True) if init else None
    return done.stdout if done and done.returncode == 0 else None


def run_on(node: Any, *command: str) -> bool:
    return output_on(node, *command) is not None


def takeover(rig: Any, node: Any) -> float:
    settled = "crm_mon -1 | grep -q 'Online: . node1 node2 node3' && crm_resource --wait"
    wait_for(lambda: run_on(node, "sh", "-c", settled) and len(rig.holders()) == 1, 120, "Pacemaker to settle", step=1)
    holder, = rig.holders()
    rig.cut(holder)
    began = time.monotonic()
    wait_for(lambda: set(rig.holders()) - {holder}, 120, "the address to move", step=0.05)
    seconds = time.monotonic() - began
    rig.cut(holder, False)
    return seconds


def main() -> None:
    with Rig() as rig:  # kills the nodes at its end
        nodes = [subprocess.Popen(["nsenter", f"--net=/run/netns/{rig.ns(k)}", "unshare", "--pid", "--ipc", "--uts", "--mount-proc",
                                   "--kill-child", "sh", "-ec", START, "sh", f"node{k}", COROSYNC], stdout=sys.stderr) for k in NODES]
        wait_for(lambda: run_on(nodes[0], "sh", "-c", "crm_mon -1 | grep -q 'with quorum'"), 120, "a quorum", step=1)
        assert run_on(nodes[0], "crm_attribute", "--name", "stonith-enabled", "--update", "false")
        assert run_on(nodes[0], "cibadmin", "--create", "--scope", "resources", "--xml-text", RESOURCE.format(rig.vip))
        for node in nodes:
            check_warnings("Pacemaker", output_on(node, "cat", "/var/log/pacemaker/pacemaker.log") or "")
        print(json.dumps([takeover(rig, nodes[0]) for _ in range(int(sys.argv[1]))]))


if __name__ == "__main__":
    main()
