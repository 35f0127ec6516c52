# The rules that turn health reports into findings, for the daemon and for `ha doctor`.
project('findings', 'cpp', default_options: ['cpp_std=c++20', 'warning_level=3'])

sources = files('src/findings_backup.cpp', 'src/findings_clock.cpp',
  'src/finding_book.cpp', 'src/findings.cpp', 'src/findings_duties.cpp', 'src/findings_files.cpp',
  'src/findings_member.cpp', 'src/findings_removal.cpp', 'src/findings_services.cpp', 'src/findings_settings.cpp',
  'src/findings_space.cpp', 'src/findings_standby.cpp', 'src/findings_trust.cpp', 'src/findings_vip.cpp',
  'src/causes.cpp', 'src/findings_links.cpp', 'src/member_view.cpp')
needs = [subproject('store').get_variable('store_dep')]
lib = static_library('holdfast_findings', sources, include_directories: 'include', dependencies: needs)
findings_dep = declare_dependency(link_with: lib, include_directories: 'include', dependencies: needs)
