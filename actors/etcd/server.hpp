// One run of the etcd actor: it logs calls in and hands them to the part that answers them. Event loop only.
#pragma once

#include "actors/etcd/watch_service.hpp"
#include "actors/etcd/writes/forwarder.hpp"
#include "actors/etcd/writes/sequencer.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "etcd/validate.hpp"

namespace holdfast::etcd {

class server : public std::enable_shared_from_this<server> {
public:
  /// `on_failure` is called when a background task has thrown.
  server(etcd_parts parts, std::shared_ptr<client_budgets> budgets,
         std::shared_ptr<runtime::task_scope> tasks, std::function<void()> on_failure);

  /// Starts the background tasks. Called once.
  void open();
  void describe_state(runtime::actor_state& out) const;
  void note_change() { shared_.source.note_change(); }

  void start(const rpc_ptr& call);
  runtime::task receive_forwarded(std::shared_ptr<net::http_exchange> exchange) {
    return forwarder_.receive(std::move(exchange));
  }
  /// Runs a request of Holdfast's own.
  boost::asio::awaitable<status> run_as_system(pb::Request request);

private:
  void start_background(runtime::label name, runtime::task work);
  template <class Value>
  runtime::task follow_role(runtime::watched_value<Value>& watched);
  runtime::task announce();
  runtime::task watch_quota();

  runtime::task serve(rpc_ptr call);
  runtime::task await_service(rpc& call);
  boost::asio::awaitable<account_ptr> log_in(rpc& call);
  boost::asio::awaitable<call_ptr> parse(const rpc_ptr& call, const account& who, std::string bytes);
  runtime::task serve_keyspace(const rpc_ptr& call, const account& who);
  runtime::task serve_read(rpc& call, const pb::Request& request, request_class kind);
  runtime::task serve_keep_alive(const rpc_ptr& call, const account& who);
  runtime::task send_result(rpc& call, call_ptr queued);
  runtime::task serve_information(rpc& call);
  runtime::task serve_login(rpc& call);
  runtime::task serve_health(rpc& call);

  std::shared_ptr<runtime::task_scope> tasks_;
  boost::asio::any_io_executor executor_;
  std::function<void()> on_failure_;
  head_record head_; ///< as watch_quota() last saw it
  context shared_;
  call_queue queue_{shared_.role};
  sequencer sequencer_{shared_, queue_};
  forwarder forwarder_{shared_, queue_, executor_};
  watch_service watches_{shared_};
};

} // namespace holdfast::etcd
