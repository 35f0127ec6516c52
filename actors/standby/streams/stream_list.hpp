// All consumers of this node's log. Each gets a coroutine that reads the log's writer piece by piece and sends, and one that
// hears its acks. A consumer that is slow or gone costs one message in memory, and nothing on the disk: when the log has gone
// on without it, it gets a base again. Requirements: PRE-03, SYN-05, SYN-15.
#pragma once

#include "actors/standby/standby_part.hpp"

#include <cstdint>
#include <set>
#include <string>

namespace holdfast::standby {

class stream_list : public standby_part {
public:
  explicit stream_list(const standby_tools& with);
  ~stream_list();

  /// Serves this consumer until it ends. Keeps its row in facts_.streams and pokes at every ack of a standby. The row says
  /// `in_sync` once the end of the log was acknowledged; whether writes wait is for the gate to say.
  void take(msg::stream_offer_ptr offer);
  /// These entries have just reached the disk. Streams that writes wait for send them without reading the log.
  void offer(const msg::log_piece& added);
  /// facts_.synced or facts_.committed rose: streams that wait go on.
  void wake();
  /// Sends a frame to every standby (no observer, no backup): yield, fetch.
  void send_to_standbys(const msg::stream_frame& frame);
  /// Says goodbye to all and ends them. New ones are refused in the same way while `code` stands.
  void refuse_all(msg::bye_code code, const std::string& why);
  /// Undoes refuse_all().
  void admit();
  /// Asks these nodes to hold the content. Answers with those that said so within `limit`; nobody waits for one that is
  /// silent or has no stream.
  boost::asio::awaitable<std::set<std::string>> fetch(msg::blob what, std::set<std::string> nodes,
                                                      std::chrono::milliseconds limit);
  /// Called with what a standby in sync wishes: to become the active one (stream::take).
  std::function<void(const std::string& node, bool force)> on_take;

private:
  boost::asio::awaitable<void> look();

  struct state;
  std::shared_ptr<state> state_;
};

} // namespace holdfast::standby
