#include "tools/chaos/client/etcd_json.hpp"

#include "util/base64.hpp"
#include "util/http_status.hpp"

#include <fmt/format.h>

#include <array>
#include <charconv>

namespace holdfast::chaos {

namespace {

struct gateway_verb {
  etcd_verb verb;
  const char* path;
  const char* in_txn; ///< follows "request_" and "response_"
};
constexpr std::array gateway_verbs{gateway_verb{etcd_verb::get, "/v3/kv/range", "range"},
                                   gateway_verb{etcd_verb::put, "/v3/kv/put", "put"},
                                   gateway_verb{etcd_verb::remove, "/v3/kv/deleterange", "delete_range"},
                                   gateway_verb{etcd_verb::txn, "/v3/kv/txn", "txn"}};

const gateway_verb& row_of(etcd_verb verb) {
  return gateway_verbs.at(static_cast<std::size_t>(verb));
}

std::string range_fields(std::string key, bool prefix) {
  auto out = fmt::format(R"("key":"{}")", net::to_base64(key));
  if (prefix) {
    ++key.back();
    out += fmt::format(R"(,"range_end":"{}")", net::to_base64(key));
  }
  return out;
}

std::string encode_compare(const etcd_compare& one) {
  const auto& key = one.operand;
  const std::array targets{fmt::format(R"("VALUE","value":"{}")", net::to_base64(key.value)),
                           fmt::format(R"("CREATE","create_revision":"{}")", key.created),
                           fmt::format(R"("MOD","mod_revision":"{}")", key.modified),
                           fmt::format(R"("VERSION","version":"{}")", key.version)};
  return fmt::format(R"({{{},"result":"{}","target":{}}})", range_fields(key.name, false),
                     one.greater ? "GREATER" : "EQUAL", targets.at(static_cast<std::size_t>(one.field)));
}

template <class Item, class Encode>
std::string encode_each(const std::vector<Item>& items, Encode encode) {
  std::string out;
  for (const auto& one : items)
    out += (out.empty() ? "" : ",") + encode(one);
  return out;
}

std::string request_fields(const etcd_request& request) {
  if (request.verb == etcd_verb::txn) {
    const auto wrapped = [](const etcd_request& inner) {
      return fmt::format(R"({{"request_{}":{{{}}}}})", row_of(inner.verb).in_txn, request_fields(inner));
    };
    return fmt::format(R"("compare":[{}],"success":[{}],"failure":[{}])",
                       encode_each(request.compares, encode_compare), encode_each(request.success, wrapped),
                       encode_each(request.failure, wrapped));
  }
  auto out = range_fields(request.key, request.prefix);
  if (request.verb == etcd_verb::put)
    out += fmt::format(R"(,"value":"{}","lease":"{}")", net::to_base64(request.value), request.lease);
  return out + (request.previous ? R"(,"prev_kv":true)" : "");
}

std::int64_t int64_at(const json::value& object, std::string_view name) {
  const auto* found = json::member(object, name);
  if (found != nullptr && found->IsInt64())
    return found->GetInt64();
  const auto text = json::text_at(object, name);
  std::int64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

etcd_key decode_key(const json::value& kv) {
  return {.name = net::from_base64(json::text_at(kv, "key")).value_or(""),
          .value = net::from_base64(json::text_at(kv, "value")).value_or(""),
          .created = int64_at(kv, "create_revision"),
          .modified = int64_at(kv, "mod_revision"),
          .version = int64_at(kv, "version"),
          .lease = int64_at(kv, "lease")};
}

void add_results(etcd_verb verb, const json::value& message, std::vector<etcd_result>& out) {
  auto& result = out.emplace_back();
  result.verb = verb;
  result.succeeded = json::flag_at(message, "succeeded");
  result.count = int64_at(message, verb == etcd_verb::get ? "count" : "deleted");
  for (const auto& kv : json::array_at(message, verb == etcd_verb::get ? "kvs" : "prev_kvs"))
    result.keys.push_back(decode_key(kv));
  if (const auto* previous = json::object_at(message, "prev_kv"))
    result.keys.push_back(decode_key(*previous));
  for (const auto& response : json::array_at(message, "responses")) {
    for (const auto& row : gateway_verbs) {
      if (const auto* inner = json::object_at(response, std::string("response_") + row.in_txn))
        add_results(row.verb, *inner, out);
    }
  }
}

} // namespace

gateway_request encode_operation(const etcd_operation& op) {
  auto fields = request_fields(op.request);
  if (op.serializable)
    fields += R"(,"serializable":true)";
  if (op.past_revision != 0)
    fields += fmt::format(R"(,"revision":"{}")", op.past_revision);
  return {row_of(op.request.verb).path, "{" + fields + "}"};
}

gateway_request encode_lease_call(lease_verb verb, std::int64_t lease, std::int64_t ttl) {
  if (verb == lease_verb::grant)
    return {"/v3/lease/grant", fmt::format(R"({{"ID":"{}","TTL":"{}"}})", lease, ttl)};
  const auto* other = verb == lease_verb::keep_alive ? "/v3/lease/keepalive" : "/v3/lease/timetolive";
  return {verb == lease_verb::revoke ? "/v3/lease/revoke" : other, fmt::format(R"({{"ID":"{}"}})", lease)};
}

gateway_request encode_compaction(std::int64_t revision) {
  return {"/v3/kv/compaction", fmt::format(R"({{"revision":"{}"}})", revision)};
}

gateway_request encode_watch(const watch_stream& stream, bool asks_for_progress) {
  return {"/v3/watch", fmt::format(R"({{"create_request":{{{},"start_revision":"{}"}}}}{})",
                                   range_fields(stream.prefix, true), stream.from,
                                   asks_for_progress ? "\n{\"progress_request\":{}}" : "")};
}

const json::value& gateway_reply::message() const {
  const auto* wrapped = json::object_at(document, "result");
  return wrapped != nullptr ? *wrapped : document;
}

std::int64_t gateway_reply::number(std::string_view name) const {
  return int64_at(message(), name);
}

gateway_reply decode_reply(const seen_answer& seen, std::string_view body) {
  gateway_reply out;
  if (!seen.answered) {
    out.outcome = classify_write(seen);
    return out;
  }
  if (auto parsed = json::parse(body.substr(0, body.find('\n'))))
    out.document = std::move(*parsed);
  const auto* of_stream = json::object_at(out.document, "error");
  const json::value& error = of_stream != nullptr ? *of_stream : out.document;
  out.code = int64_at(error, of_stream != nullptr ? "grpc_code" : "code");
  const auto* header = json::object_at(out.message(), "header");
  if (out.code != 0) {
    out.error = json::string_at(error, "message");
    if (out.code != grpc_code::unavailable || out.error != "etcdserver: request timed out")
      out.outcome = op_outcome::refused;
  } else if (header != nullptr && http_status::is_success(seen.status)) {
    out.outcome = op_outcome::ok;
    out.revision = int64_at(*header, "revision");
  } else {
    out.error = fmt::format("{} {}", seen.status, body.substr(0, 80));
  }
  return out;
}

std::vector<etcd_result> decode_results(etcd_verb verb, const gateway_reply& reply) {
  std::vector<etcd_result> out;
  if (reply.outcome == op_outcome::ok)
    add_results(verb, reply.message(), out);
  return out;
}

std::optional<watch_response> decode_watch_response(const gateway_reply& reply) {
  const auto& message = reply.message();
  watch_response out;
  for (const auto& event : json::array_at(message, "events")) {
    const auto* kv = json::object_at(event, "kv");
    auto& key = out.events.emplace_back(kv != nullptr ? decode_key(*kv) : etcd_key{});
    if (key.is_deletion() != (json::text_at(event, "type") == "DELETE"))
      key.version = -1; // matches no change, so the checker reports the wrong type
  }
  out.canceled = json::flag_at(message, "canceled");
  out.compact_revision = reply.number("compact_revision");
  out.reason = json::string_at(message, "cancel_reason");
  if (out.canceled || !out.events.empty())
    return out;
  if (json::flag_at(message, "created"))
    return std::nullopt;
  out.progress = reply.revision;
  return out;
}

} // namespace holdfast::chaos
