if meson.get_compiler('cpp').has_header('doctest/doctest.h')
  test('etcd rules', executable('etcd_tests', 'main.cpp', 'history_test.cpp', 'import_test.cpp', 'lease_test.cpp', 'timeline_test.cpp',
      'watch_test.cpp', 'large_work_test.cpp', dependencies: etcd_dep), suite: ['pure', 'sanitize'], timeout: 120)
endif
