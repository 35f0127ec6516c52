rotation_sources = files('root_rotation.cpp', 'rotation_actor.cpp', 'rotation_news.cpp', 'rotation_plan.cpp', 'token_plan.cpp',
  'trust_records.cpp')
