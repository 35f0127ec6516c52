// The waits for native and etcd locks, for `actors why`. They are read from this member's copy of the keys. Event loop only.
#pragma once

#include "actors/protocol/inspection/report.hpp"
#include "store/object_view.hpp"

#include <boost/asio/awaitable.hpp>

namespace holdfast::api {

/// One chain for each lock that is held and has waiters, from the first waiter to the holder. The longest wait comes first.
[[nodiscard]] boost::asio::awaitable<std::vector<protocol::wait_chain>> lock_waits(msg::view_ptr view);

} // namespace holdfast::api
