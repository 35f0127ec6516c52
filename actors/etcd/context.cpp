#include "actors/etcd/context.hpp"

#include "actors/serving/metered_work.hpp"
#include "crypto/random.hpp"
#include "util/log_line.hpp"

#include <cstring>

namespace holdfast::etcd {

runtime::task context::compute(const std::string& user, const std::function<void()>& work) {
  if (serving::completes_within(serving::loop_budget(), work))
    co_return;
  try {
    std::chrono::nanoseconds spent{0};
    auto run = workers.run(user, nullptr, spent, work);
    co_await std::move(run);
  } catch (const msg::work_exceeded&) {
    throw status(code::resource_exhausted, "the request needs more than 2 s of CPU time: use smaller ranges");
  } catch (const api::api_error&) {
    throw status(errors::too_many_requests);
  }
}

void context::log_if_denied(const std::string& user, const status& error) {
  const auto* denied = dynamic_cast<const denial*>(&error);
  if (const auto held = denied != nullptr ? denials.allow(user, runtime::clock::now()) : std::nullopt)
    msg::log_line("etcd_permission_denied")
        .with("user", user)
        .with("action", denied->action)
        .with("specific", denied->specific)
        .with("held_back", *held)
        .warn();
}

runtime::task yield() {
  return boost::asio::post(boost::asio::use_awaitable);
}

std::uint64_t random_number() {
  std::uint64_t out = 0;
  std::memcpy(&out, net::random_bytes(sizeof out).data(), sizeof out);
  return out;
}

} // namespace holdfast::etcd
