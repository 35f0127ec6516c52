# The backup folder: `holdfast backup` and `holdfast restore`.
backup_deps = [client_dep, wal_dep, objects_dep, rebar_dep.partial_dependency(includes: true)]
backup_lib = static_library('holdfast_backup',
  'backup_archive.cpp', 'backup_folder.cpp', 'backup_hooks.cpp', 'backup_index.cpp', 'backup_job.cpp', 'backup_list.cpp',
  'backup_run.cpp', 'backup_verify.cpp', 'content_copy.cpp', 'content_file.cpp', 'content_index.cpp', 'log_copy.cpp',
  'log_replay.cpp', 'moment.cpp', 'pending_installations.cpp', 'recovery_keys.cpp', 'restore.cpp', 'restore_point.cpp', 'retention.cpp',
  'seen_files.cpp', 'source_position.cpp',
  dependencies: backup_deps, override_options: cli_options)
backup_dep = declare_dependency(link_with: backup_lib, dependencies: backup_deps)
