# Digital Rebar's provisioning rules.
rebar_sources = files('absent_routes.cpp', 'content/backing_store.cpp', 'content/builtin_objects.cpp',
  'content/content_layers.cpp', 'content/content_meta.cpp', 'content/content_routes.cpp', 'content/feature_flags.cpp',
  'content/flag_sweep.cpp', 'content/pack_versions.cpp', 'content/user_data.cpp',
  'default_rules.cpp', 'jobs/job_log.cpp',
  'jobs/job_log_moving.cpp', 'jobs/job_purging.cpp', 'jobs/job_routes.cpp', 'jobs/job_rules.cpp', 'jobs/log_head.cpp',
  'jobs/log_parts.cpp', 'jobs/log_reader.cpp', 'jobs/machine_progress.cpp', 'jobs/machine_state.cpp', 'jobs/task_list.cpp',
  'kind_table.cpp',
  'machines/machine_match.cpp', 'machines/machine_routes.cpp', 'machines/machine_terms.cpp',
  'machines/pool_moves.cpp', 'machines/pool_steps.cpp', 'network/address_owners.cpp', 'network/machine_addresses.cpp',
  'network/network_rules.cpp',
  'newer_kinds.cpp', 'own_checks.cpp', 'params/param_checks.cpp', 'params/param_routes.cpp', 'params/param_schema.cpp',
  'params/param_values.cpp', 'params/schema_match.cpp', 'params/secure_values.cpp', 'params/string_formats.cpp',
  'pref_routes.cpp', 'prefs.cpp', 'provisioning.cpp', 'rebar.cpp', 'revalidation_task.cpp', 'rules_of_kinds.cpp', 'validation_routes.cpp',
  'params/param_sources.cpp', 'tokens/machine_tokens.cpp', 'tokens/revocation.cpp')
render_sources = files('render/render.cpp', 'render/render_routes.cpp', 'render/repositories.cpp', 'render/root_object.cpp',
  'render/session.cpp', 'render/session_params.cpp', 'render/session_secrets.cpp', 'render/stored_objects.cpp',
  'render/template_checks.cpp', 'render/text_forms.cpp')
boot_sources = files('boot/boot_actor.cpp', 'boot/boot_audit.cpp', 'boot/boot_server.cpp', 'boot/content_cache.cpp', 'boot/images.cpp',
  'boot/locator.cpp', 'boot/path_index.cpp', 'boot/unpack_plans.cpp', 'boot/unpack_task.cpp')
grant_sources = files('grants/approver.cpp', 'grants/assignments.cpp', 'grants/content_grants.cpp', 'grants/grant_record.cpp',
  'grants/job_grants.cpp')
rebar_needs = [generic_api_dep, gotemplate_dep, etcd_dep, dependency('yaml-0.1')]
render_objects = static_library('holdfast_render', render_sources, dependencies: rebar_needs).extract_all_objects(recursive: false)
boot_objects = static_library('holdfast_boot', boot_sources, dependencies: rebar_needs).extract_all_objects(recursive: false)
grant_objects = static_library('holdfast_grants', grant_sources, dependencies: rebar_needs).extract_all_objects(recursive: false)
rebar_dep = declare_dependency(dependencies: rebar_needs,
  link_with: static_library('holdfast_rebar', rebar_sources, objects: [render_objects, boot_objects, grant_objects],
    dependencies: rebar_needs))
