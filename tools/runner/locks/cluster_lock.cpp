#include "tools/runner/locks/cluster_lock.hpp"

#include "crypto/random.hpp"
#include "store/key_records.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/runner/periodic_thread.hpp"
#include "util/http_status.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

#include <array>

namespace holdfast::cli {

namespace {

std::string new_holder_identity() {
  std::array<char, 65> host{};
  ::gethostname(host.data(), host.size() - 1);
  return fmt::format("{} pid {} {}", host.data(), ::getpid(), net::random_hex(8));
}

} // namespace

std::chrono::milliseconds parse_lock_ttl(const std::string& word) {
  const auto ttl = util::parse_duration(word, std::chrono::seconds(1));
  if (!ttl || *ttl < std::chrono::seconds(1) || *ttl > std::chrono::hours(24))
    throw failure{"expected a duration from 1s to 24h, not '" + word + "'"};
  return std::chrono::ceil<std::chrono::milliseconds>(*ttl);
}

std::chrono::milliseconds lock_request_limit(std::chrono::milliseconds ttl) {
  return std::clamp(ttl / 6, std::chrono::milliseconds(300), std::chrono::milliseconds(5000));
}

cluster_lock::cluster_lock(const client_options& options, const std::string& name,
                           std::chrono::milliseconds ttl)
    : client_(options, lock_request_limit(ttl)), key_(std::string(msg::lock_keys) + name), ttl_(ttl),
      identity_(new_holder_identity()), queue_(client_, key_) {
  if (const auto defect = msg::key_name_defect(key_); !defect.empty())
    throw failure{"invalid lock name '" + name + "': " + defect};
}

bool cluster_lock::create_key() {
  auto create = make_request("PUT", "kv/" + key_, {{"ttl", fmt::format("{}ms", ttl_.count())}});
  create.headers.emplace_back("If-None-Match", "*");
  create.body = identity_;
  holder_ = "another client";
  granted_ = boot_now();
  revision_ = revision_in(client_.call(create, {http_status::precondition_failed, http_status::conflict}));
  return revision_ != 0 && (boot_now() < renewal_due() || renew());
}

/// True if it is this client: an earlier attempt succeeded, but its response was lost.
bool cluster_lock::read_holder() {
  const auto current = client_.call(make_request("GET", "kv/" + key_), {http_status::not_found});
  holder_ = current.status == http_status::not_found ? "" : printable(current.body.substr(0, 128));
  if (current.status == http_status::not_found || current.body != identity_)
    return false;
  revision_ = revision_in(current);
  return renew();
}

bool cluster_lock::try_acquire(std::chrono::milliseconds wait) {
  if (read_holder())
    return true;
  if (holder_.empty())
    return create_key();
  const auto changes = client_.poll_keys({{"prefix", key_}, {"values", "false"}}, cursor_, wait);
  cursor_ = text(changes, "Cursor");
  return !json::array_at(changes, "Deleted").empty() && create_key();
}

bool cluster_lock::try_acquire_in_turn(std::chrono::milliseconds wait) {
  queue_.update(wait);
  if (queue_.is_own_turn() && create_key())
    return true;
  if (queue_.lock_revision() != holder_revision_ || holder_.empty()) {
    if (read_holder())
      return true;
    holder_revision_ = queue_.lock_revision();
    holder_ = holder_.empty() ? "an earlier waiter" : holder_;
  }
  if (wait.count() > 0)
    queue_.keep_place(identity_);
  return false;
}

bool cluster_lock::held_on_this_host() const {
  return holder_.starts_with(identity_.substr(0, identity_.find(" pid ")) + " pid ");
}

void cluster_lock::leave_queue() {
  queue_.leave();
}

std::uint64_t cluster_lock::current_token() {
  return revision_in(client_.call(make_request("GET", "kv/" + key_), {http_status::not_found}));
}

bool cluster_lock::renew() {
  auto what = make_request("POST", "kv/" + key_, {{"renew", "true"}});
  what.headers.push_back(if_match(revision_));
  const auto sent = boot_now();
  const bool renewed =
      client_.call(what, {http_status::precondition_failed}).status == http_status::no_content;
  if (renewed)
    granted_ = sent;
  return renewed;
}

fence_options cluster_lock::fenced(fence_options options) const {
  options.deadline = deadline();
  options.grace = ttl_ / 4;
  std::erase_if(options.environment,
                [](const std::string& one) { return one.starts_with("HOLDFAST_FENCE="); });
  options.environment.push_back(fmt::format("HOLDFAST_FENCE={}", revision_));
  return options;
}

std::jthread cluster_lock::keep_renewing(const fenced_process& process) {
  return periodic_thread([this, &process]() -> std::chrono::nanoseconds {
    try {
      queue_.leave(); // here, so that it does not delay the start of the program
      if (boot_now() >= renewal_due() && !renew()) {
        process.expire();
        return ttl_;
      }
      process.extend(deadline());
      return renewal_due() - boot_now();
    } catch (const std::exception&) {
      return std::chrono::milliseconds(50); // the fence decides when to give up
    }
  });
}

void cluster_lock::release(bool program_gone) {
  queue_.leave();
  identity_ = new_holder_identity();
  auto what = make_request("DELETE", "kv/" + key_);
  what.headers.push_back(if_match(std::exchange(revision_, 0)));
  for (int attempt = 0; program_gone && attempt < 3 && boot_now() < granted_ + ttl_; ++attempt) {
    try {
      client_.call(what, {http_status::not_found, http_status::conflict, http_status::precondition_failed});
      return;
    } catch (const failure&) {
      continue; // with another member, or with new credentials
    }
  }
}

} // namespace holdfast::cli
