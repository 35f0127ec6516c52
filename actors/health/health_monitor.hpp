// Looks at this member once a second, and more often while a console asks: it judges the findings, keeps the history, and tells
// the watchers of events what the journal got. It outlives the lives of the actor `health`, whose work it does. Loop thread only.
// Requirements: LOG-05, C-23.
#pragma once

#include "actors/health/journal.hpp"
#include "actors/health/trends.hpp"
#include "actors/protocol/sample.hpp"
#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/watched_value.hpp"
#include "findings/finding_book.hpp"
#include "messages/notice.hpp"

namespace holdfast::node {

struct monitor_config {
  runtime::directory_ptr directory;
  std::shared_ptr<journal> entries;
  /// Never throws, and ends within a few seconds.
  std::function<boost::asio::awaitable<msg::api_report>()> report;
  /// The actors, under the names that people know.
  std::function<std::vector<msg::actor_row>(std::vector<msg::actor_row>)> named;
  std::function<void(msg::notice_ptr)> announce;
};

class health_monitor : public std::enable_shared_from_this<health_monitor> {
public:
  explicit health_monitor(monitor_config config);

  /// A few times a second.
  boost::asio::awaitable<void> tick();
  boost::asio::awaitable<msg::health_answer> answer(msg::health_query query);

private:
  using steady = runtime::clock;

  boost::asio::awaitable<void> look_unless_younger(std::chrono::milliseconds age);
  void take(const msg::api_report& report);
  [[nodiscard]] member_counters count(const msg::api_report& report, const rapidjson::Value& health);
  void judge(rapidjson::Document health, const std::string& standby);
  void announce_entries();
  boost::asio::awaitable<std::vector<journal_entry>> read_journal(std::int64_t since_ms, std::size_t most);
  [[nodiscard]] const rapidjson::Value& health() const { return members_.front().health; }

  monitor_config config_;
  steady::time_point started_ = steady::now();
  runtime::watched_value<bool> looking_;
  steady::time_point looked_{};
  steady::time_point trends_due_{};
  std::vector<findings::examined_member>
      members_;                           ///< at the last look, this one first; empty before the first
  std::deque<member_counters> counters_;  ///< the newest, back to the one that is a second older
  std::vector<msg::console_line> sample_; ///< of the last look; made when somebody asks
  trends trends_;
  findings::finding_book book_;
  sample_history history_;
  clock_difference clock_;
  std::string active_;
  std::int64_t active_since_ms_ = 0;
  std::uint64_t announced_;
};

} // namespace holdfast::node
