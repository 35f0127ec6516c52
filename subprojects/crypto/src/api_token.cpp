#include "crypto/api_token.hpp"

#include "crypto/digest.hpp"
#include "util/base64.hpp"
#include "util/json_text.hpp"

#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

namespace holdfast::net {

namespace {

constexpr std::string_view token_head = "hf1.";
constexpr std::size_t longest_token = 8192;
constexpr std::size_t reference_size = 16;

std::string signing_key(const msg::system_secrets& secrets) {
  return std::string(as_text(hmac_sha256(secrets.base_token, "holdfast api token 1")));
}

std::string token_reference(const msg::system_secrets& secrets, std::string_view purpose,
                            std::string_view who, std::string_view secret) {
  std::string text(purpose);
  text += '\0';
  text += who;
  text += '\0';
  text += secret;
  return to_base64url(as_text(hmac_sha256(secrets.base_token, text)).substr(0, reference_size));
}

std::string encode(const token_claims& claims) {
  rapidjson::StringBuffer buffer;
  rapidjson::Writer<rapidjson::StringBuffer> out(buffer);
  const auto text = [&](const char* name, const std::string& value) {
    if (value.empty())
      return;
    out.Key(name);
    out.String(value.data(), static_cast<rapidjson::SizeType>(value.size()));
  };
  out.StartObject();
  text("u", claims.user);
  text("g", claims.grantor);
  out.Key("i");
  out.Int64(claims.issued_s);
  out.Key("e");
  out.Int64(claims.expires_s);
  text("ur", claims.user_ref);
  text("gr", claims.grantor_ref);
  text("sc", claims.scope);
  text("ac", claims.action);
  text("sp", claims.specific);
  const auto texts = [&](const char* name, const std::vector<std::string>& values) {
    if (values.empty())
      return;
    out.Key(name);
    out.StartArray();
    for (const auto& value : values)
      out.String(value.data(), static_cast<rapidjson::SizeType>(value.size()));
    out.EndArray();
  };
  texts("ro", claims.roles);
  texts("gt", claims.grants);
  out.EndObject();
  return {buffer.GetString(), buffer.GetSize()};
}

bool decode(std::string_view text, token_claims& out) {
  constexpr std::size_t deepest_claims = 3;
  rapidjson::Document doc;
  if (!msg::parse_object(text, doc, deepest_claims))
    return false;
  const auto issued = doc.FindMember("i");
  const auto expires = doc.FindMember("e");
  const auto end = doc.MemberEnd();
  if (issued == end || !issued->value.IsInt64() || expires == end || !expires->value.IsInt64())
    return false;
  out.issued_s = issued->value.GetInt64();
  out.expires_s = expires->value.GetInt64();
  out.user = msg::text_at(doc, "u");
  out.grantor = msg::text_at(doc, "g");
  out.user_ref = msg::text_at(doc, "ur");
  out.grantor_ref = msg::text_at(doc, "gr");
  out.scope = msg::text_at(doc, "sc");
  out.action = msg::text_at(doc, "ac");
  out.specific = msg::text_at(doc, "sp");
  const auto texts = [&](const char* name, std::vector<std::string>& values) {
    if (const auto list = doc.FindMember(name); list != end && list->value.IsArray())
      for (const auto& value : list->value.GetArray())
        values.emplace_back(value.IsString() ? value.GetString() : "");
  };
  texts("ro", out.roles);
  texts("gt", out.grants);
  return !out.user.empty() && !out.user_ref.empty() && !out.grantor_ref.empty();
}

} // namespace

std::string issue_token(const msg::system_secrets& secrets, const token_claims& claims) {
  return complete_token(secrets, std::string(token_head) + to_base64url(encode(claims)));
}

std::string complete_token(const msg::system_secrets& secrets, std::string_view signed_part) {
  const auto signature = hmac_sha256(signing_key(secrets), signed_part);
  return std::string(signed_part) + "." + to_base64url(as_text(signature));
}

bool looks_like_token(std::string_view text) {
  return text.starts_with(token_head);
}

msg::result<token_claims> open_token(const msg::system_secrets& secrets, std::string_view token,
                                     std::int64_t now_s) {
  // One text for every token that is not ours, so that nobody learns how close a forgery came.
  constexpr const char* foreign = "No valid key specified";
  const auto dot = token.rfind('.');
  if (!looks_like_token(token) || token.size() > longest_token || dot < token_head.size() ||
      secrets.base_token.empty())
    return msg::failure(foreign);
  const auto signature = from_base64url(token.substr(dot + 1));
  const auto expected = hmac_sha256(signing_key(secrets), token.substr(0, dot));
  if (!signature || !same_secret(*signature, as_text(expected)))
    return msg::failure(foreign);
  const auto body = from_base64url(token.substr(token_head.size(), dot - token_head.size()));
  token_claims out;
  if (!body || !decode(*body, out))
    return msg::failure(foreign);
  if (now_s >= out.expires_s)
    return msg::failure("Token is expired");
  return out;
}

std::string claimed_user(std::string_view token) {
  const auto dot = token.rfind('.');
  if (!looks_like_token(token) || token.size() > longest_token || dot < token_head.size())
    return {};
  const auto body = from_base64url(token.substr(token_head.size(), dot - token_head.size()));
  token_claims out;
  return body && decode(*body, out) ? out.user : std::string();
}

std::string secret_reference(const msg::system_secrets& secrets, std::string_view who,
                             std::string_view secret) {
  return token_reference(secrets, "user", who, secret);
}

std::string grantor_reference(const msg::system_secrets& secrets, std::string_view who,
                              std::string_view secret) {
  return token_reference(secrets, "grantor", who,
                         secrets.system_grantor + std::string(1, '\0') + std::string(secret));
}

} // namespace holdfast::net
