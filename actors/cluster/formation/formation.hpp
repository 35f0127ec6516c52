// Forms a cluster with the hosts of --ha-peers: this node founds it or joins it, through the steps of `ha init` and `ha join`.
// formation_rules.hpp explains why no second cluster arises. Loop thread only.
#pragma once

#include "actors/cluster/formation/formation_rules.hpp"
#include "actors/cluster/formation/peer_admission.hpp"
#include "actors/cluster/formation/peer_watch.hpp"
#include "actors/cluster/lifecycle/life_cycle.hpp"
#include "actors/cluster/setup/node_setup.hpp"

namespace holdfast::cluster {

class formation : cluster_part {
public:
  formation(const cluster_tools& with, enrolment& enrols, node_setup& setup, life_cycle& life,
            join_tokens& tokens, member_commands& removes);

  /// Runs for as long as the actor. A member keeps its secret current for the hosts that join later.
  boost::asio::awaitable<void> run();
  answer_t answer(msg::query_peer call);
  [[nodiscard]] peer_watch& watch() { return watch_; }

private:
  // These return why this node is no member yet, or an empty string.
  boost::asio::awaitable<std::string> take_step();
  boost::asio::awaitable<std::string> find_self();
  boost::asio::awaitable<std::string> found_cluster();
  boost::asio::awaitable<std::string> join_cluster(formation_step step);

  boost::asio::awaitable<void> read_store();
  boost::asio::awaitable<std::vector<polled_peer>> poll();
  [[nodiscard]] std::string_view stage() const;
  [[nodiscard]] msg::peer_status own_status() const;
  [[nodiscard]] msg::node_options own_options() const;

  enrolment& enrols_;
  node_setup& setup_;
  life_cycle& life_;
  peer_exchange exchange_;
  peer_admission admission_;
  peer_watch watch_;
  std::string instance_;
  std::optional<bool> has_data_; ///< nothing until the store has been read
  std::optional<own_entry> self_;
  std::string trouble_; ///< why this node is no member yet
  bool founding_ = false;
};

} // namespace holdfast::cluster
