#include "actors/standby/sink/first_contact.hpp"

#include "crypto/digest.hpp"

#include <cstddef>

namespace holdfast::standby {

namespace {

constexpr std::size_t shortest_token = 20;
constexpr std::string_view no_token = "ACTIVE_NO_TOKEN"; ///< what the original's installer writes
constexpr std::string_view own_form = "hf1.";

} // namespace

std::optional<contact_token> read_contact_token(std::string_view token) {
  if (token == no_token || token.size() < shortest_token)
    return std::nullopt;
  const auto last = token.rfind('.');
  if (!token.starts_with(own_form) || last < own_form.size() || last + 1 == token.size())
    return contact_token{"", std::string(token)};
  return contact_token{std::string(token.substr(0, last)), std::string(token.substr(last + 1))};
}

std::string contact_proof(std::string_view secret, contact_side side, const contact_facts& facts) {
  std::string text = side == contact_side::active ? "active" : "passive";
  for (const auto* part : {&facts.passive_nonce, &facts.active_nonce, &facts.fingerprint})
    text += "|" + std::to_string(part->size()) + ":" + *part;
  return net::hmac_sha256_hex(secret, text);
}

bool contact_holds(std::string_view secret, contact_side side, const contact_facts& facts,
                   std::string_view proof) {
  return net::same_secret(contact_proof(secret, side, facts), proof);
}

} // namespace holdfast::standby
