consensus_sources = files('activation.cpp', 'consensus_actor.cpp', 'consensus_health.cpp', 'consensus_space.cpp',
  'consensus_output.cpp',
  'consensus_role.cpp', 'consensus_successor.cpp', 'consensus_switchover.cpp', 'digest_book.cpp', 'held_entries.cpp',
  'own_health.cpp', 'priority_rule.cpp', 'proposal_indexes.cpp', 'redundancy.cpp', 'role_rules.cpp', 'write_marker.cpp',
  'consensus_inspection.cpp', 'change_tracker.cpp', 'consensus_view.cpp', 'link_rule.cpp', 'summary_book.cpp')
