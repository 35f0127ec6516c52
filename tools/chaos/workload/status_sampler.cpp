#include "tools/chaos/workload/status_sampler.hpp"

#include "tools/chaos/checks/instant.hpp"

#include <boost/asio/co_spawn.hpp>
#include <sys/wait.h>

#include <fstream>
#include <utility>

namespace holdfast::chaos {

using namespace std::chrono_literals;

void status_sampler::start(const asio::any_io_executor& executor) {
  running_ = true;
  asio::co_spawn(executor, run(), [this](const std::exception_ptr& error) {
    running_ = false;
    if (error)
      record_.violations.push_back(cli_ + " could not be run: name it with --cli");
    cli_.clear();
  });
}

asio::awaitable<void> status_sampler::stop() {
  stopping_ = true;
  while (running_)
    co_await sleep_for(10ms);
}

void status_sampler::end_phase() {
  ++phase_;
  due_ns_.reset();
}

void status_sampler::begin_phase(std::string name, milliseconds settling) {
  phase_name_ = std::move(name);
  due_ns_ = now_ns() + settling / 1ns;
  untrue_samples_ = 0;
  checked_ = false;
  ++record_.phases;
}

void status_sampler::ask_first(const member& one) {
  const auto members = reachable();
  turn_ = static_cast<std::size_t>(std::ranges::find(members, &one) - members.begin());
}

void status_sampler::note_checked() {
  if (!std::exchange(checked_, true))
    ++record_.checked_phases;
}

asio::awaitable<void> status_sampler::run() {
  while (!stopping_ && !cli_.empty()) {
    if (!due_ns_ || now_ns() < *due_ns_) {
      co_await sleep_for(50ms);
      continue;
    }
    const auto phase = phase_;
    const auto taken = co_await sample();
    if (phase != phase_)
      continue;
    due_ns_ = now_ns() + 1s / 1ns;
    if (taken)
      judge(*taken);
  }
}

/// A report may trail reality by its own sampling and hold-down times, so only a lasting difference is a violation.
void status_sampler::judge(const status_sample& sample) {
  ++record_.samples;
  const auto defect = status_defect(sample);
  if (defect.empty()) {
    untrue_samples_ = 0;
    note_checked();
    ++turn_;
    return;
  }
  if (untrue_samples_++ == 0)
    untrue_since_ns_ = now_ns();
  if (untrue_samples_ < 3 || now_ns() - untrue_since_ns_ < 8s / 1ns)
    return;
  record_.violations.push_back("at " + instant(now_ns()) + ", after '" + phase_name_ + "': " + defect + "\n" +
                               sample.output);
  note_checked();
  due_ns_.reset();
}

std::vector<member*> status_sampler::reachable() {
  auto out = cluster_.enrolled();
  std::erase_if(out, [this](member* one) {
    return !one->process.running() || one->paused || cluster_.is_severed(*one);
  });
  return out;
}

/// An upper bound: members that are only slow or lossy count as well.
cluster_health status_sampler::truth() {
  auto out = cluster_.health();
  const auto up = reachable();
  for (auto& one : out.members) {
    const auto found = std::ranges::find(up, one.number, &member::number);
    std::error_code unknown;
    one.well = found != up.end() && std::filesystem::space((*found)->root, unknown).available > (1U << 20U);
  }
  return out;
}

/// Those that have no other fault, while a majority with true clocks can compare them.
std::vector<unsigned> status_sampler::wrong_clocks() {
  const auto health = cluster_.health();
  std::vector<unsigned> out;
  std::size_t right = 0;
  for (const auto& one : health.members) {
    const auto error = std::chrono::abs(cluster_.members()[one.number - 1]->clock_offset);
    right += one.well && error == 0ms ? 1 : 0;
    if (one.well && error >= 1h && error < 24h)
      out.push_back(one.number);
  }
  if (right * 2 <= health.members.size() || !health.blocked.empty())
    out.clear();
  return out;
}

/// A slow write is no failed one. During a compaction it waits for several syncs in a row.
milliseconds status_sampler::write_limit() {
  milliseconds slowest{0};
  for (const auto* one : cluster_.enrolled())
    slowest = std::max(slowest, one->sync_delay);
  return 5s + 8 * slowest;
}

/// The object is larger than any packet, so that it meets an MTU black hole.
asio::awaitable<bool> status_sampler::can_write() {
  const auto phase = phase_;
  auto* active = co_await cluster_.find_active(0ms);
  if (active == nullptr || phase != phase_)
    co_return false;
  const auto name = "status-probe-" + std::to_string(++writes_);
  const auto body = R"({"ID":")" + name + R"(","Contents":")" + std::string(4096, 'x') + R"("})";
  const auto written = co_await cluster_.ask(*active, "POST", "/api/v3/templates", body, write_limit());
  const auto path = "/api/v3/templates/" + name;
  if (written.ok())
    co_await cluster_.ask(*active, "DELETE", path, "", write_limit());
  co_return written.ok();
}

asio::awaitable<std::optional<status_sample>> status_sampler::sample() {
  const auto phase = phase_;
  status_sample out;
  out.writes_work = co_await can_write();
  out.true_tolerance = true_tolerance(truth());
  out.wrong_clocks = wrong_clocks();
  auto members = reachable();
  for (auto* one : cluster_.forms_itself() ? members : std::vector<member*>()) {
    if (const bool joined = co_await cluster_.has_joined(*one); !joined) // it reports only on itself
      std::erase(members, one);
  }
  if (members.empty()) // status would fall back to the default endpoint, which is not ours
    co_return std::nullopt;
  std::string endpoints = "RS_ENDPOINTS=";
  for (std::size_t at = 0; at < members.size(); ++at) {
    const auto place = cluster_.place(*members[(turn_ + at) % members.size()]);
    endpoints += (at == 0 ? "https://" : " https://") + place.address + ":" + std::to_string(place.port);
  }
  const auto file = folder_ / "status.txt";
  std::filesystem::remove(file);
  child_process status;
  // Without the operator's own endpoint, token and cache.
  status.start({{"env", "-i", "COLUMNS=400", endpoints, cli_, "--insecure", "status"}, {}, file.string()});
  while (status.running() && phase == phase_ && !stopping_)
    co_await sleep_for(20ms);
  if (status.running())
    co_return std::nullopt;
  const int ended = status.status().value_or(0);
  out.exit_code = WEXITSTATUS(ended);
  std::ifstream printed(file);
  std::getline(printed, out.output, '\0');
  const bool still = co_await can_write();
  if (still != out.writes_work)
    co_return std::nullopt;
  co_return out;
}

} // namespace holdfast::chaos
