fake_fs = static_library('wal_fake_fs', 'fake_file_system.cpp', dependencies: wal_dep)
fake_fs_dep = declare_dependency(link_with: fake_fs, dependencies: wal_dep,
  include_directories: [include_directories('.'), wal_src_inc])

wal_tests = executable('wal_tests', 'main.cpp', 'fixture.cpp', 'workload.cpp', # doctest's own code before its first use
  'crash_states_test.cpp', 'format_test.cpp', 'identity_test.cpp', 'install_test.cpp', 'log_test.cpp',
  'meta_test.cpp', 'recovery_rot_test.cpp', 'recovery_torn_test.cpp', 'verify_test.cpp',
  cpp_args: '-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS', override_options: ['optimization=1'],
  dependencies: fake_fs_dep)
test('wal', wal_tests, suite: 'wal', timeout: 120)

foreach target : ['log_reader', 'base_reader', 'meta_reader']
  if get_option('fuzz')
    executable('fuzz_wal_' + target, 'fuzz/fuzz_' + target + '.cpp', dependencies: fake_fs_dep,
      cpp_args: '-fsanitize=fuzzer,address,undefined', link_args: '-fsanitize=fuzzer,address,undefined')
  else
    test('fuzz ' + target,
      executable('fuzz_wal_' + target, 'fuzz/fuzz_' + target + '.cpp', 'fuzz/replay_main.cpp',
        dependencies: fake_fs_dep),
      suite: 'fuzz', timeout: 120)
  endif
endforeach

power_writer = executable('power_writer', 'powercut/power_writer.cpp', dependencies: wal_dep)
volatile_disk = [] # the tests that need it say so
fuse_dep = dependency('fuse3', required: false, include_type: 'system')
if fuse_dep.found()
  volatile_disk = [executable('volatile_disk', 'powercut/volatile_disk.cpp', dependencies: fuse_dep)]
else
  message('power cuts are not tested: there is no libfuse3 (Debian: libfuse3-dev)')
endif
test('power cut on ext4', find_program('powercut/run.sh'), args: [power_writer, volatile_disk], suite: ['wal', 'root'],
  timeout: 120)
