// system/backup/jobs and report: the backups that the cluster expects (store/backup_jobs.hpp).
#include "actors/api/system/backup_job_routes.hpp"

#include "actors/api/http/first_loop.hpp"
#include "store/backup_jobs.hpp"
#include "store/backup_record.hpp"
#include "util/json_value.hpp"
#include "util/log_line.hpp"
#include "util/shell_word.hpp"
#include "util/utf8.hpp"
#include "util/utf8_repair.hpp"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

api_error backup_job_error(const request_context& ctx, std::string why, unsigned status) {
  return api_error({"system", "backup", ctx.head().method_name, {std::move(why)}, status});
}

constexpr std::string_view lost_backups =
    "every member that made a backup has since been removed or replaced";

/// The ConsensusIDs of backup-host/.
std::vector<std::string> backup_hosts(const msg::object_view& view) {
  std::vector<std::string> out;
  view.scan(msg::cluster_prefix, msg::backup_host_keys, [&out](std::string_view key, const msg::object_ref&) {
    if (!key.starts_with(msg::backup_host_keys))
      return false;
    out.emplace_back(key.substr(msg::backup_host_keys.size()));
    return true;
  });
  return out;
}

msg::mutation backup_host_change(const std::string& id, std::optional<std::string> json) {
  return {std::string(msg::cluster_prefix), std::string(msg::backup_host_keys) + id, std::move(json)};
}

bool is_present_member(const msg::object_view& view, const std::string& id) {
  return view.get(msg::cluster_prefix, msg::member_key(id)) != nullptr;
}

/// The timers' backups are on the members' own disks, and leave with them.
bool are_timer_backups_lost(const msg::object_view& view, const msg::backup_record& turn) {
  const auto is_present = [&view](const std::string& id) { return is_present_member(view, id); };
  if (turn.made_ms == 0 || is_present(turn.member) || std::ranges::any_of(backup_hosts(view), is_present))
    return false;
  const auto global = msg::read_cluster_facts(view).global;
  return global && global->consensus_enabled;
}

/// A backup of `backup run --every-member`. A vacant turn goes to its member, so that timers with --if-named add no other.
void record_timer_backup(msg::transaction& tx, const msg::object_view& view, const std::string& member,
                         std::uint64_t now_ms) {
  auto turn = msg::read_backup_record(view);
  if (!is_present_member(view, turn.member))
    turn = {member, now_ms};
  turn.made_ms = now_ms;
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::backup_key), to_json(turn)});
  if (!is_present_member(view, member) || msg::read_cluster_facts(view).format() < msg::backup_host_format)
    return;
  for (const auto& id : backup_hosts(view)) {
    if (!is_present_member(view, id))
      tx.mutations.push_back(backup_host_change(id, std::nullopt));
  }
  tx.mutations.push_back(backup_host_change(member, "{}"));
}

/// With the timers, if a member has been chosen for them. Without a limit of their own, they have two days.
std::vector<msg::backup_job> expected_backups(const msg::object_view& view) {
  constexpr std::uint64_t two_days_s = 172'800;
  auto jobs = msg::read_backup_jobs(view);
  const auto turn = msg::read_backup_record(view);
  const auto timer = std::ranges::find(jobs, msg::timer_job, &msg::backup_job::name);
  if (timer != jobs.end()) // a member without --max-age may have taken over
    timer->made_ms = std::max(timer->made_ms, turn.made_ms);
  else if (turn.named_ms != 0)
    jobs.push_back({std::string(msg::timer_job), two_days_s, turn.named_ms, turn.made_ms, {}});
  return jobs;
}

awaitable<net::http_response> get_backup_jobs(request_context& ctx, system_services&) {
  const auto view = co_await ctx.view();
  auto jobs = expected_backups(*view);
  if (const auto timer = std::ranges::find(jobs, msg::timer_job, &msg::backup_job::name);
      timer != jobs.end() && are_timer_backups_lost(*view, msg::read_backup_record(*view)))
    timer->error = lost_backups;
  co_return json_response(json::encode(jobs));
}

awaitable<net::http_response> post_backup_report(request_context& ctx, system_services& with) {
  using msg::backup_job;
  constexpr std::size_t largest_body = 8192;
  const auto body = co_await ctx.json_body(largest_body);
  if (serving::follows_in_pair(with.shared.node.role())) {
    inner_request same{.target = "/api/v3/system/backup/report", .body = body, .idempotency_key = {}};
    co_return co_await ctx.first_loop().ask_active(ctx.head(), std::move(same));
  }
  auto job = json::decode<backup_job>(body).value_or(backup_job{});
  const bool ends_limit = job.name == msg::timer_job && job.max_age_s == 0;
  if (job.name.empty() || job.name.size() > backup_job::longest_name || (job.max_age_s == 0 && !ends_limit) ||
      !msg::valid_utf8(job.name) ||
      std::ranges::any_of(job.name, [](unsigned char c) { return std::iscntrl(c) != 0; }))
    throw backup_job_error(ctx, "A report needs a Name of 1 to 300 printable bytes, and a positive MaxAgeS",
                           http_status::unprocessable_content);
  const auto view = co_await ctx.view();
  const auto jobs = msg::read_backup_jobs(*view);
  const auto known = std::ranges::find(jobs, job.name, &backup_job::name);
  const auto report = json::parse(body);
  const auto member = report && job.name == msg::timer_job && job.error.empty()
                          ? json::string_at(*report, "Member").substr(0, backup_job::longest_name)
                          : std::string();
  if (known == jobs.end() && ends_limit && member.empty())
    co_return empty_response();
  if (known == jobs.end() && !ends_limit && jobs.size() >= backup_job::most)
    throw backup_job_error(ctx, "Too many backups are expected: remove one with holdfast backup forget NAME",
                           http_status::conflict);
  const auto now_ms = static_cast<std::uint64_t>(with.shared.now().ms);
  const auto before = known == jobs.end() ? backup_job{.since_ms = now_ms} : *known;
  job.since_ms = before.since_ms;
  job.made_ms = job.error.empty() ? now_ms : before.made_ms;
  job.error = msg::as_utf8(job.error.substr(0, backup_job::longest_error));
  msg::transaction tx;
  if (known != jobs.end() || !ends_limit)
    tx.mutations.push_back({std::string(msg::cluster_prefix), job.key(),
                            ends_limit ? std::nullopt : std::optional(json::encode(job))});
  if (!member.empty())
    record_timer_backup(tx, *view, member, now_ms);
  co_await ctx.write(std::move(tx), view);
  co_return member.empty() ? empty_response() : json_response(json::encode(job));
}

awaitable<net::http_response> delete_backup_job(request_context& ctx, system_services&) {
  const msg::backup_job job{.name = std::string(ctx.head().query_value("name").value_or(""))};
  const auto view = co_await ctx.view();
  const auto jobs = expected_backups(*view);
  if (job.name != msg::timer_job && std::ranges::count(jobs, job.name, &msg::backup_job::name) == 0)
    throw backup_job_error(ctx, "No backup of that name is expected: see holdfast backup jobs",
                           http_status::not_found);
  msg::transaction tx;
  tx.mutations.push_back({std::string(msg::cluster_prefix), job.key(), std::nullopt});
  if (job.name == msg::timer_job) {
    tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::backup_key), std::nullopt});
    for (const auto& id : backup_hosts(*view))
      tx.mutations.push_back(backup_host_change(id, std::nullopt));
  }
  co_await ctx.write(std::move(tx), view);
  msg::log_line("backup_forgotten")
      .with("principal", ctx.who->name())
      .journal(ctx.who->name() + " retired the backup " + job.name + ".")
      .info();
  co_return empty_response();
}

} // namespace

void report_backup_jobs(const msg::object_view& view, std::uint64_t now_ms) {
  std::vector<std::string> failed; // with names as `backup forget` takes them
  std::vector<std::string> overdue;
  for (const auto& job : expected_backups(view)) {
    const auto last = static_cast<std::time_t>((job.made_ms != 0 ? job.made_ms : job.since_ms) / 1000);
    // The finding backup-old covers the age of a timer that has no limit of its own.
    const bool covered = job.made_ms != 0 && !view.get(msg::cluster_prefix, job.key());
    if (!job.error.empty())
      failed.push_back(fmt::format("the backup {} failed: {}", util::shell_word(job.name), job.error));
    else if (job.is_overdue(now_ms) && !covered)
      overdue.push_back(fmt::format("the backup {} has not succeeded since {:%FT%TZ}",
                                    util::shell_word(job.name), fmt::gmtime(last)));
  }
  msg::log_line("backup_job_failed").track(fmt::to_string(fmt::join(failed, "; ")));
  msg::log_line("backup_job_overdue").track(fmt::to_string(fmt::join(overdue, "; ")));
  msg::log_line("backup_job_lost")
      .track(are_timer_backups_lost(view, msg::read_backup_record(view)) ? lost_backups : "");
}

void add_backup_job_routes(router& into, system_services& with) {
  using net::http_method;
  into.add(http_method::get, "system/backup/jobs", admit::right("system", "list"),
           bind_handler(get_backup_jobs, with));
  into.add(http_method::del, "system/backup/jobs", admit::superuser(), bind_handler(delete_backup_job, with));
  into.add(http_method::post, "system/backup/report", admit::right("system", "backup"),
           bind_handler(post_backup_report, with));
}

} // namespace holdfast::api
