# One precompiled header for all targets that use net_dep. Meson's own would be compiled again for each target.
# It is compiled as the object of a library, so that it gets the same options as every other unit.
pch_dep = []
if uses_pch
  pch_source = files('libraries.cpp')
  pch_object = static_library('pch', pch_source, cpp_args: '-xc++-header', dependencies: net_deps, override_options: 'unity=off',
    build_by_default: false).extract_objects(pch_source)
  pch_dep = declare_dependency(compile_args: '-iquote' + meson.current_build_dir(),
    sources: custom_target(input: pch_object, output: 'precompiled.hpp.gch', command: ['ln', '-f', '@INPUT@', '@OUTPUT@']))
endif
