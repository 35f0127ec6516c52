test('rotation', executable('unit_rotation', 'rotation_news_test.cpp', 'rotation_plan_test.cpp', 'token_plan_test.cpp', 'trust_records_test.cpp', dependencies: [rotation_dep, protocol_dep, unit_dep],
  override_options: unit_options), suite: 'pure', timeout: 60)
