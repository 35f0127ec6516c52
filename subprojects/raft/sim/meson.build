# The simulator. `raft_sim --for 120s --jobs 2 --seed-base <commit>` is the long run over fresh seeds.
raft_sim = executable('raft_sim',
  'checks.cpp', 'clients.cpp', 'disk.cpp', 'log_image.cpp', 'machine.cpp', 'main.cpp', 'nemesis.cpp',
  'nemesis_lease.cpp', 'nemesis_members.cpp', 'network.cpp', 'options.cpp', 'run.cpp', 'slow_disks.cpp', 'world.cpp', 'world_host.cpp', 'world_servers.cpp',
  include_directories: include_directories('..'),
  dependencies: [raft_dep, dependency('threads')])

test('raft_sim fixed seeds', raft_sim, suite: 'raft', timeout: 120,
  args: ['--regressions', files('seeds/regressions.txt')])
test('raft_sim equal runs', raft_sim, suite: 'raft', timeout: 60, args: ['--seeds', '1..6', '--compare'])
test('raft_sim many seeds', raft_sim, suite: ['raft', 'heavy'], timeout: 120,
  args: ['--seeds', '1000000..1000700'])
foreach disks : ['slow', 'slow-with-faults']
  test('raft_sim disks ' + disks, raft_sim, suite: ['raft', 'heavy'], timeout: 120,
    args: ['--disks', disks, '--seeds', '3000000..3000100'])
endforeach
foreach preset : ['lan', 'default', 'wan']
  test('raft_sim timing ' + preset, raft_sim, suite: ['raft', 'heavy'], timeout: 120,
    args: ['--timing', preset, '--seeds', '2000000..2000150'])
endforeach
