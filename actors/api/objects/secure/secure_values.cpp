#include "actors/api/objects/secure/secure_values.hpp"

#include "actors/api/access/identity.hpp"
#include "actors/api/objects/object_shape.hpp"
#include "actors/api/objects/schema/param_schema.hpp"
#include "actors/api/text/stored_json.hpp"
#include "messages/param_secret.hpp"
#include "messages/work_meter.hpp"
#include "net/sealed_value.hpp"

namespace holdfast::api {
namespace {

std::string key_name(std::string_view prefix, std::string_view key) {
  return std::string(prefix) + '/' + std::string(key);
}

/// The param as an object, when it is a secure one.
std::optional<json::document> secure_param(const msg::object_view& view, std::string_view name) {
  const auto stored = view.get("params", name);
  msg::work_meter::spend(stored ? 8 + stored->json.size() / 32 : 8);
  // A search in the text spares parsing the other params.
  if (!stored || stored->json.find("\"Secure\":true") == std::string::npos)
    return std::nullopt;
  auto param = json::parse(stored->json);
  return param && json::flag_at(*param, "Secure") ? std::optional(std::move(*param)) : std::nullopt;
}

/// The JSON inside, when the value is sealed for that object.
std::optional<json::document> unsealed(std::string_view secret, std::string_view prefix, std::string_view key,
                                       const json::value& v) {
  if (secret.empty() || !is_sealed(v))
    return std::nullopt;
  constexpr std::uint64_t two_curve_products = std::chrono::microseconds(150) / msg::work_meter::unit;
  const auto part = [&v](std::string_view name) { return std::string(json::text_at(v, name)); };
  msg::work_meter::spend(two_curve_products + json::text_at(v, "Payload").size());
  const auto text =
      net::box_keys(secret, key_name(prefix, key)).open({part("Key"), part("Nonce"), part("Payload")});
  auto doc = text ? json::parse(*text) : msg::failure("sealed for another key");
  return doc ? std::optional(std::move(*doc)) : std::nullopt;
}

} // namespace

std::string read_param_secret(const msg::object_view& view) {
  const auto doc = json::parse_stored(view.get(secrets_prefix, msg::secure_param_secret));
  return doc ? std::string(json::text_at(*doc, "Val")) : std::string();
}

std::string public_key_of(std::string_view secret, std::string_view prefix, std::string_view key) {
  return net::box_keys(secret, key_name(prefix, key)).public_key();
}

bool is_sealed(const json::value& v) {
  return v.IsObject() && v.MemberCount() == 3 && !json::text_at(v, "Key").empty() &&
         !json::text_at(v, "Nonce").empty() && !json::text_at(v, "Payload").empty();
}

void check_secure_values(const transaction_draft& draft, const write_request& request, std::string_view key,
                         const json::value* before, const json::value* after) {
  const auto prefix = request.desc->name;
  const auto require_right = [&] {
    if (request.check)
      request.check("updateSecure", key);
  };
  if (before)
    for (const auto& [name, v] : before->GetObject())
      if (is_sealed(v) && !(after && json::member(*after, json::text(name))))
        require_right();
  if (!after)
    return;
  std::vector<std::string> why;
  for (const auto& [name, v] : after->GetObject()) {
    const auto param = secure_param(draft.base(), json::text(name));
    const auto* was = param && before ? json::member(*before, json::text(name)) : nullptr;
    if (!param || (was && json::equal(*was, v)))
      continue;
    require_right();
    if (v.IsNull())
      continue;
    // No text shows the value.
    const auto label = "Param " + std::string(json::text(name));
    const auto inside = unsealed(read_param_secret(draft.base()), prefix, key, v);
    if (!inside)
      why.push_back(label + " is secure: seal its value for the key at " + key_name(prefix, key) +
                    "/pubkey, as the command `set` of the clients does");
    else if (request.asker && request.asker->may(prefix, "getSecure", key) &&
             schema_violation(*json::member(*param, "Schema"), *inside))
      why.push_back(label + ": the sealed value does not fit the param's schema");
  }
  refuse_invalid(*request.desc, key, std::move(why));
}

void value_opener::open(std::string_view prefix, std::string_view key, std::string_view param, json::value& v,
                        json::allocator& memory) const {
  if (const auto inside = unsealed(secret_, prefix, key, v))
    v.CopyFrom(*inside, memory);
  else if (is_sealed(v) && secure_param(view_, param))
    throw api_error({std::string(prefix),
                     std::string(key),
                     "GET",
                     {"The value of " + std::string(param) +
                      " was sealed for another key: set it again, or restore the previous secret (PUT "
                      "system/param-secret)"},
                     http_status::conflict});
}

void value_opener::open_all(const kind& desc, json::value& object, json::allocator& memory) const {
  const auto key = key_of(desc, object);
  if (auto* params = json::member(object, "Params"))
    for (auto& [name, v] : params->GetObject())
      open(desc.name, key, json::text(name), v, memory);
}

} // namespace holdfast::api
