"""What each command does in each life cycle state. test_life_cycle.py runs the table.

An entry is a pattern for the exit code, a space and the output. A column is a state with qualifiers, such as "member alone" for a
member whose peers are gone. It uses the entry of its longest prefix, else that of its group, else "any".
"""
WAY_OUT = None  # it would change the state or the settings; test_life_cycle.py and the tests of that command run it
OK = "0 "
NEVER_WHEN_REMOVED = r"try again|no-quorum|no quorum|member-away|ha recover|firewall"
GROUPS = {"fresh": "single", "standalone": "single", "restored": "single"}


def fails(*texts):
    return "1 " + "".join(f"(?=.*{text})" for text in texts)


REMOVED = fails("was removed from the cluster", "holdfast ha join TOKEN --yes", "holdfast ha reset")
NO_CLUSTER = fails("not in a cluster")
NO_LEADER = fails("([Nn]o active node|no leader)")
STRANDED = fails("holdfast ha recover", "holdfast ha reset")
UNFINISHED = fails("has not finished joining", "holdfast ha reset")
RUNNING = fails("(in use|locked|another process)")
ON_A_MEMBER = {"single": NO_CLUSTER, "paired": NO_CLUSTER, "joining": UNFINISHED, "member": OK, "member alone": NO_LEADER,
               "removed": REMOVED}

COMMANDS = {
    "status": {"fresh": "[01] .*this node +fresh", "standalone": "[01] .*this node +standalone", "restored": "[01] .*this node +restored",
               "paired": "[012] .*this node +paired", "joining": "2 (?!.*ha recover).*this node +joining", "member": "[01] .*2/2 up",
               "member alone": "2 .*no-quorum", "removed": "2 .*this node was removed.*node-removed"},
    "ha doctor": {"any": OK, "paired standby alone": fails("standby-no-active"), "joining": fails("member-joining", "holdfast ha reset"),
                  "member alone": fails("no-quorum"), "removed": fails("node-removed", "holdfast ha reset")},
    "ha id": {"any": OK},
    "ha leader": {"any": OK},
    "ha active": {"any": OK, "joining": '0 ""', "member alone": '0 ""', "removed": '0 ""'},
    "ha peers": {"any": OK, "removed": "0 (?!.*ConsensusID.*ConsensusID)"},
    "ha state": {"any": "0 .*LifeCycle"},
    "ha dump": {"any": OK},
    "ha roots": {"any": OK},
    "ha showHa {ROOT}/ha-state.json": {"any": OK},
    "ha diverged": {"any": OK},
    "ha failOverSafe": {"any": "0 (true|false)", "single": "0 false", "joining": "0 false", "member alone": "0 false",
                        "removed": "0 false"},
    "ha ready": {"any": OK, "paired standby alone": fails("not ready"), "joining": fails("not ready"),
                 "member alone": "[01] ", "removed": fails("not ready")},
    "ha ok-to-stop": {"any": fails("must not be stopped"), "paired standby": OK, "paired standby alone": fails("active node"),
                      "removed": OK},
    "ha ok-to-destroy": {"any": fails("must not be destroyed"), "paired standby": OK, "paired standby alone": fails("active node"),
                         "removed": OK},
    "ha verify": {"any": OK, "paired standby alone": "[01] ", "member alone": fails("not every member")},
    "ha upgrade --check": {"any": "[01] "},
    "ha init --load-balancer 127.255.0.201": {"single": WAY_OUT, "paired": fails("belongs to the pair"), "joining": UNFINISHED,
                                              "member": fails("already in the cluster ours"), "member alone": STRANDED, "removed": REMOVED},
    "ha enroll {URL} {LOGIN} ConsensusAddr {ADDRESS}": {"single": fails("HaID is missing"), "paired": WAY_OUT, "joining": fails(""),
                                                        "member": OK, "member alone": NO_LEADER, "removed": REMOVED},
    "ha join {TOKEN}": {"any": fails("holds data", "ha join --yes"), "fresh": WAY_OUT, "joining": UNFINISHED,
                        "member": fails("another cluster", "ha leave"), "member alone": STRANDED},
    "ha join-token": ON_A_MEMBER,
    "ha introduction {ROOT}-introduction": {**ON_A_MEMBER, "single": OK, "paired": OK, "joining": OK, "member alone": OK},
    "ha priority {ID} 100": ON_A_MEMBER,
    "ha failback off": ON_A_MEMBER,
    "ha address {BALANCER}": ON_A_MEMBER,
    "ha transfer": {**ON_A_MEMBER, "member": WAY_OUT, "member alone": NO_LEADER},
    "ha renumber 127.254.0.1=127.254.0.2": {"any": fails(""), "single": fails("not a member"), "removed": REMOVED},
    "ha remove 550e8400-e29b-41d4-a716-446655440000": {"any": fails("No such member"), "paired standby": fails("on the active node"),
                                                       "removed": REMOVED},
    "ha rotate": {"any": WAY_OUT, "single": fails("no roots"), "paired standby": fails("Not serving here"), "joining": NO_LEADER,
                  "member alone": NO_LEADER, "removed": fails("was removed")},
    "ha restart {ID}": {"any": fails("")},
    "ha drain {ID} --for 0": {"any": OK, "single": NO_CLUSTER, "paired": NO_CLUSTER, "removed": fails("was removed")},
    "ha leave": {"single": NO_CLUSTER, "paired": NO_CLUSTER, "joining": UNFINISHED, "member": WAY_OUT, "member alone": STRANDED,
                 "removed": OK},
    "ha dissolve": {"single": NO_CLUSTER, "paired": NO_CLUSTER, "joining": UNFINISHED, "member": fails("not the last member"),
                    "member alone": STRANDED, "removed": REMOVED},
    "ha repair-state": {"any": RUNNING},
    "ha recover": {"any": RUNNING},
    "ha reset --yes": {"any": fails("stop the daemon")},
}


def expected(command, column):
    words = column.split()
    keys = [*(" ".join(words[:count]) for count in range(len(words), 0, -1)), GROUPS.get(words[0]), "any"]
    return next(COMMANDS[command][key] for key in keys if key in COMMANDS[command])
