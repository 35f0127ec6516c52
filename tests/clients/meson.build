# What existing clients of the API rely on, against real daemons. None judges a short time, so they run beside others.
if is_variable('holdfastd_exe')
foreach t : [
  ['clients: objects, lists and packs', 'one_node.py', [holdfast_exe]],
  ['clients: task lists, pools, whoami', 'machines.py', []],
  ['clients: templates', 'rendering.py', [holdfast_exe]],
  ['clients: tokens and secrets in templates', 'render_tokens.py', [holdfast_exe]],
  ['clients: members, links, watches', 'members.py', [holdfast_exe]],
  ['clients: responses to the proxy of an agent', 'agent_proxy.py', []],
]
  test(t[0], python, args: [files(t[1]), holdfastd_exe, t[2]], suite: 'integration', timeout: 150)
endforeach
test('clients: a day with the Python client', python, suite: ['integration', 'soak'], timeout: 150,
  args: [files('python_client.py'), holdfastd_exe, meson.current_build_dir() / 'venv'], env: {'HOLDFAST_TEST_NETWORK': 'host'})
test('clients: jobs of the real agent survive failovers', python, suite: ['integration', 'soak'], timeout: 900,
  args: [files('real_agent.py'), holdfastd_exe], is_parallel: false)
test('clients: a workflow of community tasks survives a power loss', python, suite: ['integration', 'soak'], timeout: 900,
  args: [files('real_workflow.py'), holdfastd_exe], is_parallel: false)
test('clients: the community pack wipes and installs once', python, suite: ['integration', 'soak'], timeout: 900,
  args: [files('real_install.py'), holdfastd_exe], is_parallel: false)
test('clients: the real drpcli works through three partial failures', python, suite: ['integration', 'soak'], timeout: 900,
  args: [files('real_client_faults.py'), holdfastd_exe, holdfast_exe, sync_delay], is_parallel: false)
foreach release : ['0.4.0', '0.5.0']
  test('clients: drpcli and etcdctl write through an upgrade from ' + release, python, suite: ['integration', 'soak', 'upgrades'],
    args: [files('real_upgrade.py'), holdfastd_exe, holdfast_exe, release], timeout: 900, is_parallel: false)
endforeach
endif
