# Every object of the library is linked, so a use of CAF, Asio or net anywhere in it fails the build.
test('object rules', executable('objects_tests', 'main.cpp', 'credential_test.cpp', 'json_patch_test.cpp', 'key_deadlines_test.cpp',
    link_whole: lib, dependencies: objects_dep, override_options: 'optimization=0'), suite: ['pure', 'sanitize'], timeout: 120)
