# The readers of the console stream: `holdfast status`, `console`, `journal`, `trace` and `actors`.
# A library of its own: curses.h has macros such as OK and ERR, which no other file of a unit is to see.
display_lib = static_library('holdfast_display', 'display.cpp', include_directories: root_inc,
  dependencies: [dependency('ncursesw'), store_dep], override_options: cli_options)
console_lib = static_library('holdfast_console',
  'condition.cpp', 'connection.cpp', 'etcd_summary.cpp', 'feed.cpp', 'keys.cpp', 'line.cpp', 'live.cpp', 'model.cpp', 'reach.cpp',
  'recording.cpp', 'repeated_events.cpp', 'standing_findings.cpp',
  'run_actors.cpp', 'run_console.cpp', 'run_journal.cpp', 'run_trace.cpp', 'space_summary.cpp', 'verdict.cpp', 'write_path.cpp',
  'screens/actors_view.cpp', 'screens/address_view.cpp', 'screens/cluster_view.cpp', 'screens/files_view.cpp',
  'screens/findings_view.cpp', 'screens/frame.cpp', 'screens/inspection.cpp', 'screens/journal_view.cpp', 'screens/links_view.cpp',
  'screens/supervision_view.cpp',
  'screens/table.cpp', 'screens/text.cpp', 'screens/view.cpp', 'screens/waits_view.cpp', 'screens/write_steps.cpp',
  'screens/writes_view.cpp',
  dependencies: [client_dep, findings_dep], override_options: cli_options)
console_dep = declare_dependency(link_with: [console_lib, display_lib], dependencies: client_dep)
