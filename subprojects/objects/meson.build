# The rules of the object API: kinds, validation, queries, write plans, permissions and keys.
project('objects', 'cpp', default_options: ['cpp_std=c++20', 'warning_level=3'])

sources = files('src/bootstrap.cpp', 'src/delete_rules.cpp', 'src/dependants/availability.cpp', 'src/dependants/revalidation.cpp',
  'src/error_body.cpp', 'src/etag.cpp', 'src/file_lists.cpp', 'src/filters.cpp', 'src/indirect_filters.cpp',
  'src/keys/key_cursor.cpp', 'src/keys/key_deadlines.cpp', 'src/keys/key_list.cpp', 'src/keys/key_quota.cpp',
  'src/keys/key_value.cpp', 'src/keys/key_writes.cpp', 'src/kinds.cpp', 'src/model/model.cpp', 'src/name_rules.cpp',
  'src/object_defaults.cpp', 'src/object_list.cpp', 'src/object_records.cpp', 'src/object_shape.cpp', 'src/object_sight.cpp',
  'src/proposed/object_turns.cpp', 'src/proposed/proposed_view.cpp', 'src/proposed/proposed_writes.cpp',
  'src/query/filter_terms.cpp', 'src/query/index_range.cpp', 'src/query/projection.cpp', 'src/query/value_index.cpp',
  'src/scopes.cpp', 'src/sent_fields.cpp',
  'src/text/go_time.cpp', 'src/text/ipv4_range.cpp', 'src/text/json_patch.cpp', 'src/text/stored_array.cpp',
  'src/text/text_pattern.cpp', 'src/text/time_span.cpp', 'src/transaction_draft.cpp', 'src/validation.cpp', 'src/write_plans.cpp')
access_sources = files('src/access/auth_throttle.cpp', 'src/access/authorization.cpp', 'src/access/claims.cpp',
  'src/access/grants.cpp', 'src/access/identity.cpp', 'src/access/login_line.cpp', 'src/access/ownership.cpp',
  'src/access/password_hash.cpp', 'src/access/token_issuer.cpp')
needs = [subproject('crypto').get_variable('crypto_dep'), dependency('re2')]
# A separate compiler unit, because some of its local names occur in the other sources too.
access = static_library('holdfast_access', access_sources, include_directories: 'include', dependencies: needs)
lib = static_library('holdfast_objects', sources, objects: access.extract_all_objects(recursive: false),
  include_directories: 'include', dependencies: needs)
objects_dep = declare_dependency(link_with: lib, include_directories: 'include', dependencies: needs)

subdir('tests')
