cluster_sources = files('cluster.cpp', 'cluster_actor.cpp', 'enrolment/admission.cpp', 'enrolment/enrolment.cpp',
  'enrolment/enrolment_rules.cpp', 'enrolment/join.cpp', 'enrolment/join_moves.cpp', 'enrolment/join_tickets.cpp',
  'enrolment/reach_trial.cpp', 'enrolment/renewal.cpp', 'entitlement.cpp', 'entitlement_check.cpp', 'format_gate.cpp',
  'hand_over.cpp', 'health.cpp', 'known_facts.cpp', 'member_calls.cpp', 'member_client.cpp', 'member_links.cpp',
  'operation/address_change.cpp', 'operation/backup_turn.cpp', 'operation/departure.cpp', 'operation/dissolution.cpp',
  'operation/restarts.cpp', 'operation/turn_rules.cpp', 'own_files.cpp', 'own_node.cpp', 'own_record.cpp', 'removal.cpp',
  'routing.cpp', 'snapshot.cpp', 'trust_exchange.cpp', 'trust_view.cpp', 'upkeep/backup_care.cpp', 'upkeep/certificate_rules.cpp',
  'upkeep/cluster_certificate.cpp', 'upkeep/copied_members.cpp', 'upkeep/copies.cpp', 'upkeep/file_calls.cpp',
  'upkeep/member_records.cpp', 'upkeep/start_comparison.cpp', 'upkeep/state_repair.cpp', 'upkeep/trust_watch.cpp',
  'upkeep/upkeep.cpp', 'upkeep/vote_rules.cpp', 'vip_calls.cpp')
cluster_needs = [protocol_dep]
