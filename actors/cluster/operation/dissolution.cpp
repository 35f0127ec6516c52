#include "actors/cluster/operation/dissolution.hpp"

#include "store/backup_record.hpp"
#include "store/cluster_records.hpp"
#include "util/json_text.hpp"

namespace holdfast::cluster {

namespace {

using msg::dissolved_key;

bool read_dissolved_mark(const msg::object_view& view, rapidjson::Document& out) {
  const auto stored = view.get(msg::cluster_prefix, dissolved_key);
  return stored && msg::parse_object(stored->json, out);
}

} // namespace

msg::transaction dissolving_transaction(const msg::object_view& view, const std::string& consensus_id) {
  const std::string prefix(msg::cluster_prefix);
  const std::string secrets(msg::cluster_secrets_prefix);
  msg::transaction tx;
  view.scan(prefix, "", [&](std::string_view key, const msg::object_ref& stored) {
    if (key != dissolved_key && key != msg::backup_key && key != msg::recovery_key_key) {
      tx.preconditions.push_back({prefix, std::string(key), msg::expectation::revision, stored->rev});
      tx.mutations.push_back({prefix, std::string(key), std::nullopt});
    }
    return true;
  });
  auto roots = msg::read_cluster_facts(view).roots;
  for (auto& root : roots)
    root.key.clear();
  const auto mark = msg::json_object().text("ConsensusID", consensus_id).raw("Roots", to_json(roots)).take();
  tx.mutations.push_back({prefix, std::string(dissolved_key), mark});
  for (const auto key : {msg::roots_key, msg::token_key, msg::certificate_key})
    tx.mutations.push_back({secrets, std::string(key), std::nullopt});
  return tx;
}

bool is_dissolved(const msg::object_view& view, const std::string& consensus_id) {
  rapidjson::Document mark;
  return !view.get(msg::cluster_prefix, msg::global_key) && read_dissolved_mark(view, mark) &&
         msg::text_at(mark, "ConsensusID") == consensus_id;
}

std::vector<msg::trust_root> dissolved_roots(const msg::object_view& view) {
  rapidjson::Document mark;
  std::vector<msg::trust_root> out;
  if (!read_dissolved_mark(view, mark) || !mark.HasMember("Roots") ||
      !msg::parse_record(msg::json_of(mark["Roots"]), out))
    out.clear();
  return out;
}

msg::ha_state state_alone(const msg::ha_state& member) {
  msg::ha_state out;
  out.api_url = member.api_url;
  out.consensus_id = member.consensus_id;
  out.valid = member.valid;
  out.unknown = member.unknown;
  out.option_overrides = member.option_overrides;
  return out;
}

} // namespace holdfast::cluster
