// Passes queued calls to the active member in batches, as POST /etcd/forward on its API port, and takes them there.
//
// The body is a pb::Calls, and the response a pb::Results. The active member judges each call's credentials. The sender
// proves that it is a member with a key derived from the replicated token secret, and in a cluster also with its
// certificate. A call that may have been done is never sent again. Primary loop only.
#pragma once

#include "actors/etcd/context.hpp"
#include "actors/etcd/writes/batch_pacer.hpp"
#include "actors/etcd/writes/call_queue.hpp"
#include "net/http/http_client.hpp"

#include <list>

namespace holdfast::etcd {

/// The handler on the API port. First request loop.
runtime::task serve_forwarded(std::shared_ptr<loop_set> loops, std::shared_ptr<net::http_exchange> exchange);

class forwarder {
public:
  forwarder(context& shared, call_queue& queue, boost::asio::any_io_executor loop)
      : shared_(shared), queue_(queue), loop_(std::move(loop)) {}

  /// These two run as long as the actor.
  runtime::task send_batches(call_lane lane);
  runtime::task cancel_late_batches();

  /// On the active member. Without a body it only checks the sender.
  runtime::task receive(const net::http_head& head, const std::optional<std::string>& body,
                        net::http_response& response);

private:
  struct flight {
    std::string target; ///< ConsensusID
    std::shared_ptr<net::client_cancel> cancel;
    bool fell_silent = false;
    std::optional<runtime::clock::time_point> replaced_at{};
  };

  struct lane_state {
    batch_pacer pacer{2};
    bool refused = false; ///< the next batch waits a moment
    runtime::watched_value<bool> ends;
  };

  runtime::task forward(lane_state& lane, std::vector<call_ptr> batch);
  [[nodiscard]] std::vector<call_ptr> take_batch(call_lane lane);
  [[nodiscard]] std::optional<net::http_url> prepare();
  /// False if the calls should wait before they are sent again.
  boost::asio::awaitable<bool> send(const std::vector<call_ptr>& batch);
  boost::asio::awaitable<bool> take_results(const std::vector<call_ptr>& batch, const std::string& body);
  /// Empty if the credentials are not valid.
  [[nodiscard]] std::string user_of(const store_state& state, const pb::Call& call);
  [[nodiscard]] const std::string& key_in(const store_state& state);

  context& shared_;
  call_queue& queue_;
  boost::asio::any_io_executor loop_;
  std::unique_ptr<net::http_client> client_;
  std::shared_ptr<const net::peer_credentials> credentials_; ///< what client_ trusts in a cluster
  std::string fingerprint_;                                  ///< and in a pair
  std::array<lane_state, call_lanes.size()> lanes_;
  std::list<flight> flights_;
  std::string key_;
  std::array<msg::revision, 4> key_valid_for_{};
};

} // namespace holdfast::etcd
