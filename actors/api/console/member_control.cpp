// Relays a request to the member that `?member=` names, for clients that cannot reach that member.
#include "actors/api/console/console_routes.hpp"

#include "actors/api/forward/forward_rules.hpp"

#include <algorithm>
#include <array>

namespace holdfast::api {

namespace {

constexpr std::size_t longest_control_text = std::size_t{64} << 10;
constexpr auto control_time = std::chrono::seconds(15);
/// The log and the crash reports have a few megabytes at most.
constexpr std::size_t longest_relayed_response = std::size_t{8} << 20;

// A relayed request carries this member's certificate, which some routes take as a permission. These lists hold only
// routes that judge the client's credential and describe or change the member that responds.
constexpr auto relayed_reads = std::to_array<std::string_view>(
    {"/metrics", "/api/v3/info", "/api/v3/interfaces", "/api/v3/logs", "/api/v3/system/actors",
     "/api/v3/system/crashes", "/api/v3/system/standby", "/api/v3/system/vip", "/api/v3/system/consensus/id",
     "/api/v3/system/consensus/files", "/api/v3/system/consensus/health", "/api/v3/system/consensus/peers",
     "/api/v3/system/consensus/okToStop", "/api/v3/system/consensus/okToDestroy",
     "/api/v3/system/consensus/state", "/api/v3/system/consensus/verify", "/api/v3/system/actors/inspection"});
constexpr std::string_view fail_over_safe_path = "/api/v3/system/consensus/failOverSafe";
constexpr auto relayed_commands = std::to_array<std::string_view>(
    {fail_over_safe_path, "/api/v3/system/consensus/address", "/api/v3/system/consensus/dissolve",
     "/api/v3/system/consensus/files", "/api/v3/system/consensus/leave"});
/// A verification of files responds after ten minutes at the latest.
constexpr auto relayed_command_time = std::chrono::seconds(630);

[[noreturn]] void refuse_member(const net::http_head& head, std::string why, unsigned status) {
  throw api_error({"system", "member", head.method_name, {std::move(why)}, status});
}

/// The routes on which every release accepts `member`.
bool is_control(const net::http_head& head) {
  const std::string_view path = head.path;
  return head.method == net::http_method::post &&
         (path.starts_with("/api/v3/system/actors/") || path.starts_with("/api/v3/system/drain") ||
          path.starts_with("/api/v3/system/restart"));
}

bool takes_member(const net::http_head& head) {
  if (head.method == net::http_method::get)
    return std::ranges::count(relayed_reads, head.path) != 0;
  return is_control(head) || std::ranges::count(relayed_commands, head.path) != 0;
}

/// By its ConsensusID, or by a name that no other has.
const msg::routed_member& member_meant(const msg::routing_view& view, const net::http_head& head) {
  const std::string wanted(*head.query_value("member"));
  const auto& all = view.known;
  if (const auto found = std::ranges::find(all, wanted, &msg::routed_member::consensus_id);
      found != all.end())
    return *found;
  const auto named = std::ranges::count(all, wanted, &msg::routed_member::name);
  if (named == 0)
    refuse_member(head, "No member has the name or ConsensusID " + wanted + ": `holdfast status` lists them",
                  http_status::not_found);
  if (named > 1)
    refuse_member(head, "Several members are called " + wanted + ": use the ConsensusID",
                  http_status::conflict);
  return *std::ranges::find(all, wanted, &msg::routed_member::name);
}

/// A control names the member by ID: the nodes of a pair may know each other by other names, and would then pass a request
/// back and forth. Other requests lose the parameter, which earlier releases refuse.
std::string relayed_target(const net::http_head& head, const std::string& consensus_id) {
  const std::string_view target = head.target;
  auto rest = target.substr(target.find('?') + 1);
  auto query = is_control(head) ? "member=" + consensus_id : std::string();
  while (!rest.empty()) {
    const auto field = rest.substr(0, rest.find('&'));
    rest.remove_prefix(std::min(rest.size(), field.size() + 1));
    if (!field.starts_with("member="))
      query.append(query.empty() ? "" : "&").append(field);
  }
  return std::string(target.substr(0, target.find('?'))) + (query.empty() ? "" : "?") + query;
}

boost::asio::awaitable<net::http_response> relay_to_member(console_services& with, net::http_exchange& exchange,
                                                           const msg::routing_view& view,
                                                           const msg::routed_member& member) {
  const auto& head = exchange.head();
  auto body = co_await exchange.read_body(longest_control_text);
  if (!body)
    throw api_error(too_large(head.method_name, longest_control_text));
  const auto url = with.members.prepare(exchange.executor(), view, member, head.target);
  if (!url)
    throw api_error(unavailable(head.method_name, "This node does not know yet how to reach " + member.name));
  net::client_request request;
  request.method = head.method_name;
  request.target = relayed_target(head, member.consensus_id);
  request.headers = forwarded_request_headers(head);
  request.body = std::move(*body);
  const bool reads = only_reads(head);
  if (!is_control(head)) {
    request.cancel = std::make_shared<net::client_cancel>();
    exchange.on_gone([cancel = request.cancel] { cancel->cancel(); });
  }
  const auto where = *url;
  const auto limit = reads || is_control(head) ? control_time : relayed_command_time;
  auto got = co_await with.members.client().send(where, request, limit, longest_relayed_response);
  if (got.failure) {
    const auto why =
        "Member " + member.name + " does not respond at " + member.api_url + ": " + got.failure.message;
    if (reads)
      throw api_error(unavailable(head.method_name, why));
    auto lost = got.failure.sent ? outcome_unknown(head.method_name)
                                 : unavailable(head.method_name, "Nothing was done");
    lost.messages.push_back(why);
    throw api_error(std::move(lost));
  }
  auto answer = json_response(std::move(got.body), got.status);
  answer.content_type.clear(); // it is among the headers
  answer.headers = forwarded_response_headers(got.headers, false);
  answer.headers.emplace_back(answered_by_header, member.consensus_id);
  co_return answer;
}

/// Nothing: this member is meant.
boost::asio::awaitable<std::optional<net::http_response>> ask_member(console_services& with,
                                                                     net::http_exchange& exchange) {
  const auto& head = exchange.head();
  // Needs no member list, which a removed or starting node may lack.
  if (takes_member(head) && head.query_value("member") == with.system.node.ha_state()->consensus_id)
    co_return std::nullopt;
  auto who = with.system.auth.cached(head);
  if (!who)
    who = co_await with.system.auth.authenticate(head, false);
  if (!takes_member(head))
    refuse_member(head, head.path + " does not accept `member`: send the request directly to that member",
                  http_status::bad_request);
  // As the member would respond, which is spared a handshake.
  if (!only_reads(head) && head.path != fail_over_safe_path && !who->superuser())
    throw api_error(claim_missing(head.target, "*", "*", "*"));
  const auto view = with.system.shared.routing();
  if (!view)
    throw api_error(unavailable(head.method_name, "This node does not know its members yet"));
  const auto& member = member_meant(*view, head);
  if (member.consensus_id == view->self_id)
    co_return std::nullopt;
  if (!head.peer_node.empty())
    refuse_member(head, "The request reached the wrong member", http_status::conflict);
  if (!exchange.belongs_to(who->name()))
    throw api_error(too_many_connections(head.method_name, who->name()));
  auto answer = co_await relay_to_member(with, exchange, *view, member);
  co_return answer;
}

} // namespace

bool names_a_member(const net::http_head& head) {
  if (head.query.empty() || !head.query_value("member"))
    return false;
  if (head.method == net::http_method::get)
    return takes_member(head);
  return head.method == net::http_method::post && head.path.starts_with("/api/v3/system/");
}

boost::asio::awaitable<bool> answered_by_member(console_services& with, net::http_exchange& exchange) {
  std::optional<net::http_response> answer;
  try {
    answer = co_await ask_member(with, exchange);
  } catch (const api_error& refusal) {
    answer = to_response(refusal.body());
    std::erase_if(answer->headers, [](const auto& header) { return header.first == "WWW-Authenticate"; });
  }
  if (answer)
    co_await exchange.respond(std::move(*answer));
  co_return answer.has_value();
}

} // namespace holdfast::api
