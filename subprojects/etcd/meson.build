# The rules of etcd's v3 API over Holdfast's object store: keys with history, transactions, leases and watches.
project('etcd', 'cpp', default_options: ['cpp_std=c++20', 'warning_level=3'])

subdir('proto')
sources = files('src/access.cpp', 'src/codec.cpp', 'src/execute.cpp', 'src/import.cpp', 'src/keyspace.cpp', 'src/kv.cpp',
  'src/leases.cpp', 'src/maintenance.cpp', 'src/records.cpp', 'src/timeline.cpp', 'src/validate.cpp', 'src/versions.cpp',
  'src/watch_index.cpp', 'src/watch_set.cpp', 'src/json_request.cpp', 'src/deletion.cpp', 'src/history_index.cpp',
  'src/count_cache.cpp', 'src/range_encoder.cpp')
needs = [subproject('store').get_variable('store_dep'), etcd_messages_dep]
lib = static_library('holdfast_etcd', sources, include_directories: 'include', dependencies: needs)
etcd_dep = declare_dependency(link_with: lib, include_directories: 'include', dependencies: needs)

subdir('tests')
