#include "actors/etcd/loop_set.hpp"

#include "actors/etcd/server.hpp"

namespace holdfast::etcd {

namespace {

template <class Value>
runtime::task mirror_node(std::weak_ptr<loop_set> to, serving::node_state source,
                          runtime::watched_value<Value>& watched) {
  while (auto loops = to.lock()) {
    loops->node.set({source.routing->get(), source.place->get()});
    ++loops->node_version;
    for (auto& loop : loops->loops) {
      boost::asio::post(loop.context, [to, &loop] {
        if (const auto alive = to.lock(); alive && loop.actor.current())
          loop.actor.current()->note_role();
      });
    }
    loops.reset();
    co_await watched.changed(watched.version(), runtime::clock::time_point::max());
  }
}

} // namespace

std::shared_ptr<void> io_loop::on_stop(std::function<void()> drain) {
  if (stopping)
    drain();
  const auto at = drains.insert(drains.end(), std::move(drain));
  return {nullptr, [this, at](void*) { drains.erase(at); }};
}

void loop_set::follow(const serving::node_state& source) {
  runtime::spawn(first_loop.get_executor(), "cluster role",
                 mirror_node(weak_from_this(), source, *source.routing));
  runtime::spawn(first_loop.get_executor(), "pair role",
                 mirror_node(weak_from_this(), source, *source.place));
}

io_loop& loop_set::choose() {
  return *std::ranges::min_element(loops, {}, [](const io_loop& one) { return one.clients.use_count(); });
}

void loop_set::start(io_loop& loop, const rpc_ptr& call) {
  requests.fetch_add(1, std::memory_order_relaxed);
  if (const auto running = loop.actor.running(); running && !is_suspended())
    running->start(call);
  else
    call->finish(
        {code::unavailable,
         "the etcd actor of this member is not running: try another member, or run holdfast doctor"});
}

void loop_set::stop() {
  for (auto& loop : loops) {
    boost::asio::post(loop.context, [self = shared_from_this(), &loop] {
      loop.stopping = true;
      for (const auto& drain : loop.drains)
        drain();
    });
  }
}

runtime::task loop_set::on_primary(const primary_work& work) {
  namespace asio = boost::asio;
  const auto begin = [&primary = loops.front(), &work](auto handler) {
    runtime::task_handler done =
        [caller = std::make_shared<decltype(handler)>(std::move(handler))](const std::exception_ptr& thrown) {
          const auto executor = asio::get_associated_executor(*caller);
          asio::post(executor, [resume = std::move(*caller), thrown]() mutable { resume(thrown); });
        };
    asio::post(primary.context, [&primary, &work, done = std::move(done)]() mutable {
      if (const auto running = primary.actor.current())
        running->start_work(work, std::move(done));
      else
        done(std::make_exception_ptr(status(errors::stopped)));
    });
  };
  return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr)>(begin,
                                                                                       asio::use_awaitable);
}

void loop_set::note_revision(std::uint64_t cluster_id, std::int64_t revision) {
  const std::lock_guard held(mutex_);
  if (cluster_id != seen_revision_.first || revision > seen_revision_.second)
    seen_revision_ = {cluster_id, revision};
}

std::pair<std::uint64_t, std::int64_t> loop_set::seen_revision() const {
  const std::lock_guard held(mutex_);
  return seen_revision_;
}

} // namespace holdfast::etcd
