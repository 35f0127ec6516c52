#include "actors/cluster/setup/preflight.hpp"

#include "actors/cluster/enrolment/cluster_proof.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/random.hpp"
#include "net/peer/udp_probe.hpp"
#include "net/resolver.hpp"
#include "util/file_systems.hpp"
#include "util/json_fields.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <fmt/format.h>

#include <filesystem>

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

namespace {

constexpr std::int64_t max_clock_offset_ms = 10'000;
constexpr std::uint64_t spare_disk_bytes = std::uint64_t{256} << 20;
/// Several jumbo frames, and within the limit on open routes.
constexpr std::size_t mtu_padding_bytes = 32 << 10;

} // namespace

awaitable<std::uint64_t> directory_bytes(own_files& files, std::string directory) {
  std::uint64_t total = 0;
  auto measure = [&]() -> io_error {
    std::error_code gone; // the log replaces its files at any time
    for (const auto& entry : std::filesystem::directory_iterator(directory, gone)) {
      if (const auto size = entry.file_size(gone); !gone)
        total += size;
    }
    return {};
  };
  co_await files.run(std::move(measure));
  co_return total;
}

awaitable<std::string> preflight::check_join(const msg::join_grant& grant, const msg::ha_state& state,
                                             const std::vector<std::string>& skipped) {
  const auto wanted = [&skipped](std::string_view check) { return std::ranges::count(skipped, check) == 0; };
  const auto offset = msg::wall_ms() - static_cast<std::int64_t>(grant.time_ms);
  if (wanted("clock") && std::abs(offset) > max_clock_offset_ms)
    co_return fmt::format("The clock of {} is {} s {} that of {}: synchronize both with NTP", config_.name,
                          std::abs(offset) / 1000, offset > 0 ? "ahead of" : "behind", grant.issuer);
  std::string error;
  auto disk = [this, &grant] { return check_disk(grant); };
  if (wanted("disk"))
    error = co_await files_.run(std::move(disk));
  for (const auto& member : grant.members) {
    if (error.empty())
      error = co_await check_path(member.api_url, skipped);
    if (error.empty() && wanted("udp") && !grant.cluster.load_balanced)
      error = co_await check_udp(state, member.consensus_addr);
  }
  co_return error;
}

/// Blocks. The log counts twice, because compaction writes a new snapshot before it deletes the old one.
std::string preflight::check_disk(const msg::join_grant& grant) const {
  const auto tree = util::volume_of(config_.tree);
  const auto wal = util::volume_of(config_.wal);
  // Separate disks of a type that can share space have different amounts of it free.
  std::error_code unknown;
  const auto free_mib = [&unknown](const std::string& path) {
    return static_cast<std::int64_t>(std::filesystem::space(path, unknown).available >> 20U);
  };
  const bool shared =
      wal.device == tree.device ||
      (util::may_share_space(wal, tree) && std::abs(free_mib(config_.wal) - free_mib(config_.tree)) < 16);
  for (const auto& [directory, bytes] :
       {std::pair(config_.wal, 2 * grant.log_bytes),
        std::pair(config_.tree, grant.file_bytes + (shared ? 2 * grant.log_bytes : 0))}) {
    if (!std::filesystem::exists(directory, unknown))
      return config_.name + " cannot examine " + directory + ": check its disk";
    const auto total = spare_disk_bytes + bytes;
    if (const auto available = std::filesystem::space(directory).available; available < total)
      return fmt::format(
          "{} has {} MiB of disk space free in {}, and needs {} MiB for the cluster's data and a reserve: "
          "free space or enlarge the disk",
          config_.name, available >> 20U, directory, total >> 20U);
  }
  return {};
}

awaitable<std::string> preflight::check_path(std::string api_url, const std::vector<std::string>& skipped) {
  const auto small = json::encode(msg::prove_cluster{net::random_hex(16)});
  const auto large =
      json::encode(msg::prove_cluster{net::random_hex(16), "", std::string(mtu_padding_bytes, ' ')});
  std::string lost;
  for (int round = 0; round < 2; ++round) { // a member that stops between the two requests is no MTU problem
    net::http_client client(config_.executor);
    auto response = co_await post_to_node(client, api_url, "prove", small, 5s);
    if (response.failure)
      co_return config_.name + " cannot reach the member at " + api_url + " (" + response.failure.message +
          "): check that it runs, open that TCP port and check the path MTU" +
          (is_by_command() ? ". If the member is dead, give --replace NAME" : "");
    if (std::ranges::count(skipped, "mtu") == 0)
      response = co_await post_to_node(client, api_url, "prove", large, round == 0 ? 5s : 3s);
    if (!response.failure)
      co_return std::string();
    lost = response.failure.message;
  }
  co_return "Small packets pass between " + config_.name + " and " + api_url +
      ", but full-size ones do not (" + lost +
      "): lower the MTU of both hosts to that of the path, or allow ICMP on it";
}

awaitable<std::string> preflight::check_udp(const msg::ha_state& state, std::string member) {
  std::string why;
  const auto& local = state.local_addr();
  const auto advertised = net::parse_host_port(state.consensus_addr).value();
  const auto own = net::parse_address(local, why).value();
  auto target = net::parse_target_address(member, why).value();
  const auto found = co_await net::resolve_host(target.ip, own.ip);
  if (found.empty() || !net::same_family(found.front(), own.ip))
    co_return config_.name + " finds no address of " + member + " with the IP version of " + own.ip +
        ": check DNS, or give another --address";
  target.ip = found.front();
  try {
    const auto path = co_await net::probe_udp(own, advertised.port, target);
    if (path == net::udp_path::open)
      co_return std::string();
    const bool inbound = path == net::udp_path::inbound_blocked;
    co_return fmt::format("UDP from {} does not reach {}: open that port{}",
                          net::without_port(inbound ? member : local),
                          inbound ? state.consensus_addr : member,
                          is_by_command() ? ", or accept a slower failover with --skip-check udp" : "");
  } catch (const boost::system::system_error& error) {
    runtime::rethrow_cancellation(error);
    // The guard keeps the port until this node has learned of its removal.
    if (error.code() == boost::asio::error::address_in_use && known_.state->consensus_enabled &&
        net::same_address(known_.state->local_addr(), local))
      co_return std::string();
    co_return config_.name + " cannot use UDP at " + local + " (" + error.code().message() +
        "): free the port, or give another --address";
  }
}

awaitable<std::string> preflight::check_not_expected(std::string local) {
  using boost::asio::ip::tcp;
  const auto own = net::parse_endpoint(local).value();
  std::optional<tcp::acceptor> listener;
  try {
    listener.emplace(config_.executor, tcp::endpoint(boost::asio::ip::make_address(own.address), own.port));
  } catch (const boost::system::system_error&) {
    co_return std::string(); // the enrolment reports it
  }
  listener->non_blocking(true);
  // The longest pause between two dials, with its jitter.
  for (const auto deadline = runtime::clock::now() + config_.link_limits.backoff_max * 8 / 5;
       runtime::clock::now() < deadline;) {
    co_await runtime::sleep_for(50ms);
    boost::system::error_code none;
    tcp::endpoint caller;
    listener->accept(caller, none);
    if (!none)
      co_return "The host " + caller.address().to_string() + " expects a member at " + local +
          ". If this node was restored to replace that cluster, stop the daemon on that host. If this node "
          "has lost its data, run holdfast ha join TOKEN --replace NAME. To create a separate cluster, add "
          "--force";
  }
  co_return std::string();
}

} // namespace holdfast::cluster
