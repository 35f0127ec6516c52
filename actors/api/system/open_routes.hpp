// Lists every route that asks for no right. A new one must be added here as well, or the API does not start.
// Each has bounds of its own on what it costs.
#pragma once

#include "actors/api/http/router.hpp"

#include <string_view>

namespace holdfast::api {

struct route_name {
  net::http_method method;
  std::string_view pattern;
};

/// No credential is asked for.
inline constexpr route_name open_routes[] = {
    // Load balancers and scripts.
    {net::http_method::get, "/health/ready"},
    {net::http_method::get, "/health/active"},
    {net::http_method::get, "/health/ok-to-stop"},
    {net::http_method::get, "/health/ok-to-destroy"},
    {net::http_method::get, "/health/no-diverged-writes"},
    // Clients that have yet to decide whether to send credentials. Certificates are public.
    {net::http_method::get, "system/cert/public"},
    // Members and those who become one: proven by the cluster's token, a ticket or a member's key.
    {net::http_method::post, "system/consensus/prove"},
    {net::http_method::post, "system/consensus/trust"},
    {net::http_method::post, "system/consensus/members"},
    {net::http_method::post, "system/consensus/member"},
    {net::http_method::post, "system/consensus/redeem"},
    {net::http_method::post, "system/consensus/enroll/progress"},
    // Hosts that form a cluster: proven by their shared secret.
    {net::http_method::post, "system/consensus/form"},
    // Content and events for members alone: proven by their certificate.
    {net::http_method::get, "system/consensus/events"},
    {net::http_method::get, "system/consensus/files/{id}"},
    {net::http_method::get, "system/consensus/files/in/{id}"},
    // Nodes of a synchronous pair, which may never have met: what they send proves them.
    {net::http_method::post, "system/standby/fence"},
    {net::http_method::post, "system/standby/contact"},
    // A standby is known by its certificate. Anybody else must log in: the handler sees to it.
    {net::http_method::get, "system/standby/stream"},
    // Open while the node has no users, for it waits for its first copy. Else the handler asks for the right.
    {net::http_method::get, "system/standby"},
    // A browser logs in with its first message, within 5 s. The handler asks everybody for the right to list `system`.
    {net::http_method::get, "system/console"},
};

/// Every account may ask.
inline constexpr route_name account_routes[] = {
    // How a client finds out whether its token is good, and what this server can do.
    {net::http_method::get, "info"},
    {net::http_method::get, "/metrics"},
    {net::http_method::get, "/swagger.json"},
    {net::http_method::get, "objects"},
    {net::http_method::get, "indexes"},
    {net::http_method::get, "indexes/{prefix}"},
    {net::http_method::get, "indexes/{prefix}/{index}"},
    // Each write in it needs its own permission.
    {net::http_method::post, "objects/preview"},
    // Each event is held against the rights of who gets it.
    {net::http_method::get, "ws"},
    // Which member to talk to.
    {net::http_method::get, "system/consensus/id"},
    {net::http_method::get, "system/consensus/leader"},
    {net::http_method::get, "system/consensus/active"},
    {net::http_method::get, "system/consensus/peers"},
    {net::http_method::get, "system/consensus/state"},
    {net::http_method::post, "system/consensus/failOverSafe"},
    {net::http_method::get, "system/consensus/okToStop"},
    {net::http_method::get, "system/consensus/okToDestroy"},
    {net::http_method::get, "system/vip"},
    // An upload belongs to who began it. A commit is taken from members alone, and needs the right to each file in it.
    {net::http_method::post, "uploads/commit"},
    {net::http_method::get, "uploads/{id}"},
    {net::http_method::get, "uploads/{id}/copies"},
    {net::http_method::patch, "uploads/{id}"},
    {net::http_method::del, "uploads/{id}"},
};

/// Throws std::logic_error when a route asks for no right and is not in its list.
void refuse_unlisted(const router& routes);

} // namespace holdfast::api
