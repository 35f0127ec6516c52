#include "actors/api/system/system_json.hpp"

#include "actors/serving/node_state.hpp"
#include "net/tls/signature.hpp"
#include "objects/model/model.hpp"
#include "objects/scopes.hpp"
#include "store/fault_tolerance.hpp"
#include "util/json_text.hpp"
#include "util/limit_values.hpp"

#include <cmath>

namespace holdfast::api {

namespace {

using msg::object_writer;

std::string server_hostname(const node_facts& facts, const msg::ha_state& state) {
  const auto name = serving::configured_hostname(state);
  return name.empty() && state.enabled ? facts.hostname : name;
}

void write_global(object_writer& out, const node_facts& facts, const msg::ha_state& state, msg::secrets how) {
  out.flag("LoadBalanced", state.load_balanced);
  out.flag("Enabled", state.enabled);
  out.flag("ConsensusEnabled", state.consensus_enabled);
  out.text("ConsensusJoin", state.consensus_join);
  out.text("VirtAddr", state.virt_addr);
  out.text("ServerHostname", server_hostname(facts, state));
  out.text("ActiveUri", state.active_uri);
  out.text("Token", how == msg::secrets::keep ? state.token : std::string());
  out.text("HaID", state.ha_id);
  out.flag("Valid", state.valid);
  out.key("Roots");
  out.raw().StartArray();
  for (const auto& root : state.roots) {
    out.raw().StartObject();
    out.key("Data");
    out.raw().StartArray();
    for (const auto& der : root.data)
      out.raw().String(der.data(), static_cast<rapidjson::SizeType>(der.size()));
    out.raw().EndArray();
    out.text("Key", how == msg::secrets::keep ? root.key : std::string());
    out.raw().EndObject();
  }
  out.raw().EndArray();
}

/// Only this node's own record is known here. The records of other members come with their rows.
void write_node(object_writer& out, const msg::ha_state& state, const msg::consensus_status& status,
                const std::string& member) {
  const bool self = member == state.consensus_id;
  out.raw().StartObject();
  out.text("ConsensusID", member);
  out.text("VirtInterface", self ? state.virt_interface : std::string());
  out.text("VirtInterfaceScript", self ? state.virt_interface_script : std::string());
  out.text("ConsensusAddr", self ? state.consensus_addr : std::string());
  out.text("ApiUrl", self ? state.api_url : std::string());
  out.flag("Passive", member != status.active_id);
  out.flag("Observer", self && state.observer);
  out.flag("Offline", false);
  out.number("LastArtifactCommitHandled", self ? status.applied_index : 0);
  out.raw().EndObject();
}

void write_row(object_writer& out, const msg::member_row& row) {
  out.raw().StartObject();
  out.text("ConsensusID", row.consensus_id);
  out.text("Name", row.name);
  out.text("VirtInterface", row.virt_interface);
  out.text("VirtInterfaceScript", row.virt_interface_script);
  out.text("ConsensusAddr", row.consensus_addr);
  out.text("ApiUrl", row.api_url);
  out.text("ApiFingerprint", row.api_fingerprint);
  out.text("ClusterFingerprint", row.cluster_fingerprint);
  out.flag("Passive", row.passive);
  out.flag("Observer", row.observer);
  out.flag("Offline", row.offline);
  out.number("LastArtifactCommitHandled", row.handled);
  out.raw().EndObject();
}

void write_nodes(object_writer& out, const msg::ha_state& state, const msg::consensus_status& status) {
  out.raw().StartArray();
  // Rows tell all of each member. Without them only the members' names are known.
  if (!status.rows.empty()) {
    for (const auto& row : status.rows)
      write_row(out, row);
    out.raw().EndArray();
    return;
  }
  if (status.members.empty())
    write_node(out, state, status, state.consensus_id);
  for (const auto& member : status.members)
    write_node(out, state, status, member);
  out.raw().EndArray();
}

void write_cluster(object_writer& out, const node_facts& facts, const msg::ha_state& state,
                   const msg::consensus_status& status) {
  write_global(out, facts, state, msg::secrets::blank);
  out.key("Nodes");
  write_nodes(out, state, status);
}

std::vector<std::string> warnings_of(const msg::ha_state& state, const msg::consensus_status& status) {
  std::vector<std::string> out;
  if (state.consensus_enabled) {
    if (auto text = msg::size_warning(status.voters != 0 ? status.voters : status.members.size());
        !text.empty())
      out.push_back(std::move(text));
  }
  return out;
}

void write_texts(object_writer& out, std::string_view name, const std::vector<std::string>& texts) {
  out.key(name);
  out.raw().StartArray();
  for (const auto& text : texts)
    out.raw().String(text.data(), static_cast<rapidjson::SizeType>(text.size()));
  out.raw().EndArray();
}

void write_scopes(object_writer& out) {
  out.key("scopes");
  out.raw().StartObject();
  for (const auto& [scope, actions] : static_scopes()) {
    out.key(scope);
    out.raw().StartObject();
    for (const auto& action : actions) {
      out.key(action);
      out.raw().StartObject();
      out.raw().EndObject();
    }
    out.raw().EndObject();
  }
  out.raw().EndObject();
}

/// Only the active node knows counts and rights (contract §7.1).
void write_active_part(object_writer& out, bool active, const msg::object_view* view) {
  out.key("stats");
  out.raw().StartArray();
  if (active && view != nullptr) {
    for (const auto prefix : installed_model().counted_kinds) {
      out.raw().StartObject();
      out.text("name", std::string(prefix) + ".count");
      out.number("count", view->count(prefix));
      out.raw().EndObject();
    }
  }
  out.raw().EndArray();
  if (active) {
    write_scopes(out);
  } else {
    out.key("scopes");
    out.raw().StartObject();
    out.raw().EndObject();
  }
}

void write_dates(object_writer& out, const msg::license_facts& license) {
  // A client reads a date that is present as a real date, so an absent one is left out.
  if (!license.soft_expires.empty())
    out.text("SoftExpireDate", license.soft_expires);
  if (!license.hard_expires.empty())
    out.text("HardExpireDate", license.hard_expires);
}

/// LIC-05. `Licenses` has the form of the existing client; the keys beside it are those of the document.
void write_license(object_writer& out, const std::optional<msg::license_facts>& license) {
  out.key("License");
  out.raw().StartObject();
  if (!license) {
    out.empty_list("Licenses");
    out.raw().EndObject();
    return;
  }
  out.flag("Valid", license->valid);
  out.text("Reason", license->reason);
  write_texts(out, "Features", license->features);
  write_texts(out, "Endpoints", license->endpoints);
  out.text("HaID", license->ha_id);
  write_dates(out, *license);
  out.key("Licenses");
  out.raw().StartArray();
  for (const auto& feature : license->features) {
    out.raw().StartObject();
    out.text("Name", feature);
    write_dates(out, *license);
    out.flag("Active", license->active);
    out.flag("Expired", license->expired);
    out.raw().EndObject();
  }
  out.raw().EndArray();
  out.raw().EndObject();
}

/// A member that misses no more entries than this is called in step: so many are on their way under load.
constexpr std::uint64_t in_step = 256;

/// How far each passive node is behind. Only the active node knows (contract §7.1).
void write_passives(object_writer& out, const msg::ha_state& state, const msg::consensus_status& status,
                    const msg::standby_status* pair) {
  const bool active = !status.active_id.empty() && status.active_id == status.node_id;
  out.key("ha_passive_state");
  out.raw().StartArray();
  if (pair != nullptr) {
    for (const auto& row : pair->streams) {
      if (row.purpose == msg::stream_purpose::backup)
        continue; // no node at all
      out.raw().StartObject();
      out.text("id", row.node);
      out.text("address", row.address);
      out.text("state", to_string(row.state));
      out.flag("electable", row.electable);
      out.raw().EndObject();
    }
  }
  for (const auto& row : status.rows) {
    if (!active || !state.consensus_enabled || !row.passive)
      continue;
    const bool behind = row.learner || row.logged + in_step < status.commit_index;
    out.raw().StartObject();
    out.text("id", row.consensus_id);
    out.text("address", row.consensus_addr);
    out.text("state", row.offline ? "Connecting" : behind ? "Syncing" : "In-Sync");
    out.flag("electable", !row.offline && !behind && !row.observer);
    out.raw().EndObject();
  }
  out.raw().EndArray();
}

/// What needs somebody's attention in a synchronous pair.
void add_pair_errors(const msg::standby_status& pair, std::vector<std::string>& errors) {
  if (pair.alone)
    errors.emplace_back("No standby is in sync: new writes are stored only on this node's disk");
  if (pair.diverged_files != 0)
    errors.emplace_back("Diverged writes of this node were quarantined: holdfast ha diverged");
  if (!pair.trouble.empty())
    errors.push_back(pair.trouble);
}

/// The virtual address as this node sees it; times are milliseconds before now, -1: never.
void write_vip(object_writer& out, const msg::ha_state& state, const msg::consensus_status& status,
               const std::optional<msg::vip_status>& vip, const msg::standby_status* pair) {
  const bool follows = pair != nullptr && pair->role != msg::standby_role::active;
  out.key("vip");
  out.raw().StartObject();
  out.text("mode", !state.consensus_enabled && pair == nullptr ? "none"
                   : state.load_balanced                       ? "load-balanced"
                   : state.virt_interface_script.empty()       ? "address"
                                                               : "script");
  out.text("address", state.virt_addr);
  out.text("interface", state.virt_interface);
  out.text("holder", state.load_balanced ? std::string() : follows ? pair->active_id : status.active_id);
  if (vip) {
    out.flag("holding", vip->holding);
    out.number("epoch", status.term);
    out.signed_number("lease_left_ms", vip->lease_left_ms);
    out.flag("link_up", vip->link_up);
    out.text("trouble", vip->trouble);
    out.text("last_error", vip->last_error);
    out.signed_number("last_announcement_ago_ms", vip->announced_ms);
    out.key("guard");
    out.raw().StartObject();
    out.flag("ready", vip->guard_ready);
    out.text("missing", vip->guard_missing);
    out.number("restarts", vip->guard_restarts);
    out.raw().EndObject();
    out.key("conflicts");
    out.raw().StartObject();
    out.number("count", vip->conflicts);
    out.text("mac", vip->conflict_mac);
    out.signed_number("ago_ms", vip->conflict_ms);
    out.raw().EndObject();
  }
  out.raw().EndObject();
}

/// This node's own state: whether it hears a leader, and how much of the log it has applied.
std::string_view status_word(const msg::consensus_status& status) {
  if (!status.active_id.empty() && status.active_id == status.node_id)
    return "Up";
  if (status.leader_id.empty())
    return "Connecting";
  const bool settled = status.role == "follower" || status.role == "leader";
  return settled && status.applied_index + in_step >= status.commit_index ? "In-Sync" : "Syncing";
}

void write_limits(object_writer& out) {
  out.key("limits");
  out.raw().StartObject();
  for (const auto& row : msg::all_limits()) {
    out.key(row.name);
    out.raw().StartObject();
    out.number("value", row.value);
    out.text("unit", row.unit);
    out.raw().EndObject();
  }
  out.raw().EndObject();
}

} // namespace

std::string info_json(const node_facts& facts, const msg::ha_state& state,
                      const msg::consensus_status& status, const std::optional<msg::vip_status>& vip,
                      const msg::object_view* view, const std::optional<msg::license_facts>& license,
                      const msg::standby_status* pair) {
  const bool follows = pair != nullptr && pair->role != msg::standby_role::active;
  const bool active = !follows && !status.active_id.empty() && status.active_id == status.node_id;
  object_writer out;
  out.raw().StartObject();
#ifdef __aarch64__
  out.text("arch", "arm64");
#else
  out.text("arch", "amd64");
#endif
  out.text("os", "linux");
  out.text("version", "v" + facts.version);
  out.text("id", facts.id);
  out.text("local_id", facts.local_id);
  out.text("ha_id", state.ha_id.empty() ? facts.id : state.ha_id);
  out.number("api_port", facts.api_port);
  out.number("file_port", facts.boot_port);
  for (const char* port : {"secure_file_port", "dhcp_port", "binl_port", "tftp_port", "dns_port"})
    out.number(port, 0);
  for (const char* service :
       {"tftp_enabled", "dhcp_enabled", "binl_enabled", "prov_enabled", "secure_prov_enabled", "dns_enabled"})
    out.flag(service, std::string_view(service) == "dhcp_enabled"
                          ? facts.serves_dhcp && facts.serves_dhcp()
                          : facts.boot_port != 0 && std::string_view(service) == "prov_enabled");
  out.text("address", facts.address);
  out.text("server_hostname", server_hostname(facts, state));
  out.flag("manager", false);
  write_active_part(out, active, view);
  write_license(out, active ? license : std::nullopt);
  out.key("features");
  out.raw().StartArray();
  for (const auto flag : installed_model().features)
    out.raw().String(flag.data(), static_cast<rapidjson::SizeType>(flag.size()));
  out.raw().EndArray();
  auto errors = warnings_of(state, status);
  if (active && license && !license->warning.empty())
    errors.push_back(license->warning);
  if (pair != nullptr)
    add_pair_errors(*pair, errors);
  write_texts(out, "errors", errors);
  out.flag("ha_enabled", state.enabled);
  out.text("ha_virtual_address", state.virt_addr);
  out.flag("ha_is_active", active);
  out.text("ha_status", follows ? to_string(pair->state) : status_word(status));
  const bool alone = active && pair == nullptr && !state.consensus_enabled;
  out.text("ha_active_id", alone ? facts.id : follows ? pair->active_id : status.active_id);
  out.text("ha_consensus_id", state.consensus_id);
  out.text("uuid", state.consensus_id);
  write_passives(out, state, status, active ? pair : nullptr);
  write_vip(out, state, status, vip, pair);
  write_limits(out);
  out.key("ClusterState");
  out.raw().StartObject();
  write_cluster(out, facts, state, status);
  out.raw().EndObject();
  out.raw().EndObject();
  return out.take();
}

node_facts as_reached(node_facts facts, const net::http_head& head) {
  facts.address = serving::reached_address(head, facts.address);
  return facts;
}

std::string state_json(const node_facts& facts, msg::ha_state state) {
  if (const auto name = server_hostname(facts, state); !name.empty()) {
    std::erase_if(state.unknown, [](const auto& one) { return one.first == "ServerHostname"; });
    state.unknown.emplace_back("ServerHostname", msg::json_string(name));
  }
  return msg::to_json(state, msg::secrets::blank);
}

std::string peers_json(const msg::ha_state& state, const msg::consensus_status& status) {
  object_writer out;
  write_nodes(out, state, status);
  return out.take();
}

std::string fullstate_json(const node_facts& facts, const msg::ha_state& state,
                           const msg::consensus_status& status) {
  object_writer out;
  out.raw().StartObject();
  write_cluster(out, facts, state, status);
  const auto voters = status.voters != 0 ? status.voters : status.members.size();
  out.number("FaultTolerance", msg::tolerated_failures(voters));
  write_texts(out, "Warnings", warnings_of(state, status));
  out.raw().EndObject();
  return out.take();
}

std::string introduction_json(const node_facts& facts, const msg::ha_state& state) {
  object_writer out;
  out.raw().StartObject();
  write_global(out, facts, state, msg::secrets::keep);
  out.raw().EndObject();
  return out.take();
}

std::string actors_json(const std::vector<msg::actor_row>& rows, const std::vector<double>& per_second) {
  object_writer out;
  out.raw().StartArray();
  for (std::size_t at = 0; at < rows.size(); ++at) {
    const auto& row = rows[at];
    out.raw().StartObject();
    out.text("Name", row.name);
    out.text("Parent", row.parent);
    out.text("State", row.state);
    out.number("Id", row.id);
    out.number("Messages", row.messages);
    out.key("PerSecond");
    constexpr double tenths = 10;
    out.raw().Double(at < per_second.size() ? std::round(per_second[at] * tenths) / tenths : 0);
    out.number("MeanNs", row.messages == 0 ? 0 : row.busy_ns / row.messages);
    out.number("BusyNs", row.busy_ns);
    out.number("LongestNs", row.longest_ns);
    out.number("Mailbox", row.mailbox);
    out.number("MailboxHigh", row.mailbox_high);
    out.number("Restarts", row.restarts);
    out.key("StartedMs");
    out.raw().Int64(row.started_ms);
    out.text("LastError", row.last_error);
    for (const auto& [key, names] :
         {std::pair("Watches", &row.watches), std::pair("WatchedBy", &row.watched_by)}) {
      out.key(key);
      out.raw().StartArray();
      for (const auto& name : *names)
        out.raw().String(name.c_str());
      out.raw().EndArray();
    }
    out.raw().EndObject();
  }
  out.raw().EndArray();
  return out.take();
}

std::int64_t certificate_end(const net::pem_pair& pem) {
  try {
    const auto end = net::read_certificate(pem.cert).info().not_after.time_since_epoch();
    return std::chrono::duration_cast<std::chrono::seconds>(end).count();
  } catch (const net::identity_error&) {
    return 0;
  }
}

} // namespace holdfast::api
