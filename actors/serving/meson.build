# What the actors of the three ports share.
serving_sources = files('actor_file_client.cpp', 'change_hub.cpp', 'download_rules.cpp', 'fair_queue.cpp', 'file_client.cpp',
  'listener_probe.cpp', 'listener_set.cpp', 'member_client.cpp', 'node_state.cpp', 'node_status.cpp', 'replay_client.cpp',
  'serving_role.cpp', 'work_pool.cpp', 'amended_exchange.cpp', 'write_book.cpp')
serving_needs = [objects_dep, audit_dep]
