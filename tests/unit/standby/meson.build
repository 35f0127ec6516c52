test('standby', executable('unit_standby',
  'diverged_file_test.cpp', 'first_contact_test.cpp', 'fork_healer_test.cpp', 'gate_keeper_test.cpp', 'role_file_test.cpp', 'role_keeper_test.cpp',
  'role_plan_test.cpp', 'sink_plan_test.cpp', 'sink_test.cpp', 'source_link_test.cpp', 'stream_list_test.cpp', 'stream_plan_test.cpp',
  'source_change_test.cpp', 'sync_gate_test.cpp',
  dependencies: [standby_dep, unit_dep], override_options: unit_options), suite: 'unit', timeout: 240)
