// What an active node does that was overtaken, once role_keeper has barred its writes: its own changes into a readable file,
// the log copied and cut, then it follows. Each step is on the disk before the next one begins, and repeated after a crash;
// nothing is cut before the file is synced and the copy whole. A passive whose log left the active's line does the same.
// Requirements: SYN-11, C-11.
#pragma once

#include "actors/standby/standby_part.hpp"
#include "nodefiles/diverged_file.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace holdfast::standby {

class role_keeper;

class fork_healer : public standby_part {
public:
  fork_healer(const standby_tools& with, role_keeper& roles);
  ~fork_healer();

  /// Called by the room after every change of facts_.role and facts_.sink. Begins, or goes on, where the role is `diverged` or
  /// the sink has met a fork.
  void look();

private:
  struct state;
  using failure_t = boost::asio::awaitable<std::string>; ///< empty: it went well

  /// The last entry that both lines have. Nothing: the lines did not part, or it is not known yet.
  [[nodiscard]] std::optional<std::uint64_t> fork_index() const;
  void count_files();
  boost::asio::awaitable<void> heal();
  failure_t next_step();
  failure_t give_up_own_line(std::uint64_t common);
  /// `first`: the first entry that this log still has of the node's own line.
  failure_t keep_changes(diverged_head head, std::uint64_t first);
  failure_t write_changes(std::uint64_t fork, std::uint64_t first, std::uint64_t last);
  failure_t cut(std::uint64_t common, const msg::log_digest& own);
  failure_t follow();
  /// Writes the role, and says so.
  failure_t note(msg::role_record record, const char* step);
  /// Blocking work, on a thread of its own.
  failure_t on_disk(std::function<std::string()> work);
  boost::asio::awaitable<void> pause() const;

  std::shared_ptr<state> state_;
};

} // namespace holdfast::standby
