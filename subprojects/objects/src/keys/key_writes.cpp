#include "objects/keys/key_writes.hpp"

#include "objects/access/identity.hpp"
#include "util/base64.hpp"
#include "util/json_text.hpp"
#include "util/limit_values.hpp"
#include "util/values.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>

namespace holdfast::api {

namespace {

/// Sizes are rounded up to this, so that most overwrites change one record and stay on the fast path.
constexpr std::uint64_t quota_unit = 256;
/// Beyond the quota, for small keys with a lifetime: a full store must not stop a failover of services.
constexpr std::uint64_t lock_reserve = std::uint64_t{1} << 20;

using field_check = std::pair<std::string_view, bool (json::value::*)() const>;

void require_fields(const json::value& object, std::string_view what,
                    std::initializer_list<field_check> known) {
  if (!object.IsObject())
    refuse_key(http_status::bad_request, "", fmt::format("{} must be a JSON object", what));
  for (const auto& [name, field] : object.GetObject()) {
    const auto* found = std::ranges::find(known, json::text(name), &field_check::first);
    if (found == known.end() || !(field.*found->second)())
      refuse_key(http_status::bad_request, "",
                 fmt::format("{}: field {} {}; see POST kv in /swagger.json", what,
                             json::quoted(json::text(name).substr(0, 64)),
                             found == known.end() ? "is unknown" : "has the wrong type"));
  }
}

key_change parse_key_change(std::string_view key, const json::value& item) {
  key_change out;
  const bool deletes = json::flag_at(item, "Delete");
  if (deletes == item.HasMember("Value") || (deletes && item.MemberCount() > 2))
    refuse_key(http_status::bad_request, key,
               "A change has either Value, with optional Ttl and Sealed, or Delete");
  if (deletes)
    return out;
  out.value = net::from_base64(json::text_at(item, "Value"));
  if (!out.value)
    refuse_key(http_status::bad_request, key, "Value must be base64");
  if (out.value->size() > msg::limit_of::key_value)
    refuse_key(http_status::content_too_large, key,
               fmt::format("A value has at most {} bytes; store it as a file", msg::limit_of::key_value));
  out.sealed = json::flag_at(item, "Sealed");
  if (item.HasMember("Ttl"))
    out.ttl_ms = parse_key_lifetime(key, json::text_at(item, "Ttl"));
  return out;
}

void require_key_count(std::size_t count) {
  if (count > msg::limit_of::key_changes)
    refuse_key(
        http_status::content_too_large, "",
        fmt::format("A transaction covers at most {} keys; nothing was changed", msg::limit_of::key_changes));
}

void remove_if_present(transaction_draft& draft, std::string_view prefix, std::string_view key) {
  if (draft.exists(prefix, key))
    draft.remove(prefix, key);
}

void store_key(transaction_draft& draft, std::string_view key, const stored_key_value& value) {
  draft.put(msg::keys_prefix, key, key_record_of(value));
  if (value.ttl_ms != 0)
    draft.put(msg::key_lifetimes_prefix, key,
              msg::json_object().number("TtlMs", value.ttl_ms).flag("Revoked", value.revoked).take());
  else
    remove_if_present(draft, msg::key_lifetimes_prefix, key);
  if (value.sealed)
    draft.put(msg::sealed_keys_prefix, key, "true");
  remove_if_present(draft, msg::key_tombstones_prefix, key);
}

class key_planner {
public:
  key_planner(const msg::view_ptr& view, const identity& who, const key_transaction& wanted)
      : draft_(view), view_(*view), who_(who), wanted_(wanted) {}

  msg::transaction plan() {
    for (const auto& [key, revision] : wanted_.conditions)
      check_condition(key, revision);
    for (const auto& [key, change] : wanted_.changes)
      apply(key, change);
    if (!wanted_.replace_prefix.empty())
      remove_others();
    if (added_ > removed_ && view_.sum(msg::key_sizes_prefix) + (added_ - removed_) >
                                 msg::limit_of::key_quota + (only_locks_ ? lock_reserve : 0))
      refuse_key(http_status::insufficient_storage, "",
                 fmt::format("All keys together are limited to {} bytes; nothing was changed. Delete keys, "
                             "or store large values as files",
                             msg::limit_of::key_quota));
    return draft_.take();
  }

private:
  void check_condition(const std::string& key, std::uint64_t revision) {
    const auto change = wanted_.changes.find(key);
    require_key_permission(who_,
                           change == wanted_.changes.end() ? "get"
                           : change->second.value          ? "update"
                                                           : "delete",
                           key);
    const auto stored = view_.get(msg::keys_prefix, key);
    if ((stored ? stored->rev.value : 0) != revision)
      refuse_key(
          http_status::precondition_failed, key,
          (stored ? fmt::format("The key is at revision {}", stored->rev.value) : "The key does not exist") +
              "; nothing was changed");
    draft_.expect_unchanged(msg::keys_prefix, key);
  }

  /// The holder of such a key relies on it until it expires.
  void protect_lifetime(const std::string& key) const {
    const auto lifetime = view_.get(msg::key_lifetimes_prefix, key);
    if (lifetime && parse_key_value(lifetime->json).revoked)
      refuse_key(http_status::conflict, key, "The key is revoked: wait until it expires");
    if (lifetime && !wanted_.conditions.contains(key))
      refuse_key(http_status::precondition_required, key,
                 "The key has a lifetime. Its holder changes it with its revision (If-Match, --if-rev); "
                 "others use `holdfast kv revoke`");
  }

  void apply(const std::string& key, const key_change& change) {
    require_key_permission(who_, change.value ? "update" : "delete", key);
    // A key stays sealed, so that a forgotten option does not expose its next value.
    const bool sealed = change.sealed || view_.get(msg::sealed_keys_prefix, key);
    if (sealed)
      require_key_permission(who_, "updateSecure", key);
    protect_lifetime(key);
    const auto old_size = view_.get(msg::key_sizes_prefix, key);
    removed_ += old_size ? msg::number_of(*old_size) : 0;
    if (!change.value)
      return old_size ? remove_key(draft_, key) : draft_.expect_unchanged(msg::keys_prefix, key);

    const auto size = ((key.size() + change.value->size()) / quota_unit + 1) * quota_unit;
    msg::work_meter::spend(size / 4);
    added_ += size;
    only_locks_ = only_locks_ && change.ttl_ms != 0 && change.value->size() < quota_unit;
    if (!old_size || msg::number_of(*old_size) != size)
      draft_.put(msg::key_sizes_prefix, key, std::to_string(size));
    stored_key_value stored;
    stored.ttl_ms = change.ttl_ms;
    stored.request = wanted_.request;
    if (change.ttl_ms != 0 && key.starts_with(msg::lock_keys))
      stored.origin = wanted_.origin;
    if (sealed)
      stored.sealed = seal(key, *change.value);
    else
      stored.base64 = net::to_base64(*change.value);
    store_key(draft_, key, stored);
  }

  [[nodiscard]] net::sealed_value seal(const std::string& key, const std::string& value) const {
    msg::work_meter::spend(std::chrono::microseconds(200) / msg::work_meter::unit);
    const auto secret = read_param_secret(view_);
    if (secret.empty())
      refuse_key(http_status::conflict, key,
                 "The secret of this sealed key is missing: put it as sealed to create a new one");
    return net::seal_value(net::box_keys(secret, msg::sealing_name(key)).public_key(), value).value();
  }

  void remove_others() {
    require_key_permission(who_, "delete", wanted_.replace_prefix + '*');
    std::vector<std::string> others;
    view_.scan(msg::keys_prefix, wanted_.replace_prefix, [&](std::string_view key, const msg::object_ref&) {
      const bool inside = key.starts_with(wanted_.replace_prefix);
      if (inside && !wanted_.changes.contains(std::string(key)))
        others.emplace_back(key);
      return inside && others.size() <= msg::limit_of::key_changes;
    });
    require_key_count(others.size());
    for (const auto& key : others)
      apply(key, {});
    draft_.put(msg::key_state_prefix, msg::replacement_key, "true");
  }

  transaction_draft draft_;
  const msg::object_view& view_;
  const identity& who_;
  const key_transaction& wanted_;
  std::uint64_t added_ = 0; ///< bytes of quota
  std::uint64_t removed_ = 0;
  bool only_locks_ = true;
};

} // namespace

std::uint64_t parse_key_lifetime(std::string_view key, std::string_view text) {
  const auto span = util::parse_duration(text, std::chrono::seconds(1));
  if (!span || *span < std::chrono::seconds(1) || *span > std::chrono::days(365))
    refuse_key(http_status::unprocessable_content, key,
               "The lifetime must be a duration from 1s to 365d, such as 10s");
  return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(*span).count());
}

key_transaction parse_key_transaction(std::string_view body) {
  using json::value;
  const auto doc = json::parse(body);
  if (!doc)
    throw api_error(undecodable("POST", doc.error()));
  require_fields(
      *doc, "A transaction",
      {{"Conditions", &value::IsArray}, {"Changes", &value::IsArray}, {"ReplacePrefix", &value::IsString}});
  require_key_count(
      std::max(json::array_at(*doc, "Conditions").size(), json::array_at(*doc, "Changes").size()));
  key_transaction out;
  for (const auto& item : json::array_at(*doc, "Conditions")) {
    require_fields(item, "A condition", {{"Key", &value::IsString}, {"Revision", &value::IsUint64}});
    const auto key = json::text_at(item, "Key");
    require_key_name(key);
    if (json::integer_at(item, "Revision") < 0 ||
        !out.conditions.emplace(key, json::number_at(item, "Revision")).second)
      refuse_key(http_status::bad_request, key,
                 "A key takes one condition, with a Revision (0 if it must not exist)");
  }
  for (const auto& item : json::array_at(*doc, "Changes")) {
    require_fields(item, "A change",
                   {{"Key", &value::IsString},
                    {"Value", &value::IsString},
                    {"Ttl", &value::IsString},
                    {"Sealed", &value::IsBool},
                    {"Delete", &value::IsBool}});
    const auto key = json::text_at(item, "Key");
    require_key_name(key);
    if (!out.changes.emplace(key, parse_key_change(key, item)).second)
      refuse_key(http_status::bad_request, key, "A transaction changes each key once");
  }
  out.replace_prefix = json::text_at(*doc, "ReplacePrefix");
  if (doc->HasMember("ReplacePrefix")) {
    if (!out.replace_prefix.ends_with('/'))
      refuse_key(http_status::unprocessable_content, "", "ReplacePrefix must end with a slash");
    require_key_name(out.replace_prefix.substr(0, out.replace_prefix.size() - 1));
  }
  return out;
}

msg::transaction plan_key_transaction(const msg::view_ptr& view, const identity& who,
                                      const key_transaction& wanted) {
  return key_planner(view, who, wanted).plan();
}

msg::transaction plan_revocation(const msg::view_ptr& view, const std::string& key) {
  const auto stored = view->get(msg::keys_prefix, key);
  if (!stored)
    throw api_error(not_found("POST", "kv", key));
  auto value = parse_key_value(stored->json);
  if (value.ttl_ms == 0)
    refuse_key(http_status::conflict, key, "The key has no lifetime: delete it instead");
  transaction_draft draft(view);
  value.request.clear();
  if (!std::exchange(value.revoked, true))
    store_key(draft, key, value);
  return draft.take();
}

void remove_key(transaction_draft& draft, std::string_view key) {
  for (const auto prefix :
       {msg::keys_prefix, msg::key_sizes_prefix, msg::key_lifetimes_prefix, msg::sealed_keys_prefix})
    remove_if_present(draft, prefix, key);
  draft.put(msg::key_tombstones_prefix, key, "true");
}

} // namespace holdfast::api
