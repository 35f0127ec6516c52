foreach release : ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0']
  test('data stored by ' + release, python, suite: ['integration'] + (release == '0.5.0' ? [] : ['heavy']), timeout: 150, priority: 1,
    args: [files('stored_data.py'), holdfastd_exe, holdfast_exe, clock_shift, '--only', release])
endforeach
test('stored objects that break newer rules', python, args: [files('newer_rules.py'), holdfastd_exe, holdfast_exe],
  suite: 'integration', timeout: 150)
test('a cluster of 0.4.0 switches to the API CA', python, args: [files('ca_switch.py'), holdfastd_exe, holdfast_exe],
  suite: 'integration', timeout: 150)
test('templates stored without parsing', python, args: [files('old_templates.py'), holdfastd_exe], suite: 'integration', timeout: 150)
test('bootenvs stored without reading their ISOs', python, args: [files('old_bootenvs.py'), holdfastd_exe], suite: 'integration',
  timeout: 150)
test('the comparison of releases finds planted differences', pytest, suite: 'check',
  args: [pytest_args, files('planted_differences.py')], depends: [holdfastd_exe, holdfast_exe], env: pytest_env)

# Soak only: the first test that needs an earlier release builds it.
foreach t : [
  ['mixed cluster with 0.1.0', '../integration/upgrades/mixed_versions.py', []],
  ['every mix of three members with 0.1.0', '../integration/upgrades/mixed_versions.py', ['--every-mix', holdfast_exe]],
  ['the end of an upgrade from 0.1.0', '../integration/upgrades/version_gate.py', []],
]
  test(t[0], python, args: [files(t[1]), holdfastd_exe, t[2]], suite: ['integration', 'soak', 'upgrades'], timeout: 600,
    is_parallel: false)
endforeach
foreach release : ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0']
  test('mixed cluster, upgrade and pair with ' + release, pytest, args: [pytest_args, files('test_mixed_releases.py'), '-k', release],
    depends: pytest_programs, env: pytest_env, suite: ['integration', 'soak', 'upgrades'], timeout: 600, is_parallel: false)
endforeach
test('listed peers beside earlier releases', pytest, args: [pytest_args, files('test_mixed_peers.py')],
  depends: pytest_programs, env: pytest_env, suite: ['integration', 'soak', 'upgrades'], timeout: 600, is_parallel: false)
test('an upgrade from 0.4.0 with much data', pytest, args: [pytest_args, files('test_upgrade_space.py')],
  depends: pytest_programs, env: pytest_env, suite: ['integration', 'soak', 'upgrades'], timeout: 900, is_parallel: false)
test('a rolling upgrade on an idle machine', pytest, args: [pytest_args, files('../integration/upgrades/test_rolling_upgrade.py')],
  depends: pytest_programs, env: pytest_env + {'HOLDFAST_QUIET_MACHINE': '1'}, suite: ['integration', 'soak', 'upgrades'], timeout: 600,
  is_parallel: false)
