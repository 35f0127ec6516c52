"""The sections of the bench, in the order they run."""
from sections.backup import backup
from sections.boot import boot_files, boot_storm
from sections.capacity import cores, open_loop, open_snapshot
from sections.catch_up import catch_up
from sections.console import console, recorder
from sections.etcd_load import etcd_client, etcd_scale
from sections.etcd_port import etcd_port
from sections.failover import failover
from sections.fairness import fairness
from sections.files import files, files_large
from sections.files_copies import files_join, files_standby
from sections.files_links import files_links, files_links_large, files_narrow, large_entries
from sections.files_many import files_many
from sections.files_resume import files_resume
from sections.fleet import fleet
from sections.growth import data_growth
from sections.harm import harm, harm_light
from sections.job_cost import job_cost
from sections.key_watch import key_watch
from sections.long_links import long_links, narrow_links
from sections.peers import grpc, grpc_three, nats, redis
from sections.presets import lan_load, presets
from sections.recovery import recovery
from sections.rendering import rendering
from sections.scale import hot_key, links, members, objects, objects_etcd
from sections.services import kv, services
from sections.setup import setup
from sections.standby import standby
from sections.store import growth, keys, memory, restart
from sections.targets import targets
from sections.throughput import listing, single, three
from sections.vip import vip
from sections.waiting import polls, watchers
from sections.watch import watch

# These have the generator for their load, and measure the daemon of --baseline too.
GENERATED = {"hot-key": hot_key, "polls": polls, "watchers": watchers, "objects": objects, "objects-etcd": objects_etcd,
             "members": members, "links": links, "grpc": grpc, "grpc-three": grpc_three, "nats": nats, "redis": redis,
             "open-loop": open_loop, "open-snapshot": open_snapshot, "cores": cores, "harm": harm, "harm-light": harm_light,
             "etcd-port": etcd_port, "etcd-client": etcd_client, "etcd-scale": etcd_scale, "fairness": fairness,
             "job-cost": job_cost, "key-watch": key_watch}
SECTIONS = {"single": single, "three": three, "list": listing, "watch": watch, "memory": memory,
            "restart": restart, "failover": failover, "vip": vip, "growth": growth, "keys": keys, "catch-up": catch_up,
            "files": files, "files-large": files_large, "files-links": files_links, "files-links-large": files_links_large,
            "files-narrow": files_narrow, "files-resume": files_resume, "files-many": files_many, "files-join": files_join,
            "files-standby": files_standby, "standby": standby, "console": console, "recorder": recorder,
            "backup": backup, "recovery": recovery, "setup": setup, "kv": kv, "services": services,
            "fleet": fleet, "rendering": rendering, "boot-files": boot_files, "boot-storm": boot_storm,
            "data-growth": data_growth, "long-links": long_links, "narrow-links": narrow_links,
            "presets": presets, "large-entries": large_entries, **GENERATED, "lan-load": lan_load, "targets": targets}
