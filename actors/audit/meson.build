# The audit trail: a library of the ports, and no actor.
audit_sources = files('line_queue.cpp', 'rules.cpp', 'trail.cpp')
