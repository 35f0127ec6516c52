// Answers the requests of the boot port, for one life of the actor `boot`. Paths are looked up on a thread of its
// own, and costly templates are rendered on workers. Event loop only.
#pragma once

#include "actors/boot/content_cache.hpp"
#include "actors/boot/lookup_thread.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/serving/download_rules.hpp"
#include "actors/serving/file_client.hpp"
#include "actors/serving/node_state.hpp"
#include "actors/serving/store_client.hpp"
#include "actors/serving/work_pool.hpp"
#include "net/log_limiter.hpp"
#include "objects/error_body.hpp"
#include "rebar/boot/locator.hpp"

namespace holdfast::api {

struct boot_parts {
  std::shared_ptr<store_client> store;
  std::shared_ptr<file_client> files;
  serving::node_state node;
  std::function<msg::log_time()> now;
  std::shared_ptr<void> life; ///< the end of the loop waits for its release
  std::string_view agent{};   ///< the program at /holdfast-agent; static data
};

/// A refusal in plain text.
[[nodiscard]] net::http_response boot_error(unsigned status, std::string_view message);

class boot_server {
public:
  explicit boot_server(boot_parts parts) : parts_(std::move(parts)) {}

  /// The caller keeps this object alive, as with the next one.
  runtime::task handle(std::shared_ptr<net::http_exchange> exchange, bool on_api_port);
  /// Keeps the index of paths up to date, so that requests rarely wait for it.
  runtime::task follow_store();
  /// The store was loaded anew, so equal revisions may stand for other objects.
  void discard_index() { discard_ = true; }
  void describe_state(runtime::actor_state& out) const {
    out.add("role", "{}", serving::name_of(parts_.node.role()));
    out.add("clients", "{} recent addresses, {} requests being looked up", clients_.size(), waiting_);
  }
  void close() { closed_ = true; }

private:
  using exchange_ptr = std::shared_ptr<net::http_exchange>;
  using lookup = std::function<boot_location(const msg::view_ptr&)>;
  struct located {
    msg::view_ptr view;
    boot_location where;
  };
  using boot_content = std::variant<std::monostate, msg::file_record, std::string>;

  boost::asio::awaitable<msg::view_ptr> current_view(const net::http_exchange& exchange);
  /// Waits while an ISO is pending, so it never returns that. Without `find`, it looks up `path`.
  boost::asio::awaitable<located> locate(exchange_ptr exchange, std::string path, lookup find);
  /// `work` may be interrupted and begun again.
  runtime::task run_metered(exchange_ptr exchange, std::function<void()> work);
  /// Does not wait for the write.
  void count_boot(net::http_exchange& exchange, const msg::view_ptr& view, const boot_template& script) const;
  /// Renders templates and follows links.
  boost::asio::awaitable<boot_content> content_of(exchange_ptr exchange, std::string path, lookup find);
  boost::asio::awaitable<boot_content> entry_script(exchange_ptr exchange);
  runtime::task serve(exchange_ptr exchange, bool encrypted);
  runtime::task send_stored(exchange_ptr exchange, msg::file_record file, bool encrypted);
  [[nodiscard]] std::optional<net::http_response> refusal_for_role(const net::http_head& head) const;
  /// Redirects a client of the API port that a firewall may keep from the boot port.
  [[nodiscard]] std::optional<net::http_response> refusal_on_api_port(const net::http_head& head) const;
  void note_client(const net::http_head& head);
  void log_failure(const net::http_head& head, const error_body& error);
  /// On lookup_thread_.
  boot_locator& locator();

  boot_parts parts_;
  std::atomic<bool> closed_ = false;
  std::atomic<bool> discard_ = false;
  boot_locator locator_{closed_};
  content_cache cache_;
  std::map<std::string, runtime::clock::time_point>
      clients_;             ///< the last request to the boot port, by IP address
  std::size_t waiting_ = 0; ///< requests whose content is not known yet
  net::log_limiter failures_{std::chrono::minutes(1), 32};
  work_pool workers_;
  lookup_thread lookup_thread_;
};

} // namespace holdfast::api
