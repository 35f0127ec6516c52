#include "net/resolver.hpp"

#include "util/ip_text.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <netdb.h>

#include <array>
#include <map>
#include <mutex>
#include <thread>

namespace holdfast::net {

namespace {

struct name_cache {
  struct entry {
    std::vector<std::string> addresses;
    bool pending = false;
  };
  std::mutex mutex;
  std::map<std::string, entry> entries; ///< only members and superusers supply names
};

name_cache& resolved_names() {
  static auto& cache = *new name_cache; // never destroyed: a lookup may outlive main()
  return cache;
}

name_cache::entry cached_name(const std::string& host) {
  const std::lock_guard lock(resolved_names().mutex);
  return resolved_names().entries[host];
}

void start_lookup(const std::string& host) {
  const std::lock_guard lock(resolved_names().mutex);
  auto& entry = resolved_names().entries[host];
  if (entry.pending)
    return;
  try {
    std::thread([host, &entry] {
      auto found = resolve_blocking(host);
      const std::lock_guard held(resolved_names().mutex);
      entry.pending = false;
      if (!found.empty())
        entry.addresses = std::move(found);
    }).detach();
    entry.pending = true;
  } catch (const std::system_error&) {
    return; // no thread is available; the next connection attempt tries again
  }
}

} // namespace

std::vector<std::string> resolve_blocking(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &list) != 0)
    return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(list, ::freeaddrinfo);
  std::vector<std::string> out;
  for (const auto* one = list; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) ==
        0)
      out.emplace_back(text.data());
  }
  return out;
}

std::vector<std::string> last_resolved(const std::string& host, const std::string& local_ip) {
  if (is_ip(host))
    return {host};
  auto out = cached_name(host).addresses;
  std::erase_if(
      out, [&local_ip](const std::string& ip) { return !local_ip.empty() && !same_family(ip, local_ip); });
  return out;
}

boost::asio::awaitable<std::vector<std::string>> resolve_host(std::string host, std::string local_ip) {
  using namespace std::chrono_literals;
  if (!is_ip(host)) {
    const auto deadline =
        std::chrono::steady_clock::now() + (cached_name(host).addresses.empty() ? 2500ms : 50ms);
    start_lookup(host);
    // Polling, because the thread must not post to a loop that may be gone by then.
    boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor);
    while (cached_name(host).pending && std::chrono::steady_clock::now() < deadline) {
      pause.expires_after(2ms);
      co_await pause.async_wait(boost::asio::use_awaitable);
    }
  }
  co_return last_resolved(host, local_ip);
}

} // namespace holdfast::net
