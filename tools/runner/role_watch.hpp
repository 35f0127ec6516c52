// Decides where a `where: active` service should run. This is about placement only: the lock and the fence provide safety.
#pragma once

#include "tools/runner/service_context.hpp"

namespace holdfast::cli {

class role_watch {
public:
  explicit role_watch(const service_context& service);

  /// This member is active and holds the virtual IP, if there is one. Throws as member_client::call().
  [[nodiscard]] bool should_start();
  /// Another member is active, or this one has not been for a whole ttl. An election that it wins again stops nothing.
  [[nodiscard]] bool should_stop();

private:
  [[nodiscard]] bool active_here();
  void verify_membership();

  member_client local_;
  member_client cluster_; ///< apart, so that it stays with a member that responds
  std::chrono::milliseconds ttl_;
  std::filesystem::path enrolled_mark_; ///< exists once this host has been in a cluster or pair
  std::string own_id_;
  bool paired_ = false;
  boot_time active_at_{0};
  boot_time verified_until_{0};
};

} // namespace holdfast::cli
