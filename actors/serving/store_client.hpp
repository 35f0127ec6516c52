// How a port reads and writes the replicated store.
#pragma once

#include "messages/read.hpp"
#include "store/transaction.hpp"

#include <boost/asio/awaitable.hpp>

namespace holdfast::api {

/// How the API asks the replicated store. The actor implements it by asking `replay`; tests by hand.
/// All calls on the event loop. Never throws: a lost or silent store is an answer (null view with a reason,
/// write_status::unknown).
class store_client {
public:
  virtual ~store_client() = default;
  /// linear: proven current (ReadIndex). local: what this node has applied, without a round trip.
  virtual boost::asio::awaitable<msg::read_result> read(msg::consistency how) = 0;
  /// The same when nobody has to be asked; else null.
  [[nodiscard]] virtual msg::view_ptr at_once(msg::consistency /*how*/) { return nullptr; }
  /// Proposes and returns when applied, refused, or unknown.
  virtual boost::asio::awaitable<msg::write_result> write(msg::transaction_ptr tx) = 0;
};

} // namespace holdfast::api
