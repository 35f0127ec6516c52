# The routes and background tasks of provisioning. Its rules are in subprojects/rebar.
rebar_api_sources = files('absent_routes.cpp', 'boot/unpack_plans.cpp', 'boot/unpack_task.cpp', 'content/content_routes.cpp',
  'content/flag_sweep.cpp', 'jobs/job_log_moving.cpp', 'jobs/job_purging.cpp', 'jobs/job_routes.cpp', 'jobs/log_reader.cpp',
  'machines/machine_routes.cpp', 'machines/pool_steps.cpp', 'params/param_routes.cpp', 'pref_routes.cpp', 'provisioning.cpp',
  'render/render_routes.cpp', 'revalidation_task.cpp', 'validation_routes.cpp')
rebar_api_needs = [generic_api_dep, rebar_dep]
rebar_api_dep = declare_dependency(dependencies: rebar_api_needs,
  link_with: static_library('holdfast_rebar_api', rebar_api_sources, dependencies: rebar_api_needs))
