#!/usr/bin/env python3
"""Checks who may include whom (architecture §1) from the #include lines of the tree.

Exit 0 when every arrow points the allowed way, 1 with one line per offence otherwise.
`--self-test` plants an offence of every kind in a temporary tree and requires each to be reported.
"""
import graphlib
import os
import pathlib
import re
import sys
import tempfile

# Each library, and those that it may include.
SUBPROJECTS = {"raft": "", "wal": "", "pmap": "", "util": "", "store": "raft wal pmap util", "crypto": "store util",
               "nodefiles": "crypto store raft wal util", "findings": "store util", "gotemplate": "", "etcd": "store util",
               "objects": "crypto store pmap util", "rebar": "objects gotemplate etcd crypto store util"}
# The tools that include other tools.
TOOLS = {"tools/runner": "client", "tools/backup": "client", "tools/console": "client",
         "tools/holdfast": "client runner backup console agent"}
PORTS = {"actors/api", "actors/boot", "actors/etcd"}
TOP_LEVEL = {"actors", "messages", "net", "tests", "tools", "subprojects", "docs"}
# The folders of actors/api from the lowest up. Each sees itself and what stands in an earlier line; those of one
# line do not see each other. Files beside the folders stand above them all.
API_FOLDERS = [["http"], ["access", "web"], ["forward"], ["objects"], ["files"], ["events"], ["system"],
               ["console", "etcd", "fast", "keys", "locks", "rebar", "stopping"]]
GENERIC_API = r"actors/api/(?!rebar/)|actors/serving/|subprojects/objects/(?!tests/)"
# What other components may use of CAF. Its later releases changed the rest.
CAF_INTERFACE = ("actor actor_addr actor_cast actor_config actor_id actor_system anon_send anon_send_exit atom atom_constant detached "
                 "down_msg error event_based_actor exit_msg exit_reason hidden infinite make_error monitored reacts_to replies_to sec "
                 "send_as tick_atom typed_actor typed_response_promise").split()
CAF_INTERNALS = (rf"\bcaf::(?!({'|'.join(CAF_INTERFACE)})\b)|\bcaf/(?!(all|send)\.hpp)"
                 r"|\bnamespace caf\b|\b(ctrl|mailbox|current_mailbox_element|cancel_request_timeout)\(")
# Files, what their code must not contain, and the rule.
FORBIDDEN = [
    (r"messages/.*\.cpp", r"\S", "messages/ holds only headers"),
    (r"messages/", r"std::(mutex|atomic)|rapidjson|\bunsigned status|std::string (json|body|verb)\b", "payloads are typed and immutable"),
    (r"actors/(?!runtime/)|tools/holdfastd/", r"actor_cast<(?!caf::)", "a cast bypasses the check of the interface"),
    (r"(actors/(?!runtime/)|messages/|net/|tools/)", CAF_INTERNALS, "only actors/runtime may use more of CAF than CAF_INTERFACE lists"),
    (r"actors/(?!runtime/)", r"\bco_spawn\b", "start coroutines with runtime::spawn"),
    (r"actors/(api|boot|etcd|serving|cluster|transfer|standby|rotation|health)/", r"steady_timer|chrono::steady_clock::now", "use the runtime's clock"),
    (GENERIC_API, r'["/]rebar/|kind_fields|"(machines|jobs|bootenvs|stages|workflows|tasks|templates|profiles|subnets|reservations'
                  r'|leases|pools|contents|contexts|plugins)["/]', "provisioning belongs in subprojects/rebar and actors/api/rebar"),
    (r"(actors|messages|net|tools)/|subprojects/(?!util/|store/|\w+/tests/)", r'"(util/limits|store/duties)\.hpp"',
     "include limit_values.hpp or duty_types.hpp, so that a changed table recompiles little"),
    (r"actors/(api|boot|etcd)/|actors/serving/(?!serving_role)", r"(->|\.)serves\b", "ask serving_role() whether this node serves"),
    (r"actors/|tools/holdfastd/", r"\b(active_id|leader_id)\b *[!=]= *[\w.>-]*\bnode_id\b|\bnode_id *[!=]= *[\w.>-]*\b(active_id|leader_id)\b"
                                  r"|\.active *[!=]= *[\w.]*\.self\b", "use node_status, holds_activation() or leads()"),
    (r"actors/|tools/holdfastd/", r'role *[!=]= *"', "compare roles as enumerations"),
    (r"(actors|net|tools)/(?!chaos/simulation/preload/)", r"\bposix_spawnp?\(", "use util::spawn_process"),
]
INCLUDE = re.compile(r'^\s*#\s*include\s*(["<])([^">]+)[">]')
CAF_OR_ASIO = re.compile(r"^(caf/|boost/asio|boost/beast)")


def owner(path):
    """The part of the house a path belongs to, e.g. actors/vip, net, subprojects/raft."""
    parts = path.split("/")
    if parts[0] in ("actors", "subprojects", "tools"):
        return "/".join(parts[:2])
    return parts[0]


def target(name, root):
    """The part of the house an include names, or None for a system or library header."""
    first = name.split("/")[0]
    if first in SUBPROJECTS and "/" in name:
        return "subprojects/" + first
    if first in ("messages", "net", "actors", "tools", "tests") and name.endswith("pp"):
        return owner(name)
    return None


def allowed(source, dest):
    if source == dest or source == "tests":
        return True
    if source.startswith("subprojects/"):
        return dest.removeprefix("subprojects/") in SUBPROJECTS.get(source.removeprefix("subprojects/"), "").split()
    if dest.startswith("subprojects/"):
        return True
    if source == "actors/runtime":
        return dest == "messages"
    if source in PORTS and dest in ("actors/serving", "actors/audit"):
        return True
    if source.startswith("actors/"):
        return dest in ("messages", "actors/runtime", "actors/protocol", "net")
    if source in ("tools/holdfastd", "tools/bench"):
        return dest != "tests"
    if source == "tools/agent":  # its static link admits only net/dialer.cpp
        return dest == "net"
    if source.startswith("tools/"):
        return dest in ("messages", "net", "tools/version") or dest.removeprefix("tools/") in TOOLS.get(source, "").split()
    return False


def api_folder(path):
    """The folder below actors/api that a path is in; "" for the files beside the folders, None elsewhere."""
    parts = path.split("/")
    if parts[:2] != ["actors", "api"]:
        return None
    return parts[2] if len(parts) > 3 else ""


def api_level(folder):
    levels = [level for level, folders in enumerate(API_FOLDERS) if folder in folders]
    return levels[0] if levels else len(API_FOLDERS)


def allowed_in_api(source, dest):
    return source == dest or source == "" or api_level(dest) < api_level(source)


def from_root(root, path, name):
    """The compiler also looks for a quoted include beside the file, and in the folder of its meson.build."""
    for base in (os.path.dirname(path), owner(path)):
        candidate = os.path.normpath(f"{base}/{name}")
        if (root / candidate).is_file():
            return candidate
    return name


def cli_folder(path):
    """The folder of the CLI that a path is in; files beside the folders count as one. None elsewhere."""
    parts = path.split("/")[:-1]
    return "/".join(parts[:3]) if parts[:2] in (["tools", "holdfast"], ["tools", "client"]) else None


def cycles(includes):
    """One line for each include on a cycle. `includes` maps a folder and one that it includes to the place of such a line."""
    graph = {}
    for source, dest in includes:
        graph.setdefault(dest, set()).add(source)
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        cycle = error.args[1]
        return [f"{includes[edge]}: a cycle between folders: {' -> '.join(cycle)}" for edge in zip(cycle, cycle[1:])]
    return []


def offences(root):
    found = []
    cli_includes = {}
    for path in sorted(root.rglob("*")):
        rel = path.relative_to(root).as_posix()
        if path.suffix not in (".hpp", ".cpp") or any(part.startswith("build") for part in rel.split("/")[:-1]):
            continue
        source = owner(rel)
        folder = api_folder(rel)
        if rel.split("/")[0] not in TOP_LEVEL:
            found.append(f"{rel}:0: source outside {', '.join(sorted(TOP_LEVEL))}")
        rules = [(re.compile(code), rule) for files, code, rule in FORBIDDEN if re.match(files, rel)]
        if folder and api_level(folder) == len(API_FOLDERS):
            found.append(f"{rel}:0: {folder} has no place in API_FOLDERS")
        for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
            found += [f"{rel}:{number}: {rule}" for code, rule in rules if code.search(line.partition("//")[0])]
            match = INCLUDE.match(line)
            if not match:
                continue
            name = from_root(root, rel, match[2]) if match[1] == '"' else match[2]
            if source.startswith("subprojects/") and CAF_OR_ASIO.match(name):
                found.append(f"{rel}:{number}: a subproject includes {name}")
            dest = target(name, root)
            if dest and not allowed(source, dest):
                found.append(f"{rel}:{number}: {source} may not include {dest} ({name})")
            inner = api_folder(name)
            if folder and inner is not None and not allowed_in_api(folder, inner):
                found.append(f"{rel}:{number}: {folder} of the API may not include {inner or 'its top'} ({name})")
            edge = cli_folder(rel), cli_folder(name)
            if all(edge) and edge[0] != edge[1]:
                cli_includes.setdefault(edge, f"{rel}:{number}")
    return found + cycles(cli_includes)


def self_test():
    cases = {
        "subprojects/raft/src/a.cpp": '#include "messages/x.hpp"',
        "subprojects/wal/src/a.cpp": "#include <caf/all.hpp>",
        "messages/a.hpp": '#include "net/x.hpp"',
        "net/a.hpp": '#include "actors/api/x.hpp"',
        "actors/api/a.cpp": '#include "actors/replay/x.hpp"',
        "actors/runtime/a.cpp": '#include "net/x.hpp"',
        "actors/vip/a.cpp": '#include "tools/holdfastd/x.hpp"',
        "actors/api/http/a.cpp": '#include "actors/api/objects/x.hpp"',
        "actors/api/files/a.cpp": '#include "actors/api/events/x.hpp"',
        "actors/api/system/a.hpp": '#include "actors/api/x.hpp"',
        "actors/api/new/a.hpp": "",
        "runtime/a.hpp": "",
        "actors/etcd/a.cpp": '#include "actors/api/http/x.hpp"',
        "actors/boot/a.cpp": '#include "actors/api/rebar/x.hpp"',
        "actors/api/etcd/a.cpp": '#include "actors/etcd/x.hpp"',
        "actors/boot/role.cpp": "return place->serves;",
        "actors/serving/a.cpp": '#include "actors/api/x.hpp"',
        "actors/cluster/port.cpp": '#include "actors/serving/x.hpp"',
        "subprojects/objects/src/a.cpp": '#include "rebar/x.hpp"',
        "subprojects/rebar/src/a.cpp": '#include "net/x.hpp"',
        "net/table.hpp": '#include "util/limits.hpp"',
        "subprojects/util/src/a.cpp": '#include "store/x.hpp"',
        "tools/holdfast/a.cpp": '#include "actors/cluster/x.hpp"',
        "tools/backup/a.cpp": '#include "tools/holdfast/commands/x.hpp"',
        "tools/console/a.cpp": '#include "tools/runner/x.hpp"',
        "tools/client/a.cpp": '#include "tools/console/x.hpp"',
        "tools/holdfast/commands/a.cpp": '#include "tools/holdfast/keys/x.hpp"',
        "tools/holdfast/keys/a.cpp": '#include "services/a.cpp"',
        "tools/holdfast/services/a.cpp": '#include "tools/holdfast/commands/x.hpp"',
        "actors/vip/relative.cpp": '#include "../cluster/cast.cpp"',
        "actors/vip/build_frame.cpp": '#include "actors/cluster/x.hpp"',
        "actors/vip/names.cpp": "using namespace caf;",
        "messages/codec.cpp": "int x;",
        "messages/reply.hpp": "std::string json;",
        "actors/api/routes.cpp": '#include "actors/api/rebar/x.hpp"',
        "actors/api/access/a.cpp": 'view.get("machines", key);',
        "actors/cluster/cast.cpp": "caf::actor_cast<msg::vip_actor>(x);",
        "actors/node/consume.hpp": "void consume(caf::mailbox_element& element) override;",
        "actors/vip/timeout.cpp": "clock().cancel_request_timeout(this, id);",
        "tools/holdfastd/atoms.cpp": "#include <caf/detail/atom_val.hpp>",
        "actors/api/system/active.cpp": "return status.active_id == status.node_id;",
        "actors/cluster/active.cpp": "return status->node_id != status->active_id;",
        "tools/holdfastd/role.cpp": 'return status.role == "leader";',
        "actors/cluster/spawn.cpp": "asio::co_spawn(x);",
        "actors/cluster/timer.cpp": "asio::steady_timer x;",
        "tools/holdfast/spawn.cpp": "::posix_spawn(x);",
    }
    sound = {
        "tools/holdfast/apply/b.cpp": '#include "tools/holdfast/commands/x.hpp"\n#include "tools/backup/x.hpp"',
        "tools/runner/b.cpp": '#include "tools/client/x.hpp"',
        "actors/api/b.cpp": '#include "actors/api/system/x.hpp"',
        "actors/api/events/b.cpp": '#include "actors/api/events/x.hpp"\n#include "actors/api/http/x.hpp"',
    }
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for name, text in (cases | sound).items():
            file = root / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text + "\n")
        seen = {line.split(":")[0] for line in offences(root)}
    missed = set(cases) - seen
    for name in sorted(missed):
        print(f"self-test: the offence in {name} was not reported")
    wrong = seen - set(cases)
    for name in sorted(wrong):
        print(f"self-test: {name} was reported, though it is sound")
    return not missed and not wrong


def main():
    if not self_test():
        return 1
    root = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".").resolve()
    found = offences(root)
    print("\n".join(found) if found else "every include points the allowed way")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
