// What only the first request loop has: subscriptions, workers, files, and the accounting of clients.
#pragma once

#include "actors/api/http/deleted_files.hpp"
#include "actors/api/http/services.hpp"
#include "actors/serving/change_hub.hpp"
#include "actors/serving/file_client.hpp"
#include "actors/serving/node_state.hpp"
#include "actors/serving/work_pool.hpp"
#include "actors/serving/write_book.hpp"
#include "net/http/byte_budget.hpp"
#include "objects/error_body.hpp"
#include "util/memory_budgets.hpp"

namespace holdfast::api {

class value_indexes;

/// A request that the API makes itself, for a client that it is serving.
struct inner_request {
  std::string method = "POST";
  std::string target; ///< as it goes on the wire, from /api/v3 on
  std::string body;   ///< JSON
  std::string idempotency_key;
};

/// The memory that clients hold, in bytes by user.
struct client_memory {
  net::byte_budget bodies{msg::budgets().large_bodies.each, msg::budgets().large_bodies.all};
  /// The lengths of those bodies. A request waits for room here before it is read, so that a burst fits into `bodies`.
  net::byte_budget announced{msg::budgets().large_bodies.each, msg::budgets().large_bodies.all};
  net::byte_budget streamed{msg::budgets().unread_answers.each,
                            msg::budgets().unread_answers.all}; ///< unread responses
  std::size_t downloads = 0; ///< in progress; their buffers shrink with their number
};

/// api_instance implements it. The references outlive it.
class first_loop_services : public services {
public:
  first_loop_services(store_client& loop_store, file_client& file_store, const serving::node_state& state,
                      runtime::directory_ptr actors, std::function<msg::log_time()> clock);

  first_loop_services& first_loop() final { return *this; }
  [[nodiscard]] bool may_propose(const msg::transaction&, const msg::object_view&, bool) const final {
    return true;
  }

  /// Sends a request to the active node, which may be this one, with the credentials and address of `for_whom`.
  /// Errors are responses too.
  virtual boost::asio::awaitable<net::http_response> ask_active(const net::http_head& for_whom,
                                                                inner_request request) = 0;
  /// Copies content to every standby that is in sync, which must happen before it gets a name.
  virtual boost::asio::awaitable<msg::content_copies> spread(msg::blob what) = 0;
  /// Publishes an event of a user that changes no object, such as a login.
  virtual void announce(std::string_view action, std::string_view user, std::string_view principal) = 0;
  /// Whether an event stream is falling behind.
  [[nodiscard]] virtual bool events_congested() const = 0;
  /// The actor is suspended, or has yet to handle the changes that were applied meanwhile. Any thread.
  [[nodiscard]] virtual bool held() const = 0;
  /// Adds requests of the fast path to the actor's counters.
  virtual void count_requests(std::uint64_t requests) = 0;
  /// Of the actor. Null: there is none.
  [[nodiscard]] virtual runtime::actor_card* card() const { return nullptr; }

  /// Null until the actor `cluster` has published one.
  [[nodiscard]] msg::routing_view_ptr routing() const { return node.routing->get(); }

  const serving::node_state& node;
  file_client& files;
  std::string instance; ///< random for each run of the actor
  change_hub changes;
  client_memory memory;
  write_book& writes;
  deleted_file_times deleted_files;
  const std::shared_ptr<value_indexes> indexes; ///< of list filters
  /// Grows whenever permissions may have changed, before that write gets its response. Any thread.
  std::atomic<std::uint64_t> rights_changes{0};
  work_pool workers;
};

/// For a request that has waited in vain for the store.
[[nodiscard]] error_body still_starting(const net::http_head& head);

/// The refusal of a node that follows in a synchronous pair also says, in its text and in Location, which node serves the
/// request (SYN-19). On every other node, and when that one is not known, it is returned as it is.
[[nodiscard]] error_body naming_active(const serving::node_state& node, const net::http_head& head,
                                       error_body refusal);

} // namespace holdfast::api
