# A separate library, so that a new commit recompiles one line and relinks only the programs that print it.
version_source = vcs_tag(command: [find_program('../commit.sh').full_path()], fallback: 'unknown',
  input: 'version.cpp.in', output: 'version.cpp')
version_dep = declare_dependency(link_with: static_library('holdfast_version', version_source, include_directories: root_inc,
  override_options: 'unity=off'))
