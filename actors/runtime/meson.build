runtime_sources = files('actor_directory.cpp', 'actor_host.cpp', 'asio_clock.cpp', 'asio_scheduler.cpp', 'asker.cpp',
  'bulk_pace.cpp', 'door.cpp', 'lane.cpp', 'mark_ring.cpp', 'message_recorder.cpp', 'relay.cpp', 'shared/space_tracker.cpp',
  'tasks.cpp', 'inspection/actor_state.cpp', 'inspection/label.cpp', 'inspection/mailbox_counts.cpp',
  'inspection/message_trace.cpp', 'inspection/task_list.cpp')
