#include "actors/api/http/request_audit.hpp"

#include "actors/api/http/client_address.hpp"
#include "actors/api/http/router.hpp"
#include "actors/audit/trail.hpp"
#include "util/json_text.hpp"
#include "util/log_names.hpp"

namespace holdfast::api {

namespace {

/// Empty outside the API.
std::string_view audited_path(const net::http_head& head) {
  constexpr std::string_view root = "/api/v3/";
  const auto path = std::string_view(head.path).substr(0, head.path.find_last_not_of('/') + 1);
  return path.starts_with(root) ? path.substr(root.size()) : std::string_view();
}

/// Leaves out the rest of the query, which may hold a token or a value.
void add_origin(audit::entry& into, const net::http_head& head) {
  into.client = client_of(head);
  into.via = head.peer_node.empty() || head.header("host").empty() ? msg::own_log_name()
                                                                   : msg::node_names_in(head.peer_node);
  into.via = into.via.empty() ? head.peer_node : into.via;
  into.request = head.method_name + ' ' + std::string(audited_path(head));
  char separator = '?';
  for (const auto* name : {"ttl", "force"})
    if (const auto value = head.query_value(name); value && !value->empty())
      into.request.append(1, std::exchange(separator, '&')).append(name).append("=").append(*value);
}

boost::asio::awaitable<msg::write_result> write_and_record(store_client& store, msg::transaction_ptr tx,
                                                           request_audit* request,
                                                           std::vector<audit::change> changes) {
  audit::pending_entry lines(audit::entry{.principal = request != nullptr ? tx->principal : "node/system",
                                          .changes = std::move(changes)});
  if (request != nullptr)
    add_origin(lines.what, request->head);
  auto result = co_await store.write(tx);
  if (lines.settle(result) && request != nullptr)
    request->recorded = true;
  co_return result;
}

} // namespace

request_audit::~request_audit() {
  if (status == 0 || recorded)
    return;
  auto line = audit::entry_of_request(head.method_name, audited_path(head), status, who || forwarded);
  if (line.changes.empty())
    return;
  if (who)
    line.principal = who->name();
  line.changes.front().object =
      object.empty() ? audit::member_of_command(audited_path(head), msg::own_log_name()) : object;
  add_origin(line, head);
  audit::record(line);
}

boost::asio::awaitable<msg::write_result> audited_write(store_client& store, msg::transaction_ptr tx,
                                                        request_audit* request) {
  auto changes = audit::changes_of(*tx, request != nullptr && audit::records_writes());
  if (changes.empty())
    return store.write(std::move(tx));
  if (const auto view = store.at_once(msg::consistency::local))
    audit::name_fields(changes, *tx, *view);
  return write_and_record(store, std::move(tx), request, std::move(changes));
}

boost::asio::awaitable<void> audit_lost_request(authenticator& auth, const net::http_head& head,
                                                std::string_view body) {
  request_audit lost(head);
  const std::string path(audited_path(head));
  if (rapidjson::Document created; audit::is_account_kind(path) && msg::parse_object(body, created))
    lost.object = path + '/' + msg::text_at(created, "Name");
  lost.status = http_status::gateway_timeout;
  lost.forwarded = true;
  try {
    lost.who = auth.cached(head);
    if (!lost.who)
      lost.who = co_await auth.authenticate(head, false);
  } catch (const api_error&) { // the write itself may have revoked the credential
  }
}

} // namespace holdfast::api
