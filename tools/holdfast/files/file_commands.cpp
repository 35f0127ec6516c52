// files, isos: the verbs of the existing client (contract §9), and how far the members are with their copies. Also
// upload and download of plugin_providers.
#include "tools/client/file_download.hpp"
#include "tools/client/file_upload.hpp"
#include "tools/client/folder_sync.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/progress_bar.hpp"
#include "tools/holdfast/cluster/cluster_commands.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/files/file_commands.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"

#include <chrono>
#include <filesystem>
#include <map>
#include <ostream>
#include <set>

namespace holdfast::cli {

namespace {

struct file_words {
  std::string item;
  std::vector<std::string> rest;
  bool flag = false;
  bool delete_extra = false;
};

/// What follows `word`, as in: upload FILE as NAME. Empty: nothing was said.
std::string behind(const std::string& word, const std::vector<std::string>& rest, const std::string& form) {
  if (!rest.empty() && (rest.size() != 2 || rest[0] != word))
    throw CLI::ValidationError("words", "expected: " + form);
  return rest.empty() ? "" : rest[1];
}

std::string base_name(const std::string& path) {
  return path.substr(path.find_last_of('/') + 1);
}

void add_file_list(CLI::App& group, const std::string& prefix, context& c) {
  auto w = std::make_shared<file_words>();
  auto* verb = group.add_subcommand("list", "list names; directories end in /");
  verb->add_option("path", w->item, "a directory");
  verb->add_flag("--recurse", w->flag, "include subdirectories");
  verb->callback([w, prefix, &c] {
    query q;
    if (!w->item.empty())
      q.emplace_back("path", w->item);
    if (w->flag)
      q.emplace_back("all", "true");
    c.print(c.server().get(prefix, std::move(q)));
  });
}

/// `ending` comes behind the name in the path.
void add_file_download(CLI::App& group, const std::string& prefix, const std::string& ending, context& c) {
  auto w = std::make_shared<file_words>();
  auto* verb =
      group.add_subcommand("download", "download: ITEM [to DEST]; resumes on another member if one fails");
  verb->add_option("item", w->item)->required();
  verb->add_option("words", w->rest, "to DEST");
  verb->callback([w, prefix, ending, &c] {
    const std::string to = behind("to", w->rest, "ITEM to DEST");
    const std::string path = join(prefix, w->item) + ending;
    if (to.empty() || to == "-")
      download_file(c.server(), path, c.result_stream()); // in every format, or a redirected copy would be corrupt
    else
      download_file(c.server(), path, to);
  });
  if (ending.empty())
    verb->alias("show")->alias("get");
}

void add_file_exists(CLI::App& group, const std::string& prefix, context& c) {
  auto w = std::make_shared<file_words>();
  auto* verb = group.add_subcommand("exists", "print the SHA-256, or exit 1 if the file does not exist");
  verb->add_option("item", w->item)->required();
  verb->callback([w, prefix, &c] {
    request what;
    what.method = "HEAD";
    what.path = join(prefix, w->item);
    const reply answer = c.server().call_any(std::move(what));
    if (answer.status == http_status::not_found)
      throw failure{prefix + ":" + w->item + " does not exist"};
    if (http_status::is_error(answer.status))
      throw failure{"whether " + prefix + ":" + w->item + " exists is unknown: " + error_text(answer)};
    const std::string digest{digest_in(answer)};
    c.print_result(msg::json_object().text("Path", w->item).text("Sha256", digest).take(),
                   w->item + ": " + digest + "\n");
  });
}

void add_file_upload(CLI::App& group, const std::string& prefix, context& c) {
  auto w = std::make_shared<file_words>();
  auto* verb = group.add_subcommand(
      "upload", prefix == "plugin_providers"
                    ? "upload: FILE [as DEST]; resumes on another member if one fails"
                    : "upload: FILE or FOLDER [as DEST]; of a folder, sends only what differs");
  verb->add_option("file", w->item)->required();
  verb->add_option("words", w->rest, "as DEST");
  const bool is_provider = prefix == "plugin_providers";
  if (!is_provider) {
    verb->add_flag("--explode", w->flag, "unpack the archive next to where it is stored");
    verb->add_flag("--delete", w->delete_extra, "delete from DEST what FOLDER does not have");
  }
  verb->callback([w, prefix, is_provider, &c] {
    const std::string name = behind("as", w->rest, "FILE as DEST");
    if (w->item == "-" && name.empty())
      throw CLI::ValidationError("words", "expected: - as DEST");
    std::error_code unreadable;
    const bool folder = !is_provider && w->item != "-" && std::filesystem::is_directory(w->item, unreadable);
    if (folder ? w->flag : w->delete_extra)
      throw failure{w->item + (folder ? " is a folder, but --explode takes an archive"
                                      : " is not a folder, but --delete takes one")};
    if (folder)
      return c.print(upload_folder(
          c.server(), {w->item, prefix, name.empty() ? std::nullopt : std::optional(name), w->delete_extra}));
    upload_order order;
    order.file = w->item;
    order.path = join(prefix, name.empty() ? base_name(w->item) : name);
    order.resumable = !is_provider;
    order.explode = w->flag;
    c.print(upload_file(c.server(), order));
  });
}

void add_file_destroy(CLI::App& group, const std::string& prefix, context& c) {
  auto w = std::make_shared<file_words>();
  auto* verb = group.add_subcommand("destroy", "delete a file or an empty directory");
  verb->alias("delete");
  verb->add_flag("--recursive,--recurse", w->flag, "delete a directory with everything in it");
  const auto* lenient = verb->add_flag("--if-exists")->description("succeed if it does not exist");
  verb->add_option("item", w->item)->required();
  verb->callback([w, prefix, lenient, &c] {
    request what;
    what.method = "DELETE";
    what.path = join(prefix, w->item);
    bool deleted = true;
    try {
      if (w->flag)
        delete_recursively(c.server(), prefix, w->item);
      else
        c.server().call(std::move(what));
    } catch (const failure& error) {
      // The server says the same of a directory that is not empty.
      deleted = false;
      if (!lenient->as<bool>() || !std::string_view(error.what()).ends_with("Unable to delete") ||
          !c.server().get(prefix, {{"path", join("/", w->item)}}).Empty())
        throw;
    }
    *c.out << (deleted ? "Deleted " : "There is no ") << w->item;
  });
}

/// Seconds until a member has everything, by its present rate; nothing when it does not get on.
std::optional<std::uint64_t> seconds_left(const value& member) {
  const auto missing = number(member, "MissingBytes");
  const auto rate = number(member, "Rate");
  if (number(member, "Missing") == 0)
    return 0;
  return rate == 0 ? std::nullopt : std::optional{(missing + rate - 1) / rate};
}

/// Names by ConsensusID. Empty when the user may see the files but not the members.
std::map<std::string, std::string> names_of_members(context& c) {
  try {
    std::map<std::string, std::string> out;
    if (const document peers = c.server().members(); peers.IsArray()) {
      for (const auto& peer : peers.GetArray())
        out[text(peer, "ConsensusID")] = text(peer, "Name");
    }
    return out;
  } catch (const failure&) {
    return {};
  }
}

/// The rows as a table, or all that the member tells.
void show_files_status(context& c) {
  document told = c.server().get(files_status_path);
  auto& alloc = told.GetAllocator();
  const auto rows = told.FindMember("Members");
  if (rows == told.MemberEnd() || !rows->value.IsArray())
    throw failure{"the server does not report file replication status"};
  for (auto& row : rows->value.GetArray()) {
    if (const auto left = seconds_left(row))
      row.AddMember("SecondsLeft", *left, alloc);
  }
  if (c.config.output.format != "table" && c.config.output.format != "text") {
    c.print(told);
    return;
  }
  auto& fields = c.config.output.print_fields;
  if (fields.empty()) {
    fields = {"Id",           "Heard", "Names",       "Bytes",     "Missing",
              "MissingBytes", "Rate",  "SecondsLeft", "FreeBytes", "Full"};
    if (c.config.output.format == "table") { // scripts count the columns of text
      fields.insert(fields.begin(), "Name");
      fields.emplace_back("RootFailed");
    }
  }
  if (std::find(fields.begin(), fields.end(), "Name") != fields.end()) {
    auto names = names_of_members(c);
    for (auto& row : rows->value.GetArray())
      row.AddMember("Name", value{names[text(row, "Id")].c_str(), alloc}, alloc);
  }
  c.print(rows->value);
}

struct missing_files {
  std::uint64_t names = 0;
  std::uint64_t bytes = 0;
  std::string unheard; ///< a member that nothing is known of
  std::string behind;  ///< a member that lacks the newest names, or has not confirmed their content
  std::string lost;    ///< names whose content nobody has: to wait for them is in vain
  std::set<std::string> listed; ///< the members that have been counted
};

void count_missing(const value& told, bool all, missing_files& out) {
  for_each_in(told, "Members", [&](const value& row) {
    if (!all && !flag(row, "Self"))
      return;
    out.listed.insert(text(row, "Id"));
    out.names += number(row, "Missing");
    out.bytes += number(row, "MissingBytes");
    if (!flag(row, "Heard") && !flag(row, "Self"))
      out.unheard = text(row, "Id");
  });
  for_each_in(told, "Lost", [&out](const value& name) {
    if (name.IsString())
      out.lost += (out.lost.empty() ? "" : ", ") + std::string(name.GetString());
  });
}

constexpr const char* unknown_node = "(unknown): this node has not heard of the other node of its pair";

bool is_in_pair(session& node) {
  request what;
  what.path = "system/standby";
  const reply response = node.call_any(std::move(what));
  if (http_status::is_error(response.status) && response.status != http_status::not_found)
    throw error_answer{response};
  return response.status == http_status::ok && flag(parse_json(response.body, "the response"), "Paired");
}

std::uint64_t applied_index_of(session& node) {
  return number(node.get("system/consensus/health"), "AppliedIndex");
}

/// The nodes of a pair report only their own files, so each of the others is asked. A node misses none of the files whose names
/// it has not received, so each must also have applied the log up to `target`. The first call sets that.
void count_unlisted(context& c, std::optional<std::uint64_t>& target, missing_files& out) {
  const document peers = c.server().members();
  if (!peers.IsArray() || peers.Size() < 2) {
    if (is_in_pair(c.server()))
      out.unheard = unknown_node;
    return;
  }
  const auto own_id = *out.listed.begin();
  std::map<std::string, std::uint64_t> reached{{own_id, applied_index_of(c.server())}};
  const bool is_active = std::any_of(peers.Begin(), peers.End(), [&own_id](const value& peer) {
    return text(peer, "ConsensusID") == own_id && !flag(peer, "Passive");
  });
  for (const auto& peer : peers.GetArray()) {
    const auto id = text(peer, "ConsensusID");
    if (id == own_id)
      continue;
    try {
      const auto node = session_with(c, peer, std::chrono::seconds(3));
      const auto applied = applied_index_of(*node);
      count_missing(node->get(files_status_path), false, out);
      if (out.listed.contains(id)) // a balancer may have chosen another node
        reached[id] = applied;
    } catch (const failure&) {
    }
    if (reached.contains(id))
      continue;
    // A standby acknowledges to the active node the index up to which it has all content.
    if (const auto handled = number(peer, "LastArtifactCommitHandled");
        is_active && handled != 0 && !flag(peer, "Offline"))
      reached[id] = handled;
    else
      out.unheard = id;
  }
  if (!target && (is_active || out.unheard.empty())) {
    target = 0;
    for (const auto& [id, index] : reached)
      target = std::max(*target, index);
  }
  for (const auto& [id, index] : reached) {
    if (index < target.value_or(0))
      out.behind = id;
  }
}

/// Why a member's tree lacks content that it has. Empty if none does, as far as this user can find out.
std::string tree_error(context& c, bool all) {
  std::string out;
  const auto look = [&out](session& member) {
    const document health = member.get("system/consensus/health");
    for_each_in(health, "Errors", [&](const value& error) {
      if (text(error, "Event") == "files_not_shown")
        out = "the file tree of " + text(health, "Name") + " is out of date: " + text(error, "Reason");
    });
  };
  try {
    look(c.server());
    const document peers = all ? c.server().members() : document{rapidjson::kArrayType};
    for (const auto& peer : peers.GetArray())
      look(*session_with(c, peer, std::chrono::seconds(3)));
  } catch (const failure&) { // health needs another permission, and members may be behind a balancer
  }
  return out;
}

void wait_for_files(context& c, bool all, const std::string& limit) {
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds between_looks{1};
  const auto end =
      limit.empty() ? clock::time_point::max() : clock::now() + std::chrono::milliseconds{duration_ms(limit)};
  // A member needs a few seconds to learn that a lost file was uploaded again.
  constexpr int looks_to_confirm_loss = 5;
  int looks_with_loss = 0;
  std::uint64_t most = 0;
  std::optional<std::uint64_t> target;
  progress_bar bar{c.config.person.show, "files", std::nullopt};
  for (;;) {
    missing_files now;
    count_missing(c.server().get(files_status_path), all, now);
    if (all && now.listed.size() == 1)
      count_unlisted(c, target, now);
    const bool complete = now.names == 0 && now.unheard.empty() && now.behind.empty();
    const auto unplaced = complete ? tree_error(c, all) : "";
    if (complete && unplaced.empty())
      return;
    if (!unplaced.empty() && (limit.empty() || clock::now() > end))
      throw failure{unplaced};
    looks_with_loss = now.lost.empty() ? 0 : looks_with_loss + 1;
    if (looks_with_loss >= looks_to_confirm_loss || (looks_with_loss > 0 && clock::now() > end))
      throw failure{"the content of " + now.lost +
                    " is lost: no copy is left. Upload it again, or delete it"};
    most = std::max(most, now.bytes);
    bar.expect(most);
    bar.at(most - now.bytes);
    if (clock::now() > end && now.names != 0)
      throw failure{std::to_string(now.names) + " files are still missing, " + std::to_string(now.bytes) +
                    " bytes"};
    if (clock::now() > end)
      throw failure{now.unheard.empty() ? "member " + now.behind + " has not caught up: see holdfast status"
                                        : "no status from member " + now.unheard};
    c.server().pause(between_looks);
  }
}

void add_file_upkeep(CLI::App& group, const std::string& prefix, context& c) {
  group.add_subcommand("status", "show each member's stored files, missing files and free space")
      ->callback([&c] { show_files_status(c); });
  auto w = std::make_shared<file_words>();
  auto* wait = group.add_subcommand("wait", "wait until the connected member has every file");
  wait->add_flag("--all", w->flag, "wait for all members");
  wait->add_option("time", w->item, "timeout, such as 30s or 10m; a bare number is seconds");
  wait->callback([w, &c] { wait_for_files(c, w->flag, w->item); });
  add_file_orders(group, prefix, c);
}

void add_file_group(CLI::App& app, const std::string& prefix, context& c) {
  auto* group = app.add_subcommand(prefix, prefix + " replicated to every member: upload, download, list");
  group->require_subcommand(1);
  add_file_list(*group, prefix, c);
  add_file_download(*group, prefix, "", c);
  add_file_exists(*group, prefix, c);
  add_file_upload(*group, prefix, c);
  add_file_destroy(*group, prefix, c);
  add_certificate_commands(*group, "static/cert", "the TLS certificate of the static file server", c);
  add_file_upkeep(*group, prefix, c);
}

} // namespace

void add_file_commands(CLI::App& app, context& c) {
  add_file_group(app, "files", c);
  add_file_group(app, "isos", c);
  auto* providers = app.get_subcommand("plugin_providers");
  add_file_upload(*providers, "plugin_providers", c);
  add_file_download(*providers, "plugin_providers", "/binary", c);
}

} // namespace holdfast::cli
