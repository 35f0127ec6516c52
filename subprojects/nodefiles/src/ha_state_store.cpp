#include "nodefiles/ha_state_store.hpp"

#include "crypto/digest.hpp"
#include "nodefiles/address_choice.hpp"
#include "store/enrolment_state.hpp"
#include "util/ip_text.hpp"
#include "util/shell_word.hpp"
#include "util/uuid.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

namespace holdfast::cluster {

namespace {

constexpr std::size_t largest_state = std::size_t{1} << 20;
constexpr std::string_view state_name = "ha-state.json";
constexpr std::string_view copy_name = "ha-state.copy";
constexpr std::string_view copy_mark = "holdfast-ha-copy 1";

std::string guidance(const std::string& root) {
  return " This node's identity is not lost and must not be replaced. Run `holdfast ha repair-state "
         "--base-root " +
         util::shell_word(root) + "`, or restore " + std::string(state_name) +
         " from a backup of this node, then start again.";
}

/// What an operator must not change by hand once the node is in a cluster (HST-07).
std::string edited_field(const msg::ha_state& now, const msg::ha_state& kept) {
  if (now.consensus_id != kept.consensus_id)
    return "ConsensusID";
  if (kept.roots.empty()) // also a pair has keys that exist nowhere else
    return {};
  if (now.ha_id != kept.ha_id)
    return "HaID";
  if (now.roots != kept.roots)
    return "Roots";
  if (now.token != kept.token)
    return "Token";
  if (now.consensus_enabled != kept.consensus_enabled)
    return "ConsensusEnabled";
  return {};
}

std::string unusable_in_pair(const std::string& path, const std::string& damage) {
  return path + " cannot be used (" + (damage.empty() ? "it is incomplete" : damage) +
         "), and this node belongs to a pair. Passive must be true or false, in lower case and without "
         "quotes.";
}

/// HST-12: a node that others may want to reach says where; a stand-alone node without an address of its own
/// keeps the field as it is.
void refresh_api_url(msg::ha_state& state, const ha_options& from, const host_facts& host) {
  if (!state.consensus_enabled &&
      !state.virt_addr.empty()) // a cluster derives it from its replicated settings
    state.active_uri = net::https_url(net::without_prefix(state.virt_addr), from.api_port);
  if (auto url = advertised_api_url(state, from.static_ip, from.api_port); !url.empty())
    state.api_url = std::move(url);
  else if (state.enabled)
    state.api_url = net::https_url(host.first_address(), from.api_port);
}

/// The others of a synchronous pair count at every start.
bool stands_in_file(const std::string& flag) {
  constexpr std::array<std::string_view, 11> own = {
      "--ha-join",  "--ha-token",  "--ha-sync",        "--ha-sync-wait", "--ha-signals", "--ha-join-token-file",
      "--ha-peers", "--ha-secret", "--ha-secret-file", "--ha-advertise", "--ha-found"};
  return flag.starts_with("--ha-") && std::ranges::find(own, flag) == own.end();
}

bool is_given(const ha_options& from, std::string_view flag) {
  return std::ranges::count(from.given, flag, &given_option::flag) > 0;
}

bool begins_pair(const msg::ha_state& state, const ha_options& from) {
  return from.ha_enabled && from.ha_consensus_addr.empty() && !state.enabled && !msg::enrolled(state);
}

/// The node with the place that the options give it.
msg::ha_state with_pair(msg::ha_state state, const msg::ha_state& wanted) {
  state.enabled = wanted.enabled;
  state.ha_id = wanted.ha_id;
  state.load_balanced = wanted.load_balanced;
  state.observer = wanted.observer;
  state.passive = wanted.passive;
  state.active_uri = wanted.active_uri;
  state.virt_addr = wanted.virt_addr;
  state.virt_interface = wanted.virt_interface;
  state.virt_interface_script = wanted.virt_interface_script;
  return state;
}

void check_options(const msg::ha_state& state, const host_facts& host, ha_state_load& out) {
  if (out.refusal.empty()) {
    out.refusal = check_against_host(state, host);
    if (out.refusal.empty())
      out.refusal = check_interface(state, host);
    out.awaits_network = !out.refusal.empty() && check_addresses(state, host).empty();
  }
  out.by_options = !out.refusal.empty();
}

/// A node of a pair without --static-ip would advertise loopback if it started before the network.
std::string missing_network(const msg::ha_state& state, const ha_options& from, const host_facts& host) {
  if (msg::enrolled(state))
    return missing_address(state, host);
  const auto before = net::parse_https_url(state.api_url);
  if (state.enabled && from.static_ip.empty() && before && !net::is_loopback(before->address) &&
      net::is_loopback(host.first_address()))
    return "this host has no address yet; it had " + before->address;
  return {};
}

/// No other node relies on these settings yet. The first node of a pair serves, and may hold its address, from the start.
bool is_open_to_options(const msg::ha_state& state) {
  return state.roots.empty() && (!msg::synchronous(state) || state.passive);
}

/// The options that would produce `state`, overridden by those that were given. `applied` gets the flags of the latter.
ha_options merge_options(const msg::ha_state& state, const ha_options& from, std::set<std::string>& applied) {
  ha_options out;
  const auto merge = [&]<class Value>(Value ha_options::*option, const char* flag, const Value& stored,
                                      bool applies = true) {
    const bool given = applies && is_given(from, flag);
    out.*option = given ? from.*option : stored;
    if (given)
      applied.insert(flag);
  };
  merge(&ha_options::ha_id, "--ha-id", state.ha_id);
  merge(&ha_options::ha_address, "--ha-address", state.virt_addr);
  merge(&ha_options::ha_load_balanced, "--ha-load-balanced", state.load_balanced);
  merge(&ha_options::ha_interface, "--ha-interface", state.virt_interface);
  merge(&ha_options::ha_interface_script, "--ha-interface-script", state.virt_interface_script);
  merge(&ha_options::ha_observer, "--ha-observer", state.observer);
  // These two never turn a standby into something else, and only begins_pair() starts a pair.
  const bool standby = msg::synchronous(state);
  merge(&ha_options::ha_consensus_addr, "--ha-consensus-addr", state.consensus_addr, !standby);
  merge(&ha_options::ha_enabled, "--ha-enabled", state.enabled, !standby);
  out.ha_passive = state.passive; // SYN-14
  return out;
}

/// Installing the package is the first start, so options count until the node has joined. Returns the flags that did.
std::set<std::string> apply_options(msg::ha_state& state, const ha_options& from, const host_facts& host,
                                    ha_state_load& out) {
  std::set<std::string> applied;
  const auto merged = merge_options(state, from, applied);
  if (applied.empty())
    return applied;
  const auto wanted = state_from_settings(merged, out.refusal, out.warnings);
  auto next = with_pair(state, wanted);
  next.active_uri = state.active_uri;
  if (next.consensus_addr != wanted.consensus_addr) {
    next.consensus_addr = wanted.consensus_addr;
    next.bind_addr.clear();
  }
  if (next == state)
    out.refusal.clear();
  else
    check_options(next, host, out);
  // Nothing uses the options while HA is off, so leftover ones must not stop a node that has run before.
  const bool joins = is_given(from, "--ha-join-token-file") || is_given(from, "--ha-peers");
  if (out.by_options && !next.enabled && !joins) {
    out.warnings.push_back(out.refusal + ". HA is off, so all --ha-* options are ignored: correct or remove them");
    out.refusal.clear();
    out.by_options = out.awaits_network = false;
    return applied;
  }
  state = std::move(next);
  return applied;
}

/// Once a node has joined, a valid file stands against options, and each of them is named (CFG-17). A server that stood alone
/// becomes one of a pair by them (SYN-01).
void heed_options(msg::ha_state& state, const ha_options& from, const host_facts& host, ha_state_load& out) {
  if (begins_pair(state, from)) {
    state = with_pair(std::move(state), state_from_settings(from, out.refusal, out.warnings));
    check_options(state, host, out);
    out.begins_pair = true;
    return;
  }
  auto applied =
      is_open_to_options(state) ? apply_options(state, from, host, out) : std::set<std::string>();
  if (is_given(from, "--ha-peers")) { // these options stay for good, so only a difference deserves a warning
    std::set<std::string> given;
    const auto merged = merge_options(state, from, given);
    if (std::tie(merged.ha_id, merged.ha_address, merged.ha_load_balanced, merged.ha_interface,
                 merged.ha_interface_script, merged.ha_observer) ==
        std::tie(state.ha_id, state.virt_addr, state.load_balanced, state.virt_interface,
                 state.virt_interface_script, state.observer))
      applied.merge(given);
  }
  for (const auto& option : from.given) {
    if (stands_in_file(option.flag) && !applied.contains(option.flag))
      out.warnings.push_back(option.spelled + " has no effect: " + std::string(state_name) +
                             " is valid and takes precedence");
  }
}

std::string check_content(const msg::ha_state& state) {
  if (!msg::is_uuid(state.consensus_id))
    return "ConsensusID is not a UUID";
  if (!state.consensus_addr.empty() &&
      (!net::parse_endpoint(state.local_addr()) || !net::parse_host_port(state.consensus_addr)))
    return "ConsensusAddr is not ip:port";
  return {};
}

} // namespace

ha_state_store::ha_state_store(wal::file_system& files, std::string base_root)
    : files_(files), root_(std::move(base_root)), path_(root_ + "/" + std::string(state_name)) {}

std::optional<ha_state_store::copy_content> ha_state_store::read_copy() const {
  io_error error;
  const auto bytes =
      read_state_file(files_, root_ + "/raft/" + std::string(copy_name), largest_state + 512, error);
  if (!bytes || !bytes->starts_with(copy_mark))
    return std::nullopt;
  const auto gap = bytes->find("\n\n");
  if (gap == std::string::npos)
    return std::nullopt;
  const std::string_view head = std::string_view(*bytes).substr(0, gap);
  const std::string_view body = std::string_view(*bytes).substr(gap + 2);
  copy_content out;
  const auto second = head.rfind(' ');
  out.previous_digest = head.substr(second + 1);
  out.state_digest = head.substr(copy_mark.size() + 1, second - copy_mark.size() - 1);
  if (net::sha256_hex(body) != out.state_digest)
    return std::nullopt;
  auto parsed = msg::parse_ha_state(body);
  if (auto* good = std::get_if<msg::parsed_ha_state>(&parsed)) {
    out.state = std::move(good->state);
    return out;
  }
  return std::nullopt;
}

io_error ha_state_store::save(msg::ha_state state) {
  state.valid = true;
  const auto text = msg::to_json(state, msg::secrets::keep);
  io_error ignored;
  const auto before = read_state_file(files_, path_, largest_state, ignored);
  const auto copy = std::string(copy_mark) + " " + net::sha256_hex(text) + " " +
                    (before ? net::sha256_hex(*before) : "-") + "\n\n" + text;
  // The copy first: whatever falls between the two writes, one of them is whole and the copy tells which is
  // newer.
  if (auto error = write_atomically(files_, root_ + "/raft", std::string(copy_name), copy); !error.empty())
    return error;
  if (auto error = write_atomically(files_, root_, std::string(state_name), text);
      !error.empty() || !msg::synchronous(state))
    return error;
  // An operator may edit Passive back to its previous value. That must not look like an interrupted write.
  const auto digest = net::sha256_hex(text);
  return write_atomically(files_, root_ + "/raft", std::string(copy_name),
                          std::string(copy_mark) + " " + digest + " " + digest + "\n\n" + text);
}

std::optional<msg::ha_state> ha_state_store::peek() const {
  io_error error;
  const auto bytes = read_state_file(files_, path_, largest_state, error).value_or("");
  const auto parsed = msg::parse_ha_state(bytes);
  const auto* file = std::get_if<msg::parsed_ha_state>(&parsed);
  if (file == nullptr || !file->state.valid || !check_content(file->state).empty())
    return std::nullopt;
  const auto copy = read_copy();
  if (copy && net::sha256_hex(bytes) == copy->previous_digest)
    return copy->state;
  return !copy || edited_field(file->state, copy->state).empty() ? std::optional(file->state) : std::nullopt;
}

bool ha_state_store::has_role_file() const {
  io_error error;
  return read_state_file(files_, root_ + "/raft/standby.json", largest_state, error).has_value() ||
         !error.empty();
}

ha_state_load ha_state_store::load(const ha_options& from, const host_facts& host,
                                   const known_identity& known,
                                   const std::function<std::string()>& new_uuid) {
  io_error error;
  const auto bytes = read_state_file(files_, path_, largest_state, error);
  ha_state_load out;
  if (!error.empty()) {
    out.refusal = "cannot read the HA state: " + error;
    return out;
  }
  std::optional<msg::parsed_ha_state> parsed;
  std::string damage = bytes ? "" : "it is missing";
  if (bytes) {
    auto result = msg::parse_ha_state(*bytes);
    if (auto* good = std::get_if<msg::parsed_ha_state>(&result))
      parsed = std::move(*good);
    else
      damage = std::get<std::string>(result);
  }
  if (parsed && parsed->state.valid) {
    damage = check_content(parsed->state);
    if (damage.empty())
      return load_valid(std::move(parsed->state), *bytes, from, host, known, rewrite::when_changed);
    parsed.reset();
  }
  const auto copy = read_copy();
  if (!bytes && copy && copy->previous_digest == "-" && known.consensus_id.empty()) {
    // The very first write was cut short after the copy: the identity in it was never used, and is whole.
    const auto text = msg::to_json(copy->state, msg::secrets::keep);
    return load_valid(copy->state, text, from, host, known, rewrite::always);
  }
  // Nothing but the legacy form or Valid:false is an honest beginning; a member of a cluster has neither.
  if (known.clustered || (copy && msg::enrolled(copy->state))) {
    out.refusal = std::string(state_name) +
                  (damage.empty() ? " is not marked valid" : " is corrupt: " + damage) +
                  ", and this node is a member of a cluster." + guidance(root_);
    return out;
  }
  const bool paired = copy ? msg::synchronous(copy->state) : has_role_file();
  const bool has_keys = copy ? !copy->state.roots.empty() : paired;
  // {"Passive":...} changes the role and nothing else.
  if (copy && (paired || has_keys) && parsed && parsed->legacy) {
    auto state = copy->state;
    state.passive = parsed->state.passive;
    out = load_valid(std::move(state), *bytes, from, host, known, rewrite::always);
    out.passive_edited = true;
    return out;
  }
  if (has_keys || (paired && bytes && !parsed)) {
    out.refusal = unusable_in_pair(path_, damage) + guidance(root_);
    return out;
  }
  known_identity keep = known;
  if (keep.consensus_id.empty() && copy)
    keep.consensus_id = copy->state.consensus_id;
  std::string aside;
  if (bytes && !parsed) {
    io_error move_error;
    aside = keep_aside(files_, root_, std::string(state_name), move_error);
    if (aside.empty()) {
      out.refusal =
          std::string(state_name) + " is corrupt (" + damage + ") and cannot be quarantined: " + move_error;
      return out;
    }
  }
  out = fill(parsed ? &*parsed : nullptr, from, host, keep, new_uuid);
  if (!aside.empty())
    out.warnings.insert(out.warnings.begin(), std::string(state_name) + " was corrupt (" + damage +
                                                  "); the original is saved in " + aside);
  return out;
}

ha_state_load ha_state_store::load_valid(msg::ha_state state, std::string_view bytes, const ha_options& from,
                                         const host_facts& host, const known_identity& known, rewrite when) {
  ha_state_load out;
  if (!known.consensus_id.empty() && known.consensus_id != state.consensus_id) {
    out.refusal = "ConsensusID in " + std::string(state_name) + " is " + state.consensus_id +
                  ", but this node's consensus data belong to " + known.consensus_id + "." + guidance(root_);
    return out;
  }
  bool write = when == rewrite::always;
  if (const auto copy = read_copy()) {
    const auto digest = net::sha256_hex(bytes);
    if (digest == copy->previous_digest && digest != copy->state_digest) {
      out.warnings.push_back("the last change of " + std::string(state_name) +
                             " was interrupted and has been completed");
      state = copy->state;
      write = true;
    } else if (digest != copy->state_digest) {
      if (const auto field = edited_field(state, copy->state); !field.empty()) {
        out.refusal = field + " in " + std::string(state_name) +
                      " was changed outside the daemon, which is not supported on a cluster member." +
                      guidance(root_);
        return out;
      }
      out.warnings.push_back(std::string(state_name) +
                             " was changed outside the daemon; the change is accepted");
      out.passive_edited = state.passive != copy->state.passive;
      write = true;
    }
    write =
        write || (msg::synchronous(state) && copy->previous_digest != copy->state_digest); // as 0.2.0 left it
  } else {
    write = true; // The copy is missing or rotten: write both again.
  }
  const auto before = state;
  out.previous_api_url = state.api_url;
  out.refusal = missing_network(state, from, host);
  out.awaits_network = !out.refusal.empty();
  if (out.awaits_network)
    return out;
  if (const auto defect = msg::enrolled(state) ? check_addresses(state, host) : ""; !defect.empty())
    out.warnings.push_back(defect);
  if (state.consensus_enabled && !msg::enrolled(state)) { // version 0.1.0 took an address for an enrolment
    out.warnings.emplace_back("this node claims to be in a cluster, but was never enrolled: it is standalone "
                              "until `holdfast system ha enroll`");
    state.consensus_enabled = false;
  }
  heed_options(state, from, host, out);
  if (out.by_options)
    return out;
  refresh_api_url(state, from, host);
  if (write || !(state == before)) {
    if (auto error = save(state); !error.empty()) {
      out.refusal = "cannot write the HA state: " + error;
      return out;
    }
  }
  out.how = ha_state_load::outcome::loaded;
  out.state = std::move(state);
  return out;
}

ha_state_load ha_state_store::fill(const msg::parsed_ha_state* legacy, const ha_options& from,
                                   const host_facts& host, const known_identity& known,
                                   const std::function<std::string()>& new_uuid) {
  ha_state_load out;
  msg::ha_state state = state_from_settings(from, out.refusal, out.warnings);
  check_options(state, host, out);
  if (out.by_options)
    return out;
  if (legacy != nullptr) {
    state.unknown = legacy->state.unknown;
    if (legacy->legacy)
      state.passive = legacy->state.passive;
  }
  const bool fresh = known.consensus_id.empty();
  state.consensus_id = fresh ? new_uuid() : known.consensus_id;
  refresh_api_url(state, from, host);
  state.valid = true;
  if (auto error = save(state); !error.empty()) {
    out.refusal = "cannot write the HA state: " + error;
    return out;
  }
  out.how = fresh && legacy == nullptr ? ha_state_load::outcome::created : ha_state_load::outcome::filled;
  out.state = std::move(state);
  return out;
}

ha_state_store::repair_report ha_state_store::repair(const known_identity& known) {
  repair_report out;
  io_error error;
  const auto bytes = read_state_file(files_, path_, largest_state, error);
  if (bytes) {
    auto parsed = msg::parse_ha_state(*bytes);
    const auto* good = std::get_if<msg::parsed_ha_state>(&parsed);
    if (good != nullptr && good->state.valid && check_content(good->state).empty() &&
        (known.consensus_id.empty() || known.consensus_id == good->state.consensus_id)) {
      const auto copy = read_copy();
      if (!copy || edited_field(good->state, copy->state).empty()) {
        out.nothing_to_do = true;
        out.text = path_ + " is intact: nothing to repair";
        return out;
      }
    }
  }
  const auto copy = read_copy();
  if (copy && !known.consensus_id.empty() && copy->state.consensus_id != known.consensus_id) {
    out.text = "the copy belongs to " + copy->state.consensus_id + " but the consensus data to " +
               known.consensus_id +
               ": restore this node's own backup, or remove the node from the cluster and enroll it again";
    return out;
  }
  if (!copy && !known.clustered && has_role_file()) {
    out.text = "there is no valid copy, so this node lacks the keys of its pair or cluster. Restore "
               "ha-state.json from a "
               "backup of this host, or rename the base root and join the other node again";
    return out;
  }
  if (!copy && (known.consensus_id.empty() || known.clustered)) {
    out.text = known.clustered ? "there is no intact copy of the cluster's settings: remove this node from "
                                 "the cluster on another member and enroll it again"
                               : "there is neither a copy nor an identity here: this is a new node, start it";
    return out;
  }
  msg::ha_state state;
  if (copy)
    state = copy->state;
  else
    state.consensus_id = known.consensus_id;
  std::string aside;
  if (bytes || !error.empty()) {
    aside = keep_aside(files_, root_, std::string(state_name), error);
    if (aside.empty()) {
      out.text = "cannot quarantine the corrupt file: " + error;
      return out;
    }
  }
  if (auto failed = save(state); !failed.empty()) {
    out.text = "cannot write the HA state: " + failed;
    return out;
  }
  out.repaired = true;
  out.text = path_ + " is rebuilt " + (copy ? "from its copy" : "from the identity of this standalone node") +
             (aside.empty() ? std::string() : "; the original is saved in " + aside);
  return out;
}

} // namespace holdfast::cluster
