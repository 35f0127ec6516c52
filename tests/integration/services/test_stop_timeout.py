"""Each process of a service has the whole stop_timeout from its own signal. Needs root."""
from harness import wait_for
from service_site import service_site

# The cleanup takes more than half of stop_timeout, so it ends after the time of the first process.
WORKER = "trap 'sleep 7; echo saved >>notes; exit' TERM; echo up >>notes; while :; do sleep 0.1; done"
CASES = {
    "wrapper": (f"trap : TERM; ({WORKER}); true", {}),
    "late-exit": (f"trap 'sleep 6; exit' TERM; ({WORKER}) & wait", {"stop_mode": "first"}),
    "never-stops": ("trap '' TERM; (echo up >>notes; exec sleep 1000); true", {}),
}


def test_each_process_has_the_whole_time(holdfastd, holdfast):
    with service_site(holdfastd, holdfast, count=1) as site:
        server, = site.servers

        def notes(name):
            file = server.system / f"run/holdfast-run/{name}/work/notes"
            return file.read_text().split() if file.exists() else []
        for name, (script, fields) in CASES.items():
            server.define(name, where="all", stop_timeout="12s", run=["/bin/bash", "-c", script], **fields)
        for name in CASES:
            wait_for(lambda n=name: notes(n), 20, f"{name} to start")
            server.runners[name].process.terminate()
        assert [server.runners[name].wait_end(30) for name in CASES] == [0] * len(CASES)
        assert {name: (notes(name), "it was killed" in server.runners[name].log_text()) for name in CASES} == {
            "wrapper": (["up", "saved"], False), "late-exit": (["up", "saved"], False), "never-stops": (["up"], True)}
