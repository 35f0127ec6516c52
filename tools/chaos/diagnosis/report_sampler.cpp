#include "tools/chaos/diagnosis/report_sampler.hpp"

#include "tools/chaos/checks/instant.hpp"
#include "tools/chaos/cluster/cli_call.hpp"
#include "tools/chaos/cluster/json_edit.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include <fstream>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

/// How long a defect must last, by report_property. Some findings begin only after 10 s, and loss needs as long on a quiet link.
constexpr std::array<milliseconds, 3> tolerated{4s, 25s, 15s};
constexpr milliseconds longest_decision = 90s;
constexpr milliseconds read_limit = 3s;

void save_reports(const std::vector<member_report>& reports, const std::filesystem::path& file) {
  std::ofstream out(file, std::ios::app);
  for (const auto& report : reports) {
    if (report.source == report_source::metrics)
      continue;
    out << instant(now_ns()) << ", " << describe(report) << "\n";
    for (const auto& one : report.findings)
      out << fmt::format("  {} {}{}{}: {}\n    {}\n", one.severity, one.rule,
                         one.member == 0 ? "" : fmt::format(" of member {}", one.member),
                         one.cause.empty() ? "" : ", as a result of " + one.cause, one.what, one.remedy);
  }
}

} // namespace

asio::awaitable<std::optional<member_report>> read_command_report(cluster& of, member& at,
                                                                  report_source source) {
  cli_call call{{"-F", "json", "status"}, &at};
  if (source == report_source::doctor)
    call.words = {"-F", "json", "ha", "doctor"};
  const auto ran = co_await run_cli(of, std::move(call));
  if (member_of(ran.output, "Members").value_or("[]") == "[]")
    co_return std::nullopt;
  co_return member_report{at.number, source, parse_findings(ran.output), !has_hosts(of)};
}

void report_sampler::start(const asio::any_io_executor& executor) {
  running_ = true;
  asio::co_spawn(executor, run(), [this](const std::exception_ptr& error) {
    running_ = sampling_ = false;
    suspects_.clear();
    if (error)
      record_.diagnosis.add(report_property::no_silence, "the reports could not be read");
  });
}

asio::awaitable<void> report_sampler::stop() {
  stopping_ = true;
  while (running_)
    co_await sleep_for(10ms);
  forget_suspects();
}

asio::awaitable<void> report_sampler::await_decision() const {
  for (const auto end = now_ns() + longest_decision / 1ns; is_deciding() && now_ns() < end;)
    co_await sleep_for(50ms);
}

void report_sampler::forget_suspects() {
  for (const auto& [key, one] : suspects_)
    ++record_.diagnosis.undecided.at(static_cast<std::size_t>(one.property));
  suspects_.clear();
}

asio::awaitable<void> report_sampler::run() {
  const auto settling = 2 * cluster_.config().spec.election + 2s;
  for (std::int64_t due = settling / 1ns; !stopping_; co_await sleep_for(100ms)) {
    if (std::exchange(faults_changed_, faults_.changed_at()) != faults_.changed_at()) {
      forget_suspects();
      due = commands_due_ = faults_changed_ + settling / 1ns;
    }
    if (now_ns() < due)
      continue;
    sampling_ = true;
    co_await sample();
    sampling_ = false;
    due = now_ns() + (suspects_.empty() ? 3s : 1s) / 1ns;
  }
}

asio::awaitable<std::optional<member_report>> report_sampler::read_console(member& at) {
  const auto socket = co_await cluster_.client().open_websocket(
      cluster_.place(at), "/api/v3/system/console?members=self", read_limit);
  if (!socket)
    co_return std::nullopt;
  asio::steady_timer limit(co_await asio::this_coro::executor, read_limit);
  limit.async_wait([socket](const boost::system::error_code&) { socket->close("done"); });
  socket->send(R"({"Do":"watch","Id":1,"Kinds":["finding"],"EveryMs":1000})");
  member_report out{at.number};
  while (const auto line = co_await socket->receive()) {
    const auto kind = member_of(*line, "Kind");
    if (kind == "done")
      co_return out;
    if (kind == "finding" && member_of(*line, "Ended").value_or("0") == "0")
      out.findings.push_back(parse_finding(*line));
  }
  co_return std::nullopt;
}

report_conditions report_sampler::conditions() {
  report_conditions out{.now = now_ns(),
                        .simulated = cluster_.config().simulated != nullptr,
                        .measures_loss = has_hosts(cluster_)};
  for (const auto& one : cluster_.members()) {
    if (!one->retired)
      out.members.insert(one->number);
  }
  const auto is_write = [](const tick& one) { return one.write && one.outcome == op_outcome::ok; };
  const auto last = std::find_if(record_.ticks.rbegin(), record_.ticks.rend(), is_write);
  out.has_writes = last != record_.ticks.rend() && last->returned > out.now - 5s / 1ns;
  out.pair = cluster_.config().spec.standby;
  return out;
}

asio::awaitable<void> report_sampler::sample() {
  std::vector<member_report> reports;
  std::vector<member*> asked;
  for (auto* one : cluster_.enrolled()) {
    if (!one->process.running() || one->paused || (cluster_.net() != nullptr && cluster_.is_severed(*one)))
      continue;
    auto own = co_await read_console(*one);
    if (!own)
      continue;
    asked.push_back(one);
    reports.push_back(std::move(*own));
    if (const auto got = co_await cluster_.ask(*one, "GET", "/metrics", "", read_limit); got.ok())
      reports.push_back({one->number, report_source::metrics, parse_finding_metrics(got.body)});
  }
  // The commands cost far more than the streams, so they wait until those are right.
  comparison_counts uncounted{};
  const auto is_open = [this](const report_defect& one) { return !confirmed_.contains(one.key); };
  const bool runs_commands =
      !asked.empty() && !cluster_.config().cli.empty() && now_ns() >= commands_due_ &&
      std::ranges::none_of(report_defects(reports, record_.faults, conditions(), uncounted), is_open);
  for (const auto source : {report_source::status, report_source::doctor}) {
    if (!runs_commands || stopping_ || faults_.changed_at() != faults_changed_)
      break;
    if (auto report = co_await read_command_report(cluster_, *asked[turn_ % asked.size()], source))
      reports.push_back(std::move(*report));
  }
  faults_.look();
  if (faults_.changed_at() != faults_changed_)
    co_return;
  record_.diagnosis.samples += reports.size();
  const auto known = confirmed_.size();
  judge(report_defects(reports, record_.faults, conditions(), record_.diagnosis.compared));
  if (confirmed_.size() > known)
    save_reports(reports, cluster_.config().folder / "reports.txt");
  if (runs_commands && suspects_.empty()) {
    ++turn_;
    commands_due_ = now_ns() + 10s / 1ns;
  }
}

void report_sampler::judge(const std::vector<report_defect>& defects) {
  auto earlier = std::exchange(suspects_, {});
  for (const auto& one : defects) {
    if (confirmed_.contains(one.key))
      continue;
    const auto since = earlier.contains(one.key) ? earlier.at(one.key).since : now_ns();
    if (now_ns() - since < tolerated.at(static_cast<std::size_t>(one.property)) / 1ns) {
      suspects_.emplace(one.key, suspect{one.property, since});
      continue;
    }
    confirmed_.insert(one.key);
    record_.diagnosis.add(one.property,
                          "at " + instant(now_ns()) + ", and since " + instant(since) + ", " + one.text);
  }
}

} // namespace holdfast::chaos
