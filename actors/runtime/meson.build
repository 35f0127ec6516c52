runtime_sources = files('actor_directory.cpp', 'actor_host.cpp', 'asio_clock.cpp', 'asio_scheduler.cpp', 'asker.cpp',
  'bulk_pace.cpp', 'door.cpp', 'lane.cpp', 'mark_ring.cpp', 'message_recorder.cpp', 'relay.cpp', 'shared/space_tracker.cpp', 'tasks.cpp')
