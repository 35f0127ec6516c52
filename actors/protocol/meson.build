# The JSON forms of messages, for actors that talk to clients or to other members.
protocol_sources = files('health_json.cpp', 'member_protocol.cpp', 'sample.cpp', 'standby_json.cpp', 'supervision_json.cpp',
  'inspection/actor_names.cpp', 'inspection/inspector.cpp', 'inspection/wait_chains.cpp')
