test('unit: vip', executable('unit_vip', 'ticket_book_test.cpp', 'vip_actor_test.cpp', 'vip_crossing_test.cpp', 'vip_lease_test.cpp',
  'vip_notice_test.cpp', 'vip_rules_test.cpp', dependencies: [protocol_dep, unit_dep, vip_dep],
  override_options: unit_options),
  suite: ['unit', 'pure', 'sanitize'], timeout: 60)
test('vip: the guard on a real interface', executable('unit_vip_guard', 'guard_kernel_test.cpp',
  'guard_process_test.cpp', 'guard_script_test.cpp', 'guard_several_test.cpp',
  'script_rights_test.cpp',
  dependencies: [doctest_dep, vip_dep],
  override_options: unit_options), suite: 'root', timeout: 120)
