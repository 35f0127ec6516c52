#include "tools/runner/locks/lock_queue.hpp"

#include "crypto/random.hpp"
#include "store/key_records.hpp"
#include "tools/client/documents/json_access.hpp"
#include "util/http_status.hpp"

#include <algorithm>

namespace holdfast::cli {

namespace {

const std::string queue_directory(msg::lock_queue_directory);
/// How long a killed waiter can delay those behind it.
constexpr const char* place_lifetime = "5s";
constexpr std::chrono::seconds place_renewal{1};

} // namespace

lock_queue::lock_queue(member_client& client, std::string lock_key)
    : client_(client), lock_key_(std::move(lock_key)),
      own_key_(lock_key_ + queue_directory + net::random_hex(8)) {}

void lock_queue::update(std::chrono::milliseconds wait) {
  const auto changes = client_.poll_keys({{"prefix", lock_key_}, {"values", "false"}}, cursor_, wait);
  // A node that was reset has locks of its own, while the holder may still run in the former cluster.
  if (number(changes, "Revision") < std::exchange(store_revision_, number(changes, "Revision")))
    throw failure{"the server was reset or restored while this command waited for the lock, so the command "
                  "was not run: "
                  "check that the node is in its cluster, and try again"};
  cursor_ = text(changes, "Cursor");
  if (flag(changes, "Reset")) {
    waiters_.clear();
    lock_revision_ = 0;
  }
  for (const auto& one : json::array_at(changes, "Deleted")) {
    waiters_.erase(string_of(one));
    lock_revision_ = json::text(one) == lock_key_ ? 0 : lock_revision_;
  }
  for (const auto& one : json::array_at(changes, "Keys")) {
    const auto key = text(one, "Key");
    if (key == lock_key_)
      lock_revision_ = number(one, "Revision");
    else if (key.starts_with(lock_key_ + queue_directory) && number(one, "TtlMs") != 0)
      waiters_[key] = number(one, "Revision");
  }
  if (!text(changes, "Next").empty()) // the lock's own key sorts first, so only waiters can be missing
    cursor_.clear();
}

bool lock_queue::is_own_turn() const {
  return lock_revision_ == 0 && (refused_ || std::ranges::none_of(waiters_, [this](const auto& one) {
                                   return one.first != own_key_ &&
                                          (own_revision_ == 0 || one.second < own_revision_);
                                 }));
}

void lock_queue::keep_place(const std::string& identity) {
  if (refused_ || (own_revision_ != 0 && boot_now() < renew_at_))
    return;
  renew_at_ = boot_now() + place_renewal;
  if (const auto seen = waiters_.find(own_key_); own_revision_ == 0 && seen != waiters_.end())
    own_revision_ = seen->second; // the response to its creation was lost
  try {
    auto renew = make_request("POST", "kv/" + own_key_, {{"renew", "true"}});
    renew.headers.push_back(if_match(own_revision_));
    if (own_revision_ != 0 &&
        client_.call(renew, {http_status::precondition_failed, http_status::conflict}).status ==
            http_status::no_content)
      return;
    auto create = make_request("PUT", "kv/" + own_key_, {{"ttl", place_lifetime}});
    create.headers.emplace_back("If-None-Match", "*");
    create.body = identity;
    own_revision_ =
        revision_in(client_.call(create, {http_status::precondition_failed, http_status::conflict}));
  } catch (const error_answer&) { // no permission, no quota, or the name is too long
    refused_ = true;
  }
}

void lock_queue::leave() {
  if (own_revision_ == 0)
    return;
  auto what = make_request("DELETE", "kv/" + own_key_);
  what.headers.push_back(if_match(std::exchange(own_revision_, 0)));
  try {
    client_.call(what);
  } catch (const failure&) {
    return;
  }
}

} // namespace holdfast::cli
