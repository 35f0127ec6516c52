# Readers for the text and values that users supply, shared by the daemon and the CLI.
project('util', 'cpp', default_options: ['cpp_std=c++20', 'warning_level=3'])

util_inc = include_directories('include')
util_lib = static_library('holdfast_util', 'src/paths.cpp', 'src/text_input.cpp', 'src/timestamp.cpp', 'src/unicode.cpp', 'src/values.cpp',
  include_directories: util_inc, dependencies: dependency('libutf8proc'), cpp_args: ['-Wconversion', '-Wshadow'])
util_dep = declare_dependency(link_with: util_lib, include_directories: util_inc)
