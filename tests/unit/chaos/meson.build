test('unit: chaos', executable('unit_chaos',
    'status_report_test.cpp', 'checkers_test.cpp', 'files_test.cpp', 'holders_test.cpp', 'linearizability_test.cpp', 'plan_test.cpp', 'process_family_test.cpp', 'reports_test.cpp',
    'scenario_parser_test.cpp', 'simulation_test.cpp', 'etcd_test.cpp', 'coverage_test.cpp', 'diagnosis_test.cpp',
    dependencies: [unit_dep, chaos_check_dep, chaos_host_dep], override_options: unit_options),
  suite: ['unit', 'pure', 'sanitize'], timeout: 120)
test('chaos: the watch over the virtual address', executable('unit_chaos_watch', 'holder_watch_test.cpp',
    dependencies: [doctest_dep, chaos_check_dep, chaos_host_dep], override_options: unit_options), suite: 'root', timeout: 60)
