// The actor system of one process, living on one to three io_contexts (asio_scheduler.hpp), and the order in which it may end:
//
//   actor_host host(io, sink);
//   std::thread loop([&] { host.bind_loop_thread(); io.run(); });
//   ... spawn actors; wait for a reason to end ...
//   const bool clean = host.end_actors(root, 5s);   // while the loop still runs, not on its thread
//   io.stop(); loop.join();
//   // destroy the host, on this thread; when not clean, leave the process without destroying it
#pragma once

#include "actors/runtime/asio_scheduler.hpp"
#include "actors/runtime/asker.hpp"

#include <boost/asio/io_context.hpp>
#include <caf/actor_system.hpp>

#include <chrono>
#include <memory>

namespace holdfast::runtime {

class actor_host {
public:
  /// `core`: the core's own loop; null: `io` runs everything. `links`: that of the links; null: the core's runs them.
  actor_host(boost::asio::io_context& io, caf_text_sink sink, boost::asio::io_context* core = nullptr,
             boost::asio::io_context* links = nullptr);
  ~actor_host();
  actor_host(const actor_host&) = delete;
  actor_host& operator=(const actor_host&) = delete;

  [[nodiscard]] caf::actor_system& system() { return *system_; }
  [[nodiscard]] asker& ask() { return *asker_; }

  [[nodiscard]] asio_scheduler& scheduler();

  /// Call on the thread that runs `io`, before it runs it.
  void bind_loop_thread() { scheduler().bind_thread(); }

  /// Asks `root` to shut down (it ends its children) and waits for every actor. False when some were still
  /// alive after `limit`: CAF's destructor would then wait for them for ever. Any thread but a loop's.
  [[nodiscard]] bool end_actors(const caf::actor& root, std::chrono::milliseconds limit);

private:
  loop_config config_;
  std::unique_ptr<caf::actor_system> system_;
  std::unique_ptr<asker> asker_;
};

} // namespace holdfast::runtime
