// What the daemon tells those who watch it from outside the API: Prometheus and the service manager.
#include "actors/api/system/readiness.hpp"
#include "actors/runtime/shared/space_tracker.hpp"
#include "net/http/text_listener.hpp"
#include "service.hpp"
#include "tools/holdfastd/log/log_setup.hpp"
#include "tools/holdfastd/service_notify.hpp"
#include "tools/holdfastd/status_text.hpp"
#include "util/log_line.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>

#include <chrono>
#include <utility>

namespace holdfast::daemon {

namespace {

boost::asio::awaitable<std::optional<std::string>> metrics_of(std::shared_ptr<api::api_instance> instance) {
  if (!instance)
    co_return std::nullopt;
  co_return co_await instance->metrics();
}

boost::asio::awaitable<void> count_turns(std::shared_ptr<std::atomic<std::uint64_t>> turns,
                                         net::loop_pool& loops) {
  boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor);
  for (;;) {
    if (loops.all_turn())
      ++*turns;
    pause.expires_after(consensus::request_pulse);
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

} // namespace

void service::offer_metrics(const std::string& ip) {
  if (settings_.metrics_port == 0 || metrics_ips_.contains(ip))
    return;
  const net::net_address where{ip.empty() ? net::any_address() : ip, settings_.metrics_port};
  const auto bound = net::offer_text(loop_.context().get_executor(), where,
                                     {"/metrics", std::string(api::metrics_content_type),
                                      [this] { return metrics_of(listener_->port().current()); }});
  metrics_ips_.insert(ip);
  msg::log_line("metrics_offered").with("address", bound.text()).info();
}

api::node_figures service::figures() {
  api::node_figures out;
  out.installed = installed_.look();
  out.log_lines_lost = lost_log_lines();
  out.space_use = tracker_->make_report();
  out.syncs = syncs_->take();
  const auto cluster = cluster_snapshot_->get();
  out.format = cluster->format;
  out.elections = cluster->elections;
  out.consensus_ids = cluster->consensus_ids;
  return out;
}

void service::start_loops() {
  start_access();
  // The core begins after the supervisor's first turn, which is posted already. Consensus tells members and role once at its
  // start, and whoever is to hear that must live by then.
  const auto all_live = boost::asio::post(loop_.context(), boost::asio::use_future).share();
  if (settings_.core_thread)
    core_thread_ = std::thread([this, all_live] {
      net::name_this_thread("core");
      host_.scheduler().bind_core_thread();
      all_live.wait();
      core_loop_.run();
    });
  if (links_loop_)
    links_thread_ = std::thread([this, all_live] {
      net::name_this_thread("links");
      all_live.wait();
      links_loop_->run();
    });
  loop_thread_ = std::thread([this] {
    net::name_this_thread("loop");
    host_.bind_loop_thread();
    if (settings_.core_thread)
      boost::asio::co_spawn(loop_.context(), count_turns(group_.request_turns(), *loops_),
                            boost::asio::detached);
    feed_watchdog();
    if (somebody_is_notified())
      boost::asio::co_spawn(loop_.context(), keep_status_text(), boost::asio::detached);
    loop_.run();
  });
}

void service::stop_loops() {
  loop_.stop();
  core_loop_.stop();
  if (links_loop_)
    links_loop_->stop();
  for (auto* thread : {&loop_thread_, &core_thread_, &links_thread_})
    if (thread->joinable())
      thread->join();
  loops_->stop();
  loops_stopped_ = true;
}

// The word passes through the first request loop, those of the core and the links, and past the core's lane: what hangs one of them also stops this.
void service::feed_watchdog() {
  const auto interval = watchdog_interval();
  if (!interval)
    return;
  const auto* core = host_.scheduler().core_lane();
  const auto job = core != nullptr ? core->job_in_hand() : 0;
  if (std::exchange(core_job_, job) != job || job == 0)
    boost::asio::post(core_context(), [this] {
      boost::asio::post(links_context(), [] { static_cast<void>(notify_watchdog()); });
    });
  watchdog_.expires_after(*interval / 8); // a word that meets a full socket is followed by others in time
  watchdog_.async_wait([this](const boost::system::error_code& failed) {
    if (!failed &&
        !loops_stopped_) // the destructor of the actor system runs the handlers that were already due
      feed_watchdog();
  });
}

/// Applies api::is_ready(), which leaves out the files of a new member. A member or standby may need other hosts for that, which may be started only after this
/// one, so it stops waiting after 10 s without progress.
boost::asio::awaitable<void> service::await_logins() {
  using namespace std::chrono_literals;
  const bool depends_on_others = with_.state.consensus_enabled || with_.pair.paired || !settings_.ha_peers.empty();
  auto patience = 10'000ms;
  boost::asio::steady_timer pause(loop_.context());
  for (std::uint64_t applied = 0; !ending_ && somebody_is_notified();) {
    const auto status = co_await node_client_->status();
    const auto read =
        co_await host_.ask().ask(group_.replay(), 1s, msg::read_atom::value, msg::consistency::local);
    msg::standby_status_ptr pair;
    if (with_.pair.paired)
      pair = co_await node_client_->standby_status();
    const bool loaded = status && status->raft_role;
    if (depends_on_others && loaded && std::exchange(applied, status->applied_index) == status->applied_index)
      patience -= 20ms;
    const auto* view = read ? read.value->view.get() : nullptr;
    if (api::is_ready(serving_.status(status), status, view, pair.get()) || patience <= 0ms) {
      signals_.put(logins_work);
      co_return;
    }
    pause.expires_after(20ms);
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

boost::asio::awaitable<void> service::keep_status_text() {
  boost::asio::steady_timer pause(loop_.context());
  for (std::string told; !ending_;) {
    const auto status = co_await node_client_->status();
    auto text = status_text(serving_.status(status), status, installed_.look());
    if (text != told && notify_status(text))
      told = std::move(text);
    pause.expires_after(std::chrono::seconds(1));
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

} // namespace holdfast::daemon
