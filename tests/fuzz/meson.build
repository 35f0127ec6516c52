# Fuzz targets. With -Dfuzz=true (clang) each is a program with libFuzzer. Otherwise one program runs the seeds of the named
# target and a few thousand mutations of them as an ordinary test.
fuzz_targets = {
  'archive_entry': [transfer_dep],
  'backup_record': [backup_dep],
  'chaos_scenario': [chaos_check_dep],
  'certificate': [net_dep],
  'claim_frame': [vip_dep],
  'content_pack': [api_dep, messages_dep],
  'credentials': [api_dep],
  'entitlement': [cluster_dep],
  'etcd_request': [etcd_rules_dep, declare_dependency(include_directories: root_inc)],
  'event_registration': [api_dep],
  'file_commit': [api_dep],
  'file_path': [messages_dep],
  'files_frame': [transfer_dep],
  'guard_protocol': [vip_dep],
  'ha_state': [messages_dep],
  'http_target': [net_dep],
  'json_patch': [api_dep],
  'list_filter': [api_dep],
  'member_words': [consensus_dep, peer_dep, protocol_dep, vip_dep],
  'node_files': [cluster_dep],
  'object_body': [api_dep],
  'part_facts': [transfer_dep],
  'peer_frame': [net_dep],
  'peer_hello': [net_dep],
  'release_ticket': [vip_dep],
  'request_headers': [api_dep],
  'sealed_secret': [replay_dep],
  'standby_records': [messages_dep],
  'stream_frame': [messages_dep],
  'template': [gotemplate_dep, declare_dependency(include_directories: root_inc)],
  'transaction': [messages_dep],
  'trust_request': [cluster_dep],
  'trust_roots': [net_dep],
  'upload_headers': [api_dep],
  'snapshot': [messages_dep],
}
fuzz_arguments = get_option('fuzz') ? ['-fsanitize=fuzzer,address,undefined'] : ['-DHOLDFAST_FUZZ_REPLAY']
sanitized_targets = ['etcd_request', 'template', 'transaction', 'snapshot']
if get_option('fuzz')
  foreach name, needs : fuzz_targets
    executable('fuzz_' + name, 'fuzz_' + name + '.cpp', dependencies: needs, cpp_args: fuzz_arguments, link_args: fuzz_arguments)
  endforeach
else
  replay_names = []
  replay_sources = ['replay_main.cpp']
  replay_needs = []
  foreach name, needs : fuzz_targets
    if get_option('b_sanitize') == 'none' or name in sanitized_targets # the others would need an instrumented daemon and CLI
      replay_names += name
      replay_sources += 'fuzz_' + name + '.cpp'
      replay_needs += needs
    endif
  endforeach
  fuzz_replay = executable('fuzz_replay', replay_sources, dependencies: replay_needs, cpp_args: fuzz_arguments,
    override_options: 'unity=off')
  foreach name : replay_names
    test('fuzz ' + name, fuzz_replay, args: name, timeout: 60, suite: ['pure', 'heavy'] + (name in sanitized_targets ? ['sanitize'] : []))
  endforeach
endif

# With the address sanitizer in every build, for what a client sends comes here first. Unoptimized: g++ 12 -O2 leaves
# the check of some accesses out.
json_text_sources = files('fuzz_json_text.cpp')
json_text_sources += subproject('util').get_variable('json_reader_sources')
json_text_arguments = fuzz_arguments + ['-fsanitize=address,undefined', '-fno-sanitize-recover=all',
  '-fno-sanitize=pointer-overflow'] # RapidJSON adds to null where it has no memory yet
if not get_option('fuzz')
  json_text_sources += files('replay_main.cpp')
endif
fuzz_json_text = executable('fuzz_json_text', json_text_sources, include_directories: root_inc,
  dependencies: util_dep.partial_dependency(includes: true, compile_args: true), cpp_args: json_text_arguments, link_args: json_text_arguments,
  override_options: ['optimization=0', 'unity=off'])
if not get_option('fuzz')
  test('fuzz json_text', fuzz_json_text, args: 'json_text', suite: ['pure', 'heavy', 'sanitize'], timeout: 60)
endif
