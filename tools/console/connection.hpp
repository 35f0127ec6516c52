// The console's way into a cluster: a session that has logged in and knows whom to believe, and the feed that uses both.
// Blocking; one thread.
#pragma once

#include "tools/client/session.hpp"
#include "tools/console/feed.hpp"

namespace holdfast::cli::console {

/// No member answered at all.
struct unreachable : failure {
  using failure::failure;
};

[[nodiscard]] command watch_of(const std::vector<std::string>& kinds, std::chrono::milliseconds every);
/// The charts' numbers and the last entries of the journal.
[[nodiscard]] command history_of(bool numbers, int entries, std::int64_t since_ms = 0);

struct probe_result {
  std::int64_t index = 0;
  std::int64_t took_us = 0; ///< as the client measured it
};

class cluster_connection {
public:
  /// `standing`: see feed_options. Throws unreachable, or failure.
  cluster_connection(settings config, std::shared_ptr<transport> how, std::vector<command> standing,
                     std::chrono::milliseconds every);

  [[nodiscard]] feed& lines() { return *feed_; }
  /// Hands lines to `take` until all commands are answered, or nothing but samples has come for a while. `in_haste`: that
  /// while keeps a screen within `looking_limit`, and a member that `seen` knows to be silent is not waited for.
  void gather(const model& seen, const std::function<void(const received&)>& take, bool in_haste);

  /// A document from one member's own copy. Null if it is refused, unknown to that release, or slow to arrive.
  [[nodiscard]] document read_if_possible(const std::string& path);
  /// Sends a request that changes something to the member that relays. Any status comes back. Throws failure.
  reply change(request what);
  /// Commits a write that changes nothing, on a connection that is open already. Throws failure.
  probe_result probe();

private:
  session server_;
  std::shared_ptr<socket_set> sockets_;
  std::optional<feed> feed_;
};

} // namespace holdfast::cli::console
