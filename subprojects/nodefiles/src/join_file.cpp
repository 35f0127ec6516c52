#include "nodefiles/join_file.hpp"

#include "nodefiles/log_backup.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"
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

bool read_state(const rapidjson::Value& object, const char* name, msg::ha_state& out) {
  const auto at = object.FindMember(name);
  if (at == object.MemberEnd())
    return false;
  auto parsed = msg::parse_ha_state(msg::json_of(at->value));
  auto* good = std::get_if<msg::parsed_ha_state>(&parsed);
  if (good != nullptr)
    out = std::move(good->state);
  return good != nullptr;
}

} // namespace

std::string to_json(const std::vector<join_member>& members) {
  std::vector<std::string> items;
  for (const auto& member : members)
    items.push_back(json::encode(member));
  return msg::json_list(items);
}

join_member parse_join_member(const rapidjson::Value& object) {
  join_member out;
  json::read_value(object, out);
  return out;
}

std::string to_json(const join_intent& intent) {
  return msg::json_object()
      .text("Phase", phase_names[static_cast<std::size_t>(intent.phase)])
      .text("BackupDir", intent.backup_dir)
      .text("ClusterID", intent.cluster_id)
      .text("RaftID", intent.raft_id)
      .text("OldRaftID", intent.old_raft_id)
      .number("Incarnation", intent.incarnation)
      .text("JoinUrl", intent.join_url)
      .text("Fingerprint", intent.fingerprint)
      .flag("KeepsLog", intent.keeps_log)
      .text("TokenHash", intent.token_hash)
      .raw("Members", to_json(intent.members))
      .raw("Before", msg::to_json(intent.before, msg::secrets::keep))
      .raw("State", msg::to_json(intent.state, msg::secrets::keep))
      .take();
}

std::optional<join_intent> parse_join_intent(const std::string& text) {
  rapidjson::Document doc;
  if (!msg::parse_object(text, doc, msg::own_text_depth))
    return std::nullopt;
  join_intent out;
  const auto phase = msg::text_at(doc, "Phase");
  std::size_t at = 0;
  while (at < phase_names.size() && phase_names[at] != phase)
    ++at;
  if (at == phase_names.size())
    return std::nullopt;
  out.phase = static_cast<join_phase>(at);
  out.backup_dir = msg::text_at(doc, "BackupDir");
  out.cluster_id = msg::text_at(doc, "ClusterID");
  out.raft_id = msg::text_at(doc, "RaftID");
  out.old_raft_id = msg::text_at(doc, "OldRaftID");
  out.incarnation = msg::number_at(doc, "Incarnation");
  out.join_url = msg::text_at(doc, "JoinUrl");
  out.fingerprint = msg::text_at(doc, "Fingerprint");
  out.keeps_log = msg::flag_at(doc, "KeepsLog");
  out.token_hash = msg::text_at(doc, "TokenHash");
  const auto members = doc.FindMember("Members");
  if (members == doc.MemberEnd() || !members->value.IsArray())
    return std::nullopt;
  for (const auto& item : members->value.GetArray()) {
    if (!item.IsObject())
      return std::nullopt;
    out.members.push_back(parse_join_member(item));
  }
  const bool inside = !out.backup_dir.empty() && out.backup_dir.find("..") == std::string::npos;
  if (!inside || !msg::is_uuid(out.raft_id) || !msg::is_uuid(out.cluster_id) ||
      !read_state(doc, "Before", out.before) || !read_state(doc, "State", out.state))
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
  return write_atomically(files, raft_of(root), std::string(member_name),
                          msg::json_object()
                              .text("ConsensusID", who.consensus_id)
                              .text("RaftID", who.raft_id)
                              .number("Incarnation", who.incarnation)
                              .take());
}

std::optional<member_identity> load_member_identity(wal::file_system& files, const std::string& root) {
  io_error error;
  const auto text = read_state_file(files, raft_of(root) + "/" + std::string(member_name), 4096, error);
  rapidjson::Document doc;
  if (!text || !msg::parse_object(*text, doc))
    return std::nullopt;
  member_identity out{msg::text_at(doc, "ConsensusID"), msg::text_at(doc, "RaftID"),
                      msg::number_at(doc, "Incarnation")};
  if (!msg::is_uuid(out.consensus_id) || !msg::is_uuid(out.raft_id))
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
