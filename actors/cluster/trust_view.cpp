#include "actors/cluster/trust_view.hpp"

#include "crypto/random.hpp"
#include "crypto/trust_roots.hpp"
#include "store/entry_kinds.hpp"
#include "util/base64.hpp"

namespace holdfast::cluster {

msg::trust_facts_ptr trust_from(const msg::cluster_facts& records) {
  auto out = std::make_shared<msg::trust_facts>();
  if (records.format() < msg::member_keys_format)
    return out;
  out->cut_below = records.trust.cut_below;
  for (const auto& [id, member] : records.members)
    out->keys.emplace(member.raft_id, net::from_base64(member.public_key).value_or(""));
  return out;
}

bool opens_cluster(const msg::ha_state& state, const msg::cluster_facts& records) {
  if (records.format() < msg::member_keys_format)
    return records.token.current.empty() || state.token == records.token.current;
  return !records.token.current.empty() && state.token == records.token.current &&
         net::rank_of(net::to_certificates(state.roots)).signs >= records.trust.cut_below;
}

std::optional<msg::token_record> token_after_removal(const msg::cluster_facts& records) {
  if (records.format() >= msg::member_keys_format)
    return std::nullopt;
  msg::token_record out;
  out.current = net::random_hex(32);
  return out;
}

std::vector<std::string> keys_for_tickets(const std::vector<msg::trust_root>& roots,
                                          std::uint64_t cut_below) {
  std::vector<std::string> out;
  for (const auto& root : roots) {
    auto key = net::from_base64(root.key);
    if (key && net::to_certificate(root).info().root_number >= cut_below)
      out.push_back(std::move(*key));
  }
  return out;
}

std::vector<net::certificate> roots_that_prove(const std::vector<msg::trust_root>& roots) {
  auto out = net::to_certificates(roots);
  const auto signs = out.empty() ? 0 : out.front().info().root_number;
  std::erase_if(out, [signs](const net::certificate& root) { return root.info().root_number < signs; });
  return out;
}

} // namespace holdfast::cluster
