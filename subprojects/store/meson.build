# Replicated records, their codecs, and the object store with its snapshots.
project('store', 'cpp', default_options: ['cpp_std=c++20', 'warning_level=3'])

sources = files('src/active_change.cpp', 'src/answer_memory.cpp',
  'src/apply_transaction.cpp', 'src/base_payload.cpp', 'src/cluster_records.cpp',
  'src/deferred_free.cpp', 'src/delta/text_delta.cpp', 'src/delta/transaction_delta.cpp', 'src/derived/outline.cpp',
  'src/derived/term_index.cpp', 'src/duties.cpp', 'src/entry_kinds.cpp', 'src/file_path.cpp', 'src/file_records.cpp',
  'src/ha_state.cpp', 'src/key_records.cpp', 'src/large_entry.cpp', 'src/member_digest.cpp', 'src/member_summary.cpp',
  'src/object_store.cpp', 'src/redundancy.cpp',
  'src/snapshot_reader.cpp', 'src/snapshot_writer.cpp', 'src/standby_records.cpp', 'src/state_hash.cpp', 'src/stream_frame.cpp',
  'src/system_secrets.cpp', 'src/transaction_codec.cpp', 'src/trust_rules.cpp', 'src/trust_status.cpp', 'src/space/policy.cpp',
  'src/space/admission.cpp', 'src/space/members.cpp', 'src/space/recovery.cpp', 'src/space/footprint.cpp')
needs = [subproject('util').get_variable('util_dep'), subproject('raft').get_variable('raft_dep'),
  subproject('wal').get_variable('wal_dep'), subproject('pmap').get_variable('pmap_dep'),
  dependency('libxxhash').partial_dependency(compile_args: true, includes: true)]
# GCC cannot honour xxHash's forced inlining at -Og.
hash_args = get_option('optimization') in ['0', 'g'] ? ['-DXXH_NO_INLINE_HINTS=1'] : []
lib = static_library('holdfast_store', sources, include_directories: 'include', dependencies: needs, cpp_args: hash_args)
store_dep = declare_dependency(link_with: lib, include_directories: 'include', dependencies: needs)
