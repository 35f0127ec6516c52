vip_sources = files('guard/address_guard.cpp', 'guard/claim_frame.cpp', 'guard/guard_keeper.cpp',
  'guard/guard_network.cpp', 'guard/guard_off.cpp',
  'guard/guard_protocol.cpp', 'guard/guard_rules.cpp', 'guard/guard_worker.cpp', 'guard/kernel_watch.cpp',
  'guard/link_snapshot.cpp', 'guard/owner_search.cpp', 'guard/packet_socket.cpp', 'guard/script_file.cpp',
  'guard/script_runner.cpp', 'guard/ticket_sender.cpp', 'guard/vip_address.cpp', 'guard_link.cpp', 'release_ticket.cpp',
  'ticket_book.cpp', 'ticket_listener.cpp', 'vip_actor.cpp', 'vip_lease.cpp', 'vip_news.cpp', 'vip_notice.cpp', 'vip_tickets.cpp')
vip_faulty_sources = files('guard/netlink.cpp')
vip_needs = [mnl_dep, dependency('libcap')]
