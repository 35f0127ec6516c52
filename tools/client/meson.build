# Sessions with a server, and the documents that a user gives or gets. All other parts of `holdfast` build on it.
cli_options = ['optimization=g'] # the program waits for people and for the network
client_deps = [net_dep, nodefiles_dep, messages_dep, fmt_dep, rapidjson_dep, dependency('yaml-0.1')]
client_lib = static_library('holdfast_client',
  'file_download.cpp', 'file_upload.cpp', 'folder_sync.cpp', 'https_transport.cpp', 'known_node.cpp', 'local_member.cpp',
  'node_memory.cpp', 'output.cpp', 'progress_bar.cpp', 'session.cpp', 'session_trust.cpp', 'settings.cpp', 'summary.cpp',
  'summary_columns.cpp', 'terminal.cpp', 'transport.cpp',
  'documents/document.cpp', 'documents/name_hint.cpp', 'documents/printable.cpp', 'documents/running_digest.cpp',
  'documents/source_file.cpp', 'documents/value_review.cpp', 'documents/written_document.cpp', 'documents/yaml_reader.cpp',
  'documents/yaml_scalar.cpp', 'documents/yaml_writer.cpp',
  include_directories: root_inc, dependencies: [client_deps, openssl_dep, version_dep], override_options: cli_options)
client_dep = declare_dependency(link_with: client_lib, include_directories: root_inc, dependencies: client_deps)
