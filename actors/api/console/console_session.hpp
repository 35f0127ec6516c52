// One client of the console's stream. It tells of this member itself, and relays the others: it opens the same route on each of them
// with the client's own credential, sends them each command as it came, and passes their lines on unread. So every member judges
// the rights by itself, and one socket to any member shows all, with or without a majority. Event loop only.
#pragma once

#include "actors/api/console/console_command.hpp"
#include "actors/api/console/console_outlet.hpp"
#include "actors/api/console/console_routes.hpp"
#include "actors/protocol/inspection/wait_chains.hpp"
#include "actors/protocol/sample.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/watched_value.hpp"

#include <map>

namespace holdfast::api {

/// Who shows this credential, when he may look; else throws api_error.
[[nodiscard]] boost::asio::awaitable<identity_ptr> console_user(api_auth& auth, const net::http_head& head);

class console_session : public std::enable_shared_from_this<console_session> {
public:
  /// `head` has the client's credential under `authorization`, and `who` is its user.
  console_session(console_services& with, boost::asio::any_io_executor loop,
                  std::shared_ptr<net::websocket> socket, net::http_head head, identity_ptr who);

  /// Until the client leaves, loses its rights, or this life of the API ends; nothing of the session runs afterwards.
  boost::asio::awaitable<void> run();

private:
  using steady = runtime::clock;
  /// The stream of another member.
  struct relay {
    line_subject member;
    std::shared_ptr<net::websocket> socket{}; ///< null: not connected
    std::int64_t away_since_ms = 0;           ///< 0: it answers, or is being dialled for the first time
    std::vector<std::string> waiting{};       ///< commands that came during that first dial
    std::size_t owed = 0;                     ///< answers to commands
    std::string refusal{};                    ///< of the present command
    std::optional<bool> passing{};            ///< within a sample: whether it is passed on
    bool refused = false;                     ///< the credential, since the last stream
    bool refuses = false; ///< … twice, so it is no new user that has not arrived there yet
    bool gone = false;    ///< it is no member any more
  };
  using relay_ptr = std::shared_ptr<relay>;

  // console_session.cpp
  void start(boost::asio::awaitable<void> task);
  boost::asio::awaitable<void> rest(steady::duration span);
  boost::asio::awaitable<void> let_last_sample_leave();
  void end(std::uint16_t code, std::string_view why);
  boost::asio::awaitable<void> obey(std::string text);
  [[nodiscard]] std::string objection(const console_command& command) const;
  boost::asio::awaitable<std::string> carry_out(const console_command& command);
  boost::asio::awaitable<void> beat();
  boost::asio::awaitable<void> check_rights();
  void follow_members();
  boost::asio::awaitable<void> tell_news();
  void tell_sample(std::vector<protocol::console_line> lines);
  void tell_log();
  boost::asio::awaitable<std::string> tell_history(const console_command& command);

  // console_relay.cpp
  boost::asio::awaitable<void> keep_relay(relay_ptr one);
  boost::asio::awaitable<std::string> dial(relay_ptr one);
  boost::asio::awaitable<std::string> pass_lines(relay_ptr one);
  void set_away(relay& one, bool away, const std::string& why);
  /// Only to the members that `command` concerns, so that no other member can delay or refuse it.
  void send_on(const std::string& text, const console_command& command);
  boost::asio::awaitable<std::string> wait_for_relays();

  // console_trace.cpp
  boost::asio::awaitable<void> trace_write(const console_command& command);
  void trace_slowest(const console_command& command);
  [[nodiscard]] std::string begin_trace(const console_command& command);
  boost::asio::awaitable<void> trace_actor(console_command command, runtime::card_ptr card);

  // console_inspection.cpp
  boost::asio::awaitable<std::string> send_inspection(const console_command& command);
  void take_waiting(const relay& from, const std::string& line);
  boost::asio::awaitable<void> send_chains(const console_command& command);

  console_services& with_;
  boost::asio::any_io_executor loop_;
  std::shared_ptr<net::websocket> socket_;
  net::http_head head_;
  identity_ptr who_;
  console_outlet out_;
  bool relays_others_;

  runtime::watched_value<bool> changed_; ///< woken by all that somebody here may wait for
  bool ended_ = false;
  std::size_t tasks_ = 0;
  std::uint64_t commands_taken_ = 0;
  std::uint64_t commands_done_ = 0;
  steady::time_point judged_ = steady::now(); ///< when the client's rights were last found good

  std::vector<msg::routed_member> members_;
  std::string hello_; ///< as told last
  std::map<std::string, relay_ptr> relays_;

  std::optional<console_command> watch_;
  std::string watch_text_; ///< for members that are reached later; empty: there is no watch
  std::uint64_t watches_ = 0;
  std::uint64_t watches_served_ = 0;
  steady::time_point sample_due_{};
  std::uint64_t findings_place_ = 0;
  std::optional<std::uint64_t> journal_place_;
  std::uint64_t log_place_ = 0;
  protocol::cluster_reports waiting_; ///< for the command `why` that is running
  std::map<std::uint64_t, bool> traces_; ///< of actors, by the Id of their command; false: told to stop
};

} // namespace holdfast::api
