# The actor that serves etcd's v3 API. Its rules are in subprojects/etcd.
etcd_server_sources = files('accounts.cpp', 'admin_routes.cpp', 'call_queue.cpp', 'context.cpp', 'etcd_actor.cpp', 'forwarder.cpp',
  'http2_session.cpp', 'keyspace_source.cpp', 'member_info.cpp', 'member_role.cpp', 'methods.cpp', 'rpc.cpp', 'sequencer.cpp',
  'server.cpp', 'server_calls.cpp', 'transport.cpp', 'watch_service.cpp')
etcd_faulty_sources = files('plantable.cpp') # holdfastd-unsafe puts its own in place of it
etcd_server_needs = [generic_api_dep, etcd_dep, dependency('libnghttp2')]
etcd_apart = static_library('holdfast_etcd_apart', etcd_faulty_sources, dependencies: etcd_server_needs)
etcd_server_dep = declare_dependency(dependencies: etcd_server_needs,
  link_with: static_library('holdfast_etcd_server', etcd_server_sources, dependencies: etcd_server_needs,
    objects: etcd_apart.extract_all_objects(recursive: false)))
