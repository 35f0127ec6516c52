#include "actors/vip/guard/kernel_watch.hpp"

#include "util/unique_fd.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <sys/eventfd.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace holdfast::vip {

namespace {

constexpr auto sight_interval = std::chrono::seconds(2);
constexpr auto shortest_interval = std::chrono::milliseconds(200);

net::unique_fd open_news() {
  net::unique_fd out{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  if (!out.valid())
    throw std::system_error{errno, std::generic_category(), "eventfd"};
  return out;
}

} // namespace

kernel_watch::kernel_watch() : news_(open_news()), thread_([this] { run(); }) {}

kernel_watch::~kernel_watch() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void kernel_watch::look_at(std::optional<subject> what) {
  {
    const std::lock_guard lock(mutex_);
    subject_ = std::move(what);
    look_due_ = {};
  }
  wake_.notify_one();
}

void kernel_watch::look_soon() {
  {
    const std::lock_guard lock(mutex_);
    look_due_ = std::min(look_due_, looked_at_ + shortest_interval);
  }
  wake_.notify_one();
}

void kernel_watch::renew(int index, const vip_address& address, std::uint32_t lifetime_s) {
  {
    const std::lock_guard lock(mutex_);
    renewal_ = {index, address, lifetime_s};
  }
  wake_.notify_one();
}

void kernel_watch::stop_renewing() {
  std::unique_lock lock(mutex_);
  renewal_.reset();
  idle_.wait(lock, [this] { return !renewing_; });
}

kernel_watch::sight kernel_watch::take() {
  const std::lock_guard lock(mutex_);
  std::uint64_t count = 0;
  (void)!::read(news_.get(), &count, sizeof count);
  return std::exchange(seen_, {});
}

void kernel_watch::tell() {
  const std::uint64_t one = 1;
  (void)!::write(news_.get(), &one, sizeof one);
}

void kernel_watch::run() {
  std::unique_lock lock(mutex_);
  while (!ending_) {
    if (const auto due = std::exchange(renewal_, std::nullopt)) {
      perform(lock, *due);
    } else if (subject_ && look_due_ <= std::chrono::steady_clock::now()) {
      looked_at_ = std::chrono::steady_clock::now();
      look_due_ = looked_at_ + sight_interval;
      look(lock, subject{*subject_});
    } else if (subject_) {
      wake_.wait_until(lock, std::chrono::steady_clock::time_point{look_due_}); // which may change meanwhile
    } else {
      wake_.wait(lock);
    }
  }
}

void kernel_watch::perform(std::unique_lock<std::mutex>& lock, const renewal& what) {
  renewing_ = true;
  lock.unlock();
  const int error = kernel_.add_address(what.index, what.address, what.lifetime_s);
  lock.lock();
  renewing_ = false;
  idle_.notify_all();
  if (error != 0) {
    seen_.renewal_error = error;
    tell();
  }
}

void kernel_watch::look(std::unique_lock<std::mutex>& lock, const subject& what) {
  lock.unlock();
  auto link = what.by_script ? kernel_.find_link(what.interface)
                             : kernel_.find_link_for(what.interface, what.address);
  const auto found = kernel_.find_address(what.address);
  auto macs = kernel_.list_macs();
  lock.lock();
  if (!(subject_ == what))
    return;
  seen_.link = std::move(link);
  seen_.stands = found ? std::optional{!found->empty()} : std::nullopt;
  seen_.macs = std::move(macs);
  tell();
}

} // namespace holdfast::vip
