health_sources = files('health_actor.cpp', 'health_monitor.cpp', 'health_report.cpp', 'health_source.cpp',
  'journal.cpp', 'trends.cpp')
health_faulty_sources = files('plantable.cpp')
health_needs = [findings_dep, protocol_dep]
