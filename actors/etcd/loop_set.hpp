// The event loops of the etcd port, and what they share. They live as long as the daemon.
//
// The first request loop accepts connections, and hands each to one of these. Every loop has an actor that answers reads
// and watches by itself. The first, or primary, one also has the write path and the queues of the worker threads.
#pragma once

#include "actors/etcd/rpc.hpp"
#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/lane.hpp"
#include "actors/serving/actor_port.hpp"
#include "actors/serving/node_state.hpp"
#include "etcd/count_cache.hpp"
#include "etcd/history_index.hpp"

#include <list>

namespace holdfast::etcd {

class server;
struct primary_parts;
using primary_work = std::function<runtime::task(primary_parts&)>;

/// Used on its own thread, unless noted.
struct io_loop {
  explicit io_loop(boost::asio::io_context& of) : context(of) {}

  /// Calls `drain` when the daemon stops, or at once if it is stopping, unless the result has been released.
  [[nodiscard]] std::shared_ptr<void> on_stop(std::function<void()> drain);

  boost::asio::io_context& context;
  std::unique_ptr<runtime::lane> lane; ///< null if this is the first request loop
  serving::actor_port<server> actor;
  std::list<std::function<void()>> drains;
  bool stopping = false;
  std::shared_ptr<void> clients = std::make_shared<int>(); ///< each connection holds a reference; any thread
};

/// Thread-safe, unless noted.
class loop_set : public std::enable_shared_from_this<loop_set> {
public:
  struct node_view {
    msg::routing_view_ptr routing;
    msg::standby_place_ptr place;
  };

  /// `card` is that of the primary loop's actor.
  loop_set(boost::asio::io_context& first, runtime::card_ptr card)
      : first_loop(first), card_(std::move(card)) {}

  /// Keeps `node` up to date from the values of the first request loop. Called once, when `loops` is complete.
  void follow(const serving::node_state& source);
  /// The loop with the fewest connections.
  [[nodiscard]] io_loop& choose();
  /// On `loop`. Hands a call that has been routed to its actor, or refuses it.
  void start(io_loop& loop, const rpc_ptr& call);
  void stop();

  [[nodiscard]] bool is_suspended() const { return card_->held(); }
  /// Runs `work` as a task of the primary loop's actor, and throws what it throws, or errors::stopped if there is none.
  /// The caller waits for its end even if it is cancelled, so `work` may refer to the caller's variables.
  runtime::task on_primary(const primary_work& work);

  /// A client of this member has been told of that revision.
  void note_revision(std::uint64_t cluster_id, std::int64_t revision);
  /// The highest of those, after its cluster ID.
  [[nodiscard]] std::pair<std::uint64_t, std::int64_t> seen_revision() const;

  boost::asio::io_context& first_loop;
  std::deque<io_loop> loops;
  client_budgets budgets;
  count_cache counts;
  history_index history;
  runtime::published<node_view> node;
  std::atomic<std::uint64_t> node_version{1}; ///< rises after `node` has changed
  std::atomic<std::uint64_t> requests{0};
  std::weak_ptr<void> life; ///< the daemon keeps the loops running while it is held

private:
  runtime::card_ptr card_;
  mutable std::mutex mutex_;
  std::pair<std::uint64_t, std::int64_t> seen_revision_;
};

} // namespace holdfast::etcd
