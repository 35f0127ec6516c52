# Digital Rebar's provisioning rules: params, jobs, pools, content packs, rendering and boot paths.
project('rebar', 'cpp', default_options: ['cpp_std=c++20', 'warning_level=3'])

sources = files('src/content/backing_store.cpp', 'src/content/builtin_objects.cpp', 'src/content/content_layers.cpp',
  'src/content/content_meta.cpp', 'src/content/feature_flags.cpp', 'src/content/pack_versions.cpp', 'src/content/user_data.cpp',
  'src/default_rules.cpp', 'src/grants/approver.cpp', 'src/grants/assignments.cpp', 'src/grants/content_grants.cpp',
  'src/grants/grant_record.cpp', 'src/grants/job_grants.cpp', 'src/jobs/job_log.cpp', 'src/jobs/job_rules.cpp',
  'src/install/copied_record.cpp', 'src/install/hardware.cpp', 'src/install/installation.cpp', 'src/install/installer_checks.cpp',
  'src/install/inventory.cpp', 'src/install/order_rules.cpp', 'src/install/order_use.cpp', 'src/install/user_values.cpp',
  'src/jobs/log_backlog.cpp', 'src/jobs/log_packs.cpp',
  'src/jobs/log_head.cpp', 'src/jobs/log_parts.cpp', 'src/jobs/machine_progress.cpp', 'src/jobs/machine_state.cpp',
  'src/jobs/task_list.cpp', 'src/kind_table.cpp', 'src/machines/machine_match.cpp', 'src/machines/machine_terms.cpp',
  'src/machines/boot_progress.cpp', 'src/content/missing_content.cpp',
  'src/machines/pool_moves.cpp', 'src/machines/pool_request.cpp',
  'src/network/address_owners.cpp', 'src/network/machine_addresses.cpp',
  'src/network/network_rules.cpp', 'src/newer_kinds.cpp', 'src/own_checks.cpp', 'src/params/param_checks.cpp',
  'src/params/param_schema.cpp', 'src/params/param_sources.cpp', 'src/params/param_values.cpp', 'src/params/schema_match.cpp',
  'src/params/secure_values.cpp', 'src/params/string_formats.cpp', 'src/prefs.cpp', 'src/rebar.cpp', 'src/rules_of_kinds.cpp',
  'src/tokens/machine_tokens.cpp', 'src/tokens/revocation.cpp')
render_sources = files('src/boot/boot_audit.cpp', 'src/boot/images.cpp', 'src/boot/locator.cpp', 'src/boot/path_index.cpp',
  'src/render/render.cpp', 'src/render/repositories.cpp', 'src/render/root_object.cpp', 'src/render/session.cpp',
  'src/render/session_params.cpp', 'src/render/session_secrets.cpp', 'src/render/stored_objects.cpp',
  'src/render/template_checks.cpp', 'src/render/text_forms.cpp')
needs = [subproject('objects').get_variable('objects_dep'), subproject('gotemplate').get_variable('gotemplate_dep'),
  subproject('etcd').get_variable('etcd_dep'), dependency('yaml-0.1')]
# Together they are too large for one compiler unit.
render = static_library('holdfast_render', render_sources, include_directories: 'include', dependencies: needs)
lib = static_library('holdfast_rebar', sources, objects: render.extract_all_objects(recursive: false),
  include_directories: 'include', dependencies: needs)
rebar_dep = declare_dependency(link_with: lib, include_directories: 'include', dependencies: needs)

subdir('tests')
