# Text, JSON, values, logging and process spawning.
project('util', 'cpp', default_options: ['cpp_std=c++20', 'warning_level=3'])

sources = files('src/address_map.cpp', 'src/base64.cpp', 'src/error_table.cpp', 'src/hex.cpp', 'src/ip_text.cpp',
  'src/json_members.cpp', 'src/json_reader.cpp', 'src/json_text.cpp', 'src/json_value.cpp', 'src/limit_values.cpp', 'src/file_systems.cpp',
  'src/process_limits.cpp',
  'src/log_line.cpp', 'src/logged_fields.cpp', 'src/paths.cpp', 'src/process.cpp', 'src/secret_line.cpp',
  'src/tcp_statistics.cpp', 'src/text_input.cpp', 'src/timestamp.cpp',
  'src/unicode.cpp', 'src/utf8.cpp', 'src/uuid.cpp', 'src/values.cpp', 'src/wire.cpp', 'src/work_meter.cpp', 'src/log_names.cpp')
needs = [dependency('libutf8proc'), dependency('RapidJSON'), dependency('spdlog'), dependency('fmt')]
json_reader_sources = files('src/json_reader.cpp', 'src/json_value.cpp', 'src/work_meter.cpp') # a test compiles them with sanitizers
lib = static_library('holdfast_util', sources, include_directories: 'include', dependencies: needs)
util_dep = declare_dependency(link_with: lib, include_directories: 'include', dependencies: needs)
