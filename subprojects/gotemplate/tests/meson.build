if meson.get_compiler('cpp').has_header('doctest/doctest.h')
  test('gotemplate', executable('gotemplate_tests', 'main.cpp', 'error_test.cpp', 'function_test.cpp', 'host_test.cpp',
      'language_test.cpp', 'limit_test.cpp', dependencies: [gotemplate_dep, dependency('threads')]),
    suite: ['pure', 'sanitize'], timeout: 120)
endif
# For compare.py, which also needs a reference program.
executable('gotemplate_render', 'render_cases.cpp', dependencies: gotemplate_dep, build_by_default: false)
