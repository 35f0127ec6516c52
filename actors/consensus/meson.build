# consensus: the raft core's owner. Built in actors/.
consensus_sources = files('activation.cpp', 'consensus_actor.cpp', 'consensus_output.cpp', 'consensus_role.cpp', 'held_entries.cpp',
  'write_marker.cpp',
  'consensus_health.cpp', 'consensus_successor.cpp', 'digest_book.cpp', 'own_health.cpp', 'role_rules.cpp',
  'proposal_indexes.cpp', 'redundancy.cpp', 'consensus_switchover.cpp')
