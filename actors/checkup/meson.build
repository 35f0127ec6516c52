# checkup: measures this host for the rules that move the active role. Built in actors/.
checkup_sources = files('check_program.cpp', 'checkup_actor.cpp', 'link_carrier.cpp')
