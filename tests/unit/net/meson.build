executable('net_http_bench', 'http_bench.cpp', dependencies: net_dep, build_by_default: false)

test('net', executable('test_net',
    'base64_test.cpp', 'byte_budget_test.cpp', 'cluster_front_test.cpp', 'connection_places_test.cpp', 'dial_map_test.cpp', 'digest_test.cpp',
    'handshake_turns_test.cpp', 'http_client_test.cpp', 'http_limits_test.cpp', 'http_server_test.cpp', 'http_stop_test.cpp', 'http_target_test.cpp',
    'identity_test.cpp', 'ip_text_test.cpp', 'loop_pool_test.cpp', 'peer_codec_test.cpp', 'peer_link_test.cpp', 'peer_trust_test.cpp', 'refusal_book_test.cpp', 'seal_test.cpp', 'unread_limit_test.cpp', 'unread_texts_test.cpp',
    'websocket_frames_test.cpp', 'websocket_test.cpp', dependencies: [net_dep, unit_dep],
  override_options: unit_options),
  suite: 'net', timeout: 120)
