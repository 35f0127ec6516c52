// Delivers a service's configuration. A thread fetches and validates new versions, and exchanges the good ones with the cluster.
// The supervisor calls the public functions, and alone moves the link.
#pragma once

#include "tools/runner/config/config_archive.hpp"

namespace holdfast::cli {

class config_delivery {
public:
  /// Does nothing for a service without configuration.
  explicit config_delivery(service_context& service);

  /// There is a version that the program can start with.
  [[nodiscard]] bool usable() const;
  /// The cluster's keys have been read since the runner started.
  [[nodiscard]] bool up_to_date() const;
  /// The program should have another version than the linked one.
  [[nodiscard]] bool change_pending() const;
  [[nodiscard]] bool needs_restart() const;
  /// Moves the link. See config_history::use() for `live`. False if that failed.
  bool activate(bool live);

  /// As in config_history.
  void started();
  void ran();
  void stable(bool reloaded);
  void failed(const std::string& reason);
  void idle();
  [[nodiscard]] config_history history() const { return state_.get().history; }

private:
  /// The last set that was read.
  struct delivery {
    std::string directory; ///< empty: it was rejected
    std::uint64_t read_at = 0;
    std::string warning;
  };
  struct shared_state {
    config_history history;
    delivery last;
    bool current_ran = false; ///< the program is healthy with the linked version, or not wanted here
  };

  std::chrono::nanoseconds poll();
  void deliver(const config_set& set);
  void follow_timeline(const std::string& timeline);
  void exchange_with_cluster();
  void save_and_prune();
  /// Call these two while holding `state_`.
  void conclude(shared_state& state, const std::string& rejection);
  void conclude_if_in_use(shared_state& state);

  service_context& service_;
  config_directories directories_;
  synchronized_value<shared_state> state_;
  std::atomic<bool> up_to_date_ = false;

  // Of the thread.
  member_client client_;
  config_source source_;
  config_archive archive_;
  boot_time reread_at_{0};
  boot_time fetch_archive_at_{0};
  bool archive_failed_ = false;
  stored_history saved_;
  std::jthread thread_;
};

} // namespace holdfast::cli
