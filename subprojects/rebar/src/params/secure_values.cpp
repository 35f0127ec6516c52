#include "rebar/params/secure_values.hpp"

#include "crypto/random.hpp"
#include "crypto/sealed_value.hpp"
#include "objects/access/identity.hpp"
#include "objects/object_records.hpp"
#include "objects/object_shape.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/params/param_schema.hpp"
#include "store/param_secret.hpp"
#include "store/salts.hpp"
#include "store/system_secrets.hpp"
#include "util/work_meter.hpp"

namespace holdfast::api {
namespace {

std::string key_name(std::string_view prefix, std::string_view key) {
  return std::string(prefix) + '/' + std::string(key);
}

std::string salted_name(const msg::object_view& view, std::string_view prefix, std::string_view key) {
  const auto name = key_name(prefix, key);
  return msg::salted(view, msg::key_salts_prefix, name, name);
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
std::optional<json::document> unsealed(const msg::object_view& view, std::string_view secret,
                                       std::string_view prefix, std::string_view key, const json::value& v) {
  if (secret.empty() || !is_sealed(v))
    return std::nullopt;
  constexpr std::uint64_t two_curve_products = std::chrono::microseconds(150) / msg::work_meter::unit;
  const auto part = [&v](std::string_view name) { return std::string(json::text_at(v, name)); };
  msg::work_meter::spend(two_curve_products + json::text_at(v, "Payload").size());
  const auto text =
      net::box_keys(secret, salted_name(view, prefix, key)).open({part("Key"), part("Nonce"), part("Payload")});
  auto doc = text ? json::parse(*text) : msg::failure("sealed for another key");
  return doc ? std::optional(std::move(*doc)) : std::nullopt;
}

/// Creates the secret in this draft if the store has none.
std::string secret_for_sealing(transaction_draft& draft, std::string_view method) {
  constexpr std::size_t secret_size = 32;
  if (!draft.exists(secrets_prefix, msg::secure_param_secret))
    draft.put(secrets_prefix, msg::secure_param_secret, msg::secret_json(net::random_text(secret_size)));
  draft.expect_unchanged(secrets_prefix, msg::secure_param_secret);
  const auto doc = json::parse_stored(draft.get(secrets_prefix, msg::secure_param_secret));
  if (!doc || json::text_at(*doc, "Val").empty())
    throw api_error(unavailable(method, "The secret for secure params is not available yet; try again"));
  return std::string(json::text_at(*doc, "Val"));
}

} // namespace

std::string public_key_of(const msg::object_view& view, std::string_view secret, std::string_view prefix,
                          std::string_view key) {
  return net::box_keys(secret, salted_name(view, prefix, key)).public_key();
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
    const auto inside = unsealed(draft.base(), read_param_secret(draft.base()), prefix, key, v);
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
  if (const auto inside = unsealed(view_, secret_, prefix, key, v))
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

void seal_existing_values(transaction_draft& draft, const write_request& request, const json::value* before,
                          json::value& after, json::allocator&) {
  if (!json::flag_at(after, "Secure") || (before && json::flag_at(*before, "Secure")))
    return;
  const auto name = json::text_at(after, "Name");
  each_param_holder(draft.base(), name, [&](const kind& desc, std::string_view key, json::document& object) {
    auto& plain = *json::member(*json::member(object, "Params"), name);
    if (plain.IsNull() || is_sealed(plain) || json::flag_at(object, "ReadOnly"))
      return true;
    if (request.asker &&
        (!request.asker->may(desc.name, "updateSecure", key) || request.asker->hidden(desc.name, key)))
      throw api_error(
          claim_missing("the existing values of " + std::string(name), desc.name, "updateSecure", "*"));
    msg::work_meter::spend(std::chrono::microseconds(200) / msg::work_meter::unit);
    const auto public_key =
        public_key_of(draft.base(), secret_for_sealing(draft, request.method), desc.name, key);
    plain.CopyFrom(*json::parse(net::seal_value(public_key, json::compact(plain)).value().json()),
                   object.GetAllocator());
    draft.put(desc.name, key, json::compact(object));
    return true;
  });
}

std::vector<std::string> unsealed_params(const msg::object_view& view, const json::value& object) {
  std::vector<std::string> out;
  if (const auto* params = json::member(object, "Params"); params && params->IsObject())
    for (const auto& [name, v] : params->GetObject())
      if (!v.IsNull() && !is_sealed(v) && secure_param(view, json::text(name)))
        out.emplace_back(json::text(name));
  return out;
}

} // namespace holdfast::api
