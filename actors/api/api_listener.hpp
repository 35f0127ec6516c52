// The listener of the API. It outlives the actor behind it: while there is no instance (the actor is restarting,
// or has failed) every request on every connection, old or new, is answered with 503 in the error shape, and
// service resumes with the next instance. Event loop only.
#pragma once

#include "actors/api/api_instance.hpp"
#include "actors/serving/actor_port.hpp"
#include "net/http/http_server.hpp"

#include <map>
#include <memory>
#include <string>

namespace holdfast::api {

/// What the listener does for browsers.
struct browser_options {
  bool page = true;     ///< serves the web page (web/page.hpp)
  std::string portal{}; ///< the origin whose pages may call the API (web/portal.hpp); empty: none
};

/// What other actors serve on the API's port.
struct listener_extensions {
  std::map<std::string, net::http_handler> folders; ///< for GET and HEAD
  std::map<std::string, net::http_handler> paths;
};

using api_port = serving::actor_port<api_instance>;

class api_listener {
public:
  api_listener(boost::asio::any_io_executor executor, std::shared_ptr<net::tls_slot> tls,
               net::http_server_options options = {}, browser_options browsers = {});

  [[nodiscard]] const std::shared_ptr<net::http_server>& server() const { return server_; }

  /// `handler` gets the reads of the paths that begin with `folder`, without authentication.
  void add_folder(std::string folder, net::http_handler handler) {
    extensions_->folders.emplace(std::move(folder), std::move(handler));
  }
  /// `handler` gets the requests for this path instead of the API, and authenticates them itself.
  void add_path(std::string path, net::http_handler handler) {
    extensions_->paths.emplace(std::move(path), std::move(handler));
  }

  /// Call it before the loop runs.
  void set_certificates(certificate_source shown) { certificates_ = std::move(shown); }
  /// May be empty.
  [[nodiscard]] const certificate_source& certificates() const { return certificates_; }

  [[nodiscard]] api_port& port() const { return *port_; }
  [[nodiscard]] net::http_server_stats stats() const { return server_->stats(); }
  [[nodiscard]] boost::asio::any_io_executor executor() const { return executor_; }
  [[nodiscard]] const std::shared_ptr<net::tls_slot>& tls() const { return tls_; }

private:
  /// Shared with the server's coroutines, which may outlive this object by a turn of the loop.
  std::shared_ptr<api_port> port_ = std::make_shared<api_port>();
  std::shared_ptr<listener_extensions> extensions_ = std::make_shared<listener_extensions>();
  boost::asio::any_io_executor executor_;
  std::shared_ptr<net::tls_slot> tls_;
  certificate_source certificates_;
  std::shared_ptr<net::http_server> server_;
};

/// Words what the server refuses by itself (bad requests, limits) in the shape of contract §2.
[[nodiscard]] net::http_response server_error(unsigned status, std::string_view message,
                                              const net::http_head* head);

} // namespace holdfast::api
