"""Runs every script against one release, each on fresh nodes."""
import concurrent.futures

from .cluster_script import cluster, cluster_by_long_names, cluster_routes, pair, pair_routes
from .interface import commands_of
from .node_script import actors, node, node_routes
from .object_script import object_routes, objects
from .recorder import Recorder, Recording

COMMAND_SCRIPTS = (cluster, cluster_by_long_names, objects, node, actors, pair)  # once for each output format
ROUTE_SCRIPTS = (object_routes, node_routes, cluster_routes, pair_routes)
AT_ONCE = 5  # the scripts of clusters mostly wait


def record_script(script, daemon, holdfast, interface=None, output_format=None, **variables):
    with Recorder(script.__name__, daemon, holdfast, interface, output_format) as site:
        site.variables = variables
        script(site)
    return site.recording


def options_by_command(holdfast):
    return {" ".join(("holdfast", *name)): dict.fromkeys(command.options, True) for name, command in commands_of(holdfast).items()}


def record_release(daemon, holdfast, interface):
    """`interface` is that of the earlier of the two releases."""
    runs = [(script, chosen) for script in COMMAND_SCRIPTS for chosen in (None, *interface.formats)]
    runs += [(script, None) for script in ROUTE_SCRIPTS]
    recording = Recording({"help": {"options": options_by_command(holdfast)}})
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        for one in pool.map(lambda run: record_script(run[0], daemon, holdfast, interface, run[1]), runs):
            recording.add(one)
    return recording
