# Go's text/template language with Sprig's functions, within limits on work, memory and depth.
project('holdfast-gotemplate', 'cpp', version: '0.1.0', meson_version: '>=1.0.0',
  default_options: ['cpp_std=c++20', 'warning_level=3', 'optimization=2', 'debug=false', 'b_ndebug=false'])
add_project_arguments('-Wconversion', '-Wshadow', '-Wno-psabi', '-Wno-restrict', language: 'cpp')
if meson.get_compiler('cpp').get_id() == 'clang' # the options above include some that only g++ has
  add_project_arguments('-Wno-unknown-warning-option', language: 'cpp')
endif

sources = files('src/arena.cpp', 'src/context.cpp', 'src/error.cpp', 'src/evaluate_pipeline.cpp', 'src/evaluator.cpp',
  'src/format_directives.cpp', 'src/format_number.cpp', 'src/format_string.cpp', 'src/format_value.cpp',
  'src/json_reader.cpp', 'src/json_writer.cpp', 'src/lexer.cpp', 'src/literals.cpp', 'src/parse_pipeline.cpp',
  'src/parser.cpp', 'src/runtime.cpp', 'src/template.cpp', 'src/unicode.cpp', 'src/value.cpp',
  'src/functions/builtins.cpp', 'src/functions/dictionaries.cpp', 'src/functions/encodings.cpp',
  'src/functions/escaping.cpp', 'src/functions/letter_case.cpp', 'src/functions/lists.cpp', 'src/functions/numbers.cpp',
  'src/functions/paths.cpp', 'src/functions/regex.cpp', 'src/functions/regex_compiler.cpp',
  'src/functions/registry.cpp', 'src/functions/strings.cpp', 'src/functions/types.cpp')
needs = [dependency('libcrypto'), dependency('libutf8proc'), dependency('RapidJSON'), dependency('re2')]
lib = static_library('holdfast_gotemplate', sources, include_directories: 'include', dependencies: needs)
gotemplate_dep = declare_dependency(link_with: lib, include_directories: 'include')

subdir('tests')
