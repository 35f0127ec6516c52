# The pure part: language, plan, checkers, reports. No Asio, no process.
chaos_pure_lib = static_library('holdfast_chaos_pure',
  'workload/added.cpp', 'checks/files.cpp', 'cluster/frame_rule.cpp', 'checks/health.cpp', 'checks/holders.cpp', 'cluster/json_edit.cpp', 'checks/judge.cpp', 'checks/leader_log.cpp', 'faults/link_actions.cpp', 'checks/linearizability.cpp', 'client/outcome.cpp', 'scenario/plan.cpp', 'report/report_html.cpp', 'report/report_json.cpp',
  'report/report_text.cpp', 'scenario/scenario_lexer.cpp', 'scenario/scenario_parser.cpp', 'scenario/scenario_words.cpp', 'checks/secrets.cpp', 'checks/status_report.cpp', 'workload/timeline.cpp', 'workload/writers.cpp',
  'checks/administration.cpp', 'simulation/unsynced_writes.cpp',
  'checks/etcd_leases.cpp', 'checks/etcd_model.cpp', 'checks/etcd_serializability.cpp', 'checks/etcd_watches.cpp',
  'client/etcd_json.cpp', 'workload/etcd_requests.cpp', 'checks/coverage.cpp', 'scenario/scenario_rules.cpp',
  'checks/instant.cpp', 'faults/fault_record.cpp', 'report/moment.cpp',
  'diagnosis/diagnosis_verdict.cpp', 'diagnosis/fault_view.cpp', 'diagnosis/member_report.cpp', 'diagnosis/remedies.cpp',
  'diagnosis/report_checks.cpp', 'checks/locks.cpp',
  include_directories: root_inc, dependencies: util_dep)
chaos_check_dep = declare_dependency(link_with: chaos_pure_lib, include_directories: root_inc, dependencies: util_dep)
# What looks at processes and namespaces of this host without Asio, so that it is tested alone.
chaos_host_lib = static_library('holdfast_chaos_host', 'cluster/holder_watch.cpp', 'cluster/process_family.cpp', 'cluster/tap_switch.cpp', include_directories: root_inc, dependencies: util_dep)
chaos_host_dep = declare_dependency(link_with: chaos_host_lib, include_directories: root_inc, dependencies: util_dep)
chaos_exe = executable('holdfast-chaos',
  'client/api.cpp', 'checks/held_files.cpp', 'cluster/cgroup.cpp', 'cluster/child_process.cpp', 'cluster/cluster.cpp', 'faults/disk_faults.cpp', 'faults/file_faults.cpp', 'faults/guard_faults.cpp', 'cluster/link_proxy.cpp', 'main.cpp',
  'cluster/member_disk.cpp', 'faults/nemesis.cpp', 'cluster/network.cpp', 'cluster/pair.cpp', 'cluster/peers.cpp',
  'runner.cpp', 'report/inspections.cpp', 'workload/file_clients.cpp', 'workload/key_registers.cpp', 'workload/samplers.cpp', 'workload/status_sampler.cpp', 'faults/trust_faults.cpp', 'faults/vip_faults.cpp', 'workload/workload.cpp', 'faults/health_faults.cpp',
  'simulation/fingerprint.cpp', 'simulation/sandbox.cpp', 'simulation/scheduler.cpp', 'workload/admin_commands.cpp',
  'workload/administrators.cpp', 'checks/logged_terms.cpp', 'client/etcd_gateway.cpp', 'workload/etcd_clients.cpp',
  'faults/healing.cpp', 'workload/liveness.cpp', 'checks/final_state.cpp', 'cluster/conditions.cpp', 'faults/fault_monitor.cpp',
  'cluster/cli_call.cpp', 'diagnosis/report_sampler.cpp', 'diagnosis/service_probe.cpp', 'diagnosis/trusting_admins.cpp',
  'rehearsal/backup_copy.cpp', 'rehearsal/supervisor.cpp', 'rehearsal/upgrades.cpp', 'rehearsal/user_programs.cpp',
  'workload/lock_clients.cpp',
  dependencies: [chaos_check_dep, chaos_host_dep, net_dep], install: true,
  override_options: optimized ? ['optimization=1'] : []) # it waits for the members
if get_option('unsafe_faults')
  # The linker takes these files' symbols from here and leaves the sound ones in their libraries.
  holdfastd_unsafe_exe = executable('holdfastd-unsafe',
    api_faulty_sources, cluster_faulty_sources, etcd_faulty_sources, health_faulty_sources,
    raft_faulty_sources, replay_faulty_sources, transfer_faulty_sources, vip_faulty_sources, wal_faulty_sources,
    '../holdfastd/start/recording_switch.cpp',
    objects: holdfastd_exe.extract_all_objects(recursive: false),
    cpp_args: '-DHOLDFAST_UNSAFE_FAULTS', include_directories: root_inc, dependencies: daemon_dep)
endif
# Preloaded into members whose clock a scenario or a test moves; holdfast-chaos looks for it beside itself.
clock_shift = shared_module('clock_shift', 'cluster/clock_shift.cpp', name_prefix: '',
  cpp_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all') # also loaded into programs without a sanitizer runtime
# Preloaded into every process of a simulation; holdfast-chaos looks for it beside itself. Its constructor must run first.
simulation_lib = shared_module('simulation', 'simulation/preload/clocks.cpp', 'simulation/preload/current_thread.cpp',
  'simulation/preload/descriptors.cpp', 'simulation/preload/files.cpp', 'simulation/preload/processes.cpp',
  'simulation/preload/sockets.cpp', 'simulation/preload/tcp_counters.cpp', 'simulation/preload/threads.cpp', 'simulation/scheduler.cpp',
  name_prefix: '', include_directories: root_inc, override_options: 'optimization=2',
  cpp_args: ['-fno-sanitize=all', '-U_FORTIFY_SOURCE', '-fno-threadsafe-statics', '-fvisibility-inlines-hidden', '-fno-semantic-interposition'],
  link_args: ['-fno-sanitize=all', '-Wl,-z,initfirst', '-Wl,-z,now'])
alias_target('chaos', chaos_exe, clock_shift, simulation_lib, holdfast_exe)
