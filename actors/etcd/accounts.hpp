// Holdfast's accounts as etcd clients use them. Event loop only; an account may be read by any thread.
#pragma once

#include "actors/etcd/keyspace_source.hpp"
#include "etcd/access.hpp"
#include "objects/model/caller.hpp"

#include <unordered_map>

namespace holdfast::etcd {

inline constexpr std::string_view claim_scope = "etcd";

class account final : public permissions {
public:
  account(api::identity_ptr who, std::int64_t expires_ms) : who_(std::move(who)), expires_ms_(expires_ms) {}

  [[nodiscard]] bool may(std::string_view action, std::string_view specific) const override {
    return who_->may(claim_scope, action, specific) && !who_->hidden(claim_scope, specific);
  }
  [[nodiscard]] bool may_some(std::string_view action) const override {
    return who_->may_in_part(claim_scope, action, "");
  }
  [[nodiscard]] const std::string& name() const { return who_->name(); }
  [[nodiscard]] bool has_expired() const;

private:
  api::identity_ptr who_;
  std::int64_t expires_ms_; ///< wall clock
};
using account_ptr = std::shared_ptr<const account>;

class account_cache {
public:
  /// The account as it is in that state. Throws status.
  [[nodiscard]] account_ptr identify(const store_state& state, const pb::Credentials& credentials);
  /// Checks a password and returns a token that is good for etcd alone. Throws status.
  boost::asio::awaitable<std::string> issue_token(const etcd_parts& parts, state_ptr state,
                                                  const pb::AuthenticateRequest& request, std::string peer);

private:
  std::shared_ptr<void> pending_logins_ = std::make_shared<int>(); ///< each holds a reference
  std::array<msg::revision, 4> valid_for_{};
  std::unordered_map<std::string, account_ptr> by_token_;
  std::unordered_map<std::string, account_ptr> by_name_;
};

} // namespace holdfast::etcd
