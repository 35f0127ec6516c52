#include "actors/api/http/client_address.hpp"
#include "actors/api/system/actor_calls.hpp"
#include "actors/api/system/given_reason.hpp"
#include "actors/api/system/system_json.hpp"
#include "actors/api/system/system_services.hpp"
#include "net/tls/pem.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/json_value.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <map>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

/// The supervisor lists at least itself, so an empty list means that it has not responded.
awaitable<std::vector<msg::actor_row>> listed_actors(request_context& ctx, system_services& with) {
  auto rows = co_await with.node.actors();
  if (rows.empty())
    throw api_error({"actors", "", ctx.head().method_name,
                     {"The supervisor of this node does not respond: try again, and see holdfast status"},
                     http_status::service_unavailable});
  co_return rows;
}

awaitable<net::http_response> get_actors(request_context& ctx, system_services& with) {
  const auto rows = co_await listed_actors(ctx, with);
  co_return json_response(actors_json(rows, with.rates.per_second(rows, with.shared.now().ms)));
}

awaitable<net::http_response> get_actor(request_context& ctx, system_services& with) {
  const auto rows = co_await listed_actors(ctx, with);
  const auto rates = with.rates.per_second(rows, with.shared.now().ms);
  for (std::size_t at = 0; at < rows.size(); ++at) {
    if (rows[at].name != ctx.param("name"))
      continue;
    const auto list = actors_json({rows[at]}, {rates[at]});
    co_return json_response(list.substr(1, list.size() - 2));
  }
  throw api_error(not_found(ctx.head().method_name, "actors", ctx.param("name")));
}

/// True when this node is the active one, and the others have no majority without it or no candidate.
bool nobody_could_take_over(const msg::consensus_status& status) {
  if (!status.holds_activation())
    return false;
  const auto answers = [&](const msg::member_row& row) {
    return row.consensus_id != status.node_id && !row.learner && !row.offline;
  };
  const auto could = [&](const msg::member_row& row) { return answers(row) && !row.observer; };
  return static_cast<std::size_t>(std::ranges::count_if(status.rows, answers)) <= status.voters / 2 ||
         std::ranges::none_of(status.rows, could);
}

awaitable<net::http_response> control_actor(request_context& ctx, system_services& with) {
  static const std::map<std::string, std::string, std::less<>> done_by_verb{
      {"kill", "killed"}, {"suspend", "suspended"}, {"resume", "resumed"},
      {"revive", "revived"}, {"stall", "stalled"}};
  const std::string name(ctx.param("name"));
  const std::string verb(ctx.param("verb"));
  const auto why = given_reason(ctx);
  const auto refuse = [&](std::string text, unsigned status) {
    return api_error({"actors", name, ctx.head().method_name, {std::move(text)}, status});
  };
  if (!done_by_verb.contains(verb))
    throw refuse("No such action " + verb + ": kill, stall, suspend, resume or revive", http_status::not_found);
  const auto state = with.node.ha_state();
  const auto view = with.shared.routing();
  auto member = with.node.facts().hostname;
  for (const auto& one : view ? view->known : std::vector<msg::routed_member>{})
    member = one.consensus_id == state->consensus_id ? one.name : member;
  const bool stops_writes = (verb == "kill" || verb == "suspend" || verb == "stall") &&
                            (name == "consensus" || name == "replay" || name == "log_writer");
  if (stops_writes && state->consensus_enabled && !ctx.force()) {
    const auto status = co_await with.node.status();
    if (status && nobody_could_take_over(*status))
      throw refuse(member + " is the active member and no other member could take over, so writes would "
                            "stop. To do it anyway: --force",
                   http_status::conflict);
  }
  const auto command = static_cast<msg::actor_command>(std::ranges::find(msg::actor_command_names, verb) -
                                                       msg::actor_command_names.begin());
  const auto reason = co_await with.node.control(command, name);
  if (!reason.empty())
    throw refuse(reason + " (on " + member + ")", http_status::conflict);
  const auto done = done_by_verb.at(verb) + " actor " + name + " on " + member;
  msg::log_line("actor_control")
      .with("verb", verb)
      .with("actor", name)
      .with("principal", ctx.who->name())
      .with("peer", client_of(ctx.head()))
      .with("why", why)
      .journal(ctx.who->name() + " " + done + (why.empty() ? "" : ": " + why))
      .warn();
  co_return json_response(msg::json_object()
                              .text("Member", state->consensus_id)
                              .text("Name", member)
                              .text("Actor", name)
                              .text("Verb", verb)
                              .text("Text", done)
                              .take());
}

std::string cert_json(const net::pem_pair& pem) {
  return msg::json_object()
      .text("Cert", net::to_base64(pem.cert))
      .text("Key", net::to_base64(pem.key))
      .take();
}

awaitable<net::http_response> get_cert(request_context&, system_services& with) {
  co_return json_response(cert_json(with.node.certificate()));
}

net::pem_pair decode_cert(const request_context& ctx, std::string_view body) {
  const auto& method = ctx.head().method_name;
  const auto doc = json::parse(body);
  if (!doc)
    throw api_error(undecodable(method, doc.error()));
  const auto cert = net::from_base64(json::text_at(*doc, "Cert"));
  const auto key = net::from_base64(json::text_at(*doc, "Key"));
  if (!cert || !key || cert->empty() || key->empty())
    throw api_error({"system",
                     "cert",
                     method,
                     {"Cert and Key must be base64 of PEM text"},
                     http_status::unprocessable_content});
  return {*cert, *key};
}

[[noreturn]] void refuse_cert(const request_context& ctx, std::vector<std::string> reasons, unsigned status) {
  throw api_error({"system", "cert", ctx.head().method_name, std::move(reasons), status});
}

/// One transaction gives it to all members; this node is the active one.
awaitable<void> give_to_cluster(request_context& ctx, system_services& with, const net::pem_pair& pem) {
  msg::set_certificate order;
  order.cert = pem.cert;
  order.key = pem.key;
  order.principal = ctx.who->name();
  msg::cluster_call call = std::move(order);
  auto answer = co_await with.node.cluster(std::move(call));
  require_success(ctx, "cert", answer);
}

/// On disk first: what new connections are shown must survive a restart.
awaitable<void> give_to_node(request_context& ctx, system_services& with, const net::pem_pair& pem,
                             net::tls_context_ptr context) {
  auto store = [&with, pem]() -> std::string {
    try {
      with.node.store_certificate(pem);
      return {};
    } catch (const net::tls_error& error) {
      return error.what();
    }
  };
  const std::string refusal = co_await with.auth.run_blocking(std::move(store));
  if (!refusal.empty())
    refuse_cert(ctx, {refusal}, http_status::unprocessable_content);
  with.node.swap_certificate(pem, std::move(context));
}

awaitable<net::http_response> post_cert(request_context& ctx, system_services& with) {
  constexpr std::size_t largest = std::size_t{1} << 20;
  const auto body = co_await ctx.json_body(largest);
  auto pem = decode_cert(ctx, body);
  std::string refusal;
  net::tls_context_ptr context;
  try {
    pem.cert = net::certificates_only(pem.cert, "the certificate");
    pem.key = net::normalize_pem(pem.key, "the private key");
    context = with.node.check_certificate(pem);
    if (const auto defect = net::validity_defect(pem.cert); !defect.empty() && !ctx.force())
      refusal = defect + "; nothing was changed. Use a current certificate, or --force";
  } catch (const net::tls_error& error) {
    refusal = error.what();
  }
  if (!refusal.empty())
    refuse_cert(ctx, {refusal}, http_status::unprocessable_content);
  if (with.node.ha_state()->consensus_enabled)
    co_await give_to_cluster(ctx, with, pem);
  else
    co_await give_to_node(ctx, with, pem, std::move(context));
  msg::log_line("api_certificate_changed").with("principal", ctx.who->name()).info();
  co_return json_response(cert_json(pem));
}

} // namespace

void add_system_routes(router& into, system_services& with) {
  using net::http_method;
  const auto look = admit::right("system", "list");
  const auto control = admit::superuser();
  into.add(http_method::get, "system/actors", look, bind_handler(get_actors, with));
  into.add(http_method::get, "system/actors/{name}", look, bind_handler(get_actor, with));
  into.add(http_method::post, "system/actors/{name}/{verb}", control, bind_handler(control_actor, with));
  // One certificate serves both: files are given out by the same port as everything else.
  for (const char* name : {"system/cert", "static/cert"}) {
    into.add(http_method::get, name, control, bind_handler(get_cert, with));
    into.add(http_method::post, name, control, bind_handler(post_cert, with));
  }
}

} // namespace holdfast::api
