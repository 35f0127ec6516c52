# Micro-benchmarks, for whoever asks: `ninja -C BUILD micro` then BUILD/tools/bench/micro_*. The comparison with etcd
# is bench.py.
benchmark_dep = dependency('benchmark', required: false)
if benchmark_dep.found()
  micro = []
  foreach name, deps : {
      'micro_store': [messages_dep],
      'micro_core': [raft_dep],
      'micro_log': [wal_dep],
      'micro_api': [api_dep, messages_dep],
      'micro_trust': [rotation_dep]}
    micro += executable(name, name + '.cpp', dependencies: [deps, benchmark_dep], include_directories: root_inc,
      build_by_default: false)
  endforeach
  alias_target('micro', micro)
endif
