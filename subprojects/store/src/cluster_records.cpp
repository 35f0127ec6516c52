#include "store/cluster_records.hpp"

#include "store/standby_records.hpp"
#include "util/json_text.hpp"
#include "util/uuid.hpp"

#include <rapidjson/document.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <set>
#include <type_traits>

namespace holdfast::msg {

namespace {

constexpr std::size_t largest_record = std::size_t{1} << 20;
constexpr std::size_t deepest_record = 32;

/// One table a record: the same fields are written and read.
template <class Record, class Visit>
void each_field(Record& record, Visit&& visit) {
  using plain = std::remove_const_t<Record>;
  // Fields of later formats are written only when they are set.
  [[maybe_unused]] const auto visit_if_set = [&visit]<class Value>(const char* name, Value& value) {
    if (!std::is_const_v<Record> || value != Value{})
      visit(name, value);
  };
  if constexpr (std::is_same_v<plain, global_record>) {
    visit("ApiFingerprint", record.api_fingerprint);
    visit("ClusterID", record.cluster_id);
    visit("ConsensusEnabled", record.consensus_enabled);
    visit("Enabled", record.enabled);
    visit("Format", record.format);
    visit("HaID", record.ha_id);
    visit("LoadBalanced", record.load_balanced);
    visit("ServerHostname", record.server_hostname);
    visit("Upgraded", record.upgraded_ms);
    visit("VirtAddr", record.virt_addr);
    visit_if_set("ExtraVirtAddrs", record.extra_virt_addrs);
    visit_if_set("Failback", record.failback);
    visit_if_set("Priorities", record.priorities);
  } else if constexpr (std::is_same_v<plain, member_record>) {
    visit("ApiFingerprint", record.api_fingerprint);
    visit("ApiUrl", record.api_url);
    visit("Arch", record.arch);
    visit("ConsensusAddr", record.consensus_addr);
    visit("ConsensusID", record.consensus_id);
    visit("DrpID", record.drp_id);
    visit("Format", record.format);
    visit("Incarnation", record.incarnation);
    visit("Joined", record.joined_ms);
    visit("Name", record.name);
    visit("OS", record.os);
    visit("Observer", record.observer);
    visit("PublicKey", record.public_key);
    visit("RaftID", record.raft_id);
    visit("Starts", record.starts);
    visit("TrustRank", record.trust_rank);
    visit("Version", record.version);
    visit("VirtInterface", record.virt_interface);
    visit("VirtInterfaceScript", record.virt_interface_script);
  } else if constexpr (std::is_same_v<plain, token_record>) {
    visit("Current", record.current);
    visit("Holder", record.holder);
    visit("Previous", record.previous);
    visit("PreviousUntil", record.previous_until_ms);
  } else if constexpr (std::is_same_v<plain, certificate_record>) {
    visit("Cert", record.cert);
    visit("Given", record.given);
    visit("Key", record.key);
  } else if constexpr (std::is_same_v<plain, trust_record>) {
    visit("By", record.by);
    visit("CutBelow", record.cut_below);
    visit("Drop", record.drop);
    visit("Time", record.time_ms);
    visit("Why", record.why);
  } else {
    visit("CreatedBy", record.created_by);
    visit("Expires", record.expires_ms);
    visit("Secret", record.secret);
    visit("Trust", record.trust);
    visit_if_set("SecretHash", record.secret_hash);
    visit_if_set("Replaced", record.replaced);
    visit_if_set("Removing", record.removing);
  }
}

using json_writer = rapidjson::Writer<rapidjson::StringBuffer>;

void put(json_writer& out, const std::string& value) {
  out.String(value.data(), static_cast<rapidjson::SizeType>(value.size()));
}
void put_key(json_writer& out, const std::string& name) {
  out.Key(name.data(), static_cast<rapidjson::SizeType>(name.size()));
}
void put(json_writer& out, bool value) {
  out.Bool(value);
}
void put(json_writer& out, std::uint64_t value) {
  out.Uint64(value);
}

bool take(const rapidjson::Value& value, std::string& out) {
  if (value.IsString())
    out.assign(value.GetString(), value.GetStringLength());
  return value.IsString();
}
bool take(const rapidjson::Value& value, bool& out) {
  if (value.IsBool())
    out = value.GetBool();
  return value.IsBool();
}
bool take(const rapidjson::Value& value, std::uint64_t& out) {
  if (value.IsUint64())
    out = value.GetUint64();
  return value.IsUint64();
}

void put(json_writer& out, const std::vector<std::string>& values) {
  out.StartArray();
  for (const auto& value : values)
    put(out, value);
  out.EndArray();
}

void put(json_writer& out, const std::map<std::string, std::uint64_t>& values) {
  out.StartObject();
  for (const auto& [name, value] : values) {
    put_key(out, name);
    put(out, value);
  }
  out.EndObject();
}

bool take(const rapidjson::Value& value, std::vector<std::string>& out) {
  out.clear();
  return value.IsArray() && std::all_of(value.Begin(), value.End(),
                                        [&out](const auto& one) { return take(one, out.emplace_back()); });
}

bool take(const rapidjson::Value& value, std::map<std::string, std::uint64_t>& out) {
  out.clear();
  return value.IsObject() && std::all_of(value.MemberBegin(), value.MemberEnd(), [&out](const auto& one) {
           return take(one.value, out[one.name.GetString()]);
         });
}

template <class Record>
std::string write_record(const Record& record) {
  rapidjson::StringBuffer buffer;
  json_writer out(buffer);
  out.StartObject();
  each_field(record, [&](const char* name, const auto& value) {
    out.Key(name);
    put(out, value);
  });
  if constexpr (std::is_same_v<Record, member_record>) {
    for (const auto& [name, json] : record.unknown) {
      put_key(out, name);
      out.RawValue(json.data(), json.size(), rapidjson::kObjectType);
    }
  }
  out.EndObject();
  return {buffer.GetString(), buffer.GetSize()};
}

bool parse_text(std::string_view json, rapidjson::Document& out) {
  return json.size() <= largest_record && parse_value(json, out, deepest_record);
}

/// What each_field() does not name. Its depth is bounded by parse_text().
void read_unknown(const rapidjson::Document& from, member_record& out) {
  std::set<std::string_view> known;
  each_field(out, [&](const char* name, const auto&) { known.insert(name); });
  out.unknown.clear();
  for (const auto& [name, value] : from.GetObject()) {
    const std::string key(name.GetString(), name.GetStringLength());
    if (known.contains(key))
      continue;
    out.unknown.emplace_back(key, json_of(value));
  }
}

template <class Record>
bool read_record(std::string_view json, Record& record) {
  rapidjson::Document doc;
  if (!parse_text(json, doc) || !doc.IsObject())
    return false;
  bool good = true;
  each_field(record, [&](const char* name, auto& value) {
    const auto at = doc.FindMember(name);
    if (at != doc.MemberEnd() && !take(at->value, value))
      good = false;
  });
  if constexpr (std::is_same_v<Record, member_record>)
    read_unknown(doc, record);
  return good;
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
  return write_record(record);
}
std::string to_json(const member_record& record) {
  return write_record(record);
}
std::string to_json(const token_record& record) {
  return write_record(record);
}
std::string to_json(const certificate_record& record) {
  return write_record(record);
}
std::string to_json(const ticket_record& record) {
  return write_record(record);
}
std::string to_json(const trust_record& record) {
  return write_record(record);
}

std::string to_json(const std::vector<trust_root>& roots) {
  rapidjson::StringBuffer buffer;
  json_writer out(buffer);
  out.StartArray();
  for (const auto& root : roots) {
    out.StartObject();
    out.Key("Data");
    out.StartArray();
    for (const auto& der : root.data)
      put(out, der);
    out.EndArray();
    out.Key("Key");
    put(out, root.key);
    out.EndObject();
  }
  out.EndArray();
  return {buffer.GetString(), buffer.GetSize()};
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
  rapidjson::Document doc;
  if (!parse_text(json, doc) || !doc.IsArray())
    return false;
  out.clear();
  for (const auto& item : doc.GetArray()) {
    trust_root root;
    if (!item.IsObject() || !item.HasMember("Data") || !item["Data"].IsArray() || !item.HasMember("Key") ||
        !take(item["Key"], root.key))
      return false;
    for (const auto& der : item["Data"].GetArray()) {
      if (!der.IsString())
        return false;
      root.data.emplace_back(der.GetString(), der.GetStringLength());
    }
    out.push_back(std::move(root));
  }
  return true;
}

const member_record* cluster_facts::by_raft_id(std::string_view raft_id) const {
  for (const auto& [id, member] : members) {
    if (member.raft_id == raft_id)
      return &member;
  }
  return nullptr;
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
