#include "store/cluster_records.hpp"

#include "store/standby_records.hpp"
#include "util/json_fields.hpp"
#include "util/uuid.hpp"

namespace holdfast::msg {

namespace {

constexpr std::size_t deepest_record = 32;

// Fields of later formats are written only when they are set.
using json::if_set;

void record_fields(auto& map, json::is<global_record> auto& r) {
  map("ApiFingerprint", r.api_fingerprint, "ClusterID", r.cluster_id, "ConsensusEnabled",
      r.consensus_enabled);
  map("Enabled", r.enabled, "Format", r.format, "HaID", r.ha_id, "LoadBalanced", r.load_balanced);
  map("ServerHostname", r.server_hostname, "Upgraded", r.upgraded_ms, "VirtAddr", r.virt_addr);
  map("ExtraVirtAddrs", if_set(r.extra_virt_addrs), "Failback", if_set(r.failback));
  map("Priorities", if_set(r.priorities));
  map("AwaitsPeers", if_set(r.awaits_peers), "RecoveredFrom", if_set(r.recovered_from));
}
void record_fields(auto& map, json::is<member_record> auto& r) {
  map.keeping(r.unknown, "ApiFingerprint", r.api_fingerprint, "ApiUrl", r.api_url, "Arch", r.arch,
              "ConsensusAddr", r.consensus_addr, "ConsensusID", r.consensus_id, "DrpID", r.drp_id, "Format",
              r.format, "Incarnation", r.incarnation, "Joined", r.joined_ms, "Name", r.name, "OS", r.os,
              "Observer", r.observer, "PublicKey", r.public_key, "RaftID", r.raft_id, "Starts", r.starts,
              "TrustRank", r.trust_rank, "Version", r.version, "VirtInterface", r.virt_interface,
              "VirtInterfaceScript", r.virt_interface_script, "MemoryBudget", if_set(r.capacity.memory), "LogDisk",
              if_set(r.capacity.disk));
}
void record_fields(auto& map, json::is<token_record> auto& r) {
  map("Current", r.current, "Holder", r.holder, "Previous", r.previous, "PreviousUntil", r.previous_until_ms);
}
void record_fields(auto& map, json::is<certificate_record> auto& r) {
  map("Cert", r.cert, "Given", r.given, "Key", r.key);
}
void record_fields(auto& map, json::is<trust_record> auto& r) {
  map("By", r.by, "CutBelow", r.cut_below, "Drop", r.drop, "Time", r.time_ms, "Why", r.why);
}
void record_fields(auto& map, json::is<ticket_record> auto& r) {
  map("CreatedBy", r.created_by, "Expires", r.expires_ms, "Secret", r.secret, "Trust", r.trust);
  map("SecretHash", if_set(r.secret_hash), "Replaced", if_set(r.replaced), "Removing", if_set(r.removing));
}

auto record_json(auto& record) {
  return json::object([&record](auto& map) { record_fields(map, record); });
}
auto record_json(json::is<std::vector<trust_root>> auto& roots) {
  return json::objects(roots, [](auto& map, auto& root) {
    map("Data", json::required(root.data), "Key", json::required(root.key));
  });
}

bool read_record(std::string_view text, auto& record) {
  return json::decode_into(text, record_json(record), json::typing::strict, deepest_record);
}

template <class Record>
void read_object(const object_view& view, std::string_view prefix, std::string_view key, Record& out) {
  if (const auto object = view.get(prefix, key)) {
    Record read;
    if (parse_record(object->json, read))
      out = std::move(read);
  }
}

} // namespace

std::string member_key(std::string_view consensus_id) {
  return "member/" + std::string(consensus_id);
}
std::string ticket_key(std::string_view id) {
  return "ticket/" + std::string(id);
}

std::string to_json(const global_record& record) {
  return json::encode(record_json(record));
}
std::string to_json(const member_record& record) {
  return json::encode(record_json(record));
}
std::string to_json(const token_record& record) {
  return json::encode(record_json(record));
}
std::string to_json(const certificate_record& record) {
  return json::encode(record_json(record));
}
std::string to_json(const ticket_record& record) {
  return json::encode(record_json(record));
}
std::string to_json(const trust_record& record) {
  return json::encode(record_json(record));
}
std::string to_json(const std::vector<trust_root>& roots) {
  return json::encode(record_json(roots));
}

bool parse_record(std::string_view json, global_record& out) {
  return read_record(json, out);
}
bool parse_record(std::string_view json, member_record& out) {
  return read_record(json, out) && is_uuid(out.consensus_id) && is_uuid(out.raft_id);
}
bool parse_record(std::string_view json, token_record& out) {
  return read_record(json, out);
}
bool parse_record(std::string_view json, certificate_record& out) {
  return read_record(json, out);
}
bool parse_record(std::string_view json, ticket_record& out) {
  return read_record(json, out);
}
bool parse_record(std::string_view json, trust_record& out) {
  return read_record(json, out);
}
bool parse_record(std::string_view json, std::vector<trust_root>& out) {
  return read_record(json, out);
}

const member_record* cluster_facts::by_raft_id(std::string_view raft_id) const {
  for (const auto& [id, member] : members) {
    if (member.raft_id == raft_id)
      return &member;
  }
  return nullptr;
}

cluster_version cluster_version_of(const object_view& view) {
  return {view.lineage(), view.last_change(cluster_prefix), view.last_change(cluster_secrets_prefix),
          view.get(cluster_secrets_prefix, roots_key)};
}

cluster_facts read_cluster_facts(const object_view& view) {
  cluster_facts out;
  if (const auto object = view.get(cluster_prefix, global_key)) {
    global_record read;
    if (parse_record(object->json, read))
      out.global = std::move(read);
  }
  const auto first = member_key("");
  view.scan(cluster_prefix, first, [&](std::string_view key, const object_ref& object) {
    if (!key.starts_with(first))
      return false;
    member_record read;
    if (parse_record(object->json, read))
      out.members[read.consensus_id] = std::move(read);
    return true;
  });
  view.scan(cluster_prefix, standby_keys, [&](std::string_view key, const object_ref&) {
    if (!key.starts_with(standby_keys))
      return false;
    out.has_standbys = !out.members.contains(std::string(key.substr(standby_keys.size())));
    return !out.has_standbys;
  });
  read_object(view, cluster_secrets_prefix, roots_key, out.roots);
  read_object(view, cluster_secrets_prefix, token_key, out.token);
  read_object(view, cluster_secrets_prefix, certificate_key, out.certificate);
  read_object(view, cluster_prefix, trust_key, out.trust);
  return out;
}

} // namespace holdfast::msg
