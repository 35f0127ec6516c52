#include "store/trust_rules.hpp"

#include <charconv>

namespace holdfast::msg {

namespace {

constexpr const char* enrol_it = "re-enroll it (holdfast system ha enroll URL USER PASSWORD)";

bool read_number(std::string_view text, std::uint64_t& out) {
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, out);
  return read.ec == std::errc() && read.ptr == end;
}

} // namespace

std::string to_string(const trust_rank& rank) {
  return std::to_string(rank.newest) + "." + std::to_string(rank.signs);
}

std::optional<trust_rank> parse_rank(std::string_view text) {
  const auto dot = text.find('.');
  trust_rank out;
  if (dot == std::string_view::npos || !read_number(text.substr(0, dot), out.newest) ||
      !read_number(text.substr(dot + 1), out.signs))
    return std::nullopt;
  return out;
}

peer_verdict judge_peer(const shown_identity& shown, const trust_facts& facts) {
  const auto known = facts.keys.find(shown.node_id);
  if (known != facts.keys.end() && !known->second.empty())
    return known->second == shown.key ? peer_verdict::believed : peer_verdict::wrong_key;
  // A member whose program has no key, or one that this node's log does not know yet: the root alone vouches.
  return shown.root_number >= facts.cut_below ? peer_verdict::believed : peer_verdict::old_root;
}

std::string explain(peer_verdict verdict, const shown_identity& shown) {
  switch (verdict) {
  case peer_verdict::wrong_key:
    return "the certificate in the name of member " + shown.node_id +
           " does not match that member's key: if its host was reinstalled, " + enrol_it +
           "; otherwise another host is impersonating it";
  case peer_verdict::old_root:
    return "the certificate of " + shown.node_id + " was signed by root " +
           std::to_string(shown.root_number) +
           ", which is no longer enough for a member without a known key: " + enrol_it;
  case peer_verdict::believed:
    break;
  }
  return {};
}

} // namespace holdfast::msg
