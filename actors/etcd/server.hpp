// One run of a loop's actor: it logs calls in and hands them to the part that answers them. That loop only.
#pragma once

#include "actors/etcd/primary_parts.hpp"
#include "actors/etcd/watch_service.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "etcd/validate.hpp"

namespace holdfast::etcd {

class server : public std::enable_shared_from_this<server> {
public:
  /// `on_failure` is called when a background task has thrown.
  server(etcd_parts parts, std::shared_ptr<loop_set> loops, std::shared_ptr<runtime::task_scope> tasks,
         std::function<void()> on_failure);

  /// Starts the background tasks. Called once.
  void open(bool is_primary);
  void describe_state(runtime::actor_state& out) const;
  void note_change() { shared_.source.note_change(); }
  void note_role() { shared_.role.update(); }

  void start(const rpc_ptr& call);
  // These two are for the primary loop.
  void start_work(const primary_work& work, runtime::task_handler done);
  /// Runs a request of Holdfast's own.
  boost::asio::awaitable<status> run_as_system(pb::Request request);

private:
  void start_background(runtime::label name, runtime::task work);
  runtime::task follow_role();
  runtime::task run_work(const primary_work& work);
  runtime::task announce();
  runtime::task watch_quota();

  runtime::task serve(rpc_ptr call);
  runtime::task await_service(rpc& call);
  boost::asio::awaitable<account_ptr> log_in(rpc& call);
  boost::asio::awaitable<call_ptr> parse(const rpc_ptr& call, msg::shared_text bytes);
  runtime::task serve_keyspace(const rpc_ptr& call);
  runtime::task serve_read(const rpc_ptr& call, const pb::Request& request, request_class kind);
  runtime::task serve_keep_alive(const rpc_ptr& call);
  runtime::task serve_information(rpc& call);
  runtime::task serve_login(rpc& call);

  std::shared_ptr<runtime::task_scope> tasks_;
  boost::asio::any_io_executor executor_;
  std::function<void()> on_failure_;
  head_record head_; ///< as watch_quota() last saw it
  context shared_;
  std::optional<primary_parts> primary_;
  watch_service watches_{shared_};
};

} // namespace holdfast::etcd
