test('activation', executable('unit_activation', 'redundancy_test.cpp', 'activation_test.cpp', 'commit_news_test.cpp', 'held_entries_test.cpp', 'large_entry_test.cpp', 'successor_test.cpp',
  'duties_test.cpp', 'role_lines_test.cpp', 'silence_test.cpp', 'role_rules_test.cpp', 'digest_book_test.cpp', 'proposal_indexes_test.cpp',
  'active_change_test.cpp', 'link_view_test.cpp',
  dependencies: [consensus_dep, replay_dep, unit_dep], override_options: unit_options), suite: 'pure', timeout: 30)
# The three actors of the replicated state together, on the deterministic scheduler.
test('consensus group', executable('unit_consensus', 'group_test.cpp', 'hand_over_test.cpp', 'log_adoption_test.cpp', 'log_cutting_test.cpp', 'log_stream_test.cpp', 'log_disk_test.cpp', 'log_writer_test.cpp',
  'order_test.cpp', 'sealed_log_test.cpp',
  dependencies: [consensus_dep, replay_dep, unit_dep], override_options: unit_options), suite: 'unit', timeout: 120)
