# The header of tools/pch again, because g++ cannot use that one without optimization.
unit_pch_dep = []
if uses_pch
  unit_pch_object = static_library('unit_pch', pch_source, cpp_args: '-xc++-header', dependencies: net_deps,
    override_options: unit_options + 'unity=off', build_by_default: false).extract_objects(pch_source)
  unit_pch_dep = declare_dependency(compile_args: '-iquote' + meson.current_build_dir(),
    sources: custom_target(input: unit_pch_object, output: 'precompiled.hpp.gch', command: ['ln', '-f', '@INPUT@', '@OUTPUT@']))
endif
