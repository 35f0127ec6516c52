# Unit tests mirror the rooms: each subdirectory of unit/ is one room's test program.
pytest = python
pytest_args = ['-m', 'pytest', '--verbose', '--build=' + meson.project_build_root()]
pytest_env = {'PYTEST_DISABLE_PLUGIN_AUTOLOAD': '1'}
# A test's timeout only ends a hang, so it leaves room for a busy machine and for the test's own deadline to report first.
add_test_setup('isolated', exe_wrapper: find_program('isolate.sh'), timeout_multiplier: 6, is_default: true)
doctest_main = static_library('doctest_main', 'unit/doctest_main.cpp', dependencies: doctest_dep)
# What is under test is built as it ships; the tests' own files are not worth an optimizer's time.
unit_options = ['optimization=0']
subdir('unit/pch')
unit_dep = declare_dependency(link_whole: doctest_main, dependencies: [doctest_dep, unit_pch_dep])
foreach room : ['messages', 'runtime', 'net', 'node', 'cluster', 'daemon', 'consensus', 'replay', 'peer', 'api', 'vip', 'rotation', 'transfer', 'standby', 'cli', 'chaos']
  subdir('unit' / room)
endforeach
subdir('chaos') # has sync_delay
pytest_programs = [holdfastd_exe, holdfast_exe, clock_shift, sync_delay] # what the fixtures of conftest.py find in the build folder
subdir('integration')
subdir('previous')
subdir('clients')
subdir('fuzz')

test('no closure dies twice', python, args: [files('check/await_closures.py'), meson.project_source_root()], suite: 'check')
test('references lead somewhere', python, args: [files('check/references.py'), meson.project_source_root()], suite: 'check')
test('requirements name their code', python, args: [files('../tools/requirements.py'), '--check', meson.project_source_root()],
  suite: 'check')
test('OpenAPI operations have IDs, tags and types', python, args: [files('check/openapi.py'), meson.project_source_root()], suite: 'check')
test('who may include whom', python, args: [files('check/arrows.py'), meson.project_source_root()], suite: 'check')
test('no folder, no file and no function is too large', python, args: [files('check/sizes.py'), meson.project_source_root()], suite: 'check')
test('a soak keeps to its time', python, args: [files('check/soak.py'), meson.project_source_root()], suite: 'check')
test('a slope check tells rises from saw teeth', python, args: [files('check/slopes.py'), meson.project_source_root()],
  suite: 'check')
test('a change chooses its tests', python,
  args: [files('check/changed_tests.py'), meson.project_source_root(), meson.project_build_root()], suite: 'check')
test('new test files are found, and import no other', pytest, args: files('check/discovery.py'), env: pytest_env, suite: 'check',
  timeout: 120)
test('the summary counts what was left out', python, args: [files('check/summary.py'), meson.project_source_root()], suite: 'check')
test('planted mistakes apply', python, args: [files('check/mutants.py'), meson.project_source_root()], suite: 'check')
test('the differences from earlier releases apply', python, args: files('check/differences.py'), suite: 'check')
test('the bench collects the figures of tests', python, args: files('check/figures.py'), suite: 'check')
test('--version names version and commit', python, suite: 'check',
  args: [files('check/version.py'), meson.project_source_root(), meson.project_version(), holdfastd_exe, holdfast_exe])
test('the configuration reference matches the options', python, suite: 'check',
  args: [files('check/configuration.py'), holdfastd_exe, files('../docs/reference/configuration.md')])
roots = [meson.project_source_root(), meson.project_build_root()]
test('the build uses only declared packages', python, args: [files('check/declared_tools.py'), roots], suite: 'check', timeout: 120)
if uses_pch
  test('targets use the precompiled header', python, args: [files('check/precompiled_header.py'), meson.project_build_root()],
    suite: 'check')
endif
test('lint applies to new files only', python, args: [files('check/lint_rules.py'), roots], suite: ['check', 'lint'], timeout: 120)
test('lint', python, args: [files('../tools/lint.py'), meson.project_build_root()], suite: ['check', 'lint'], timeout: 7200,
  priority: 3) # the longest, so it starts first
