# The agent that runs a machine's jobs. The CLI links it, and the daemon contains it as one static file.
embed = [python, files('embed.py'), '@OUTPUT@']
agent_sources = [files('agent_loop.cpp', 'api_client.cpp', 'commands.cpp', 'connection.cpp', 'host.cpp', 'inventory.cpp',
    'job_log.cpp', 'job_runner.cpp', 'rules.cpp', 'server_trust.cpp', 'setup.cpp', 'token_rotation.cpp'),
  custom_target('agent_files', output: 'embedded_files.cpp', input: ['helper.sh', 'holdfast-agent.service'],
    command: [embed, 'tools/agent/embedded_files.hpp', 'helper_script', '@INPUT0@', 'service_unit', '@INPUT1@'])]
agent_headers = [boost_dep, rapidjson_dep, util_dep.partial_dependency(includes: true)]
agent_lib = static_library('holdfast_agent', agent_sources, include_directories: root_inc, dependencies: agent_headers,
  override_options: 'optimization=g')
agent_dep = declare_dependency(link_with: agent_lib, include_directories: root_inc, dependencies: [net_dep, util_dep])

# The runtimes of sanitizers and of the fuzzer cannot be linked statically.
instrumented = get_option('b_sanitize') != 'none'
agent_exe = executable('holdfast-agent', 'main.cpp', '../../net/asio_library.cpp', '../../net/dialer.cpp',
  subproject('util').get_variable('json_reader_sources'), instrumented ? agent_sources : [],
  link_with: instrumented ? [] : agent_lib, include_directories: root_inc,
  link_args: get_option('fuzz') ? [] : ['-static', '-s'],
  dependencies: [agent_headers, dependency('libssl', static: true), dependency('libcrypto', static: true),
    cpp.find_library('boost_url', static: true)],
  override_options: ['b_sanitize=none', 'b_pie=false', 'optimization=g'])
agent_image_dep = declare_dependency(link_with: static_library('agent_image',
  custom_target('agent_image', output: 'static_image.cpp', input: agent_exe,
    command: [embed, 'tools/agent/static_image.hpp', 'static_image', '@INPUT@']),
  include_directories: root_inc))
