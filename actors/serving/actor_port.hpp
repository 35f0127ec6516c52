// Connects a listener, which lives as long as the daemon, with the current run of the actor that serves it.
// On the actor's loop only.
#pragma once

#include "actors/runtime/tasks.hpp"
#include "net/http/http_exchange.hpp"

#include <cassert>

namespace holdfast::serving {

/// `Server` is the state of one run of the actor. A request holds it until the request has ended.
template <class Server>
class actor_port {
public:
  void attach(std::shared_ptr<Server> server, std::shared_ptr<runtime::task_scope> tasks) {
    server_ = std::move(server);
    tasks_ = std::move(tasks);
  }
  /// Does nothing if the next run has attached already.
  void detach(const std::shared_ptr<Server>& server) {
    if (server_ == server)
      attach(nullptr, nullptr);
  }

  /// Null between two runs.
  [[nodiscard]] std::shared_ptr<Server> current() const { return server_; }
  /// Null also while the actor is suspended.
  [[nodiscard]] std::shared_ptr<Server> running() const {
    return server_ && !tasks_->held() ? server_ : nullptr;
  }

  /// Runs `request` as a task of the current run, which must exist. If the actor exits first, the client gets the
  /// response that `interrupted` returns.
  template <class Interrupted>
  runtime::task run(runtime::task request, Interrupted interrupted) const {
    assert(tasks_);
    try {
      const auto executor = tasks_->executor();
      // NOLINTNEXTLINE(bugprone-use-after-move): the check sees the operand of co_await several times
      co_await runtime::run_on(executor, std::move(request));
    } catch (const std::exception& error) {
      if (!runtime::is_cancellation(error))
        throw;
      throw net::request_cancelled{interrupted()};
    }
  }

private:
  std::shared_ptr<Server> server_;
  std::shared_ptr<runtime::task_scope> tasks_;
};

} // namespace holdfast::serving
