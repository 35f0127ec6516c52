#include "nodefiles/join_file.hpp"

#include "nodefiles/log_backup.hpp"
#include "util/json_fields.hpp"
#include "util/uuid.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <array>
#include <filesystem>
#include <system_error>

namespace holdfast::cluster {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view join_name = "join.json";
constexpr std::string_view member_name = "member.json";
constexpr std::array<std::string_view, 3> phase_names{"prepared", "moving", "waiting"};
/// What belongs to one life in one cluster; ha-state.copy and join.json belong to the node.
constexpr std::array<std::string_view, 6> metadata_names{
    "meta.0", "meta.1", "member.json", "state_repairs.json", "certificate.json", "removed.json"};

std::string raft_of(const std::string& root) {
  return root + "/raft";
}

io_error failed(const fs::path& what, const std::error_code& why) {
  return what.string() + ": " + why.message();
}

/// Logs and keys go in there: the owner's alone, whatever the umask.
io_error make_closed(const fs::path& directory) {
  std::error_code error;
  fs::create_directory(directory, error);
  if (!error)
    fs::permissions(directory, fs::perms::owner_all, error);
  return error ? failed(directory, error) : io_error{};
}

io_error move_if_there(const fs::path& from, const fs::path& to) {
  std::error_code error;
  if (!fs::exists(from, error))
    return {};
  fs::rename(from, to, error);
  return error ? failed(from, error) : io_error{};
}

io_error sync_all(const std::string& root, const std::string& backup) {
  for (const auto& directory :
       {root + "/" + backup + "/raft", root + "/" + backup, root + "/backup", raft_of(root), root}) {
    std::error_code ignored;
    if (!fs::exists(directory, ignored))
      continue;
    if (auto error = sync_state_directory(real_files(), directory); !error.empty())
      return error;
  }
  return {};
}

/// `before` and `state` stand for the members of these names, as the text of ha-state.json.
auto intent_json(auto& intent, auto& before, auto& state) {
  return json::object([&](auto& map) {
    const auto each = [](auto& inner, auto& member) { join_member::fields(member, inner); };
    map("Phase", json::required(json::enum_name(intent.phase, phase_names)), "BackupDir", intent.backup_dir);
    map("ClusterID", intent.cluster_id, "RaftID", intent.raft_id, "OldRaftID", intent.old_raft_id);
    map("Incarnation", intent.incarnation, "JoinUrl", intent.join_url, "Fingerprint", intent.fingerprint);
    map("KeepsLog", intent.keeps_log, "TokenHash", intent.token_hash);
    map("Members", json::required(json::objects(intent.members, each)));
    map("Before", json::verbatim(before), "State", json::verbatim(state));
  });
}

auto identity_json(auto& who) {
  return json::object([&who](auto& map) {
    map("ConsensusID", who.consensus_id, "RaftID", who.raft_id, "Incarnation", who.incarnation);
  });
}

bool read_state(std::string_view text, msg::ha_state& out) {
  auto parsed = msg::parse_ha_state(text);
  auto* good = std::get_if<msg::parsed_ha_state>(&parsed);
  if (good != nullptr)
    out = std::move(good->state);
  return good != nullptr;
}

} // namespace

std::string to_json(const std::vector<join_member>& members) {
  return json::encode(json::objects(members, [](auto& map, auto& one) { join_member::fields(one, map); }));
}

join_member parse_join_member(const rapidjson::Value& object) {
  join_member out;
  json::read_value(object, out);
  return out;
}

std::string to_json(const join_intent& intent) {
  const auto before = msg::to_json(intent.before, msg::secrets::keep);
  const auto state = msg::to_json(intent.state, msg::secrets::keep);
  return json::encode(intent_json(intent, before, state));
}

std::optional<join_intent> parse_join_intent(const std::string& text) {
  join_intent out;
  out.incarnation = 0; // if the key is missing
  std::string before;
  std::string state;
  if (!json::decode_into(text, intent_json(out, before, state)))
    return std::nullopt;
  const bool inside = !out.backup_dir.empty() && out.backup_dir.find("..") == std::string::npos;
  if (!inside || !msg::is_uuid(out.raft_id) || !msg::is_uuid(out.cluster_id) ||
      !read_state(before, out.before) || !read_state(state, out.state))
    return std::nullopt;
  return out;
}

io_error save_join_intent(wal::file_system& files, const std::string& root, const join_intent& intent) {
  return write_atomically(files, raft_of(root), std::string(join_name), to_json(intent));
}

std::optional<join_intent> load_join_intent(wal::file_system& files, const std::string& root,
                                            io_error& error) {
  const auto path = raft_of(root) + "/" + std::string(join_name);
  const auto text = read_state_file(files, path, std::size_t{1} << 20, error);
  if (!text)
    return std::nullopt;
  auto intent = parse_join_intent(*text);
  if (!intent)
    error = path + " is damaged";
  return intent;
}

io_error drop_join_intent(wal::file_system& files, const std::string& root) {
  if (auto error = remove_state_file(files, raft_of(root) + "/" + std::string(join_name)); !error.empty())
    return error;
  return sync_state_directory(files, raft_of(root));
}

io_error save_member_identity(wal::file_system& files, const std::string& root, const member_identity& who) {
  return write_atomically(files, raft_of(root), std::string(member_name), json::encode(identity_json(who)));
}

std::optional<member_identity> load_member_identity(wal::file_system& files, const std::string& root) {
  io_error error;
  const auto text = read_state_file(files, raft_of(root) + "/" + std::string(member_name), 4096, error);
  member_identity out{"", "", 0};
  if (!text || !json::decode_into(*text, identity_json(out), json::typing::lenient, msg::call_depth) ||
      !msg::is_uuid(out.consensus_id) || !msg::is_uuid(out.raft_id))
    return std::nullopt;
  return out;
}

std::string new_backup_dir(const std::string& root, const std::string& wal, std::time_t now) {
  const auto first = fmt::format("backup/{:%Y%m%dT%H%M%SZ}", fmt::gmtime(now));
  auto name = first;
  std::error_code ignored;
  for (int number = 2; fs::exists(fs::path(root) / name, ignored) || log_is_away(wal, root + "/" + name);
       ++number)
    name = first + "-" + std::to_string(number);
  return name;
}

io_error move_to_backup(const std::string& root, const std::string& wal, const std::string& backup) {
  const fs::path to = root + "/" + backup;
  std::error_code error;
  for (const auto& directory : {to.parent_path(), to, to / "raft"}) {
    if (auto why = make_closed(directory); !why.empty())
      return why;
  }
  for (const auto name : metadata_names) {
    if (auto why = move_if_there(fs::path(raft_of(root)) / name, to / "raft" / name); !why.empty())
      return why;
  }
  // The settings stay in use under the same name, changed; a copy goes with the data they belonged to.
  if (fs::exists(root + "/ha-state.json", error) && !fs::exists(to / "ha-state.json", error)) {
    fs::copy_file(root + "/ha-state.json", to / "ha-state.json", error);
    if (error)
      return failed(to / "ha-state.json", error);
  }
  // First what goes by itself: a log that is away on its own disk tells restore_backup() that the metadata
  // are.
  if (auto why = sync_all(root, backup); !why.empty())
    return why;
  if (auto why = put_log_away(wal, to.string()); !why.empty())
    return why;
  return sync_all(root, backup);
}

io_error restore_backup(const std::string& root, const std::string& wal, const std::string& backup) {
  const fs::path from = root + "/" + backup;
  std::error_code error;
  // Once: what the attempt made goes. The mark keeps a second pass from taking what the first brought back.
  const auto mark = from / "raft" / "discarded";
  if (log_is_away(wal, from.string()) && fs::exists(from / "raft", error) && !fs::exists(mark, error)) {
    for (const auto name : metadata_names)
      fs::remove(fs::path(raft_of(root)) / name, error);
    if (auto why = write_atomically(real_files(), mark.parent_path().string(), "discarded", ""); !why.empty())
      return why;
  }
  for (const auto name : metadata_names) {
    if (auto why = move_if_there(from / "raft" / name, fs::path(raft_of(root)) / name); !why.empty())
      return why;
  }
  if (auto why = bring_log_back(wal, from.string()); !why.empty())
    return why;
  fs::remove_all(from, error); // all it held is back in place
  if (error)
    return failed(from, error);
  return sync_all(root, backup);
}

} // namespace holdfast::cluster
