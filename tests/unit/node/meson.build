test('supervisor', executable('unit_supervisor', 'escalation_test.cpp', 'restart_policy_test.cpp', 'supervisor_test.cpp',
  dependencies: [node_dep, unit_dep], override_options: unit_options), suite: 'unit', timeout: 60)
test('unit: findings, trends and the journal', executable('unit_health', 'findings_test.cpp', 'health_test.cpp',
  'link_findings_test.cpp', 'partial_findings_test.cpp', dependencies: [node_dep, health_dep, unit_dep], override_options: unit_options),
  suite: ['unit', 'pure'], timeout: 60)
test('unit: inspections and chains of waits', executable('unit_inspection', 'inspection_test.cpp',
  dependencies: [protocol_dep, unit_dep], override_options: unit_options), suite: ['unit', 'pure'], timeout: 60)
