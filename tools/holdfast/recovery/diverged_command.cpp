// ha diverged: what an overtaken active node had written alone, and how it comes back (SYN-11, C-11).
#include "nodefiles/diverged_file.hpp"
#include "tools/backup/content_file.hpp"
#include "tools/client/file_upload.hpp"
#include "tools/holdfast/keys/diverged_keys.hpp"
#include "tools/holdfast/recovery/recovery_commands.hpp"
#include "util/json_value.hpp"
#include "util/shell_word.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <map>
#include <system_error>

namespace holdfast::cli {

namespace {

struct diverged_words {
  std::string root = "/var/lib/dr-provision";
  std::string file;
  bool apply = false;
};

/// What one object was in the end, and which revision stood there before the first change of it.
struct lost_object {
  std::string prefix;
  std::string key;
  std::string object;
  std::optional<std::uint64_t> replaced;
  bool is_file = false;
};

standby::diverged_text read_diverged(const std::string& path) {
  auto read = standby::parse_diverged(read_bytes(path));
  if (!read)
    throw failure{path + " is not a complete file of diverged writes"};
  return std::move(*read);
}

void add_text(document& rows, value& row, const char* name, const std::string& text) {
  auto& alloc = rows.GetAllocator();
  row.AddMember(value{name, alloc}, value{text.c_str(), alloc}, alloc);
}

document list_files(const std::string& root) {
  document rows{rapidjson::kArrayType};
  auto& alloc = rows.GetAllocator();
  std::vector<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator it{root + "/diverged", error}, end; !error && it != end;
       it.increment(error)) {
    if (it->path().extension() == ".jsonl")
      files.push_back(it->path().string());
  }
  if (error && error != std::errc::no_such_file_or_directory)
    throw failure{"cannot read " + root + "/diverged: " + error.message()};
  std::sort(files.begin(), files.end());
  for (const auto& file : files) {
    const auto read = read_diverged(file);
    value row{rapidjson::kObjectType};
    add_text(rows, row, "File", file);
    row.AddMember("Epoch", read.head.epoch.number, alloc);
    row.AddMember("From", read.head.from, alloc);
    row.AddMember("To", read.head.to, alloc);
    row.AddMember("Changes", static_cast<std::uint64_t>(read.changes.size()), alloc);
    rows.PushBack(row, alloc);
  }
  return rows;
}

document list_changes(const standby::diverged_text& text) {
  document rows{rapidjson::kArrayType};
  auto& alloc = rows.GetAllocator();
  for (const auto& change : text.changes) {
    value row{rapidjson::kObjectType};
    row.AddMember("Index", change.index, alloc);
    row.AddMember("Time", change.time_ms, alloc);
    add_text(rows, row, "Principal", change.principal);
    add_text(rows, row, "Prefix", change.prefix);
    add_text(rows, row, "Key", change.key);
    add_text(rows, row, "Change", change.object == "null" ? "deleted" : "written");
    rows.PushBack(row, alloc);
  }
  return rows;
}

/// In the order in which they were first written: an object comes after those that it names.
std::vector<lost_object> last_states(const standby::diverged_text& text) {
  std::vector<lost_object> out;
  std::map<std::tuple<bool, std::string, std::string>, std::size_t> positions;
  for (const auto& change : text.changes) {
    const auto [known, first] =
        positions.try_emplace({change.is_file, change.prefix, change.key}, out.size());
    if (first)
      out.push_back({change.prefix, change.key, change.object, change.replaced, change.is_file});
    else
      out[known->second].object = change.object;
  }
  return out;
}

/// The log index of the last change, which is what an entity tag says.
std::uint64_t etag_revision(const reply& answer) {
  const auto tag = answer.header("etag");
  std::uint64_t revision = 0;
  if (tag.size() > 2)
    std::from_chars(tag.data() + 1, tag.data() + tag.size() - 1, revision);
  return revision;
}

/// Writes one object again, or says why not. `fork`: the first index that the lines do not share.
std::string write_again(session& server, const lost_object& lost, std::uint64_t fork) {
  constexpr auto changed = "kept as it is: changed on the active since the fork";
  request look;
  look.path = join(lost.prefix, lost.key);
  const reply there = server.call_any(std::move(look));
  const bool gone = lost.object == "null";
  const auto object = json::parse(lost.object);
  // As a writable object, that of a pack would be in the way of the pack's upload.
  const auto pack = object && json::flag_at(*object, "ReadOnly") ? json::string_at(*object, "Bundle") : "";
  const auto upload_pack = [&pack] { return "lost: upload the content pack " + pack + " again"; };
  if (there.status == 404) {
    if (gone)
      return "deleted there too";
    if (lost.replaced.value_or(0) != 0)
      return "left out: deleted on the active since the fork";
    if (!pack.empty())
      return upload_pack();
    (void)server.send("POST", lost.prefix, lost.object);
    return "written again";
  }
  if (there.status >= 400)
    throw failure{error_text(there)};
  const auto revision = etag_revision(there);
  const bool untouched = revision != 0 && revision < fork && lost.replaced.value_or(revision) == revision;
  if (gone) {
    if (!untouched)
      return changed;
    (void)server.send("DELETE", join(lost.prefix, lost.key), "");
    return "deleted again";
  }
  const document patch =
      make_patch(parse_json(there.body, "the server's response"), parse_json(lost.object, "the file"));
  if (patch.Empty())
    return "the same there";
  if (!untouched)
    return changed;
  if (!pack.empty())
    return upload_pack();
  (void)server.send("PATCH", join(lost.prefix, lost.key),
                    to_compact(patch)); // its tests catch a change meanwhile
  return "written again";
}

/// The same for a file, whose content is in `folder`.
std::string upload_again(session& server, const lost_object& lost, std::uint64_t fork,
                         const std::string& folder) {
  request look;
  look.method = "HEAD";
  look.path = join(lost.prefix, lost.key) + (lost.prefix == "plugin_providers" ? "/binary" : "");
  const reply there = server.call_any(std::move(look));
  if (there.status >= 400 && there.status != 404)
    throw failure{"the server responded with status " + std::to_string(there.status)};
  const auto file = msg::parse_file_record(lost.object);
  if (there.status == 404 && !file)
    return "deleted there too";
  if (there.status != 404) {
    if (file && digest_in(there) == to_string(file->content.id))
      return "the same there";
    const auto revision = std::strtoull(there.header("x-holdfast-revision").c_str(), nullptr, 10);
    if (revision == 0 || revision >= fork)
      return "kept as it is: changed on the active since the fork";
  }
  if (!file) {
    (void)server.send("DELETE", join(lost.prefix, lost.key), "");
    return "deleted again";
  }
  upload_order order;
  order.file = file->content.size == 0 ? "/dev/null" : folder + "/" + to_string(file->content.id);
  order.path = join(lost.prefix, lost.key);
  order.resumable = lost.prefix != "plugin_providers";
  if (!has_digest(order.file, file->content.id))
    throw failure{order.file + " is missing or corrupt: copy the whole folder diverged/ from that node"};
  (void)upload_file(server, order);
  return "written again";
}

/// What the user must do about a change that cannot be reapplied; empty for any other.
std::string reason_for_loss(const lost_object& lost) {
  if (lost.prefix == standby::diverged_etcd_prefix)
    return "lost: etcd writes cannot be reapplied";
  if (lost.prefix == standby::diverged_passwords_prefix)
    return "lost: set the password again with holdfast users password " + util::shell_operand(lost.key);
  if (lost.prefix == standby::diverged_packs_prefix)
    return lost.object == "null" ? "lost: run holdfast contents destroy " + util::shell_operand(lost.key)
                                 : "lost: upload the content pack again";
  return {};
}

void apply_changes(const standby::diverged_text& text, const std::string& content_folder, context& c) {
  document rows{rapidjson::kArrayType};
  std::size_t failed = 0;
  std::size_t not_reapplied = 0;
  diverged_keys keys(c.server(), text.head.from);
  for (const auto& lost : last_states(text)) {
    auto result = reason_for_loss(lost);
    try {
      if (lost.prefix == standby::diverged_keys_prefix)
        result = keys.reapply(lost.key, lost.object, lost.replaced.value_or(0) != 0);
      else if (result.empty())
        result = lost.is_file ? upload_again(c.server(), lost, text.head.from, content_folder)
                              : write_again(c.server(), lost, text.head.from);
    } catch (const no_answer&) {
      throw;
    } catch (const failure& refused) {
      result = std::string("refused: ") + refused.what();
      ++failed;
    }
    if (result.starts_with("lost:") && lost.prefix != standby::diverged_etcd_prefix) // those have their own warning
      ++not_reapplied;
    value row{rapidjson::kObjectType};
    add_text(rows, row, "Prefix", lost.prefix);
    add_text(rows, row, "Key", lost.key);
    add_text(rows, row, "Result", result);
    rows.PushBack(row, rows.GetAllocator());
  }
  c.print(rows);
  if (not_reapplied > 0)
    c.warnings()(std::to_string(not_reapplied) + " change(s) cannot be reapplied: see the results that begin with 'lost'");
  if (failed > 0)
    throw failure{std::to_string(failed) + " of the objects were refused: see Result, then run it again"};
}

} // namespace

void add_diverged_command(CLI::App& ha, context& c) {
  auto words = std::make_shared<diverged_words>();
  auto* verb =
      ha.add_subcommand("diverged", "list or reapply writes that diverged from the active node of a pair");
  auto* file = verb->add_option("file", words->file, "a file of diverged writes; omit it to list the files");
  verb->add_option("--base-root", words->root, "the node's base root")
      ->envname("RS_BASE_ROOT")
      ->capture_default_str();
  auto* apply =
      verb->add_flag("--apply", words->apply,
                     "reapply the writes on the active node, except to objects changed there since");
  apply->needs(file);
  verb->callback([words, &c] {
    if (std::error_code error; words->file.empty() && !std::filesystem::exists(words->root + "/ha-state.json", error) &&
                               !std::filesystem::exists(words->root + "/diverged", error) && !error)
      c.warnings()("nothing was examined, because " + words->root +
                   " is not the base root of a node: run this on the node's host, and give --base-root");
    if (words->file.empty())
      return c.print(list_files(words->root));
    const auto text = read_diverged(words->file);
    if (const auto lost = std::ranges::count(text.changes, standby::diverged_etcd_prefix,
                                             &standby::diverged_change::prefix))
      c.warnings()(std::to_string(lost) + " change(s) of etcd keys were lost and cannot be reapplied: check those "
                                          "keys with etcdctl, or have their clients write them again");
    if (words->apply)
      apply_changes(text, (std::filesystem::path(words->file).parent_path() / "content").string(), c);
    else
      c.print(list_changes(text));
  });
}

} // namespace holdfast::cli
