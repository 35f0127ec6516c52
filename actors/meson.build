# Actors tell each other the same messages: compiled together, what CAF and Asio make of these is compiled once. Each
# library here is one unit of the compiler. Who may include whom is a matter of the folders alone.
actor_deps = [object_store_dep, messages_dep, net_dep, raft_dep, wal_dep, caf_dep, boost_dep, threads_dep, openssl_dep,
  rapidjson_dep, spdlog_dep, fmt_dep, vip_deps]
actors_apart = []
if get_option('unsafe_faults') # objects of their own, so that the linker takes those of holdfastd-unsafe instead
  actors_apart = static_library('holdfast_actors_apart', replay_faulty_sources, vip_faulty_sources, transfer_faulty_sources,
    include_directories: root_inc, dependencies: actor_deps).extract_all_objects(recursive: false)
else
  replay_sources += replay_faulty_sources
  vip_sources += vip_faulty_sources
  transfer_sources += transfer_faulty_sources
endif
log_actors = static_library('holdfast_log_actors', runtime_sources, consensus_sources, replay_sources, peer_sources, checkup_sources,
  objects: actors_apart, include_directories: root_inc, dependencies: actor_deps)
log_actors_dep = declare_dependency(link_with: log_actors, include_directories: root_inc, dependencies: actor_deps)
runtime_dep = log_actors_dep
consensus_dep = log_actors_dep
replay_dep = log_actors_dep
peer_dep = log_actors_dep

# Large units cost least in total. Development builds halve them, so that one edit rebuilds in about a minute.
member_unit_size = get_option('unity_size') * (optimized ? 8 : 4) / 5
member_actors = static_library('holdfast_member_actors', node_sources, cluster_actor_sources, vip_sources, rotation_sources, standby_sources, standby_stream_sources, transfer_sources,
  health_sources, include_directories: root_inc, dependencies: [findings_dep, log_actors_dep, cluster_dep, standby_dep, archive_dep], override_options: 'unity_size=@0@'.format(member_unit_size))
node_dep = declare_dependency(link_with: member_actors, dependencies: [findings_dep, log_actors_dep, cluster_dep, standby_dep, archive_dep])
vip_dep = node_dep
