// Passes a control on to the member that `?member=` names.
#include "actors/api/console/console_routes.hpp"

#include "actors/api/forward/forward_rules.hpp"

#include <algorithm>

namespace holdfast::api {

namespace {

constexpr std::size_t longest_control_text = std::size_t{64} << 10;
constexpr auto control_time = std::chrono::seconds(15);

[[noreturn]] void refuse_member(const net::http_head& head, std::string why, unsigned status) {
  throw api_error({"system", "member", head.method_name, {std::move(why)}, status});
}

bool takes_member(std::string_view path) {
  return path.starts_with("/api/v3/system/actors/") || path.starts_with("/api/v3/system/drain") ||
         path.starts_with("/api/v3/system/restart");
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

/// The nodes of a pair may know each other by other names, and would then pass a request back and forth.
std::string target_with_id(std::string_view target, const std::string& consensus_id) {
  auto rest = target.substr(target.find('?') + 1);
  auto out = std::string(target.substr(0, target.find('?'))) + "?member=" + consensus_id;
  while (!rest.empty()) {
    const auto field = rest.substr(0, rest.find('&'));
    rest.remove_prefix(std::min(rest.size(), field.size() + 1));
    if (!field.starts_with("member="))
      out.append("&").append(field);
  }
  return out;
}

/// Nothing: this member is meant.
boost::asio::awaitable<std::optional<net::http_response>> ask_member(console_services& with,
                                                                     net::http_exchange& exchange) {
  const auto& head = exchange.head();
  auto who = with.system.auth.cached(head);
  if (!who)
    who = co_await with.system.auth.authenticate(head, false);
  if (!takes_member(head.path))
    refuse_member(head, head.path + " does not accept `member`: send the request directly to that member",
                  http_status::bad_request);
  if (!who->superuser()) // as the member would answer, who is spared a handshake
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
  auto body = co_await exchange.read_body(longest_control_text);
  if (!body)
    throw api_error(too_large(head.method_name, longest_control_text));
  const auto url = with.members.prepare(exchange.executor(), *view, member, head.target);
  if (!url)
    throw api_error(unavailable(head.method_name, "This node does not know yet how to reach " + member.name));
  net::client_request request;
  request.method = head.method_name;
  request.target = target_with_id(head.target, member.consensus_id);
  request.headers = forwarded_request_headers(head);
  request.body = std::move(*body);
  const auto where = *url;
  auto got = co_await with.members.client().send(where, request, control_time, longest_control_text);
  if (got.failure) {
    auto lost = got.failure.sent ? outcome_unknown(head.method_name)
                                 : unavailable(head.method_name, "Nothing was done");
    lost.messages.push_back("Member " + member.name + " does not respond at " + member.api_url + ": " +
                            got.failure.message);
    throw api_error(std::move(lost));
  }
  auto answer = json_response(std::move(got.body), got.status);
  answer.headers.emplace_back(answered_by_header, member.consensus_id);
  co_return answer;
}

} // namespace

bool names_a_member(const net::http_head& head) {
  return head.method == net::http_method::post && !head.query.empty() && head.query_value("member") &&
         head.path.starts_with("/api/v3/system/");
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
