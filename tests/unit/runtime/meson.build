test('runtime', executable('unit_runtime', 'asker_test.cpp', 'bulk_pace_test.cpp', 'scheduler_test.cpp', 'lane_test.cpp', 'lane_orders_test.cpp',
  dependencies: [runtime_dep, unit_dep], override_options: unit_options), suite: 'unit', timeout: 60)
# A program of its own, because it moves the clock of the whole process.
test('runtime: tasks', executable('unit_tasks', 'tasks_test.cpp', dependencies: [runtime_dep, unit_dep],
  override_options: unit_options), suite: 'unit', timeout: 60)
