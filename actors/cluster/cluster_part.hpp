// What every part of the cluster works with. `cluster` owns all of it and the parts, and outlives their work.
#pragma once

#include "actors/cluster/member_client.hpp"
#include "actors/cluster/own_files.hpp"

namespace holdfast::cluster {

struct cluster_tools {
  const cluster_config& config;
  known_facts& known;
  own_node& node;
  own_files& files;
  member_client& others;
};

/// How long a command waits for earlier ones. Older members relay some commands with a limit of 10 s.
inline constexpr std::chrono::seconds turn_limit{8};

class cluster_part {
protected:
  using answer_t = boost::asio::awaitable<msg::cluster_answer>;

  explicit cluster_part(const cluster_tools& with)
      : config_(with.config), known_(with.known), node_(with.node), files_(with.files), others_(with.others) {
  }

  const cluster_config& config_;
  known_facts& known_;
  own_node& node_;
  own_files& files_;
  member_client& others_;
};

} // namespace holdfast::cluster
