test('daemon', executable('unit_daemon', 'base_root_test.cpp', 'settings_test.cpp', 'log_output_test.cpp', 'service_notify_test.cpp',
  'audit_test.cpp', 'node_status_test.cpp',
  dependencies: [daemon_dep, api_dep, unit_dep], override_options: unit_options), suite: 'pure', timeout: 60)
