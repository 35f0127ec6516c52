// What the daemon gives to the etcd actor. This header needs no protobuf.
#pragma once

#include "actors/runtime/asker.hpp"
#include "actors/serving/node_state.hpp"
#include "actors/serving/store_client.hpp"
#include "messages/login.hpp"
#include "store/space/capacity.hpp"

namespace holdfast::etcd {

struct etcd_parts {
  std::shared_ptr<api::store_client> store;
  serving::node_state node; ///< each loop has its own `routing` and `place`
  runtime::asker& ask;
  msg::login_actor logins; ///< outlives restarts
  std::string name;        ///< of this node
  std::uint16_t port = 0;  ///< 0: it has only the cleartext port
  std::uint64_t quota = 0;
  std::chrono::seconds history{0};
  std::shared_ptr<void> life{}; ///< held as long as a task may wait for a worker
  space::tracker_ptr tracker{};
};

} // namespace holdfast::etcd
