#include "tools/backup/backup_job.hpp"

#include "nodefiles/backup_timer.hpp"
#include "store/backup_jobs.hpp"
#include "tools/backup/backup_archive.hpp"
#include "tools/backup/backup_hooks.hpp"
#include "tools/backup/source_position.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "util/http_status.hpp"
#include "util/paths.hpp"
#include "util/text_input.hpp"
#include "util/utf8_repair.hpp"
#include "util/values.hpp"

#include <ostream>

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds continuous_max_age{90};
constexpr std::chrono::seconds probe_time_limit{15};

/// Read for each connection, because the daemon replaces its token at a restart and may renew its certificate.
settings with_builtin_account(settings config) {
  const auto account = cluster::load_backup_account(config.base_root);
  if (account.token.empty())
    throw failure{"cannot read " + config.base_root + "/backup-timer/account.json: start holdfastd " +
                  "of this version, and run the backup as root or as the daemon's user"};
  config.endpoints = {local_endpoint(config.base_root, "")};
  config.token = account.token;
  config.fingerprints = {account.fingerprints.begin(), account.fingerprints.end()};
  config.insecure = false;
  config.ca_file.clear();
  config.memory.clear();
  return config;
}

void choose_credentials(backup_job_options& job) {
  job.config.read_locally = false; // a local read would confirm nothing
  if (job.config.endpoints.empty())
    throw failure{"no server given: use --from"};
  if (job.builtin_account && !cluster::load_backup_account(job.config.base_root).token.empty())
    return;
  if (job.token_file.empty())
    return;
  const auto bytes = read_bytes(job.token_file);
  const bool blank = util::trim(bytes).empty();
  if (blank && job.builtin_account) // the packaged unit without a token: with_builtin_account() explains
    return;
  job.config.token = blank ? "" : util::trim(util::decode_secret(bytes, job.token_file));
  if (job.config.token.empty()) // a session would try the default password
    throw failure{job.token_file + " holds no token: create one with holdfast users token"};
  job.builtin_account = false;
}

void set_connections(backup_job_options& job) {
  const auto connector = [&job](std::chrono::milliseconds limit) {
    return [&job, limit](std::size_t turn) {
      auto config = job.config;
      config.endpoints = {job.config.endpoints[turn % job.config.endpoints.size()]};
      config.time_limit = limit;
      return std::make_unique<session>(job.builtin_account ? with_builtin_account(config) : config,
                                       job.make_transport());
    };
  };
  job.wish.sources = job.builtin_account ? 1 : job.config.endpoints.size();
  job.wish.connect = connector(job.config.time_limit);
  job.wish.probe = connector(probe_time_limit);
}

reply post_for_backup(session& server, std::string path, std::string body) {
  request post;
  post.method = "POST";
  post.path = std::move(path);
  post.body = std::move(body);
  return call_for_backup(server, std::move(post));
}

/// Tells the cluster that this backup exists and how it fares. A report that is lost never stops the backup.
class job_reporter {
public:
  job_reporter(const backup_job_options& job, std::ostream& out) : wish_(job.wish), out_(out) {
    const auto max_age = job.max_age.count() == 0 && !wish_.once ? continuous_max_age : job.max_age;
    record_.max_age_s = static_cast<std::uint64_t>(max_age.count());
    record_.name = job.if_named ? std::string(msg::timer_job)
                   : !job.name.empty()
                       ? job.name
                       : backup_host_name() + ":" + util::directory_path(wish_.folder).string();
  }

  /// Three reports fit into the maximum age. A change is reported at once.
  void report_if_due(const std::string& error) {
    if (std::chrono::steady_clock::now() >= due_ || error.empty() != record_.error.empty())
      report(error);
  }

  void report(const std::string& error) {
    if (record_.max_age_s == 0 && record_.name != msg::timer_job) // the timer's earlier limit must end
      return;
    record_.error = msg::as_utf8(error.substr(0, msg::backup_job::longest_error));
    due_ = std::chrono::steady_clock::now() + std::chrono::milliseconds(record_.max_age_s * 1000 / 3);
    std::string why;
    for (std::size_t tried = 0; tried <= wish_.sources; ++tried, ++turn_) {
      try {
        send();
        warned_ = false;
        return;
      } catch (const failure& refused) {
        why = refused.what();
        server_.reset();
      }
    }
    if (!std::exchange(warned_, true))
      out_ << "warning: the cluster was not told how this backup fares: " << printable(why) << std::endl;
  }

private:
  void send() {
    if (!server_)
      server_ = wish_.probe(turn_);
    const auto response = post_for_backup(*server_, "system/backup/report", json::encode(record_));
    // Releases up to 0.4.0 lack the route.
    if (http_status::is_error(response.status) && response.status != http_status::not_found)
      throw_error(response);
  }

  const backup_wish& wish_;
  std::ostream& out_;
  msg::backup_job record_;
  std::unique_ptr<session> server_;
  std::size_t turn_ = 0;
  std::chrono::steady_clock::time_point due_;
  bool warned_ = false;
};

/// The first source is the member on this host.
document ask_for_turn(const backup_wish& wish, const char* body) {
  for (bool first = true;; first = false) {
    const auto server = wish.connect(0);
    try {
      const auto response = post_for_backup(*server, "system/consensus/backup", body);
      if (http_status::is_error(response.status))
        throw_error(response);
      return parse_json(response.body, "the response");
    } catch (const failure&) {
      if (!first || !server->certificate_refused())
        throw;
      server->pause(
          std::chrono::seconds(1)); // the daemon records a new certificate just after it presents it
    }
  }
}

/// False if there was nothing to do.
bool back_up_and_run_hooks(const backup_job_options& job, std::ostream& out) {
  if (job.if_named) {
    if (const auto turn = ask_for_turn(job.wish, "{}"); !flag(turn, "Named")) {
      const auto other = text(turn, "Member");
      out << (other.empty() ? "a passive member, whose timer must run too," : other)
          << " makes the backups; nothing to do here\n";
      return false;
    }
  }
  try {
    run_backup(job.wish, out);
  } catch (const empty_source& empty) {
    if (!job.if_named)
      throw;
    out << empty.what() << "\n"; // the host is about to be restored or to join
    return false;
  }
  out.flush(); // before the hooks write
  if (!job.hooks.empty())
    run_backup_hooks(job.hooks, job.wish.folder, job.hooks_to_stderr);
  if (job.if_named)
    static_cast<void>(ask_for_turn(job.wish, R"({"Made":true})"));
  return true;
}

} // namespace

void run_backup_job(backup_job_options options, std::ostream& out) {
  job_reporter reporter(options, out);
  options.wish.report = [&reporter](const std::string& error) { reporter.report_if_due(error); };
  try {
    require_local_directory(options.wish.folder);
    require_local_directory(options.hooks);
    choose_credentials(options);
    set_connections(options);
    if (back_up_and_run_hooks(options, out))
      reporter.report("");
  } catch (const credentials_refused&) {
    throw;
  } catch (const folder_in_use&) { // the backup that holds the lock reports for itself
    throw;
  } catch (const std::exception& error) {
    if (!options.if_named && options.wish.probe) // a timer's failure reaches its daemon through a file
      reporter.report(error.what());
    throw;
  }
}

} // namespace holdfast::cli
