#include "objects/keys/key_value.hpp"

#include "objects/access/identity.hpp"
#include "util/base64.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"
#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

namespace holdfast::api {

stored_key_value parse_key_value(std::string_view record) {
  const auto doc = json::parse(record);
  if (!doc)
    throw std::runtime_error("the record of a key is corrupt");
  stored_key_value out;
  out.base64 = json::text_at(*doc, "Value");
  if (const auto* box = json::object_at(*doc, "Sealed"))
    out.sealed = {json::string_at(*box, "Key"), json::string_at(*box, "Nonce"),
                  json::string_at(*box, "Payload")};
  out.ttl_ms = json::number_at(*doc, "TtlMs");
  out.revoked = json::flag_at(*doc, "Revoked");
  out.request = json::text_at(*doc, "Request");
  if (const auto* origin = json::object_at(*doc, "Origin"))
    out.origin = json::decode<msg::lock_origin>(json::compact(*origin)).value_or(msg::lock_origin{});
  return out;
}

std::string key_record_of(const stored_key_value& value) {
  msg::json_object out;
  if (value.sealed)
    out.raw("Sealed", value.sealed->json());
  else
    out.text("Value", value.base64);
  if (value.ttl_ms != 0)
    out.number("TtlMs", value.ttl_ms).flag("Revoked", value.revoked);
  if (!value.request.empty())
    out.text("Request", value.request);
  if (value.origin.at_ms != 0)
    out.raw("Origin", json::encode(value.origin));
  return out.take();
}

std::string plain_value(const msg::object_view& view, std::string_view key, const stored_key_value& value) {
  if (!value.sealed)
    return net::from_base64(value.base64).value();
  msg::work_meter::spend(std::chrono::microseconds(150) / msg::work_meter::unit +
                         value.sealed->payload.size() / 4);
  const auto secret = read_param_secret(view);
  auto opened =
      secret.empty() ? std::nullopt : net::box_keys(secret, msg::sealing_name(key)).open(*value.sealed);
  if (!opened)
    refuse_key(http_status::conflict, key,
               "The value was sealed with another secret: put it again, or restore that secret (PUT "
               "system/param-secret)");
  return std::move(*opened);
}

bool may_use_key(const identity& who, std::string_view action, std::string_view key) {
  return who.may("kv", action, key) && !who.hidden("kv", key);
}

void require_key_permission(const identity& who, std::string_view action, std::string_view key) {
  if (!may_use_key(who, action, key))
    throw api_error(claim_missing("/api/v3/kv/" + std::string(key), "kv", action, key));
}

void require_key_name(std::string_view key) {
  if (const auto defect = msg::key_name_defect(key); !defect.empty())
    refuse_key(http_status::unprocessable_content, key.substr(0, msg::limit_of::key_name),
               "Invalid name: " + defect);
}

void refuse_key(unsigned status, std::string_view key, std::string message) {
  throw api_error({"kv", std::string(key), "KeyError", {std::move(message)}, status});
}

} // namespace holdfast::api
