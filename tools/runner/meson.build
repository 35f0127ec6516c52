# The supervisor of users' services and locks: `holdfast run` and `holdfast lock`.
runner_lib = static_library('holdfast_runner',
  'config_source.cpp', 'dnsmasq_config.cpp', 'fence.cpp', 'fence_child.cpp', 'lease_sync.cpp', 'member_client.cpp', 'role_watch.cpp',
  'service_check.cpp', 'service_context.cpp', 'service_definition.cpp', 'service_loading.cpp', 'service_order.cpp', 'service_runner.cpp',
  'service_supervisor.cpp', 'signal_queue.cpp', 'stop_sequence.cpp', 'trusted_path.cpp',
  'config/config_archive.cpp', 'config/config_delivery.cpp', 'config/config_directories.cpp', 'config/config_history.cpp',
  'dhcp/addresses.cpp', 'dhcp/boot_files.cpp', 'dhcp/boot_warnings.cpp', 'dhcp/dhcp_state.cpp', 'dhcp/dnsmasq_log.cpp',
  'dhcp/held_leases.cpp', 'dhcp/option_values.cpp', 'dhcp/tftp_root.cpp',
  'locks/cluster_lock.cpp', 'locks/lock_queue.cpp',
  dependencies: [client_dep, findings_dep], override_options: cli_options)
runner_dep = declare_dependency(link_with: runner_lib, dependencies: client_dep)
