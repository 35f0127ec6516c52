# The test that makes memory run out replaces new and delete; inlined, g++ takes the pair for a mismatch.
test('pmap', executable('pmap_tests', 'main.cpp', 'map_test.cpp', 'failure_test.cpp', 'sharing_test.cpp', 'changes_test.cpp', 'newer_test.cpp',
    cpp_args: '-Wno-mismatched-new-delete', dependencies: [pmap_dep, dependency('threads')]),
  suite: ['pure', 'sanitize'], timeout: 120)
