standby_sources = files('fork/diverged_folder.cpp', 'fork/fork_healer.cpp', 'gate/gate_keeper.cpp', 'gate/sync_gate.cpp',
  'roles/epoch_answer.cpp', 'roles/known_nodes.cpp', 'roles/presence.cpp', 'roles/role_changes.cpp', 'roles/role_file.cpp',
  'roles/role_following.cpp', 'roles/role_keeper.cpp', 'roles/role_plan.cpp', 'roles/role_probing.cpp', 'roles/role_store.cpp',
  'sink/contact_call.cpp', 'sink/contact_host.cpp', 'sink/first_contact.cpp', 'sink/pair_certificate.cpp', 'sink/sink_impl.cpp', 'sink/sink_space.cpp',
 
  'sink/sink_plan.cpp', 'sink/source_link.cpp', 'standby.cpp', 'standby_impl.cpp', 'standby_part.cpp', 'streams/log_stream.cpp',
  'streams/log_stream_sending.cpp', 'streams/stream_list.cpp', 'streams/stream_plan.cpp', 'streams/stream_window.cpp',
  'standby_inspection.cpp')
standby_needs = [protocol_dep]
