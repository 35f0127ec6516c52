# The daemon: its options, the layout of its base root, log and systemd, and what assembles the rooms. Tests reach all but main.
daemon_deps = [node_dep, cluster_dep, consensus_dep, replay_dep, api_dep, peer_dep, vip_dep, jemalloc_dep, version_dep]
daemon_lib = static_library('holdfast_daemon',
  'base_root.cpp',
  'command_line.cpp',
  'consensus_group.cpp',
  'consensus_limits.cpp',
  'daemon.cpp',
  'fatal_exit.cpp',
  'log/log_setup.cpp',
  'pair_start.cpp',
  'prepare.cpp',
  'service.cpp',
  'service_children.cpp',
  'service_notify.cpp',
  'settings.cpp',
  'settings_table.cpp',
  'signals.cpp',
  'own_ends.cpp',
  'service_health.cpp',
  'program_watch.cpp',
  'service_watching.cpp',
  'status_text.cpp',
  'log/log_output.cpp',
  'process_limits.cpp',
  include_directories: root_inc, dependencies: daemon_deps)
daemon_dep = declare_dependency(link_with: daemon_lib, dependencies: daemon_deps)
holdfastd_exe = executable('holdfastd', 'main.cpp', dependencies: daemon_dep, link_args: program_link_args,
  install: true, install_dir: get_option('sbindir'))
