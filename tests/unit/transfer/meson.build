test('transfer', executable('unit_transfer',
  'archive_rules_test.cpp', 'blob_area_test.cpp', 'blob_care_test.cpp', 'blob_crash_test.cpp', 'file_path_test.cpp', 'file_table_test.cpp',
  'file_worker_test.cpp', 'files_frame_test.cpp', 'pull_plan_test.cpp', 'root_test.cpp',
  'sweep_rules_test.cpp', 'transfer_test.cpp',
  'tree_keeper_test.cpp', 'tree_plan_test.cpp', 'unpacker_test.cpp', 'upload_chain_test.cpp', 'send_window_test.cpp', 'upload_rules_test.cpp', 'uploads_test.cpp',
  'write_behind_test.cpp',
  dependencies: [transfer_dep, unit_dep], override_options: unit_options), suite: 'unit', timeout: 240)
