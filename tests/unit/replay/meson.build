test('object store',
  executable('unit_object_store',
    'answer_memory_test.cpp', 'compaction_policy_test.cpp', 'digest_test.cpp', 'object_store_test.cpp',
    'delta_test.cpp', 'snapshot_codec_test.cpp', 'start_progress_test.cpp',
    dependencies: [replay_dep, unit_dep]),
  suite: ['pure', 'sanitize'], timeout: 120)
test('unit: secrets at rest', executable('unit_secret_seal', 'secret_seal_test.cpp', dependencies: [replay_dep, unit_dep],
  override_options: unit_options), suite: 'pure', timeout: 30)
test('unit: space', executable('unit_space', 'space_test.cpp', dependencies: [replay_dep, jemalloc_dep, unit_dep],
  override_options: unit_options), suite: 'pure', timeout: 30)
