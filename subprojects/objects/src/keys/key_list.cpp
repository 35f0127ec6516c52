#include "objects/keys/key_list.hpp"

#include "objects/keys/key_cursor.hpp"
#include "util/base64.hpp"
#include "util/json_fields.hpp"
#include "util/work_meter.hpp"

namespace holdfast::api {

namespace {

/// More than one transaction can write, so that a pushed directory is always read from one view.
constexpr std::size_t key_page_bytes = std::size_t{8} << 20;
constexpr std::size_t key_page_size = 2000;

std::string listed_key(const msg::object_view& view, const identity& who, const key_query& query,
                       std::string_view key, const msg::object_record& record) {
  msg::json_object out;
  const bool sealed = view.get(msg::sealed_keys_prefix, key) != nullptr;
  out.text("Key", key).number("Revision", record.rev.value).flag("Sealed", sealed);
  if (const auto stored = view.get(msg::key_lifetimes_prefix, key)) {
    const auto lifetime = parse_key_value(stored->json);
    out.number("TtlMs", lifetime.ttl_ms).flag("Revoked", lifetime.revoked);
  }
  if (query.values && may_use_key(who, "get", key) && (!sealed || query.decode)) {
    if (sealed)
      require_key_permission(who, "getSecure", key);
    const auto value = parse_key_value(record.json);
    out.text("Value", sealed ? net::to_base64(plain_value(view, key, value)) : value.base64);
  }
  return out.take();
}

} // namespace

key_page list_keys(const msg::object_view& view, const identity& who, const key_query& query) {
  const auto position = locate_cursor(view, query.after);
  if (position.is_ahead && query.may_lag) { // a reset would replace the client's keys by older ones
    msg::json_object out;
    out.text("Cursor", query.after).number("Revision", view.applied_index()).flag("Reset", false);
    return {out.raw("Keys", "[]").raw("Deleted", "[]").take(), true, true};
  }
  auto since = position.since;
  const auto each_changed = [&](std::string_view table, const auto& visit) {
    view.scan_newer(table, std::max(query.prefix, query.from), {since.value_or(0)},
                    [&](std::string_view key, const msg::object_ref& record) {
                      msg::work_meter::spend(4);
                      return key.starts_with(query.prefix) &&
                             (!may_use_key(who, "list", key) || visit(key, *record));
                    });
  };
  std::vector<std::string> deleted;
  if (since && query.from.empty())
    each_changed(msg::key_tombstones_prefix, [&deleted](std::string_view key, const msg::object_record&) {
      deleted.emplace_back(key);
      return deleted.size() <= most_tombstones;
    });
  if (deleted.size() > most_tombstones) {
    since.reset();
    deleted.clear();
  }
  msg::json_object out;
  std::vector<std::string> keys;
  std::size_t bytes = 0;
  each_changed(msg::keys_prefix, [&](std::string_view key, const msg::object_record& record) {
    if (bytes >= key_page_bytes || keys.size() == key_page_size) {
      out.text("Next", key);
      return false;
    }
    bytes += keys.emplace_back(listed_key(view, who, query, key, record)).size();
    msg::work_meter::spend(keys.back().size() / 4);
    return true;
  });
  out.text("Cursor", cursor_of(view)).number("Revision", view.applied_index()).flag("Reset", !since);
  return {out.raw("Keys", msg::json_list(keys)).raw("Deleted", json::encode(deleted)).take(),
          since && keys.empty() && deleted.empty()};
}

} // namespace holdfast::api
