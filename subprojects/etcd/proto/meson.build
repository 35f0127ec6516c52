protobuf_dep = dependency('protobuf', include_type: 'system')
protoc = find_program('protoc')
generated_sources = []
generated_headers = []
foreach name : ['etcd_rpc', 'etcd_internal', 'etcd_auth']
  generated = custom_target(name, input: name + '.proto', output: [name + '.pb.cc', name + '.pb.h'],
    depend_files: 'etcd_rpc.proto', command: [protoc, '--proto_path=@CURRENT_SOURCE_DIR@', '--cpp_out=@OUTDIR@', '@INPUT@'])
  generated_sources += generated[0]
  generated_headers += generated[1]
endforeach
# Generated code does not meet the project's warning level, and its files define the same static names.
generated_inc = include_directories('.', is_system: true)
etcd_messages_dep = declare_dependency(sources: generated_headers, include_directories: generated_inc, dependencies: protobuf_dep,
  link_with: static_library('holdfast_etcd_messages', generated_sources, generated_headers, dependencies: protobuf_dep,
    cpp_args: '-w', override_options: 'unity=off'))
