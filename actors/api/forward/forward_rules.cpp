#include "actors/api/forward/forward_rules.hpp"

#include "actors/api/http/agent_proxy.hpp"
#include "actors/serving/write_book.hpp"
#include "util/http_status.hpp"

#include <algorithm>
#include <array>

namespace holdfast::api {

namespace {

constexpr std::string_view forwarded_root = "/api/v3/";

std::string lower_case(std::string_view text) {
  std::string out(text);
  std::transform(out.begin(), out.end(), out.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  return out;
}

bool is_or_under(std::string_view path, std::string_view what) {
  return path == what || (path.starts_with(what) && path.substr(what.size()).starts_with('/'));
}

std::string_view without_end_slashes(std::string_view path) {
  while (path.ends_with('/'))
    path.remove_suffix(1);
  return path;
}

/// Of this connection alone, whatever the message says.
bool hop_by_hop(std::string_view name) {
  constexpr std::array<std::string_view, 9> names = {"connection",
                                                     "keep-alive",
                                                     "proxy-authenticate",
                                                     "proxy-authorization",
                                                     "proxy-connection",
                                                     "te",
                                                     "trailer",
                                                     "transfer-encoding",
                                                     "upgrade"};
  return std::find(names.begin(), names.end(), name) != names.end();
}

/// The names a Connection header lists.
std::vector<std::string> named_by_connection(const header_list& headers) {
  std::vector<std::string> out;
  for (const auto& [name, value] : headers) {
    if (name != "connection")
      continue;
    std::string_view rest = value;
    while (!rest.empty()) {
      const auto comma = rest.find(',');
      auto part = rest.substr(0, comma);
      while (part.starts_with(' ') || part.starts_with('\t'))
        part.remove_prefix(1);
      while (part.ends_with(' ') || part.ends_with('\t'))
        part.remove_suffix(1);
      out.push_back(lower_case(part));
      rest.remove_prefix(comma == std::string_view::npos ? rest.size() : comma + 1);
    }
  }
  return out;
}

bool listed(const std::vector<std::string>& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

} // namespace

bool only_reads(const net::http_head& head) {
  return head.method == net::http_method::get || head.method == net::http_method::head;
}

bool names_content(const net::http_head& head) {
  return without_end_slashes(head.path) == "/api/v3/uploads/commit";
}

bool moves_content(const net::http_head& head) {
  std::string_view path = head.path;
  if (!path.starts_with(forwarded_root) || head.wants_websocket)
    return false;
  path = without_end_slashes(path.substr(forwarded_root.size()));
  if (path.starts_with("uploads/"))
    return path != "uploads/commit";
  const bool gets = head.method == net::http_method::get;
  if (!gets && head.method != net::http_method::post)
    return false;
  if (path.starts_with("plugin_providers/"))
    return !gets || path.ends_with("/binary");
  return path.starts_with("files/") || path.starts_with("isos/");
}

bool answered_here(const net::http_head& head) {
  std::string_view path = head.path;
  if (!path.starts_with(forwarded_root))
    return true;
  path = without_end_slashes(path.substr(forwarded_root.size()));
  if (path == "system/consensus/rotate") // the one call to the cluster that the active node alone can answer
    return false;
  if (path == "system/cert/public" || path == "system/console" || path == "system/crashes")
    return true;
  if (path == "system/cert" || path == "static/cert") // shown by everybody, changed for all
    return only_reads(head);
  for (const auto what : {"system/consensus", "system/active", "system/passive", "system/actors",
                          "system/vip", "system/standby", "system/drain", "system/restart"}) {
    if (is_or_under(path, what))
      return true;
  }
  if (moves_content(head))
    return true;
  if (!only_reads(head) || head.wants_websocket)
    return false;
  if (path == "info" || path == "logs" || (path.starts_with("users/") && path.ends_with("/token")))
    return true;
  const auto wish = head.query_value("consistency");
  return wish && *wish == "local";
}

bool reads_own_copy(const net::http_head& head) {
  return only_reads(head) && head.path.starts_with(forwarded_root) &&
         !head.path.starts_with("/api/v3/system/") &&
         (moves_content(head) || head.query_value("consistency") == "local");
}

header_list forwarded_request_headers(const net::http_head& head) {
  const auto named = named_by_connection(head.headers);
  header_list out;
  for (const auto& [name, value] : head.headers) {
    const bool ours = name == "host" || name == "content-length" || name == "expect" ||
                      name.starts_with("x-holdfast-") || name.starts_with("sec-websocket-");
    if (!ours && !hop_by_hop(name) && !listed(named, name))
      out.emplace_back(name, value);
  }
  if (connected_to_agent_proxy(head))
    out.emplace_back(agent_proxy_header, "1");
  out.emplace_back(client_header, head.peer);
  return out;
}

header_list forwarded_response_headers(const header_list& from, bool head_request) {
  const auto named = named_by_connection(from);
  header_list out;
  for (const auto& [name, value] : from) {
    const bool ours =
        name == "date" || name == written_at_header || (name == "content-length" && !head_request);
    if (!ours && !hop_by_hop(name) && !listed(named, name))
      out.emplace_back(name, value);
  }
  return out;
}

next_step after_failure(const net::client_failure& failure, bool read) {
  return read || !failure.sent ? next_step::retry : next_step::unknown;
}

bool says_not_done(unsigned status, const header_list& headers) {
  return status == http_status::service_unavailable &&
         std::any_of(headers.begin(), headers.end(),
                     [](const auto& header) { return lower_case(header.first) == not_done_header; });
}

std::string why_no_active(const msg::routing_view& view) {
  const auto label = [&view](const std::string& id) {
    const auto found = std::ranges::find(view.known, id, &msg::routed_member::consensus_id);
    return found == view.known.end() || found->name.empty() || found->name == id
               ? id
               : found->name + " (" + id + ")";
  };
  if (view.removed)
    return "this node was removed from the cluster: connect to a member, or enroll this node again";
  if (view.leader_id.empty())
    return "this node, " + label(view.self_id) +
           ", knows of no leader: an election is in progress, or it cannot reach a majority of the members "
           "(system/consensus/peers, ha doctor)";
  if (view.active_id.empty())
    return "member " + label(view.leader_id) + " is the leader but is not active yet";
  if (view.active_url.empty() || !view.credentials)
    return "the active node is " + label(view.active_id) +
           ", and this node does not know yet how to reach it";
  if (view.active_silent)
    return "the active node is " + label(view.active_id) +
           ", but its heartbeats have stopped: it is down, or this node cannot reach it "
           "(system/consensus/peers, ha doctor)";
  return "the active node is " + label(view.active_id) + " at " + view.active_url;
}

std::uint16_t close_code_to_send(std::uint16_t heard, std::uint16_t when_lost) {
  constexpr std::uint16_t normal = 1000;
  constexpr std::uint16_t no_status = 1005;
  constexpr std::uint16_t abnormal = 1006;
  constexpr std::uint16_t tls_failed = 1015;
  if (heard == no_status)
    return normal;
  return heard == 0 || heard == abnormal || heard == tls_failed ? when_lost : heard;
}

} // namespace holdfast::api
