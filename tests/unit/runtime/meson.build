test('runtime', executable('unit_runtime', 'asker_test.cpp', 'bulk_pace_test.cpp', 'scheduler_test.cpp', 'lane_test.cpp', 'lane_orders_test.cpp',
  dependencies: [runtime_dep, unit_dep], override_options: unit_options), suite: 'unit', timeout: 60)
