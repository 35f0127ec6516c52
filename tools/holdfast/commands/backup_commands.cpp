// backup run, verify, list and key; restore (B-11).
#include "tools/holdfast/backup/backup_hooks.hpp"
#include "tools/holdfast/backup/backup_work.hpp"
#include "tools/holdfast/backup/recovery_keys.hpp"
#include "tools/holdfast/client/json_access.hpp"
#include "tools/holdfast/commands/commands.hpp"
#include "tools/holdfast/output/command_output.hpp"
#include "util/json_text.hpp"
#include "util/text_input.hpp"
#include "util/values.hpp"

#include <chrono>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

namespace holdfast::cli {

namespace {

struct run_words {
  std::string folder;
  std::vector<std::string> from;
  std::string token_file;
  std::string keep;
  bool once = false;
  bool if_named = false;
  bool allow_stale = false;
  std::string hooks = "/etc/holdfast/backup.d";
};

/// The first server is the member on this host, whose turn it may be.
void run_if_named(const backup_wish& wish, const std::string& hooks, std::ostream& out, bool as_json) {
  const std::string path = "system/consensus/backup";
  const document turn = wish.connect(0)->send("POST", path, "{}");
  if (!flag(turn, "Named")) {
    const auto other = text(turn, "Member");
    out << (other.empty() ? "a passive member, whose timer must run too," : other)
        << " makes the backups; nothing to do here\n";
    return;
  }
  run_backup(wish, out);
  static_cast<void>(wish.connect(0)->send("POST", path, R"({"Made":true})"));
  out.flush(); // before the hooks write
  run_backup_hooks(hooks, wish.folder, as_json);
}

void start_backup(const run_words& words, context& c) {
  auto config = c.config;
  config.read_locally = false; // a local read would confirm nothing
  if (!words.token_file.empty())
    config.token = util::trim(util::decode_secret(read_bytes(words.token_file), words.token_file));
  if (!words.token_file.empty() && config.token.empty()) // a session would try the default password
    throw failure{words.token_file + " holds no token: create one with holdfast users token"};
  const auto servers = words.from.empty() ? config.endpoints : words.from;
  if (servers.empty())
    throw failure{"no server given: use --from"};
  backup_wish wish;
  wish.folder = words.folder;
  wish.once = words.once;
  if (util::trim(words.keep).ends_with('M'))
    throw failure{"--keep " + words.keep + " is ambiguous: write mo for months or m for minutes"};
  if (!words.keep.empty())
    wish.keep = std::chrono::milliseconds(duration_ms(words.keep));
  wish.connect = [config, servers, make = c.make_transport](std::size_t turn) {
    auto one = config;
    one.endpoints = {servers[turn % servers.size()]};
    return std::make_unique<session>(std::move(one), make());
  };
  wish.probe = [config, servers, make = c.make_transport](std::size_t turn) {
    auto one = config;
    one.endpoints = {servers[turn % servers.size()]};
    one.time_limit = std::chrono::seconds(15);
    return std::make_unique<session>(std::move(one), make());
  };
  wish.sources = servers.size();
  wish.allow_stale = words.allow_stale;
  wish.show = config.person.show;
  const bool as_json = c.config.output.wants_json();
  std::optional<json_message_lines> lines;
  std::ostream out(as_json && !words.once ? &lines.emplace(c.result_stream()) : c.out->rdbuf());
  if (wish.keep.count() > 0 && wish.keep < std::chrono::hours(1) && !util::parse_duration(words.keep, {})) {
    out << "warning: --keep " << words.keep << " needs a unit, such as " << words.keep
        << "d. Nothing is deleted\n";
    wish.keep = {};
  }
  if (words.if_named)
    run_if_named(wish, words.hooks, out, as_json);
  else
    run_backup(wish, out);
}

void add_run(CLI::App& group, context& c) {
  auto w = std::make_shared<run_words>();
  auto* run =
      group.add_subcommand("run", "copy the cluster's log and files into a folder, as they are written");
  run->add_option("dir", w->folder, "the backup folder; an existing backup is continued")->required();
  run->add_option("--from", w->from,
                  "URL of a member; repeat it to name fallbacks for an unreachable or stale member");
  run->add_option("--token-file", w->token_file, "a file with a token that has the permission system:backup");
  auto* once =
      run->add_flag("--once", w->once, "exit when the backup is complete, instead of running continuously");
  auto* named =
      run->add_flag("--if-named", w->if_named,
                    "for a timer on every member: run only on the member that the cluster has designated");
  named->needs(once);
  run->add_option("--hooks", w->hooks,
                  "run the programs in this folder after a complete backup; default: " + w->hooks)
      ->needs(named);
  run->add_option("--keep", w->keep, "retention period, for example 30d; default: keep everything");
  run->add_flag("--allow-stale", w->allow_stale,
                "accept a source that cannot confirm it is current, such as a member without quorum")
      ->excludes(named);
  run->callback([w, &c] { start_backup(*w, c); });
}

void add_recovery_key(CLI::App& group, context& c) {
  auto file = std::make_shared<std::string>();
  auto* key = group.add_subcommand(
      "key", "set the recovery key, so that backups include secure params and the API certificate");
  key->add_option("file", *file,
                  "the private key; created if it does not exist. --force replaces a different key")
      ->required();
  key->callback([file, &c] {
    static_cast<void>(c.server().endpoint()); // log in first, so that a mistake leaves no unused key behind
    const auto body = msg::json_object().text("PublicKey", make_recovery_key(*file)).take();
    static_cast<void>(c.server().send("PUT", "system/backup/key", body));
    *c.out << "The recovery key is set and protects the next backup. Store " << *file
           << " away from the servers and the backup: holdfast restore --recovery-key needs it.\n";
  });
}

void add_restore(CLI::App& app, context& c) {
  struct words {
    restore_wish wish;
    std::string to = "latest";
    std::uint64_t branch = 0;
  };
  auto w = std::make_shared<words>();
  auto* restore =
      app.add_subcommand("restore", "create a standalone node from a backup (point-in-time recovery)");
  restore->add_option("dir", w->wish.folder, "the folder of holdfast backup run")->required();
  restore->add_option("--to", w->to, "latest, an index of the log, or a time like 2027-01-31T12:00:00Z");
  restore->add_option("--base-root", w->wish.base_root, "the base root of the new node; must not exist")
      ->required();
  restore->add_flag("--dry-run", w->wish.dry_run, "check what would be restored, and write nothing");
  restore->add_option("--branch", w->branch, "restore from this branch; see holdfast backup list");
  restore->add_option("--recovery-key", w->wish.recovery_key,
                      "the file from holdfast backup key, for secure params and the API certificate");
  restore->add_flag("--partial", w->wish.partial, "restore an incomplete backup, and list what is missing");
  restore->callback([w, &c] {
    w->wish.to = read_target(w->to);
    w->wish.to.branch = w->branch;
    w->wish.show = c.config.person.show;
    restore_backup(w->wish, *c.out);
  });
}

} // namespace

void add_backup_commands(CLI::App& app, context& c) {
  auto* group = app.add_subcommand("backup", "back up a running cluster, pair or standalone node");
  group->require_subcommand(1);
  add_run(*group, c);
  auto folder = std::make_shared<std::string>();
  auto* verify =
      group->add_subcommand("verify", "check every byte of a backup, and replay it; changes nothing");
  verify->add_option("dir", *folder, "the folder")->required();
  verify->callback([folder, &c] { verify_backup(*folder, *c.out, c.config.person.show); });
  auto* list = group->add_subcommand("list", "show the branches of a backup and their restorable ranges");
  list->add_option("dir", *folder, "the folder")->required();
  list->callback([folder, &c] {
    if (c.config.output.print_fields.empty())
      c.config.output.print_fields = {"Branch",   "State",  "From",       "To",
                                      "FromTime", "ToTime", "Restorable", "Missing"};
    c.print(list_backup(*folder));
  });
  add_recovery_key(*group, c);
  add_restore(app, c);
}

} // namespace holdfast::cli
