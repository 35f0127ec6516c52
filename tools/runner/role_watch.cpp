#include "tools/runner/role_watch.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/runner/locks/cluster_lock.hpp"
#include "util/http_status.hpp"

namespace holdfast::cli {

role_watch::role_watch(const service_context& service)
    : local_(service.client, lock_request_limit(service.definition.ttl)),
      cluster_(service.client, lock_request_limit(service.definition.ttl)), ttl_(service.definition.ttl),
      enrolled_mark_(service.paths.state(service.name) / "enrolled") {}

/// A member that has lost its data is an active standalone node with locks of its own.
void role_watch::verify_membership() {
  const auto state = local_.get("system/consensus/state");
  const bool enrolled = flag(state, "Enabled") || flag(state, "ConsensusEnabled");
  paired_ = enrolled && !flag(state, "ConsensusEnabled") && text(state, "ConsensusAddr").empty();
  if (enrolled == std::filesystem::exists(enrolled_mark_))
    return;
  if (!enrolled)
    throw failure{
        "this node is no longer in its cluster, which may run another copy: join it again, or delete " +
        enrolled_mark_.string() + " to run the service standalone"};
  write_new_file(enrolled_mark_, "", ::geteuid(), 0400);
}

bool role_watch::active_here() {
  auto what = make_request("GET", "/health/active");
  what.one_node = true;
  const bool active = local_.call(what, {http_status::service_unavailable}).status == http_status::ok;

  // Finds bad credentials before a failover needs them, and keeps the list of members current.
  if (boot_now() >= verified_until_) {
    verify_membership();
    own_id_ = json::text(cluster_.get("system/consensus/id"));
    verified_until_ = boot_now() + std::chrono::seconds(2);
  }
  if (active)
    active_at_ = boot_now();
  return active;
}

bool role_watch::should_start() {
  if (!active_here())
    return false;
  verify_membership();
  const auto vip = local_.get("system/vip");
  return flag(vip, "Holding") || (text(vip, "Mode") != "address" && text(vip, "Mode") != "script");
}

bool role_watch::should_stop() {
  const auto unless_unknown = [](const auto& ask) {
    try {
      return ask();
    } catch (const std::exception&) {
      return false;
    }
  };
  if (unless_unknown([this] { return active_here(); }))
    return false;
  // A pair's node steps down on purpose, and nobody may renew the lock for a while, so the program needs all the time left.
  if (paired_ && unless_unknown([this] { return text(local_.get("system/standby"), "Role") != "active"; }))
    return true;
  return boot_now() - active_at_ > ttl_ || unless_unknown([this] {
           const auto active = cluster_.get("system/consensus/active");
           return !json::text(active).empty() && json::text(active) != own_id_;
         });
}

} // namespace holdfast::cli
