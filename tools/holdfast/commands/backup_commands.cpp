// backup run, backup verify, restore (B-11).
#include "tools/holdfast/backup/backup_hooks.hpp"
#include "tools/holdfast/backup/backup_work.hpp"
#include "tools/holdfast/commands/commands.hpp"
#include "tools/holdfast/doctor/health_fields.hpp"

#include <chrono>
#include <fstream>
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
  std::string hooks = "/etc/holdfast/backup.d";
};

std::string first_line_of(const std::string& path) {
  std::ifstream file{path};
  std::string line;
  if (!std::getline(file, line) || line.empty())
    throw failure{"cannot read a token from " + path};
  return line;
}

/// The first server is the member on this host, whose turn it may be.
void run_if_named(const backup_wish& wish, const std::string& hooks, std::ostream& out) {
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
  run_backup_hooks(hooks, wish.folder);
}

void start_backup(const run_words& words, context& c) {
  auto config = c.config;
  if (!words.token_file.empty())
    config.token = first_line_of(words.token_file);
  const auto servers = words.from.empty() ? config.endpoints : words.from;
  if (servers.empty())
    throw failure{"no server given: use --from"};
  backup_wish wish;
  wish.folder = words.folder;
  wish.once = words.once;
  if (!words.keep.empty())
    wish.keep = std::chrono::milliseconds(duration_ms(words.keep));
  wish.connect = [config, servers, make = c.make_transport](std::size_t turn) {
    auto one = config;
    one.endpoints = {servers[turn % servers.size()]};
    return std::make_unique<session>(std::move(one), make());
  };
  if (words.if_named)
    run_if_named(wish, words.hooks, *c.out);
  else
    run_backup(wish, *c.out);
}

void add_run(CLI::App& group, context& c) {
  auto w = std::make_shared<run_words>();
  auto* run =
      group.add_subcommand("run", "copy the cluster's log and files into a folder, as they are written");
  run->add_option("dir", w->folder, "the folder; one that was begun before goes on where it stopped")
      ->required();
  run->add_option("--from", w->from,
                  "a server; any member will do. More than one: the next when one does not answer");
  run->add_option("--token-file", w->token_file,
                  "a file with a token that has the right to system, action backup");
  auto* once = run->add_flag("--once", w->once, "end when everything is there; without it, go on for ever");
  auto* named = run->add_flag("--if-named", w->if_named,
                              "for a timer on every member: act only on the one that the cluster has named");
  named->needs(once);
  run->add_option("--hooks", w->hooks,
                  "programs in this folder get the backup's name afterwards; default: " + w->hooks)
      ->needs(named);
  run->add_option("--keep", w->keep, "drop what is older, for example 30d; default: nothing");
  run->callback([w, &c] { start_backup(*w, c); });
}

void add_restore(CLI::App& app, context& c) {
  struct words {
    restore_wish wish;
    std::string to = "latest";
  };
  auto w = std::make_shared<words>();
  auto* restore =
      app.add_subcommand("restore", "make a node out of a backup, as the cluster was at any moment");
  restore->add_option("dir", w->wish.folder, "the folder of holdfast backup run")->required();
  restore->add_option("--to", w->to, "latest, an index of the log, or a time like 2027-01-31T12:00:00Z");
  restore->add_option("--base-root", w->wish.base_root, "the base root of the new node; must not exist")
      ->required();
  restore->add_flag("--dry-run", w->wish.dry_run, "say what would be restored and write nothing");
  restore->callback([w, &c] {
    w->wish.to = read_target(w->to);
    restore_backup(w->wish, *c.out);
  });
}

} // namespace

void add_backup_commands(CLI::App& app, context& c) {
  auto* group = app.add_subcommand("backup", "keep a copy of a running cluster");
  group->require_subcommand(1);
  add_run(*group, c);
  auto folder = std::make_shared<std::string>();
  auto* verify =
      group->add_subcommand("verify", "check every byte of a backup, and replay it; changes nothing");
  verify->add_option("dir", *folder, "the folder")->required();
  verify->callback([folder, &c] { verify_backup(*folder, *c.out); });
  add_restore(app, c);
}

} // namespace holdfast::cli
