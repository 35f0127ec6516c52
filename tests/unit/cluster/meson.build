test('cluster', executable('unit_cluster', 'certificate_rules_test.cpp', 'change_fate_test.cpp', 'copied_members_test.cpp', 'enrolment_rules_test.cpp', 'entitlement_test.cpp', 'ha_state_test.cpp', 'instance_lock_test.cpp', 'join_file_test.cpp', 'member_key_test.cpp', 'old_backups_test.cpp', 'state_judgement_test.cpp', 'state_repairs_test.cpp', 'tree_backup_test.cpp', 'trust_view_test.cpp', 'vote_rules_test.cpp', 'operation_rules_test.cpp',
  'setup_rules_test.cpp', 'formation_rules_test.cpp', 'commands_test.cpp',
  dependencies: [cluster_dep, unit_dep], override_options: unit_options), suite: 'pure', timeout: 60)
# Parts of the actor, without the others.
test('cluster: the exchange of trust', executable('unit_cluster_parts', 'join_moves_test.cpp', 'member_protocol_test.cpp', 'trust_exchange_test.cpp',
  'trust_renewal_test.cpp', dependencies: [cluster_dep, unit_dep],
  override_options: unit_options), suite: 'pure', timeout: 60)
