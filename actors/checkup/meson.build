checkup_sources = files('check_program.cpp', 'checkup_actor.cpp', 'link_carrier.cpp')
