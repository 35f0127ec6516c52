# The actor runtime: CAF on the Asio event loop, the counting base, the bridge from coroutines to actors.
# Built in actors/.
runtime_sources = files('actor_directory.cpp', 'actor_host.cpp', 'asio_clock.cpp', 'asio_scheduler.cpp', 'asker.cpp', 'bulk_pace.cpp', 'relay.cpp',
  'mark_ring.cpp', 'message_recorder.cpp', 'door.cpp', 'lane.cpp')
