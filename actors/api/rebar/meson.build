# Digital Rebar's provisioning rules.
rebar_sources = files('absent_routes.cpp', 'content/backing_store.cpp', 'content/builtin_objects.cpp',
  'content/content_layers.cpp', 'content/content_meta.cpp', 'content/content_routes.cpp', 'content/feature_flags.cpp',
  'content/flag_sweep.cpp', 'content/pack_versions.cpp', 'content/user_data.cpp',
  'default_rules.cpp', 'jobs/job_actions.cpp', 'jobs/job_log.cpp',
  'jobs/job_log_moving.cpp', 'jobs/job_purging.cpp', 'jobs/job_routes.cpp', 'jobs/job_rules.cpp', 'jobs/log_head.cpp',
  'jobs/log_parts.cpp', 'jobs/log_reader.cpp', 'jobs/machine_progress.cpp', 'jobs/task_list.cpp', 'kind_table.cpp',
  'machines/machine_match.cpp', 'machines/machine_routes.cpp', 'machines/machine_terms.cpp',
  'machines/pool_moves.cpp', 'machines/pool_steps.cpp', 'network/network_rules.cpp',
  'newer_kinds.cpp', 'own_checks.cpp', 'params/param_checks.cpp', 'params/param_routes.cpp', 'params/param_schema.cpp',
  'params/param_values.cpp', 'params/schema_match.cpp', 'params/secure_values.cpp', 'params/string_formats.cpp',
  'pref_routes.cpp', 'prefs.cpp', 'rebar.cpp', 'revalidation_task.cpp', 'rules_of_kinds.cpp', 'validation_routes.cpp',
  'tokens/assignments.cpp', 'tokens/machine_tokens.cpp')
rebar_dep = declare_dependency(link_with: static_library('holdfast_rebar', rebar_sources, dependencies: generic_api_dep),
  dependencies: generic_api_dep)
