#include "actors/etcd/context.hpp"

#include "actors/serving/metered_work.hpp"
#include "actors/serving/wait_for_room.hpp"
#include "crypto/random.hpp"
#include "util/log_line.hpp"

#include <cstring>

namespace holdfast::etcd {

runtime::task compute_on(api::work_pool& workers, const api::work_terms& terms, const std::string& user,
                         const std::function<void()>& work) {
  if (serving::completes_within(serving::loop_budget(), work))
    co_return;
  try {
    std::chrono::nanoseconds spent{0};
    auto run = workers.run(user, nullptr, spent, work, terms);
    co_await std::move(run);
  } catch (const msg::work_exceeded&) {
    throw status(code::resource_exhausted, "the request needs more than 2 s of CPU time: use smaller ranges");
  } catch (const msg::work_cancelled&) {
    throw status(errors::stopped);
  }
}

boost::asio::awaitable<bool> context::send_read(rpc& call, const std::string& user,
                                                const std::function<std::string()>& read,
                                                std::chrono::milliseconds patience) {
  const bool watches = call.what->handler == service::watch;
  auto& pool = watches ? watch_workers : workers;
  const api::work_terms terms{
      .unlimited = true, .foreground = watches, .abandoned = [&call] { return call.is_over(); }};
  std::string bytes;
  const std::function<void()> work = [&] {
    try {
      bytes = read();
    } catch (const std::bad_alloc&) {
      throw status(errors::out_of_memory);
    }
  };
  co_await compute_on(pool, terms, user, work);
  share memory;
  if (const auto size = bytes.size(); size > msg::budgets().etcd_uncounted) {
    memory = share(budgets->responses, user);
    if (!memory.resize(size)) {
      std::string().swap(bytes); // a call that waits holds no response
      const bool fits = co_await serving::wait_for_room(memory, size, patience);
      if (!fits)
        co_return false;
      co_await compute_on(pool, terms, user, work);
    }
  }
  if (!bytes.empty())
    call.send(std::move(bytes), std::move(memory));
  co_return true;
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
