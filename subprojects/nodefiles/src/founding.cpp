#include "nodefiles/founding.hpp"

#include "store/entry_kinds.hpp"

namespace holdfast::cluster {

msg::transaction founding_transaction(const msg::ha_state& state, const std::string& cluster_id,
                                      const std::string& hostname, const msg::member_record& own,
                                      const cluster_origin& origin) {
  msg::global_record global;
  global.ha_id = state.ha_id;
  global.load_balanced = state.load_balanced;
  global.virt_addr = state.virt_addr;
  global.extra_virt_addrs = state.extra_virt_addrs;
  global.server_hostname = hostname;
  global.enabled = global.consensus_enabled = true;
  global.cluster_id = cluster_id;
  global.format = msg::newest_format;
  global.awaits_peers = origin.awaits_peers;
  global.recovered_from = origin.recovered_from;
  msg::token_record token;
  token.current = state.token;
  const std::string prefix(msg::cluster_prefix);
  const std::string secrets(msg::cluster_secrets_prefix);
  msg::transaction tx;
  tx.mutations.push_back({prefix, std::string(msg::global_key), to_json(global)});
  tx.mutations.push_back({prefix, msg::member_key(own.consensus_id), to_json(own)});
  tx.mutations.push_back({secrets, std::string(msg::roots_key), to_json(state.roots)});
  tx.mutations.push_back({secrets, std::string(msg::token_key), to_json(token)});
  return tx;
}

} // namespace holdfast::cluster
