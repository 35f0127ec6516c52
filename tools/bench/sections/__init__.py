"""The sections of the bench, in the order they run."""
from sections.backup import backup
from sections.boot import boot_files, boot_storm
from sections.catch_up import catch_up
from sections.console import console, recorder
from sections.etcd_load import etcd_client, etcd_scale
from sections.etcd_port import etcd_port
from sections.failover import failover
from sections.fairness import fairness
from sections.files import files, files_large
from sections.files_copies import files_join
from sections.files_links import files_links, files_narrow, large_entries
from sections.files_many import files_many
from sections.fleet import fleet
from sections.growth import data_growth
from sections.harm import harm, harm_light
from sections.idle import idle
from sections.job_cost import job_cost
from sections.key_watch import key_watch
from sections.long_links import long_links, narrow_links
from sections.million_keys import million_keys
from sections.peers import grpc_three, nats, redis
from sections.presets import lan_load, presets
from sections.recovery import recovery
from sections.rendering import rendering
from sections.scale import hot_key, objects, objects_etcd
from sections.services import kv, services
from sections.setup import setup
from sections.snapshot import snapshot
from sections.standby import standby
from sections.targets import targets
from sections.vip import vip
from sections.waiting import polls, watchers

SECTIONS = {"failover": failover, "vip": vip, "snapshot": snapshot, "catch-up": catch_up,
            "files": files, "files-large": files_large, "files-links": files_links, "files-narrow": files_narrow,
            "files-many": files_many, "files-join": files_join, "standby": standby, "console": console, "recorder": recorder,
            "backup": backup, "recovery": recovery, "setup": setup, "services": services,
            "fleet": fleet, "rendering": rendering, "boot-files": boot_files, "boot-storm": boot_storm,
            "data-growth": data_growth, "long-links": long_links, "narrow-links": narrow_links,
            "presets": presets, "large-entries": large_entries,
            # From here to job-cost, the sections measure the daemon of --baseline too.
            "kv": kv, "idle": idle, "million-keys": million_keys, "hot-key": hot_key, "polls": polls, "watchers": watchers,
            "objects": objects, "objects-etcd": objects_etcd, "grpc-three": grpc_three, "nats": nats, "redis": redis,
            "harm": harm, "harm-light": harm_light, "etcd-port": etcd_port, "etcd-client": etcd_client, "etcd-scale": etcd_scale,
            "fairness": fairness, "job-cost": job_cost,
            "key-watch": key_watch, "lan-load": lan_load, "targets": targets}
# Sections of earlier releases, each with the one that is closest to it.
REMOVED = {"single": "grpc-three", "three": "grpc-three", "grpc": "grpc-three", "members": "grpc-three", "open-loop": "fairness",
           "list": "fleet", "watch": "watchers", "memory": "objects-etcd", "keys": "objects", "growth": "data-growth",
           "restart": "million-keys", "open-snapshot": "snapshot", "links": "long-links", "cores": "etcd-scale",
           "files-links-large": "files-links", "files-resume": "files", "files-standby": "files-join"}
