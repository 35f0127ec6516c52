#include "tools/backup/backup_job.hpp"

#include "crypto/sealed_value.hpp"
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

request post_request(std::string path, std::string body) {
  request post;
  post.method = "POST";
  post.path = std::move(path);
  post.body = std::move(body);
  return post;
}

/// Tells the cluster that this backup exists and how it fares. A report that is lost never stops the backup.
class job_reporter {
public:
  job_reporter(const backup_job_options& job, std::ostream& out) : wish_(job.wish), out_(out) {
    const auto max_age = job.max_age.count() == 0 && !wish_.once ? continuous_max_age : job.max_age;
    record_.max_age_s = static_cast<std::uint64_t>(max_age.count());
    record_.name = job.is_timer() ? std::string(msg::timer_job)
                   : !job.name.empty()
                       ? job.name
                       : backup_host_name() + ":" + util::directory_path(wish_.folder).string();
  }

  /// Three reports fit into the maximum age. A change is reported at once.
  void report_if_due(const std::string& error) {
    if (std::chrono::steady_clock::now() >= due_ || error.empty() != record_.error.empty())
      report(error);
  }

  /// For --every-member: a success on the host of that member. False if the active node is of a release that ignores this.
  bool report_member(std::string member) {
    member_ = std::move(member);
    report("");
    return status_ != http_status::no_content && status_ != http_status::not_found;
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
    const auto body = json::encode(json::object([this](auto& map) {
      msg::backup_job::fields(record_, map);
      map("Member", json::if_set(member_));
    }));
    const auto response = call_for_backup(*server_, post_request("system/backup/report", body));
    status_ = response.status;
    // Releases up to 0.4.0 lack the route.
    if (http_status::is_error(response.status) && response.status != http_status::not_found)
      throw_error(response);
  }

  const backup_wish& wish_;
  std::ostream& out_;
  msg::backup_job record_;
  std::string member_;
  unsigned status_ = 0; ///< of the last response
  std::unique_ptr<session> server_;
  std::size_t turn_ = 0;
  std::chrono::steady_clock::time_point due_;
  bool warned_ = false;
};

/// The first source is the node on this host.
document ask_own_node(const backup_wish& wish, const request& what) {
  for (bool first = true;; first = false) {
    const auto server = wish.connect(0);
    try {
      const auto response = call_for_backup(*server, what);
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

document ask_for_turn(const backup_wish& wish, const char* body) {
  return ask_own_node(wish, post_request("system/consensus/backup", body));
}

document ask_own_state(const backup_wish& wish) {
  request get;
  get.path = "system/consensus/state";
  get.parameters = {{"lifecycle", "true"}};
  return ask_own_node(wish, get);
}

/// A host that waits for its cluster serves no data. That is no failure of its timer, and has a finding of its own.
bool waits_to_join(const backup_wish& wish, const document& state) {
  const auto life = text(state, "LifeCycle");
  if (life != "fresh")
    return life == "joining";
  request get;
  get.path = "system/backup/position";
  return call_for_backup(*wish.probe(0), get).status == http_status::service_unavailable;
}

/// Gives a source without a recovery key that of --public-key. A backup without the right key is better than none, so a
/// problem is kept until the backup is complete.
class key_preset {
public:
  explicit key_preset(std::string key) : key_(std::move(key)) {}

  /// As backup_wish::prepare.
  bool apply(session& source, const source_position& position) {
    const auto secrets = json::parse(position.secrets);
    const auto stored = secrets ? json::string_at(*secrets, "RecoveryKey") : std::string();
    problem_.clear();
    if (stored == key_)
      return false;
    if (!net::seal_value(key_, "probe")) // not shown, because it may be the private key
      problem_ = "is not a public recovery key: holdfast backup key FILE --offline prints one";
    else if (!stored.empty())
      problem_ =
          "is not the recovery key that protects it: correct the setting, or replace the cluster's key "
          "with holdfast backup key FILE --force";
    else
      return store(source);
    return false;
  }

  void require_success(const std::string& folder) const {
    if (!problem_.empty())
      throw failure{"the backup in " + folder + " is complete, but RS_BACKUP_PUBLIC_KEY (--public-key) " +
                    problem_};
  }

private:
  bool store(session& source) {
    const auto response =
        source.call_any(post_request("system/backup/key", json::encode_object("PublicKey", key_)));
    if (response.status == http_status::conflict) // the next position shows which key another timer has set
      throw failure{error_text(response)};
    if (http_status::is_error(response.status))
      problem_ = "could not be set (" + error_text(response) + "): run holdfast backup key FILE";
    return problem_.empty();
  }

  std::string key_;
  std::string problem_;
};

void back_up_and_report(const backup_job_options& job, job_reporter& reporter, std::ostream& out) {
  const auto state = job.is_timer() ? ask_own_state(job.wish) : document();
  if (job.is_timer() && waits_to_join(job.wish, state))
    throw source_not_due{"this host has not joined its cluster; nothing to do yet"};
  if (job.if_named) {
    if (const auto turn = ask_for_turn(job.wish, "{}"); !flag(turn, "Named")) {
      const auto other = text(turn, "Member");
      out << (other.empty() ? "a passive member, whose timer must run too," : other)
          << " makes the backups; nothing to do here\n";
      return;
    }
  }
  key_preset preset(job.public_key);
  auto wish = job.wish;
  const bool is_standby = job.is_timer() && flag(state, "Passive") && !flag(state, "ConsensusEnabled");
  if (!job.public_key.empty() && !is_standby) // which cannot write
    wish.prepare = std::bind_front(&key_preset::apply, &preset);
  run_backup(wish, out);
  out.flush(); // before the hooks write
  if (!job.hooks.empty())
    run_backup_hooks(job.hooks, job.wish.folder, job.hooks_to_stderr);
  if (job.if_named || (job.every_member && !reporter.report_member(text(state, "ConsensusID"))))
    static_cast<void>(ask_for_turn(job.wish, R"({"Made":true})"));
  if (!job.every_member)
    reporter.report("");
  preset.require_success(job.wish.folder);
}

} // namespace

void run_backup_job(backup_job_options options, std::ostream& out) {
  options.wish.timer = options.is_timer();
  job_reporter reporter(options, out);
  options.wish.report = [&reporter](const std::string& error) { reporter.report_if_due(error); };
  try {
    require_local_directory(options.wish.folder);
    require_local_directory(options.hooks);
    choose_credentials(options);
    set_connections(options);
    back_up_and_report(options, reporter, out);
  } catch (const credentials_refused&) {
    throw;
  } catch (const folder_in_use&) { // the backup that holds the lock reports for itself
    throw;
  } catch (const std::exception& error) {
    if (options.is_timer() && dynamic_cast<const source_not_due*>(&error) != nullptr) {
      out << printable(error.what()) << '\n';
      return;
    }
    if (!options.is_timer() && options.wish.probe) // a timer's failure reaches its daemon through a file
      reporter.report(error.what());
    throw;
  }
}

} // namespace holdfast::cli
