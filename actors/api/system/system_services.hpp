// What the routes of this folder share, and the functions that register them. Event loop only; all references
// outlive the router.
#pragma once

#include "actors/api/access/auth.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/api/system/actor_rates.hpp"
#include "actors/api/system/node_client.hpp"
#include "net/tls/generated_certificate.hpp"

namespace holdfast::api {

struct system_services {
  first_loop_services& shared;
  api_auth& auth;
  node_client& node;
  actor_rates rates{};
  std::function<fast_figures()> fast{}; ///< may be empty
  bool default_password = false;        ///< the default password was in use at the last look
  std::string certificate_read{};       ///< PEM of the certificate that ends at the next one
  std::int64_t certificate_ends_s = 0;
  bool operator_certificate = false; ///< of certificate_read
  std::function<net::public_certificates()> certificates = [] { return net::public_certificates{}; };
  msg::revision params_read{};       ///< the revision of params for which has_secure_params holds
  bool has_secure_params = false;
  /// Each returns the metrics of an optional capability, in Prometheus's text format.
  std::vector<std::function<boost::asio::awaitable<std::string>(msg::view_ptr)>> more_metrics{};
};

/// users/<name>/token and /password (contract §1.2).
void add_user_routes(router& into, system_services& with);

/// info (contract §7.1), health/ready, health/active, metrics.
void add_status_routes(router& into, system_services& with);
/// system/consensus/*, system/active, system/passive (contract §8.2).
void add_consensus_routes(router& into, system_services& with);
/// system/consensus/roots and rotate (TLS-04).
void add_trust_routes(router& into, system_services& with);
/// system/standby, system/standby/fence, contact and stream (messages/standby.hpp).
void add_standby_routes(router& into, system_services& with);
/// system/backup/position and key (B-11).
void add_backup_routes(router& into, system_services& with);
/// What a restore would lose because no recovery key is set. Empty: nothing.
[[nodiscard]] std::string unprotected_secrets(const msg::object_view& view, system_services& with);
/// system/consensus/verify (WAL-09).
void add_verify_routes(router& into, system_services& with);
/// system/actors and system/cert (architecture §9, contract §8.2).
void add_system_routes(router& into, system_services& with);

/// The text of /metrics.
[[nodiscard]] boost::asio::awaitable<std::string> collect_metrics(system_services& with);
/// The part of the health report that only the API knows.
[[nodiscard]] boost::asio::awaitable<msg::api_health> health_of_api(system_services& with);
/// How this node's synchronous pair stands. Null on a node that is in none, and when its room does not answer.
[[nodiscard]] boost::asio::awaitable<msg::standby_status_ptr> pair_status(system_services& with);
/// The body of `info`. `view` may be null.
[[nodiscard]] boost::asio::awaitable<std::string> collect_info(const request_context& ctx, system_services& with,
                                                               msg::view_ptr view);

/// Lets a handler be written as a function of the context and these services.
using system_handler = boost::asio::awaitable<net::http_response> (*)(request_context&, system_services&);
[[nodiscard]] inline plain_handler bind_handler(system_handler run, system_services& with) {
  return [run, &with](request_context& ctx) { return run(ctx, with); };
}

} // namespace holdfast::api
