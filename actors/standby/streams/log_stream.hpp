// One consumer of this node's log, from its hello to its end. One coroutine reads the log piece by piece and sends, another
// hears the acks. While the consumer takes nothing, nothing is read for it. Event loop only. Requirements: PRE-03, SYN-15.
#pragma once

#include "actors/runtime/clock.hpp"
#include "actors/standby/standby_part.hpp"
#include "actors/standby/streams/stream_plan.hpp"
#include "actors/standby/streams/stream_window.hpp"

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace holdfast::standby {

class log_stream : public standby_part, public std::enable_shared_from_this<log_stream> {
public:
  /// What the list of streams hears. `name`: a name for a consumer that is no node.
  struct calls {
    std::string name;
    std::function<void(const log_stream& which)> on_known; ///< it said who it is, and may have the log
    std::function<void(const log_stream& which)> on_end;
    std::function<void(const log_stream& which, const msg::blob_id& what)> on_held;
    std::function<void(const log_stream& which, bool force)> on_take;
  };
  log_stream(const standby_tools& with, msg::stream_offer_ptr offer, calls told);

  /// Serves the consumer until it ends, and then lets the request go.
  boost::asio::awaitable<void> run();
  /// These entries have just reached the disk. A read would wait behind the log's next sync, and clients behind the read.
  void offer(const msg::log_piece& added);
  /// There may be more to send.
  void wake();
  /// Sends this frame before any further entry.
  void push(msg::stream_frame frame);
  /// Says goodbye and ends. The first reason counts.
  void end(msg::bye_code code, const std::string& why);
  /// The same node has come again: its row belongs to the newer stream.
  void give_way();

  /// Its key in facts_.streams; empty: it has not said who it is.
  [[nodiscard]] const std::string& node() const { return node_; }
  [[nodiscard]] msg::stream_purpose purpose() const { return hello_.purpose; }
  /// It is a registered standby that has reached the end of the log, is still linked, and answers: each beat gets an ack.
  [[nodiscard]] bool in_sync() const;

private:
  using clock = runtime::clock;

  // Who it is, and where it begins.
  boost::asio::awaitable<bool> greet();
  boost::asio::awaitable<bool> identify();
  boost::asio::awaitable<bool> begin_stream();
  boost::asio::awaitable<bool> begin_at(msg::log_digest log);
  void show_row(const msg::standby_record& record);

  // What goes.
  boost::asio::awaitable<void> serve();
  boost::asio::awaitable<bool> send(msg::stream_frame frame);
  boost::asio::awaitable<bool> send_pushed();
  boost::asio::awaitable<bool> send_base();
  boost::asio::awaitable<bool> send_entries();
  /// The entries from next_ on; null: the log's writer does not answer.
  boost::asio::awaitable<msg::log_piece_ptr> next_entries();
  boost::asio::awaitable<bool> send_live();
  boost::asio::awaitable<bool> pause();
  boost::asio::awaitable<void> keep_pace();
  /// Of a stream that nobody waits for: it sends no entries before then.
  void wait_for_turn();
  /// Of such a stream: nothing is read for it before its next ack.
  [[nodiscard]] bool waits_for_ack() const { return !counted_ && !window_.has_credit(); }
  [[nodiscard]] bool far_behind() const;
  boost::asio::awaitable<void> say_goodbye();
  [[nodiscard]] std::uint64_t last_allowed() const;

  // What comes.
  boost::asio::awaitable<void> hear();
  bool on_frame(const msg::stream_frame& frame);
  bool on_ack(const msg::stream::ack& ack);

  void refresh_row();
  void stir();
  void cut_after(std::chrono::milliseconds limit);
  void finish();
  [[nodiscard]] bool ending() const { return gone_ || farewell_.has_value(); }
  [[nodiscard]] msg::stream_row* row();

  msg::stream_offer_ptr offer_;
  calls told_;
  msg::stream::hello hello_;
  std::string node_;
  bool counted_ = false; ///< writes wait for it once it is in sync

  std::uint64_t next_ = 0;            ///< the entry to send next; 0: a base comes first
  std::uint64_t generation_ = 0;      ///< of that base; 0: the one that a newcomer is sent
  std::optional<std::uint64_t> live_; ///< the index at which the end was reached
  bool caught_up_ = false;            ///< it has acknowledged that index
  std::uint64_t entry_bytes_ = 0;     ///< of an entry, about
  msg::log_piece offered_;            ///< the newest entries, no more than are read at once
  std::uint64_t offered_bytes_ = 0;
  stream_window window_;
  std::deque<msg::stream_frame> pushed_;
  std::optional<msg::stream::bye> farewell_;

  runtime::timer news_;
  runtime::timer turn_;  ///< of bulk work
  runtime::timer force_; ///< cuts a connection that does not end by itself
  clock::time_point spoke_at_ = clock::now();
  clock::time_point heard_at_ = clock::now();
  clock::time_point resumed_at_{}; ///< when the consumer was heard again after a pause
  clock::time_point rests_until_{};
  bool woken_ = false;
  bool gone_ = false;
  bool replaced_ = false;
};

} // namespace holdfast::standby
