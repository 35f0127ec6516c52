# The state files in a node's data directory. The CLI repairs and restores them while the daemon is stopped.
project('nodefiles', 'cpp', default_options: ['cpp_std=c++20', 'warning_level=3'])

sources = files('src/address_choice.cpp', 'src/certificate_file.cpp', 'src/damaged_log.cpp', 'src/diverged_file.cpp', 'src/founding.cpp',
  'src/ha_state_rules.cpp', 'src/ha_state_store.cpp', 'src/host_facts.cpp',
  'src/instance_lock.cpp', 'src/join_file.cpp', 'src/join_token.cpp',
  'src/local_access.cpp', 'src/life_files.cpp', 'src/life_state.cpp',
  'src/log_backup.cpp', 'src/lone_survivor.cpp', 'src/lost_member.cpp', 'src/member_key.cpp',
  'src/old_backups.cpp', 'src/renumbering.cpp', 'src/service_files.cpp',
  'src/start_count.cpp', 'src/state_file.cpp', 'src/state_repairs.cpp', 'src/tree_backup.cpp',
  'src/backup_timer.cpp', 'src/drain_file.cpp', 'src/node_id.cpp', 'src/vip_interface.cpp')
needs = [subproject('crypto').get_variable('crypto_dep')]
lib = static_library('holdfast_nodefiles', sources, include_directories: 'include', dependencies: needs)
nodefiles_dep = declare_dependency(link_with: lib, include_directories: 'include', dependencies: needs)
