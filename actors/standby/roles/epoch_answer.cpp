#include "actors/standby/roles/epoch_answer.hpp"

#include "net/tls/signature.hpp"
#include "util/base64.hpp"
#include "util/json_text.hpp"

#include <cstddef>
#include <initializer_list>

namespace holdfast::standby {

namespace {

constexpr std::size_t shortest_epoch_nonce = 16;
constexpr std::size_t longest_epoch_nonce = 128;

std::string signed_parts(std::string text, std::initializer_list<std::string_view> parts) {
  for (const auto part : parts)
    text += "|" + std::to_string(part.size()) + ":" + std::string(part);
  return text;
}

std::string signed_epoch_text(const heard_epoch& what, std::string_view nonce) {
  return signed_parts("holdfast epoch", {nonce, what.node, std::to_string(what.now.number), what.now.node,
                                         to_string(what.role), std::to_string(what.index)});
}

/// Signed separately, because release 0.2.0 checks the signature over the other fields only.
std::string signed_fingerprint_text(const heard_epoch& what, std::string_view nonce) {
  return signed_parts("holdfast certificate", {nonce, what.node, what.fingerprint});
}

std::string signed_claim_text(const epoch_claim& what) {
  return signed_parts("holdfast asker",
                      {what.node, std::to_string(what.now.number), what.now.node, what.api_url});
}

std::string signature_of(std::string_view text, const net::private_key& key) {
  const auto signature = net::sign(key, text);
  return net::to_base64({reinterpret_cast<const char*>(signature.data()), signature.size()});
}

bool signature_holds(std::string_view text, std::string_view signature, std::string_view public_key) {
  const auto raw = net::from_base64(public_key);
  const auto bytes = net::from_base64(signature);
  const auto key = raw ? net::public_key::from_raw(*raw) : std::nullopt;
  return key && bytes && key->signed_this(text, *bytes);
}

} // namespace

epoch_claim sign_claim(epoch_claim own, const net::private_key& key) {
  own.signature = signature_of(signed_claim_text(own), key);
  return own;
}

bool is_signed(const epoch_claim& claim, std::string_view public_key) {
  return signature_holds(signed_claim_text(claim), claim.signature, public_key);
}

bool has_valid_nonce(const epoch_question& question) {
  return question.nonce.size() >= shortest_epoch_nonce && question.nonce.size() <= longest_epoch_nonce;
}

msg::signed_epoch sign_answer(const heard_epoch& own, std::string_view nonce, const net::private_key& key) {
  return {own.now.number,
          own.now.node,
          std::string(to_string(own.role)),
          own.index,
          signature_of(signed_epoch_text(own, nonce), key),
          own.fingerprint,
          signature_of(signed_fingerprint_text(own, nonce), key)};
}

std::optional<heard_epoch> read_answer(std::string_view json, std::string_view nonce, const std::string& node,
                                       std::string_view public_key) {
  const auto record = msg::parse_role(json); // it has the same names
  rapidjson::Document doc;
  if (!record || !msg::parse_object(json, doc))
    return std::nullopt;
  heard_epoch out{node, record->own, record->role, msg::number_at(doc, "Index")};
  if (!signature_holds(signed_epoch_text(out, nonce), msg::text_at(doc, "Signature"), public_key))
    return std::nullopt;
  out.fingerprint = msg::text_at(doc, "Fingerprint");
  if (!signature_holds(signed_fingerprint_text(out, nonce), msg::text_at(doc, "FingerprintSignature"),
                       public_key))
    out.fingerprint.clear();
  return out;
}

} // namespace holdfast::standby
