# Each folder is one library, NAME_dep, and sees the runtime but no other actor. Its meson.build sets:
#   NAME_sources
#   NAME_faulty_sources  optional: files that holdfastd-unsafe compiles again with planted faults
#   NAME_needs           optional: further dependencies
foreach name : ['runtime', 'protocol', 'audit', 'serving', 'node', 'consensus', 'replay', 'peer', 'vip', 'checkup', 'health', 'cluster',
                'rotation', 'transfer', 'standby', 'boot', 'etcd']
  subdir(name)
  needs = [get_variable(name + '_needs', []), get_variable('runtime_dep', []), messages_dep, net_dep, caf_dep]
  faulty = get_variable(name + '_faulty_sources', [])
  apart = []
  if get_option('unsafe_faults') and faulty.length() > 0 # a separate object, which the linker can leave out
    apart = static_library('holdfast_' + name + '_apart', faulty, dependencies: needs).extract_all_objects(recursive: false)
    faulty = []
  endif
  built = static_library('holdfast_' + name, get_variable(name + '_sources'), faulty, objects: apart, dependencies: needs)
  set_variable(name + '_dep', declare_dependency(link_with: built, dependencies: needs))
endforeach
subdir('api')
