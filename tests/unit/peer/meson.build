# Links between two nodes on loopback addresses, each with a paper consensus that writes down what it hears.
test('peer links', executable('unit_peer', 'links_test.cpp', 'loss_meter_test.cpp', 'watch_book_test.cpp', dependencies: [peer_dep, runtime_dep, unit_dep],
  override_options: unit_options), suite: 'net', timeout: 60)
