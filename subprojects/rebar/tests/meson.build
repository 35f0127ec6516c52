# Every object of the library is linked, so a use of CAF, Asio or net anywhere in it fails the build.
test('provisioning rules', executable('rebar_tests', 'main.cpp', 'task_list_test.cpp', 'transition_test.cpp',
    link_whole: lib, dependencies: rebar_dep, override_options: 'optimization=0'), suite: ['pure', 'sanitize'], timeout: 120)
