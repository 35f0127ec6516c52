"""`holdfast lock` and its fence. Needs root."""
import concurrent.futures
import contextlib
import os
import pathlib
import pty
import shutil
import signal
import subprocess
import sys

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect
from harness import skip_part, wait_for
from service_site import expect_exit, send_signal
from timing import DEADLINE

pytestmark = pytest.mark.root

NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]


class Locks:
    def __init__(self, place):
        self.folder, self.cluster = place.path, Cluster(place, extra=STEADY).form()
        self.cli = Cli(place.holdfast, place.path / "home")
        self.node = self.cluster.active()

    def options(self):
        return {"env": self.cli.variables(self.node), "cwd": self.folder, "text": True, "stdout": subprocess.PIPE,
                "stderr": subprocess.PIPE}

    def run(self, words, *command, given=""):
        return subprocess.run([self.cli.binary, "lock", *words.split(), "--", *command], input=given, timeout=DEADLINE, **self.options())

    @contextlib.contextmanager
    def holder(self, words, script):
        """Yields once the script has printed a line."""
        with subprocess.Popen(["nice", "-n", "-10", self.cli.binary, "lock", *words.split(), "--", "sh", "-c", script],
                              stdin=subprocess.PIPE, **self.options()) as process:
            try:
                if not process.stdout.readline():
                    raise AssertionError(process.stderr.read())
                yield process
            finally:
                process.kill()


def children(pid):
    return [int(word) for word in subprocess.run(["pgrep", "-P", str(pid)], capture_output=True).stdout.split()]


@pytest.fixture(scope="module")
def locks(module_place):
    return Locks(module_place)


def test_passes_everything_on(locks):
    for command, status in ((["sh", "-c", "exit 42"], 42), (["sh", "-c", "kill -USR1 $$"], 138), (["/no/such"], 127), (["/"], 126)):
        expect_exit(locks.run("job --ttl 1h --timeout 30s", *command), status)
    words = ["--ttl", "[a,b]", "", "-h", "--", "status", "$HOME", "++", "--token=x", "--no-token=maybe"]
    done = locks.run("job --ttl 1h", "sh", "-c", 'cat; printf "%s|" "$@"', "sh", *words, given="input|")
    expect(done.stdout.split("|")[:-1] == ["input", *words], done)
    with locks.holder("job --ttl 1h", "trap 'exit 7' TERM; echo; sleep 1000 & wait") as holder:
        expect_exit(locks.run("job --ttl 1h --timeout 0", "touch", "ran"), 75, f"pid {holder.pid}")
        holder.terminate()
        expect(holder.wait(DEADLINE) == 7, "the signal did not reach the command")
    for words in ("a/../b", "job --ttl 0", "job --timeout soon", "job env -d"):
        expect_exit(locks.run(words, "touch", "ran"), 1)
    expect(not (locks.folder / "ran").exists(), "a command ran without the lock")


def test_excludes_others(locks):
    script = "mkdir inside && echo $HOLDFAST_FENCE >>tokens && sleep 0.05 && rmdir inside"
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        for done in pool.map(lambda _: locks.run("queue --ttl 1m", "sh", "-c", script), range(12)):
            expect_exit(done, 0)
    tokens = [int(word) for word in (locks.folder / "tokens").read_text().split()]
    expect(len(tokens) == 12 and tokens == sorted(set(tokens)), tokens)


def test_serves_in_order(locks):
    def waiters():
        return len(locks.node.client().call("GET", "kv?prefix=locks/fair/")["Keys"])
    with contextlib.ExitStack() as stack:
        holder = stack.enter_context(locks.holder("fair --ttl 1m", "echo; read line"))
        queued = []
        for number in range(6):
            command = ["nice", "-n", "-10", locks.cli.binary, "lock", "fair", "--ttl", "1m", "--", "sh", "-c", f"echo {number} $$ >>order"]
            queued.append(stack.enter_context(subprocess.Popen(command, **locks.options())))
            stack.callback(queued[-1].kill)
            wait_for(lambda: waiters() == len(queued), 10, "the waiter to queue")
        expect_exit(locks.run("fair -n --conflict-exit-code 9", "true"), 9)
        queued[1].terminate()
        queued[3].kill()
        expect(queued[1].wait(DEADLINE) == -signal.SIGTERM, "a waiter survived its signal")
        holder.communicate("\n", DEADLINE)
        expect([queued[number].wait(DEADLINE) for number in (0, 2, 4, 5)] == [0] * 4, "a waiter failed")
    words = (locks.folder / "order").read_text().split()
    expect(words[::2] == ["0", "2", "4", "5"] and len(set(words[1::2])) == 4 and waiters() == 0, words)


def test_stops_all_processes(locks):
    job = 'trap "sleep 0.3; touch saved; exit" TERM; echo; while :; do sleep 0.1; done'
    with locks.holder("wrapped --ttl 12s", f"sh -c '{job}'; touch next") as holder:
        locks.node.client().call("POST", "kv/locks/wrapped?revoke")
        expect(holder.wait(DEADLINE) == 69, holder.returncode)
    expect((locks.folder / "saved").exists() and not (locks.folder / "next").exists(), "the inner program got no time")
    drains = "trap 'touch draining' TERM; (echo; until [ -e draining ]; do sleep 0.1; done; touch drained) & wait; wait"
    for options, finishes in (("staged", True), ("at-once --stop-mode all", False)):
        with locks.holder(options + " --ttl 12s", "rm -f drain*; " + drains) as holder:
            locks.node.client().call("POST", f"kv/locks/{options.split()[0]}?revoke")
            expect(holder.wait(DEADLINE) == 69, holder.returncode)
        expect((locks.folder / "drained").exists() == finishes, options)


def test_lets_background_work_finish(locks):
    done = locks.run("job --ttl 1h", "bash", "-c", "exec > >(sleep 0.1; cat >copied); echo whole")
    expect((locks.folder / "copied").read_text() == "whole\n" and not done.stderr, done)
    expect_exit(locks.run("job --ttl 1h", "sh", "-c", "sleep 1000 & exit 3"), 3, "in the background")


def test_passes_signals_once(locks):
    """SIGTERM goes to the process group, and then SIGUSR1 to `holdfast` alone, which forwards them in this order."""
    counter = ("import signal as s; both = {s.SIGUSR1, s.SIGTERM}; s.pthread_sigmask(s.SIG_BLOCK, both); print(flush=True)\n"
               "while s.sigwait(both) == s.SIGTERM: print('got', flush=True)\n"
               "print(*s.sigpending(), end='')")
    with subprocess.Popen([locks.cli.binary, "lock", "job", "--ttl", "1h", "--", sys.executable, "-c", counter], start_new_session=True,
                          **locks.options()) as holder:
        holder.stdout.readline()
        os.kill(holder.pid, signal.SIGSTOP)  # so that a forwarded copy cannot merge with the pending signal
        os.killpg(holder.pid, signal.SIGTERM)
        first = holder.stdout.readline()
        os.kill(holder.pid, signal.SIGCONT)
        wait_for(lambda: "ShdPnd:\t" + "0" * 16 in pathlib.Path(f"/proc/{holder.pid}/status").read_text(), 10, "the signal to be taken")
        holder.send_signal(signal.SIGUSR1)
        expect(first == "got\n" and not holder.stdout.readline(), "the signal came twice")
    show = f"{locks.cli.binary} lock job --ttl 1h -- grep SigIgn /proc/self/status; grep SigIgn /proc/self/status"
    for trap in ("", "trap '' PIPE HUP; "):
        inside, outside = subprocess.run(["sh", "-c", trap + show], timeout=DEADLINE, **locks.options()).stdout.splitlines()
        expect(inside == outside, f"{inside} inside, {outside} outside")


def test_ends_a_shell_loop(locks):
    job = "[ -e looped ] || { touch looped; exec sleep 200; }"
    loop = f"for round in 1 2; do {locks.cli.binary} lock loop --ttl 1m -- sh -c '{job}'; done"
    pid, terminal = pty.fork()
    if pid == 0:
        os.chdir(locks.folder)
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        os.execve("/bin/bash", ["bash", "-c", loop], {"PATH": os.defpath, **locks.options()["env"]})
    wait_for((locks.folder / "looped").exists, 20, "the first round")
    os.write(terminal, b"\x03")
    status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    os.close(terminal)
    expect(status == -signal.SIGINT, f"the loop went on after Ctrl-C: {status}")


def test_waits_for_the_daemon(locks):
    node = locks.cluster.workplace.node("alone").start()
    options = {**locks.options(), "env": locks.cli.variables(node)}
    node.terminate()
    for limit in ("-n", "-w1"):
        done = subprocess.run([locks.cli.binary, "lock", limit, "early", "--", "true"], timeout=DEADLINE, **options)
        expect_exit(done, 1, "cannot reach")
    with subprocess.Popen([locks.cli.binary, "lock", "early", "--timeout", "1h", "--", "sh", "-c", "exit 4"], **options) as waiter:
        expect("waiting for lock" in waiter.stderr.readline(), "it did not wait")
        with contextlib.suppress(subprocess.TimeoutExpired):
            waiter.wait(5)
        node.start()
        expect(waiter.wait(DEADLINE) == 4, waiter.stderr.read())
    options["env"]["HOME"] = str(locks.folder / "without-tokens")
    done = subprocess.run([locks.cli.binary, "-P", "wrong", "lock", "early", "--timeout", "1h", "--", "true"], timeout=DEADLINE, **options)
    expect_exit(done, 1, "password")
    node.terminate()


def test_distrusts_a_reset_node(locks):
    node = locks.cluster.workplace.node("wiped").start()
    node.client().call("PUT", "kv/locks/held?ttl=1h", "another host")
    command = [locks.cli.binary, "--insecure", "lock", "held", "--", "echo", "ran"]
    with subprocess.Popen(command, **{**locks.options(), "env": locks.cli.variables(node)}) as waiter:
        wait_for(lambda: node.client().call("GET", "kv?prefix=locks/held/")["Keys"], 10, "the waiter to queue")
        node.kill()
        shutil.rmtree(node.root)
        node.start()
        output, errors = waiter.communicate(timeout=DEADLINE)
    expect(waiter.returncode == 1 and not output and "was reset" in errors, output + errors)
    node.terminate()


def test_fence_holds(locks):
    """The command ignores SIGTERM, changes its user and detaches a child. Each of its processes holds the flock."""
    script = f"trap '' TERM; exec 9>alive; flock 9; setsid sleep 200 & echo; exec {' '.join(NOBODY)} sleep 200"
    for fault in ("stop all", "kill client", "kill fence", "revoke"):
        with locks.holder("fenced --ttl 3s", script) as holder:
            fence = children(holder.pid)
            if fault == "revoke":
                locks.node.client().call("POST", "kv/locks/fenced?revoke")
            elif fault == "stop all":
                send_signal([holder.pid, *fence, *children(fence[0])], signal.SIGSTOP)
            else:
                send_signal(fence if fault == "kill fence" else [holder.pid], signal.SIGKILL)
            expect_exit(locks.run("fenced --ttl 1m", "flock", "-n", "alive", "true"), 0)
            holder.send_signal(signal.SIGCONT)
            expect(holder.wait(DEADLINE) == (-9 if fault == "kill client" else 69), f"{fault}: status {holder.returncode}")


def test_needs_no_root(locks):
    if subprocess.run([*NOBODY, "unshare", "--user", "--map-current-user", "--pid", "true"]).returncode != 0:
        return skip_part("this host forbids user namespaces")
    locks.folder.chmod(0o755)
    command = [*NOBODY, shutil.copy(locks.cli.binary, locks.folder), "--insecure", "-x", "lock", "--ttl", "1m", "user", "--"]
    done = subprocess.run([*command, "sh", "-c", "echo $(id -u) $PPID"], timeout=DEADLINE, **locks.options())
    expect(done.stdout == "65534 1\n", done)


def test_survives_a_failover(locks):
    with locks.holder("long --ttl 15s", "echo; read line; exit 3") as holder:
        locks.node.kill()
        survivor = locks.cluster.active().client()
        survivor.call("PUT", "kv/timer?ttl=15s", "")
        wait_for(lambda: survivor.request("GET", "/api/v3/kv/timer")[0] == 404, 30, "one lifetime", step=0.5)
        error = holder.communicate("\n", DEADLINE)[1]
        expect(holder.returncode == 3 and survivor.request("GET", "/api/v3/kv/locks/long")[0] == 404, error)
