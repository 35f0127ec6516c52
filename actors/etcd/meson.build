# The actor that serves etcd's v3 API. Its rules are in subprojects/etcd.
etcd_sources = files('accounts.cpp', 'writes/call_queue.cpp', 'context.cpp', 'etcd_actor.cpp', 'writes/forwarder.cpp',
  'http2_session.cpp', 'keyspace_source.cpp', 'member_info.cpp', 'member_role.cpp', 'methods.cpp', 'rpc.cpp',
  'writes/sequencer.cpp', 'server.cpp', 'server_calls.cpp', 'space_share.cpp', 'transport.cpp', 'watch_service.cpp',
  'call_records.cpp', 'writes/pipeline.cpp', 'loop_set.cpp', 'services/ranges.cpp', 'services/locks.cpp', 'services/probes.cpp')
etcd_faulty_sources = files('plantable.cpp')
etcd_needs = [serving_dep, etcd_rules_dep, dependency('libnghttp2')]
