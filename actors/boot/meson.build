# The actor that serves boot files. Its rules are in subprojects/rebar.
boot_sources = files('boot_actor.cpp', 'boot_server.cpp', 'content_cache.cpp', 'lookup_thread.cpp')
boot_needs = [serving_dep, rebar_dep]
