#include "tools/chaos/cluster/cluster.hpp"

#include "tools/chaos/cluster/json_edit.hpp"
#include "tools/chaos/simulation/unsynced_writes.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <sys/wait.h>

#include <csignal>
#include <fstream>

namespace holdfast::chaos {

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

/// The settings that a further member takes over from the introduction (contract §8.3).
const std::vector<std::string> global_keys = {"LoadBalanced",  "Enabled",  "ConsensusEnabled",
                                              "ConsensusJoin", "VirtAddr", "ServerHostname",
                                              "ActiveUri",     "Token",    "HaID",
                                              "Valid",         "Roots"};

std::uint16_t free_port(const std::string& address) {
  using boost::asio::ip::tcp;
  asio::io_context io;
  const tcp::acceptor probe(io, tcp::endpoint(boost::asio::ip::make_address(address), 0));
  return probe.local_endpoint().port();
}

std::string ms(milliseconds time) {
  return std::to_string(time.count()) + "ms";
}

std::string write_health_check(const member& one) {
  const auto path = fs::absolute(one.root).string() + ".check";
  std::ofstream(path) << "#!/bin/sh\ntest ! -e \"${0%.check}.sick\"\n";
  fs::permissions(path, fs::perms::owner_all);
  return path;
}

} // namespace

std::string sick_mark(const member& one) {
  return one.root.string() + ".sick";
}

std::string log_reference(member& one) {
  std::string last;
  std::ifstream log(one.log, std::ios::binary);
  for (std::string line; !one.process.running() && std::getline(log, line);) {
    if (!line.empty() && !line.starts_with("Run with") && !line.starts_with("Run '"))
      last = line;
  }
  return "see " + one.log.string() + (last.empty() ? "" : ", which ends: " + last);
}

void wake(member& one) {
  one.process.signal(SIGCONT);
  for (const auto pid : one.stopped_helpers)
    ::kill(pid, SIGCONT);
  one.stopped_helpers.clear();
}

void note_crash(member& one) {
  constexpr int internal_error = 70;
  constexpr int corrupt_state = 71;
  const auto status = one.process.running() ? 0 : one.process.take_status().value_or(0);
  if (WIFSIGNALED(status) && WTERMSIG(status) != SIGKILL && WTERMSIG(status) != SIGTERM)
    one.crashes.push_back("signal " + std::to_string(WTERMSIG(status)));
  else if (WIFEXITED(status) && (WEXITSTATUS(status) == internal_error || (WEXITSTATUS(status) == corrupt_state && !one.corrupted)))
    one.crashes.push_back("exit code " + std::to_string(WEXITSTATUS(status)));
}

cluster::cluster(asio::any_io_executor executor, cluster_config config)
    : executor_(executor), config_(std::move(config)), api_(executor) {
  if (config_.simulated != nullptr) {
    config_.simulated->records_writes = config_.spec.disk != disk_kind::plain;
    if (config_.spec.disk == disk_kind::image)
      config_.spec.disk = disk_kind::plain;
    config_.simulated->proxied = config_.link_faults;
  }
  if (config_.spec.disk != disk_kind::plain)
    own_mounts();
  if (config_.simulated != nullptr) {
    prefix_ = simulation::address_prefix;
    if (config_.link_faults)
      make_proxy();
  } else if (config_.spec.place == place_kind::namespaces) {
    if (config_.spec.virtual_ip)
      watch_ = std::make_unique<holder_watch>(
          virtual_address(), config_.spec.several_ips ? network::extra_ips : std::vector<std::string>());
    network_ = std::make_unique<network>(config_.own_switch, config_.fronts);
    links_ = std::make_unique<noted_links>(*network_);
  } else {
    const auto pid = static_cast<unsigned>(::getpid());
    // Each run has a part of 127/8 of its own, so that several can run at once.
    prefix_ = "127." + std::to_string(64 + pid / 250 % 128) + "." + std::to_string(1 + pid % 250) + ".";
    api_port_ = free_port(prefix_ + "1");
    do
      consensus_port_ = free_port(prefix_ + "1");
    while (consensus_port_ == api_port_);
    do
      etcd_port_ = free_port(prefix_ + "1");
    while (etcd_port_ == api_port_ || etcd_port_ == consensus_port_);
    do
      boot_port_ = free_port(prefix_ + "1");
    while (boot_port_ == api_port_ || boot_port_ == consensus_port_ || boot_port_ == etcd_port_);
    if (config_.link_faults)
      make_proxy();
  }
  for (unsigned i = 0; i < config_.spec.members; ++i)
    make_member(i + config_.spec.observers >= config_.spec.members);
}

cluster::~cluster() {
  for (auto& one : members_) {
    wake(*one);
    one->meddler.kill_and_wait();
    one->process.kill_and_wait();
  }
}

void cluster::make_proxy() {
  proxy_ = std::make_unique<link_proxy>(executor_, prefix_,
                                        std::vector<std::uint16_t>{api_port_, consensus_port_}, config_.seed);
  // Clients have no latency, so their next request can overtake a message between members.
  if (config_.simulated != nullptr) {
    proxy_->set_latency(std::chrono::microseconds(64 << config_.simulated->schedule.below(6)));
    proxy_->publish_loss(config_.simulated->loss_percent);
  }
  std::ofstream(dial_map()) << proxy_->dial_map();
  links_ = std::make_unique<noted_links>(*proxy_);
}

std::string cluster::dial_map() const {
  return (config_.folder / "dial-map").string();
}

cluster_health cluster::health() {
  cluster_health out;
  for (auto* one : enrolled()) {
    const bool well = one->process.running() && one->answered && !one->paused && !one->weak &&
                      !(links_ && links_->harmed(one->number));
    out.members.push_back({one->number, well, one->observer, one->frozen});
  }
  if (links_)
    out.blocked = links_->blocked();
  return out;
}

std::string cluster::virtual_address() const {
  return config_.spec.virtual_ip ? "10.77.0.200" : "192.0.2.200";
}

std::string cluster::consensus_address(const member& one) const {
  return one.address + ":" + std::to_string(consensus_port_);
}

member& cluster::make_member(bool observer) {
  auto& one = *members_.emplace_back(std::make_unique<member>());
  one.number = static_cast<unsigned>(members_.size());
  one.address = network_ ? network_->add(one.number) : prefix_ + std::to_string(one.number);
  one.first_address = one.address;
  if ((config_.renumbers || config_.simulated != nullptr) && one.number >= simulation::most_hosts)
    throw std::runtime_error("a simulation, or a run that renumbers, has at most 49 members");
  if (config_.renumbers)
    one.other_address = prefix_ + std::to_string(100 - one.number);
  if (config_.spec.several_ips)
    network_->add_extra_subnets(one.number);
  one.root = config_.folder / ("n" + std::to_string(one.number));
  one.log = config_.folder / ("n" + std::to_string(one.number) + ".log");
  one.observer = observer;
  const auto& sizes = config_.spec.member_disk_mib;
  one.disk =
      std::make_unique<member_disk>(disk_setup{config_.spec.disk, one.number <= sizes.size() ? sizes[one.number - 1] : config_.spec.disk_mib,
                                               config_.disk_program,
                                               config_.seed * 10'000 + one.number * 100, config_.simulated != nullptr},
                                    one.root);
  if (watch_)
    watch_->add(one.number, network_->space(one.number));
  if (proxy_)
    proxy_->add(one.number, one.number);
  if (proxy_ && config_.renumbers)
    proxy_->add(one.number, 100 - one.number);
  return one;
}

void cluster::cut_power(const std::vector<member*>& whom) {
  // All die before any disk is touched: in a power cut no member sees another one fall.
  for (auto* one : whom)
    one->process.signal(SIGKILL);
  if (config_.simulated != nullptr) {
    for (auto* one : whom) {
      one->process.kill_and_wait();
      simulation::lose_unsynced_writes(simulation::writes_path, one->number, one->root, config_.simulated->schedule.next());
    }
    return;
  }
  for (auto* one : whom)
    one->disk->cut();
  for (auto* one : whom)
    one->process.kill_and_wait();
  for (auto* one : whom)
    one->disk->restore();
}

void cluster::empty_disk(member& one) {
  if (one.address != one.first_address) // the renumbering was stored on this disk
    std::swap(one.address, one.other_address);
  for (const auto& entry : fs::directory_iterator(one.root))
    fs::remove_all(entry.path());
}

void cluster::start(member& one, bool without_disk) {
  const auto& spec = config_.spec;
  launch what;
  what.command = {one.upgraded || config_.previous_daemon.empty() ? config_.daemon : config_.previous_daemon,
                  "--base-root",
                  one.root.string() + (without_disk ? ".empty" + std::to_string(one.starts) : ""),
                  "--static-ip",
                  one.first_address,
                  "--api-port",
                  std::to_string(api_port_),
                  "--consensus-port",
                  std::to_string(consensus_port_),
                  "--drp-id",
                  "server-" + std::to_string(one.number),
                  "--heartbeat",
                  ms(spec.heartbeat),
                  "--election-timeout",
                  ms(spec.election),
                  "--lease",
                  ms(spec.lease)};
  if (spec.log_limit_kib > 0) {
    what.command.emplace_back("--log-limit");
    what.command.push_back(std::to_string(spec.log_limit_kib) + "KiB");
  }
  if (auto* host = simulated_host(one)) {
    what.environment.push_back(std::string(simulation::host_setting) + std::to_string(one.number));
    *host = {.clock_offset = host->clock_offset}; // the other faults act on a process, as in a real run
  } else if (proxy_)
    what.command.insert(what.command.end(), {"--dial-map", dial_map()});
  if (spec.etcd)
    what.command.insert(what.command.end(), {"--etcd-port", std::to_string(etcd_port_)});
  if (spec.boot)
    what.command.insert(what.command.end(), {"--boot-port", std::to_string(boot_port_)});
  if (config_.health_checks)
    what.command.insert(what.command.end(), {"--health-check", write_health_check(one)});
  if ((spec.standby || spec.peers) && !one.standalone) {
    const auto more = spec.standby ? pair_options(one) : peer_options(one);
    what.command.insert(what.command.end(), more.begin(), more.end());
  }
  what.command.insert(what.command.end(), spec.options.begin(), spec.options.end());
  what.output = one.log.string();
  if (!spec.unsafe.empty())
    what.environment.push_back("HOLDFAST_UNSAFE=" + spec.unsafe);
  if (!config_.clock_shift.empty()) {
    const auto file = config_.folder / ("n" + std::to_string(one.number) + ".clock");
    if (!fs::exists(file))
      std::ofstream(file) << "+0\n";
    what.environment.insert(what.environment.end(),
                            {"LD_PRELOAD=" + config_.clock_shift, "CLOCK_SHIFT=" + file.string()});
  }
  what.network = network_ ? network_->space(one.number) : -1;
  one.answered = false;
  one.weak = false;
  one.sync_delay = {};
  one.paused = false;
  one.leaving = false;
  ++one.starts;
  one.process.kill_and_wait();
  note_crash(one);
  one.process.start(what);
}

asio::awaitable<api_answer> cluster::ask(member& one, std::string method, std::string path, std::string body,
                                         std::optional<milliseconds> time) {
  api_call what;
  what.method = std::move(method);
  what.target = std::move(path);
  what.body = std::move(body);
  what.time = time.value_or(limit(5s));
  const auto asked = place(one);
  auto got = co_await api_.call(asked, what);
  if (!got.seen.answered && !got.seen.sent && !one.other_address.empty()) { // a renumbering may have finished or been undone
    auto other = asked;
    other.address = one.address == asked.address ? one.other_address : one.address;
    got = co_await api_.call(other, what);
    if (got.seen.answered && one.address != other.address)
      std::swap(one.address, one.other_address);
  }
  one.answered = one.answered || got.seen.answered;
  co_return got;
}

asio::awaitable<bool> cluster::wait_serving(member& one, milliseconds time) {
  const auto end = deadline(time);
  for (;;) {
    const auto got = co_await ask(one, "GET", "/api/v3/info", "", poll_limit(2s));
    if (got.ok())
      co_return true;
    if (now_ns() > end || !one.process.running())
      co_return false;
    co_await sleep_for(20ms);
  }
}

asio::awaitable<member*> cluster::find_active(milliseconds time) {
  const auto end = now_ns() + time.count() * 1'000'000;
  for (;;) {
    for (std::size_t i = 0; i < members_.size(); ++i) {
      auto& one = *members_[i];
      if (!one.enrolled || one.paused || !one.process.running())
        continue;
      const auto got = co_await ask(one, "GET", "/health/active", "", poll_limit(500ms));
      if (got.ok())
        co_return &one;
    }
    if (now_ns() > end)
      co_return nullptr;
    co_await sleep_for(20ms);
  }
}

std::vector<member*> cluster::enrolled() {
  std::vector<member*> out;
  for (auto& one : members_) {
    if (one->enrolled && !one->retired)
      out.push_back(one.get());
  }
  return out;
}

asio::awaitable<std::string> cluster::id_of(member& one) {
  const auto got = co_await ask(one, "GET", "/api/v3/system/consensus/id");
  co_return text_of(got.body);
}

asio::awaitable<void> cluster::found(member& one) {
  const auto state = co_await ask(one, "GET", "/api/v3/system/consensus/state");
  std::map<std::string, std::string> settings = {
      {"HaID", json_string("testers")},
      {"LoadBalanced", config_.spec.virtual_ip ? "false" : "true"},
      {"VirtAddr", json_string(virtual_address() + (config_.spec.virtual_ip ? "/24" : ""))},
      {"ConsensusAddr", json_string(consensus_address(one))}};
  if (config_.spec.virtual_ip)
    settings["VirtInterface"] = json_string("c0");
  if (config_.spec.several_ips)
    settings["ExtraVirtAddrs"] =
        "[\"" + network::extra_ips[0] + "/24\",\"" + network::extra_ips[1] + "/64\"]";
  const auto body = with_members(state.body, settings);
  const auto got = co_await ask(one, "POST", "/api/v3/system/consensus/enroll", body, limit(60s));
  if (!got.ok())
    throw std::runtime_error("the first member does not enroll itself: " + got.text());
  one.id = co_await id_of(one);
  one.enrolled = true;
}

asio::awaitable<std::string> cluster::enrol(member& one) {
  auto* active = co_await find_active(limit(10s));
  if (!active)
    co_return "no active member";
  const auto state = co_await ask(one, "GET", "/api/v3/system/consensus/state");
  if (!state.ok())
    co_return "its state cannot be read: " + state.text();
  const auto introduction = co_await ask(*active, "GET", "/api/v3/system/consensus/introduction");
  if (!introduction.ok())
    co_return "no introduction from member " + std::to_string(active->number) + ": " + introduction.text();
  auto settings = members_json(introduction.body, global_keys);
  settings["ConsensusAddr"] = json_string(consensus_address(one));
  if (one.observer)
    settings["Observer"] = "true";
  if (config_.spec.virtual_ip)
    settings["VirtInterface"] = json_string("c0");
  const auto body = with_members(state.body, settings);
  const auto got = co_await ask(one, "POST", "/api/v3/system/consensus/enroll", body, limit(90s));
  if (!got.ok())
    co_return "its enrolment returned " + got.text();
  one.id = co_await id_of(one);
  one.enrolled = true;
  const bool serves = co_await wait_serving(one, 20s);
  co_return serves ? "" : "it is enrolled and does not serve";
}

asio::awaitable<void> cluster::form() {
  if (config_.spec.standby)
    co_return co_await form_pair();
  if (config_.spec.peers)
    co_return co_await form_from_peers();
  for (auto& one : members_)
    start(*one);
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const bool serves = co_await wait_serving(*members_[i], 60s);
    if (!serves)
      throw std::runtime_error("member " + std::to_string(i + 1) + " does not serve: " + log_reference(*members_[i]));
  }
  co_await found(*members_[0]);
  for (std::size_t i = 1; i < members_.size(); ++i) {
    // On a busy machine the first member may lose its leadership on the way, and then removes the newcomer
    // again.
    std::string why;
    for (int attempt = 0; attempt < 3; ++attempt) {
      why = co_await enrol(*members_[i]);
      if (why.empty())
        break;
      co_await sleep_for(1s);
    }
    if (!why.empty())
      throw std::runtime_error("member " + std::to_string(i + 1) + " does not enroll: " + why);
  }
}

asio::awaitable<std::string> cluster::add() {
  const bool upgraded = std::ranges::all_of(enrolled(), &member::upgraded);
  auto& one = make_member(false);
  one.upgraded = upgraded;
  start(one);
  const bool serves = co_await wait_serving(one, 60s);
  if (!serves)
    co_return "the new member does not serve";
  auto why = co_await enrol(one);
  co_return why;
}

asio::awaitable<std::string> cluster::remove(member& one) {
  auto* active = co_await find_active(limit(10s));
  if (!active || active == &one)
    co_return active ? "it is the active one" : "no active member";
  const auto got = co_await ask(*active, "DELETE", "/api/v3/system/consensus/node/" + one.id, "", limit(20s));
  if (!got.ok())
    co_return "its removal returned " + got.text();
  one.enrolled = false;
  one.retired = true;
  one.process.kill_and_wait();
  co_return "";
}

} // namespace holdfast::chaos
