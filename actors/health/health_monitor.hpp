// Looks at this member once a second, and more often while a console asks: it judges the findings, keeps the history, and tells
// the watchers of events what the journal got. It outlives the actor `health`, and the API calls it directly, so that clients get
// current results while that actor is down. Loop thread only.
// Requirements: LOG-05, C-23.
#pragma once

#include "actors/health/health_source.hpp"
#include "actors/health/journal.hpp"
#include "actors/health/sample_history.hpp"
#include "actors/health/trends.hpp"
#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/asker.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/watched_value.hpp"
#include "findings/finding_book.hpp"
#include "messages/console_actor.hpp"
#include "messages/escalation.hpp"
#include "messages/notice.hpp"
#include "messages/standby.hpp"

namespace holdfast::node {

/// Past observations.
struct health_record {
  runtime::clock::time_point started = runtime::clock::now();
  node::trends trends;
  findings::finding_book book;
  sample_history history;
  std::string active;
  std::uint64_t pair_epoch = 0;
  std::int64_t active_since_ms = 0;
  std::uint64_t announced = 0; ///< number of the last journal entry that was sent as an event
};

struct monitor_config {
  health_source source;
  msg::standby_actor standby;
  msg::api_reporter_actor api;
  msg::notice_sink_actor watchers;
  std::shared_ptr<journal> entries;
  /// The actors, under the names that people know.
  std::function<std::vector<msg::actor_row>(std::vector<msg::actor_row>)> named;
  std::shared_ptr<const runtime::published<msg::supervision_view_ptr>> supervision{}; ///< may be null
};

class health_monitor : public std::enable_shared_from_this<health_monitor> {
public:
  explicit health_monitor(monitor_config config);

  /// A few times a second.
  boost::asio::awaitable<void> tick();
  boost::asio::awaitable<msg::health_answer_ptr> answer(msg::health_query query);
  /// A new report, with all but `api`.
  boost::asio::awaitable<msg::member_health_ptr> report();
  void describe_state(runtime::actor_state& out) const;
  [[nodiscard]] const health_source& source() const { return config_.source; }

private:
  using steady = runtime::clock;

  boost::asio::awaitable<void> look_unless_younger(std::chrono::milliseconds age);
  void take(msg::member_health report);
  [[nodiscard]] msg::member_counters count();
  void judge(findings::hold_times holds);
  [[nodiscard]] bool beat_has_stopped() const;
  void announce_entries();
  boost::asio::awaitable<std::vector<journal_entry>> read_journal(msg::health_query query);
  void correct_journal();

  monitor_config config_;
  health_record record_;
  runtime::watched_value<std::uint64_t> looking_; ///< the number of the look that is under way; 0: none
  std::uint64_t looks_ = 0;
  steady::time_point look_began_{};
  steady::time_point looked_{};
  steady::time_point trends_due_{};
  msg::member_health_ptr health_;
  // The last replies. Their findings stay for a moment while the actor does not respond.
  msg::standby_status_ptr pair_;
  steady::time_point pair_replied_{};
  msg::api_report api_;
  steady::time_point api_replied_{};
  std::deque<msg::member_counters> counters_; ///< the newest, back to the one that is a second older
  std::shared_ptr<const msg::health_sample> sample_;
  msg::clock_difference clock_;
};

} // namespace holdfast::node
