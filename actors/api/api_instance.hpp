// One life of the API behind its listener: the clients of replay and the node, authentication, routes. The
// actor makes one when it starts and gives it up when it ends. A request keeps the instance it began in until
// it is answered. Event loop only.
#pragma once

#include "actors/api/access/auth.hpp"
#include "actors/api/console/console_routes.hpp"
#include "actors/api/events/event_hub.hpp"
#include "actors/api/events/event_relay.hpp"
#include "actors/api/events/log_ring.hpp"
#include "actors/api/fast/fast_path.hpp"
#include "actors/api/forward/read_rounds.hpp"
#include "actors/api/forward/request_forwarder.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/request_context.hpp"
#include "actors/api/http/router.hpp"
#include "actors/api/keys/key_routes.hpp"
#include "actors/api/system/active_term.hpp"
#include "actors/api/system/certificate_routes.hpp"
#include "actors/api/system/crash_routes.hpp"
#include "actors/api/system/node_client.hpp"
#include "actors/api/system/system_services.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/serving/file_client.hpp"
#include "actors/serving/work_pool.hpp"
#include "messages/notice.hpp"
#include "objects/bootstrap.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace holdfast::api {

struct instance_parts {
  std::shared_ptr<store_client> store;
  std::shared_ptr<node_client> node;
  std::shared_ptr<file_client> files;
  serving::node_state state;
  std::function<msg::log_time()> now;
  std::shared_ptr<log_ring> ring; ///< GET logs and log events; may be null
  std::shared_ptr<void> life{};   ///< held by the instance; the end of the loop waits for its release
  runtime::directory_ptr directory = std::make_shared<runtime::actor_directory>(); ///< for traces
  forwarder_config forwarding;
  request_loops loops{};
  std::shared_ptr<runtime::task_scope> tasks{}; ///< set by the actor
  std::function<void()> send_marker{};          ///< likewise; see read_rounds. Null: all reads are forwarded
  /// Password of the default user, when this node fills an empty store. Without one that user is not made.
  std::optional<std::string> first_password{default_password};
  /// A comment or header in the file of that password, which an earlier release may have made the password.
  std::string password_header{};
  /// How often the active node looks for old jobs to delete.
  std::chrono::milliseconds purge_look{std::chrono::seconds(15)};
  crash_reports crashes{};
  certificate_source certificates = [] { return net::public_certificates{}; };
  // The routes and background tasks of capabilities that the generic API does not name.
  std::function<void(router&, system_services&)> add_routes;
  std::function<void(const std::shared_ptr<active_term>&)> activate;
};

class api_instance : public std::enable_shared_from_this<api_instance> {
public:
  explicit api_instance(instance_parts parts);
  ~api_instance();

  /// The listener's handler.
  boost::asio::awaitable<void> handle(std::shared_ptr<net::http_exchange> exchange);
  /// See net::fast_session_maker.
  [[nodiscard]] std::unique_ptr<net::fast_session> offer_fast_path(const net::http_head& last, bool steady) {
    return fast_.offer(last, steady, shared_from_this());
  }
  /// Takes a batch of applied changes: authentication sees it first, then the subscribers. Null: some changes
  /// were missed.
  void on_changes(const msg::changes_ptr& batch);
  void on_marker() { reads_.on_marker(); }
  /// Sends an event that is no change of an object to the event streams.
  void on_notice(const msg::notice& notice);
  /// Starts the instance's own work on that executor: events of log lines, and keep_house(). Called once.
  void open(const boost::asio::any_io_executor& loop);
  /// Ends this life: event streams and long polls are told to end.
  void close();

  /// Fills an empty store with what a login needs. Then checks whether the default password is still in use,
  /// once a day and after each change of it, and logs a warning if so. Runs until the instance is closed.
  boost::asio::awaitable<void> keep_house();

  /// The text of /metrics, for a listener that asks for no password. The caller keeps the instance.
  [[nodiscard]] boost::asio::awaitable<std::string> metrics() { return collect_metrics(system_); }
  /// For the actor `health`. Never throws.
  boost::asio::awaitable<msg::api_report> report();

  void describe_state(runtime::actor_state& out) const;
  [[nodiscard]] bool filled() const { return filled_; }
  [[nodiscard]] first_loop_services& shared() { return shared_; }
  [[nodiscard]] api_auth& auth() { return auth_; }
  [[nodiscard]] const router& routes() const { return router_; }

private:
  struct own_services final : first_loop_services {
    explicit own_services(api_instance& owner);
    void note_contention(const msg::transaction& tx, bool costly_plan) override { of.fast_.contest(tx, costly_plan); }
    boost::asio::awaitable<net::http_response> ask_active(const net::http_head& for_whom, inner_request request) override {
      return of.ask_active(for_whom, std::move(request));
    }
    boost::asio::awaitable<msg::content_copies> spread(msg::blob what) override;
    void announce(std::string_view action, std::string_view user, std::string_view principal) override;
    bool events_congested() const override { return of.events_.congested(); }
    bool held() const override { return of.parts_.tasks->held(); }
    void count_requests(std::uint64_t requests) override { of.parts_.tasks->count(requests); }
    runtime::actor_card* card() const override { return &of.parts_.tasks->card(); }

    api_instance& of;
  };

  [[nodiscard]] std::optional<error_body> refusal_of(serving::decision how, const net::http_head& head) const;
  [[nodiscard]] runtime::latency_buckets* latencies_of(const net::http_head& head, bool forwarded);
  boost::asio::awaitable<void> report_unused_first_password();
  boost::asio::awaitable<void> watch_password();
  void look_at_password_again();
  boost::asio::awaitable<void> rest(std::chrono::milliseconds span);
  boost::asio::awaitable<bool> fill_store();
  void end_term();
  /// See first_loop_services::ask_active.
  boost::asio::awaitable<net::http_response> ask_active(const net::http_head& for_whom,
                                                        inner_request request);

  instance_parts parts_;
  own_services shared_{*this};
  api_auth auth_;
  router router_;
  system_services system_;
  read_rounds reads_{shared_, parts_.forwarding.patience / 8, parts_.send_marker};
  fast_path fast_{system_, router_, reads_, parts_.loops};
  console_services console_{system_, shared_.writes, parts_.directory, parts_.ring};
  event_hub events_;
  std::shared_ptr<request_forwarder> forwarder_;
  std::optional<event_relay> relay_;
  boost::asio::any_io_executor loop_;
  std::optional<runtime::timer> alarm_;
  std::weak_ptr<active_term> term_; ///< its tasks own it
  std::weak_ptr<key_expiry> key_expiry_;
  bool closed_ = false;
  bool filled_ = false;
  std::uint64_t password_changes_ = 0; ///< how often the default password changed
};

} // namespace holdfast::api
