#include "actors/api/system/system_json.hpp"

#include "actors/serving/node_state.hpp"
#include "net/tls/signature.hpp"
#include "objects/model/model.hpp"
#include "objects/scopes.hpp"
#include "store/fault_tolerance.hpp"
#include "util/json_fields.hpp"
#include "util/limit_values.hpp"

#include <cmath>

namespace holdfast::api {

namespace {

using json::field_writer;

std::string server_hostname(const node_facts& facts, const msg::ha_state& state) {
  const auto name = serving::configured_hostname(state);
  return name.empty() && state.enabled ? facts.hostname : name;
}

/// Only this node's own record is known here. The records of other members come with their rows.
msg::member_row row_without_record(const msg::ha_state& state, const msg::consensus_status& status,
                                   const std::string& member) {
  msg::member_row row;
  row.consensus_id = member;
  row.passive = member != status.active_id;
  if (member == state.consensus_id) {
    row.virt_interface = state.virt_interface;
    row.virt_interface_script = state.virt_interface_script;
    row.consensus_addr = state.consensus_addr;
    row.api_url = state.api_url;
    row.observer = state.observer;
    row.handled = status.applied_index;
  }
  return row;
}

void write_cluster(const field_writer& map, const node_facts& facts, const msg::ha_state& state,
                   const msg::consensus_status& status) {
  map("LoadBalanced", state.load_balanced, "Enabled", state.enabled, "ConsensusEnabled",
      state.consensus_enabled);
  map("ConsensusJoin", state.consensus_join, "VirtAddr", state.virt_addr);
  map("ServerHostname", server_hostname(facts, state), "ActiveUri", state.active_uri, "Token", "");
  map("HaID", state.ha_id, "Valid", state.valid);
  map("Roots", json::objects(state.roots, [](auto& root, auto& one) { root("Data", one.data, "Key", ""); }));
  const auto nodes = peers_json(state, status);
  map("Nodes", json::verbatim(nodes));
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

/// Only the active node knows counts and rights (contract §7.1).
void write_active_part(const field_writer& map, bool active, const msg::object_view* view) {
  const auto kinds = std::span(installed_model().counted_kinds);
  const auto counted = kinds.first(active && view != nullptr ? kinds.size() : 0);
  map("stats", json::objects(counted, [&](auto& stat, std::string_view prefix) {
        stat("name", std::string(prefix) + ".count", "count", view->count(prefix));
      }));
  map("scopes", json::object([&](auto& scopes) {
        if (!active)
          return;
        for (const auto& scope : static_scopes())
          scopes(scope.first, json::object([&](auto& actions) {
                   for (const auto& action : scope.second)
                     actions(action, json::object([](auto&) {}));
                 }));
      }));
}

/// LIC-05. `Licenses` has the form of the existing client; the keys beside it are those of the document.
void write_license(const field_writer& map, const std::optional<msg::license_facts>& license) {
  if (!license)
    return map("Licenses", std::vector<std::string>());
  // A client reads a date that is present as a real date, so an absent one is left out.
  const json::if_set soft(license->soft_expires);
  const json::if_set hard(license->hard_expires);
  map("Valid", license->valid, "Reason", license->reason, "Features", license->features);
  map("Endpoints", license->endpoints, "HaID", license->ha_id, "SoftExpireDate", soft, "HardExpireDate",
      hard);
  map("Licenses", json::objects(license->features, [&](auto& one, const std::string& feature) {
        one("Name", feature, "SoftExpireDate", soft, "HardExpireDate", hard);
        one("Active", license->active, "Expired", license->expired);
      }));
}

struct passive_state {
  std::string_view id;
  std::string_view address;
  std::string_view state;
  bool electable;

  static void fields(auto& self, auto&& map) {
    map("id", self.id, "address", self.address, "state", self.state, "electable", self.electable);
  }
};

/// How far each passive node is behind. Only the active node knows (contract §7.1).
std::vector<passive_state> passives_of(const msg::ha_state& state, const msg::consensus_status& status,
                                       const msg::standby_status* pair) {
  std::vector<passive_state> out;
  if (pair != nullptr) {
    for (const auto& row : pair->streams) {
      if (row.purpose != msg::stream_purpose::backup) // no node at all
        out.push_back({row.node, row.address, to_string(row.state), row.electable});
    }
  }
  for (const auto& row : status.rows) {
    if (!state.consensus_enabled || !row.passive)
      continue;
    const bool behind = row.learner || row.logged + serving::in_sync_lag < status.commit_index;
    out.push_back({row.consensus_id, row.consensus_addr,
                   row.offline ? "Connecting"
                   : behind    ? "Syncing"
                               : "In-Sync",
                   !row.offline && !behind && !row.observer});
  }
  return out;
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
void write_vip(const field_writer& map, const msg::ha_state& state, const msg::consensus_status& status,
               const std::optional<msg::vip_status>& vip, const msg::standby_status* pair) {
  const bool follows = pair != nullptr && pair->role != msg::standby_role::active;
  map("mode", !state.consensus_enabled && pair == nullptr ? "none"
              : state.load_balanced                       ? "load-balanced"
              : state.virt_interface_script.empty()       ? "address"
                                                          : "script");
  map("address", state.virt_addr, "interface", state.virt_interface);
  map("holder", state.load_balanced ? std::string() : follows ? pair->active_id : status.active_id);
  if (!vip)
    return;
  map("holding", vip->holding, "epoch", status.term, "lease_left_ms", vip->lease_left_ms, "link_up",
      vip->link_up);
  map("trouble", vip->trouble, "last_error", vip->last_error, "last_announcement_ago_ms", vip->announced_ms);
  map("guard", json::object([&](auto& guard) {
        guard("ready", vip->guard_ready, "missing", vip->guard_missing, "restarts", vip->guard_restarts);
      }));
  map("conflicts", json::object([&](auto& conflicts) {
        conflicts("count", vip->conflicts, "mac", vip->conflict_mac, "ago_ms", vip->conflict_ms);
      }));
}

std::string_view status_word(const msg::node_status& node) {
  constexpr std::array<std::string_view, 3> words{"Connecting", "Syncing", "In-Sync"};
  return node.accepts_writes() ? "Up" : words.at(static_cast<std::size_t>(node.log));
}

void write_limits(const field_writer& map) {
  for (const auto& row : msg::all_limits())
    map(row.name, json::object([&](auto& limit) { limit("value", row.value, "unit", row.unit); }));
}

void write_server(const field_writer& map, const node_facts& facts, const msg::ha_state& state) {
#ifdef __aarch64__
  map("arch", "arm64");
#else
  map("arch", "amd64");
#endif
  map("os", "linux", "version", "v" + facts.version, "id", facts.id, "local_id", facts.local_id);
  map("ha_id", state.ha_id.empty() ? facts.id : state.ha_id, "api_port", facts.api_port, "file_port",
      facts.boot_port);
  map("secure_file_port", 0, "dhcp_port", 0, "binl_port", 0, "tftp_port", 0, "dns_port", 0);
  map("tftp_enabled", false, "dhcp_enabled", facts.serves_dhcp && facts.serves_dhcp(), "binl_enabled", false);
  map("prov_enabled", facts.boot_port != 0, "secure_prov_enabled", false, "dns_enabled", false);
  map("address", facts.address, "server_hostname", server_hostname(facts, state), "manager", false);
}

} // namespace

std::string info_json(const node_facts& facts, const msg::ha_state& state, const msg::node_status& node,
                      const msg::consensus_status& status, const std::optional<msg::vip_status>& vip,
                      const msg::object_view* view, const std::optional<msg::license_facts>& license,
                      const msg::standby_status* pair) {
  const bool follows = pair != nullptr && pair->role != msg::standby_role::active;
  const bool active = !follows && node.accepts_writes();
  const bool alone = active && pair == nullptr && !state.consensus_enabled;
  auto errors = warnings_of(state, status);
  if (active && license && !license->warning.empty())
    errors.push_back(license->warning);
  if (pair != nullptr)
    add_pair_errors(*pair, errors);
  return json::encode(json::object([&](auto& map) {
    write_server(map, facts, state);
    write_active_part(map, active, view);
    map("License", json::object([&](auto& inner) { write_license(inner, active ? license : std::nullopt); }));
    map("features", installed_model().features, "errors", errors, "ha_enabled", state.enabled);
    map("ha_virtual_address", state.virt_addr, "ha_is_active", active);
    map("ha_status", follows ? to_string(pair->state) : status_word(node));
    map("ha_active_id", alone ? facts.id : follows ? pair->active_id : node.active_id);
    map("ha_consensus_id", state.consensus_id, "uuid", state.consensus_id);
    map("ha_passive_state", active ? passives_of(state, status, pair) : std::vector<passive_state>());
    map("vip", json::object([&](auto& inner) { write_vip(inner, state, status, vip, pair); }));
    map("limits", json::object(write_limits));
    map("ClusterState", json::object([&](auto& inner) { write_cluster(inner, facts, state, status); }));
  }));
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
  // Rows tell all of each member. Without them only the members' names are known.
  const bool recorded = !status.rows.empty();
  auto rows = status.rows;
  if (!recorded)
    for (const auto& member : status.members.empty() ? std::vector{state.consensus_id} : status.members)
      rows.push_back(row_without_record(state, status, member));
  const auto if_recorded = [&](std::string_view text) {
    return recorded ? std::optional(text) : std::nullopt;
  };
  return json::encode(json::objects(rows, [&](auto& map, const msg::member_row& row) {
    map("ConsensusID", row.consensus_id, "Name", if_recorded(row.name), "VirtInterface", row.virt_interface);
    map("VirtInterfaceScript", row.virt_interface_script, "ConsensusAddr", row.consensus_addr, "ApiUrl",
        row.api_url);
    map("ApiFingerprint", if_recorded(row.api_fingerprint), "ClusterFingerprint",
        if_recorded(row.cluster_fingerprint));
    map("Passive", row.passive, "Observer", row.observer, "Offline", row.offline);
    map("LastArtifactCommitHandled", row.handled);
  }));
}

std::string fullstate_json(const node_facts& facts, const msg::ha_state& state,
                           const msg::consensus_status& status) {
  const auto voters = status.voters != 0 ? status.voters : status.members.size();
  return json::encode(json::object([&](auto& map) {
    write_cluster(map, facts, state, status);
    map("FaultTolerance", msg::tolerated_failures(voters), "Warnings", warnings_of(state, status));
  }));
}

std::string actors_json(const std::vector<msg::actor_row>& rows, const std::vector<double>& per_second) {
  return json::encode(json::objects(rows, [&](auto& map, const msg::actor_row& row) {
    constexpr double tenths = 10;
    const auto at = static_cast<std::size_t>(&row - rows.data());
    map("Name", row.name, "Parent", row.parent, "State", row.state, "Id", row.id, "Messages", row.messages);
    map("PerSecond", at < per_second.size() ? std::round(per_second[at] * tenths) / tenths : 0);
    map("MeanNs", row.messages == 0 ? 0 : row.busy_ns / row.messages, "BusyNs", row.busy_ns);
    map("LongestNs", row.longest_ns, "Mailbox", row.mailbox, "MailboxHigh", row.mailbox_high);
    map("Restarts", row.restarts, "StartedMs", row.started_ms, "LastError", row.last_error);
    map("Watches", row.watches, "WatchedBy", row.watched_by);
  }));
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
