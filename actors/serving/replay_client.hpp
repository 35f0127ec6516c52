// The store_client of the daemon. Each event loop has its own.
#pragma once

#include "actors/runtime/asker.hpp"
#include "actors/serving/store_client.hpp"
#include "messages/actors.hpp"
#include "store/view_slot.hpp"

namespace holdfast::api {

/// Asks `replay`. An answer that does not come in time is an unknown outcome, never a guess.
class replay_client final : public store_client {
public:
  /// `newest` holds the latest view. A local read takes it from there and does not ask `replay`, nor does any read of a node that votes alone.
  replay_client(runtime::asker& ask, msg::replay_actor replay, msg::view_slot_ptr newest)
      : ask_(ask), replay_(std::move(replay)), newest_(std::move(newest)) {}
  boost::asio::awaitable<msg::read_result> read(msg::consistency how) override;
  msg::view_ptr at_once(msg::consistency how) override;
  boost::asio::awaitable<msg::write_result> write(msg::transaction_ptr tx) override;

private:
  runtime::asker& ask_;
  msg::replay_actor replay_;
  msg::view_slot_ptr newest_;
};

} // namespace holdfast::api
