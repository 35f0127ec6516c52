# consensus: the raft core's owner. Built in actors/.
consensus_sources = files('activation.cpp', 'consensus_actor.cpp', 'consensus_output.cpp', 'consensus_role.cpp', 'held_entries.cpp',
  'write_marker.cpp')
