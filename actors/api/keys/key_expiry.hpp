// Renews and expires keys on the active member, and removes old tombstones. Event loop only.
//
// Renewals are not replicated. Instead, each active first writes the owner record and then starts every lifetime anew. Its
// deletions are conditional on that record, and it confirms a renewal only if a later linearizable read still shows it. So
// no earlier owner can delete a renewed key, and every later owner starts counting after the renewal.
#pragma once

#include "actors/api/system/active_term.hpp"
#include "actors/serving/expiry_horizon.hpp"
#include "objects/keys/key_deadlines.hpp"

namespace holdfast::api {

class key_expiry {
public:
  /// Runs until the term ends.
  [[nodiscard]] static std::shared_ptr<key_expiry> start(const std::shared_ptr<active_term>& term);
  explicit key_expiry(std::shared_ptr<active_term> term) : term_(std::move(term)) {}

  /// True if the key now lives for a full lifetime from the call, false if it is gone, changed or expiring.
  /// Nothing if this node cannot tell.
  boost::asio::awaitable<std::optional<bool>> renew(key_deadlines::version which);

private:
  runtime::task run();
  runtime::task claim();
  runtime::task expire(msg::view_ptr view);
  runtime::task compact(msg::view_ptr view);
  void observe(const std::vector<msg::change>& changes);
  void track(std::string_view key, const msg::object_record& lifetime);

  std::shared_ptr<active_term> term_;
  key_deadlines deadlines_;
  serving::expiry_horizon horizon_;
  runtime::watched_value<std::uint64_t> claim_{
      0};                         ///< the revision at which this wrote the owner record; 0: it has not
  std::uint64_t compactable_ = 0; ///< tombstones up to this revision are old enough to remove
};

} // namespace holdfast::api
