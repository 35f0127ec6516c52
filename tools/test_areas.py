"""Which tests with real daemons belong to each folder of the repository, for `test.sh --changed`."""
import fnmatch
from pathlib import PurePosixPath

# Each folder directly below one of these is a component, and needs its own row. Deeper folders may inherit one.
CONTAINERS = {".", "actors", "actors/api", "subprojects", "tools", "tools/holdfast"}

# A word is the start of a script's or scenario's path, below tests/integration or else below tests. The prefix test_ is left out.
AREAS = {
    ".": "",
    ".ci": "",
    "docs": "",
    "docs/operate": "hosts/balancers services/first_boot",
    "docs/recover": "recovery/runbooks recovery/local_access",
    "docs/start": "services/first_boot",
    "tests": "",  # a test is selected by its own files
    "tests/previous/data": "previous/",
    "actors": "cluster/cluster.py",
    "actors/api": "api/ cli/cli.py",
    "actors/api/access": "api/bad_input cli/cli.py clients/render_tokens etcd/access recovery/local_access",
    "actors/api/console": "monitoring/console_",
    "actors/api/etcd": "etcd/import_keys etcd/migration",
    "actors/api/events": "api/events clients/members",
    "actors/api/fast": "api/request_loops api/one_object services/keys",
    "actors/api/files": "files/",
    "actors/api/forward": "api/forwarding cluster/member_calls",
    "actors/api/http": "api/",
    "actors/api/keys": "services/key services/locks chaos/keys-",
    "actors/api/locks": "monitoring/lock_waits",
    "actors/api/objects": "api/input_objects api/one_object api/large_fleet cli/apply cli/cli.py clients/one_node",
    "actors/api/rebar": "clients/ provisioning/ api/input_objects previous/newer_rules",
    "actors/api/rebar/boot": "boot/ provisioning/ services/first_boot previous/old_bootenvs",
    "actors/api/rebar/content": "cli/packs clients/one_node",
    "actors/api/rebar/jobs": "api/job_ api/machines_gone files/files_logs clients/machines clients/agent_proxy provisioning/",
    "actors/api/rebar/render": "clients/render cli/render_cli boot/boot_rendering provisioning/ previous/old_templates",
    "actors/api/stopping": "cluster/stop_checks",
    "actors/api/system": "cluster/status cli/ha_verbs monitoring/monitoring hosts/readiness",
    "actors/api/web": "monitoring/page.py",
    "actors/audit": "monitoring/",
    "actors/boot": "boot/ provisioning/ services/first_boot actors/ports",
    "actors/checkup": "monitoring/ hosts/",
    "actors/cluster": "cluster/",
    "actors/consensus": "cluster/failovers cluster/roles cluster/cluster.py storage/catch_up chaos/simulated/",
    "actors/etcd": "etcd/ chaos/*etcd actors/ports",
    "actors/health": "monitoring/",
    "actors/node": "actors/ hosts/start_up chaos/every_actor",
    "actors/peer": "cluster/peer_links cluster/member_calls",
    "actors/protocol": "cluster/peer_links cluster/member_calls trust/trust_exchange",
    "actors/replay": "storage/ trust/sealed previous/",
    "actors/rotation": "trust/",
    "actors/runtime": "actors/",
    "actors/serving": "actors/ api/ boot/ etcd/ vip/",
    "actors/standby": "pairs/",
    "actors/transfer": "files/ boot/boot_isos chaos/files-",
    "actors/vip": "vip/",
    "messages": "cluster/cluster.py previous/",
    "net": "cluster/peer_links cluster/status",
    "net/http": "api/events api/bad_input boot/boot_http",
    "net/tls": "trust/ cluster/peer_links",
    "subprojects/crypto": "trust/",
    "subprojects/etcd": "etcd/ chaos/*etcd",
    "subprojects/findings": "monitoring/remedies monitoring/true_status",
    "subprojects/gotemplate": "clients/render",
    "subprojects/nodefiles": "hosts/start_up cluster/join_crash cluster/life_cycle cluster/site_settings",
    "subprojects/objects": "api/ cli/cli.py clients/ etcd/access services/key services/locks",
    "subprojects/pmap": "storage/catch_up",
    "subprojects/raft": "cluster/failovers cluster/cluster.py chaos/simulated/",
    "subprojects/rebar": "clients/ provisioning/ boot/ api/input_objects api/job_ api/machines_gone cli/packs cli/render_cli "
                         "files/files_logs previous/newer_rules previous/old_",
    "subprojects/store": "storage/ previous/",
    "subprojects/util": "*/input_ hosts/secret_files cli/printed_commands",
    "subprojects/wal": "storage/",
    "tools": "cli/demo_tarball",
    "tools/agent": "provisioning/agent provisioning/starter provisioning/eras provisioning/installer",
    "tools/backup": "recovery/ pairs/standby_backup previous/stored_data",
    "tools/bench": "",
    "tools/chaos": "chaos/*.chaos chaos/simulation chaos/check_scenarios",
    "tools/client": "cli/ files/files_resume files/changing_sources",
    "tools/console": "monitoring/console_ monitoring/true_status",
    "tools/holdfast": "cli/",
    "tools/holdfast/apply": "cli/apply cli/repeats cli/written_values",
    "tools/holdfast/certificates": "trust/generated_certificates cli/input_cli",
    "tools/holdfast/cluster": "cli/ cluster/quick_setup recovery/runbooks",
    "tools/holdfast/commands": "cli/ cluster/quick_setup recovery/runbooks services/locks services/key_export",
    "tools/holdfast/etcd": "etcd/import_keys etcd/migration",
    "tools/holdfast/files": "cli/cli.py files/files_resume files/changing_sources",
    "tools/holdfast/input": "cli/input_cli cli/written_values cli/packs files/changing_sources",
    "tools/holdfast/keys": "services/key",
    "tools/holdfast/machines": "provisioning/agent.py provisioning/starter provisioning/erase_orders",
    "tools/holdfast/monitoring": "monitoring/console_ monitoring/true_status monitoring/remedies",
    "tools/holdfast/objects": "cli/",
    "tools/holdfast/packs": "cli/packs cli/input_cli",
    "tools/holdfast/recovery": "recovery/ pairs/standby_backup cluster/life_cycle",
    "tools/holdfast/services": "services/",
    "tools/holdfast/support": "recovery/support_backup",
    "tools/holdfast/templates": "cli/render_cli cli/input_cli",
    "tools/holdfast/upgrade": "upgrades/",
    "tools/holdfast/usage": "cli/",
    "tools/holdfastd": "hosts/ cluster/site_settings",
    "tools/holdfastd/access": "recovery/local_access trust/generated_certificates",
    "tools/holdfastd/boot": "boot/",
    "tools/holdfastd/crash": "monitoring/crash_reports",
    "tools/holdfastd/etcd": "etcd/",
    "tools/holdfastd/log": "monitoring/log_reader monitoring/monitoring",
    "tools/package": "provisioning/starter services/examples services/first_boot monitoring/alert_rules package/container",
    "tools/pch": "",
    "tools/runner": "services/ chaos/service_copies",
    "tools/version": "",
}


def areas_of(path: str) -> list[str] | None:
    """None if the file's component has no row."""
    for folder in PurePosixPath(path).parents:
        if str(folder) in AREAS:
            return AREAS[str(folder)].split()
        if str(folder.parent) in CONTAINERS:
            break
    return None


def is_in_area(script: str, area: str) -> bool:
    return fnmatch.fnmatchcase(script.removeprefix("tests/").removeprefix("integration/").replace("/test_", "/"), area + "*")
