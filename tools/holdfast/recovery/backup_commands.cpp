// backup run, verify, list, archive, key, jobs and forget; restore (B-11).
#include "nodefiles/backup_timer.hpp"
#include "store/backup_jobs.hpp"
#include "tools/backup/backup_archive.hpp"
#include "tools/backup/backup_job.hpp"
#include "tools/backup/moment.hpp"
#include "tools/backup/recovery_keys.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/commands/command_output.hpp"
#include "tools/holdfast/recovery/recovery_commands.hpp"
#include "util/json_text.hpp"
#include "util/paths.hpp"
#include "util/values.hpp"

#include <chrono>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

namespace holdfast::cli {

namespace {

constexpr const char* default_backup_hooks = "/etc/holdfast/backup.d";

struct run_words {
  backup_job_options job;
  std::vector<std::string> from;
  std::string keep;
  std::string max_age;
};

/// Returns a warning, or an empty string.
std::string read_backup_periods(run_words& words, const context& c) {
  const auto keep = words.keep.empty() ? c.env("RS_BACKUP_KEEP") : words.keep;
  const auto max_age = words.max_age.empty() ? c.env("RS_BACKUP_MAX_AGE") : words.max_age;
  if (!max_age.empty()) {
    const auto span = util::parse_duration(max_age, {});
    if (!span || *span < std::chrono::seconds(1) || util::trim(max_age).ends_with('M'))
      throw failure{"--max-age must be at least a second and have a unit, such as 5m or 26h, not " + max_age};
    words.job.max_age = std::chrono::duration_cast<std::chrono::seconds>(*span);
  }
  if (util::trim(keep).ends_with('M'))
    throw failure{"--keep " + keep + " is ambiguous: write mo for months or m for minutes"};
  const std::chrono::milliseconds period(keep.empty() ? 0 : duration_ms(keep));
  if (period.count() > 0 && period < std::chrono::hours(1) && !util::parse_duration(keep, {}))
    return "warning: --keep " + keep + " needs a unit, such as " + keep + "d. Nothing is deleted\n";
  words.job.wish.keep = period;
  return {};
}

/// A name such as s3:2027 is a local directory, but may have been meant for rclone or rsync. A time such as 12:30 is not.
void warn_of_remote_name(const std::string& folder, const context& c) {
  const auto name = folder.substr(0, folder.find('/'));
  const auto colon = name.find(':');
  std::error_code unreadable;
  if (colon == std::string::npos || !util::remote_path_error(folder).empty() || std::filesystem::exists(name, unreadable))
    return;
  const auto hour = colon < 2 ? std::string() : name.substr(colon - 2, 2);
  const auto minute_end = std::min(name.find_first_not_of("0123456789", colon + 1), name.size());
  if (hour.empty() || hour.find_first_not_of("0123456789") != std::string::npos || minute_end - colon != 3)
    c.warnings()(folder + " is a new directory on this host, not a remote location. Put ./ before it to confirm");
}

void start_backup(run_words words, context& c) {
  auto& job = words.job;
  warn_of_remote_name(job.wish.folder, c);
  job.config = c.config;
  if (!words.from.empty())
    job.config.endpoints = words.from;
  job.make_transport = c.make_transport;
  job.wish.show = c.config.person.show;
  job.hooks_to_stderr = c.config.output.wants_json();
  if (job.hooks.empty() && job.is_timer())
    job.hooks = default_backup_hooks;
  if (job.public_key.empty() && job.is_timer())
    job.public_key = util::trim(c.env("RS_BACKUP_PUBLIC_KEY"));
  std::optional<json_message_lines> lines;
  std::ostream out(job.hooks_to_stderr && !job.wish.once ? &lines.emplace(c.result_stream()) : c.out->rdbuf());
  const auto tell_daemon = [&](const std::string& error) {
    const auto unsaved = job.is_timer() ? cluster::save_backup_outcome(c.config.base_root, error) : "";
    if (!unsaved.empty())
      c.warnings()(unsaved);
  };
  try {
    out << read_backup_periods(words, c);
    run_backup_job(job, out);
  } catch (const std::exception& error) {
    tell_daemon(error.what());
    throw;
  }
  tell_daemon("");
}

void add_run(CLI::App& group, context& c) {
  auto w = std::make_shared<run_words>();
  auto& job = w->job;
  auto* run =
      group.add_subcommand("run", "copy the cluster's log and files into a folder, as they are written");
  run->add_option("dir", job.wish.folder, "the backup folder; an existing backup is continued")->required();
  auto* from =
      run->add_option("--from", w->from,
                      "URL of a member; repeat it to name fallbacks for an unreachable or stale member");
  run->add_option("--token-file", job.token_file,
                  "a file with a token that has the permission system:backup");
  run->add_flag("--builtin-account", job.builtin_account,
                "use this host's node and its own backup account; --token-file is then only a fallback for a node without one")
      ->excludes(from);
  auto* once = run->add_flag("--once", job.wish.once,
                             "exit when the backup is complete, instead of running continuously");
  auto* named =
      run->add_flag("--if-named", job.if_named,
                    "for a timer on every member: run only on the member that the cluster has designated");
  named->needs(once);
  auto* every = run->add_flag("--every-member", job.every_member,
                              "for a timer on every member: each one backs up the node on its own host");
  every->needs(once)->excludes(named);
  run->add_option("--public-key", job.public_key,
                  "set this recovery key if there is none; see backup key --offline (for a timer: RS_BACKUP_PUBLIC_KEY)")
      ->needs(once);
  run->add_option("--hooks", job.hooks,
                  std::string("run the programs in this folder after a complete backup; for a timer: ") +
                      default_backup_hooks)
      ->needs(once);
  run->add_option("--keep", w->keep,
                  "retention period, for example 30d (RS_BACKUP_KEEP); default: keep everything");
  run->add_flag("--auto-archive", job.wish.auto_archive,
                "after a restore, move the earlier backup to DIR/previous and start a new one");
  run->add_option("--max-age", w->max_age,
                  "raise a finding if this backup does not succeed again in time, for example 26h "
                  "(RS_BACKUP_MAX_AGE); default: 90s without --once");
  run->add_option("--name", job.name, "name of this backup in findings; default: HOST:DIR")
      ->excludes(named, every);
  run->add_flag("--allow-stale", job.wish.allow_stale,
                "accept a source that cannot confirm it is current, such as a member without quorum")
      ->excludes(named, every);
  run->callback([w, &c] { start_backup(*w, c); });
}

void add_backup_jobs(CLI::App& group, context& c) {
  group.add_subcommand("jobs", "show the backups that the cluster expects")->callback([&c] {
    const auto jobs = json::decode<std::vector<msg::backup_job>>(to_compact(c.server().get("system/backup/jobs")));
    std::vector<std::string> rows;
    for (const auto& job : jobs.value_or(std::vector<msg::backup_job>{}))
      rows.push_back(msg::json_object()
                         .text("Name", job.name)
                         .text("LastSuccess", job.made_ms == 0 ? "" : moment_text(job.made_ms))
                         .number("MaxAgeS", job.max_age_s)
                         .text("Error", job.error)
                         .take());
    if (c.config.output.print_fields.empty())
      c.config.output.print_fields = {"Name", "LastSuccess", "MaxAgeS", "Error"};
    c.print(parse_json(msg::json_list(rows), "the list of backups"));
  });
  auto name = std::make_shared<std::string>();
  auto* forget = group.add_subcommand("forget", "stop expecting a backup that was retired; deletes no data");
  forget->add_option("name", *name, "as holdfast backup jobs shows it")->required();
  forget->callback([name, &c] {
    request remove;
    remove.method = "DELETE";
    remove.path = "system/backup/jobs";
    remove.parameters = {{"name", *name}};
    c.server().call(std::move(remove));
    if (const auto error = *name == msg::timer_job ? cluster::save_backup_outcome(c.config.base_root, "") : "";
        !error.empty())
      c.warnings()(error);
    *c.out << "The backup " << *name << " is no longer expected, unless it runs again.\n";
  });
}

void mention_archive(const std::string& folder, const context& c) {
  if (const auto hint = archive_hint(folder); !hint.empty())
    c.warnings()(hint);
}

void add_recovery_key(CLI::App& group, context& c) {
  auto file = std::make_shared<std::string>();
  auto* key = group.add_subcommand(
      "key", "set the recovery key, so that backups include secure params, the API CA and the API certificate");
  key->add_option("file", *file,
                  "the private key; created if it does not exist. --force replaces a different key")
      ->required();
  auto offline = std::make_shared<bool>(false);
  key->add_flag("--offline", *offline, "contact no server, and print the public key for RS_BACKUP_PUBLIC_KEY");
  key->callback([file, offline, &c] {
    require_local_directory(*file);
    if (*offline) {
      *c.out << make_recovery_key(*file) << '\n';
      return;
    }
    static_cast<void>(c.server().endpoint()); // log in first, so that a mistake leaves no unused key behind
    const auto body = msg::json_object().text("PublicKey", make_recovery_key(*file)).take();
    static_cast<void>(c.server().send("PUT", "system/backup/key", body));
    *c.out << "The recovery key is set and protects the next backup. Store " << *file
           << " away from the servers and the backup: holdfast restore --recovery-key needs it.\n";
  });
}

void add_restore(CLI::App& app, context& c) {
  struct restore_words {
    restore_wish wish;
    std::string to = "latest";
    std::uint64_t branch = 0;
  };
  auto w = std::make_shared<restore_words>();
  auto* restore =
      app.add_subcommand("restore", "create a standalone node from a backup (point-in-time recovery)");
  restore->add_option("dir", w->wish.folder, "the folder of holdfast backup run")->required();
  restore->add_option("--to", w->to, "latest, an index of the log, or a time like 2027-01-31T12:00:00Z");
  restore->add_option("--base-root", w->wish.base_root, "the base root of the new node; must not exist")
      ->required();
  restore->add_flag("--dry-run", w->wish.dry_run, "check what would be restored, and write nothing");
  restore->add_option("--branch", w->branch, "restore from this branch; see holdfast backup list");
  restore->add_option("--recovery-key", w->wish.recovery_key,
                      "the file from holdfast backup key, for secure params, the API CA and the API certificate");
  restore->add_option("--expect-ca", w->wish.expected_ca,
                      "the CA file of the clients; refuse the backup of any other cluster");
  restore->add_flag("--trial", w->wish.trial,
                    "leave out the API CA and the API certificate, so that the node cannot pass for the cluster");
  restore->add_flag("--partial", w->wish.partial, "restore an incomplete backup, and list what is missing");
  restore->callback([w, &c] {
    w->wish.to = read_target(w->to);
    w->wish.to.branch = w->branch;
    w->wish.show = c.config.person.show;
    require_local_directory(w->wish.base_root);
    mention_archive(w->wish.folder, c);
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
    mention_archive(*folder, c);
    c.print(list_backup(*folder));
  });
  auto* archive = group->add_subcommand("archive", "move a backup to DIR/previous, so that a new one can begin");
  archive->add_option("dir", *folder, "the folder")->required();
  archive->callback([folder, &c] {
    const auto moved = archive_on_request(*folder);
    *c.out << printable(moved.empty() ? *folder + " holds no backup, so nothing was moved."
                                      : "The backup is now in " + moved + ", and the next run begins a new one.")
           << '\n';
  });
  add_recovery_key(*group, c);
  add_backup_jobs(*group, c);
  add_restore(app, c);
}

} // namespace holdfast::cli
