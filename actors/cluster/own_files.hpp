// The files of this member, written on a thread of their own, and the state it runs with. Loop thread only.
#pragma once

#include "actors/cluster/known_facts.hpp"
#include "nodefiles/ha_state_store.hpp"

#include <boost/asio/thread_pool.hpp>

#include <functional>

namespace holdfast::cluster {

class own_files {
public:
  /// Both are borrowed.
  own_files(const cluster_config& config, known_facts& known);
  own_files(const own_files&) = delete;
  own_files& operator=(const own_files&) = delete;

  /// One after the other, in the order of the calls.
  boost::asio::awaitable<io_error> run(std::function<io_error()> work);
  /// The node runs with `next` from here on, also when it cannot be written: unsaved() tells.
  boost::asio::awaitable<std::string> keep_state(msg::ha_state next);
  /// Somebody changed `Passive` in ha-state.json while the daemon runs, where it counts for nothing: says so, and has the file
  /// written again (TRB-07).
  boost::asio::awaitable<void> put_passive_back();
  /// ha-state.json is older than what this node runs with.
  [[nodiscard]] bool unsaved() const { return unsaved_; }

private:
  known_facts& known_;
  ha_state_store store_;
  std::shared_ptr<runtime::published<msg::ha_state_ptr>> shown_;
  boost::asio::thread_pool& thread_;
  bool unsaved_ = false;
};

} // namespace holdfast::cluster
