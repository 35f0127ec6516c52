// Passes a request that this node may not answer on to the member that may (architecture §5). A passive node
// forwards to the active one over the cluster's own TLS; it never redirects the client. Event loop only.
//
// - The client's own credential goes along, and the active node judges it. Coming from a member grants nothing.
// - A request that came from a member is never passed on again: a node that is not active refuses it.
// - While no active node is known, or the active one is silent, a request waits. After `patience` the answer
//   is 503.
// - A request that was surely not done is tried again. One that may have been done is answered 504 and never
//   sent twice, unless it only reads.
// - Bodies stream in both directions in pieces. Only the first repeatable_exchange::keeps bytes are held.
#pragma once

#include "actors/api/forward/forward_rules.hpp"
#include "actors/api/forward/repeatable_exchange.hpp"
#include "actors/api/http/router.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/watched_value.hpp"
#include "actors/serving/member_client.hpp"
#include "net/http/http_client.hpp"

#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

namespace holdfast::api {

struct forwarder_config {
  std::shared_ptr<runtime::watched_value<msg::routing_view_ptr>>
      routing;                                    ///< null: a node that is always alone
  std::chrono::milliseconds patience{2'000};      ///< for an active to appear: two election timeouts
  std::chrono::milliseconds grace{1'000};         ///< for the answer of a former active that is heard
  std::chrono::milliseconds answer_time{120'000}; ///< until the head of an answer, beyond a long poll's wait
  std::chrono::milliseconds piece_time{30'000};   ///< for the next piece of an answer's body
  write_book* writes = nullptr; ///< gets the times of those that were passed on; borrowed, may be null
  /// Hears, again and again, the raft id of an active member that is heard and has answered no call for as long as `patience`, and
  /// an empty one when that is over. May be null.
  std::function<void(const std::string& active)> on_unreached;
  /// The token that all members accept. It stands in for backup_token() at the active member. May be null.
  std::function<std::string()> cluster_token{};
};

class request_forwarder : public std::enable_shared_from_this<request_forwarder> {
public:
  using local_handler = std::function<boost::asio::awaitable<void>(std::shared_ptr<net::http_exchange>)>;

  /// `auth` is borrowed and outlives this; `local` answers a request on this node.
  request_forwarder(forwarder_config config, authenticator& auth, local_handler local);
  ~request_forwarder();

  /// Starts to watch which member is active, on that executor. Called once.
  void open(const boost::asio::any_io_executor& loop);
  void close();
  /// Called whenever this node becomes the active one, and when it is no longer. Set it before open().
  void on_role_changed(std::function<void(bool active)> tell) { role_changed_ = std::move(tell); }

  /// Answers the request exactly once, here or by way of another member.
  boost::asio::awaitable<void> handle(std::shared_ptr<net::http_exchange> exchange);
  /// The same for a request of this node itself (inner_exchange), which the active node answers whatever it is.
  boost::asio::awaitable<void> ask_active(std::shared_ptr<net::http_exchange> exchange);
  /// Answers on this node, also a request that handle() would pass on.
  boost::asio::awaitable<void> handle_here(std::shared_ptr<net::http_exchange> exchange) {
    return answer_here(std::move(exchange), view());
  }
  /// Opens a websocket of this member's own to the active node. Null when there is none, or it declines.
  boost::asio::awaitable<std::shared_ptr<net::websocket>> open_on_active(std::string target);

private:
  using clock = runtime::clock;
  using kept_ptr = std::shared_ptr<repeatable_exchange>;
  /// A call that another member works on.
  struct flight {
    std::string target; ///< ConsensusID
    std::shared_ptr<net::client_cancel> cancel;
    std::optional<clock::time_point> late{}; ///< since when that member is not the active one
    bool silent = false;                     ///< the member had fallen silent while it was active
  };
  /// How an attempt ended.
  struct attempt {
    enum class outcome : std::uint8_t { answered, retry, unknown } what = outcome::answered;
    std::string reason;
    bool waited = false; ///< the member had the request for a while: patience begins anew
    std::optional<net::http_response> refusal = {}; ///< the member's own words, when it did nothing
  };

  boost::asio::awaitable<void> answer_member(std::shared_ptr<net::http_exchange> exchange,
                                             msg::routing_view_ptr view);
  boost::asio::awaitable<void> answer_here(std::shared_ptr<net::http_exchange> exchange,
                                           msg::routing_view_ptr view);
  boost::asio::awaitable<void> answer_somewhere(std::shared_ptr<net::http_exchange> exchange);
  boost::asio::awaitable<bool> tried_here(kept_ptr exchange, clock::time_point deadline);
  boost::asio::awaitable<attempt> try_member(kept_ptr exchange, msg::routing_view_ptr view);
  boost::asio::awaitable<attempt> send_on(kept_ptr exchange);
  void note_forwarded(const net::http_head& head, const net::client_response& answer, clock::time_point read,
                      clock::time_point sent) const;
  boost::asio::awaitable<attempt> pass_answer(kept_ptr exchange, std::shared_ptr<net::client_stream> stream,
                                              std::string from_id);
  boost::asio::awaitable<attempt> join_sockets(kept_ptr exchange, msg::routing_view_ptr view);
  boost::asio::awaitable<bool> vouched_for(std::shared_ptr<net::http_exchange> exchange,
                                           msg::routing_view_ptr view);
  boost::asio::awaitable<void> watch_active();
  [[nodiscard]] clock::time_point end_late_flights(clock::time_point now);
  boost::asio::awaitable<void> watch_role();
  /// Runs from a call to the active member until there has been an answer.
  boost::asio::awaitable<void> watch_reach(std::shared_ptr<request_forwarder> self);
  /// Notes a call to `target` as under way until the returned pointer is released.
  [[nodiscard]] std::shared_ptr<void> take_off(std::string target,
                                               std::shared_ptr<net::client_cancel> cancel);
  [[nodiscard]] std::optional<net::http_url> prepare(const msg::routing_view& view, std::string target);
  /// The active node accepted the client's credential, so the client's connection here counts as that user's.
  static void note_user(net::http_exchange& exchange);
  [[nodiscard]] net::client_request make_request(const kept_ptr& exchange, bool whole) const;
  [[nodiscard]] msg::routing_view_ptr view() const;

  forwarder_config config_;
  authenticator& auth_;
  local_handler local_;
  std::function<void(bool)> role_changed_;
  boost::asio::any_io_executor loop_;
  std::unique_ptr<net::http_client> client_;
  std::shared_ptr<const net::peer_credentials> credentials_; ///< what client_ was made with
  std::list<flight> flights_;
  std::optional<clock::time_point>
      unanswered_since_; ///< the first call to the active member since its last answer
  bool watches_reach_ = false;
  bool closed_ = false;
};

} // namespace holdfast::api
