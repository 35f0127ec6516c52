// The joining node's side of `ha join`.
#include "actors/cluster/enrolment/cluster_proof.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/cluster/setup/join_tokens.hpp"
#include "actors/cluster/setup/node_setup.hpp"
#include "actors/protocol/member_protocol.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/digest.hpp"
#include "net/resolver.hpp"
#include "util/error_table.hpp"
#include "util/json_fields.hpp"
#include "util/log_line.hpp"
#include "util/text_input.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

awaitable<msg::cluster_answer> node_setup::join_with_token(msg::join_cluster call, cluster_check check) {
  const auto token = parse_join_token(call.token);
  if (!token)
    co_return refused(outcome::invalid, token.error());
  for (const auto& skipped : call.skipped_checks) {
    if (std::ranges::count(skippable_checks, skipped) == 0)
      co_return refused(outcome::invalid, "--skip-check takes clock, disk, memory, mtu or udp");
  }
  // The cluster admits one node at a time, and hosts are often set up in parallel. The API waits for 120 s.
  const auto began = runtime::clock::now();
  auto deadline = began + 30s;
  std::size_t members = 0;
  if (is_member())
    secret_hash_ = net::sha256_hex(token->secret);
  while (!is_member()) {
    auto turn = co_await known_.commands.wait_for_turn(command_kind::enrolment, "joining a cluster", 30s);
    if (!turn)
      co_return refused(outcome::conflict, known_.commands.describe_busy(config_.name));
    if (is_member())
      break;
    secret_hash_ = net::sha256_hex(token->secret);
    std::optional<msg::join_grant> grant;
    auto out = co_await attempt_join(call, *token, check, grant);
    turn.reset();
    if (out.ok())
      break;
    if (grant && std::exchange(members, grant->members.size()) != grant->members.size()) // the queue advances
      deadline = std::min(runtime::clock::now() + 30s, began + 90s);
    bool repeats = out.status == outcome::conflict || out.status == outcome::unavailable;
    if (!repeats && grant) { // a rotation makes the checks fail as a firewall or a wrong token would
      const auto again = co_await fetch_grant(call, *token, false);
      const auto* newer = again.get<msg::join_grant>();
      repeats = newer != nullptr && (newer->cluster.roots != grant->cluster.roots ||
                                     newer->cluster.token != grant->cluster.token);
    }
    if (!repeats || runtime::clock::now() >= deadline)
      co_return out;
    co_await runtime::sleep_for(250ms);
  }
  co_return co_await report_join(call.node, call.replace, *token);
}

awaitable<msg::cluster_answer> node_setup::require_no_data() {
  std::string data = "that of its former cluster or pair";
  if (known_.state->roots.empty()) {
    const auto view = co_await node_.view(msg::consistency::linear);
    if (!view)
      co_return refused(outcome::unavailable,
                        config_.name + " is still loading its data: try again in a moment");
    data = config_.user_data(*view);
  }
  if (data.empty())
    co_return msg::cluster_answer();
  // The CLI of releases up to 0.4.0 looks for "ha join --yes".
  auto out =
      refused(outcome::invalid,
              config_.name + " holds data (" + data + "). Joining moves it to " + config_.base_root +
                  "/backup and serves the cluster's data instead: confirm with holdfast ha join --yes");
  out.needs_confirmation = true;
  co_return out;
}

awaitable<msg::cluster_answer> node_setup::fetch_grant(const msg::join_cluster& call, const join_token& token,
                                                       bool remove) {
  auto failure = refused(
      outcome::bad_peer,
      config_.name +
          " reached no member of the token's cluster: check that it "
          "runs, that its API port is open, and the path MTU. If those members are gone, get a new token");
  const std::vector<std::string> pinned(1, token.root);
  const msg::redeem_join_token request{token.id, token.secret, call.replace, remove};
  for (const auto& url : token.urls) {
    net::http_client client(config_.executor);
    const auto proven = co_await verify_cluster(client, url, pinned, 4s);
    if (!proven) {
      failure.messages.push_back(url + ": " + proven.error());
      continue;
    }
    const auto path =
        co_await checks_.check_path(url, call.skipped_checks); // the grant needs full-size packets
    if (!path.empty())
      co_return refused(outcome::invalid, path);
    const auto response = co_await post_to_node(client, url, "redeem", json::encode(request), 35s);
    auto out = response.failure ? refused(outcome::unavailable, response.failure.message)
                                : protocol::decode_response(request, response.status, response.body);
    if (out.status == outcome::forbidden) // the token, not the caller's login
      out.status = outcome::invalid;
    if (out.status != outcome::unavailable && out.status != outcome::unknown)
      co_return out;
    failure.status = outcome::unavailable;
    failure.messages.push_back(url + ": " + out.messages.front());
  }
  co_return failure;
}

awaitable<msg::cluster_answer> node_setup::attempt_join(const msg::join_cluster& call,
                                                        const join_token& token, const cluster_check& check,
                                                        std::optional<msg::join_grant>& granted) {
  const auto here = co_await enrols_.ground();
  auto out = co_await fetch_grant(call, token, false);
  if (!out.ok())
    co_return out;
  const auto& grant = granted.emplace(*out.get<msg::join_grant>());
  if (auto obstacle = check ? check(grant.cluster) : std::string(); !obstacle.empty())
    co_return refused(outcome::invalid, std::move(obstacle));
  msg::enrol_node enrol;
  enrol.by_token = {secret_hash_, grant.replaces, call.skipped_checks};
  adopt_introduction(grant.cluster, enrol.state);
  const std::string member(net::without_port(grant.members.at(0).consensus_addr));
  const auto neighbors = co_await net::resolve_host(member, "");
  if (const auto placed =
          place(enrol.state, call.node, here.host, neighbors.empty() ? "" : neighbors.front());
      !placed)
    co_return refused(outcome::invalid, placed.error());
  const auto error = co_await checks_.check_join(grant, enrol.state, call.skipped_checks);
  if (!error.empty())
    co_return refused(outcome::invalid, error);
  if (!call.confirmed)
    out = co_await require_no_data();
  if (out.ok())
    out = co_await enrols_.enrol_in_turn(enrol, "--force");
  if (!out.ok() || grant.replaces.empty())
    co_return out;
  // That was a dry run. The removal rotates the cluster's trust, so the join needs a new grant.
  out = co_await fetch_grant(call, token, true);
  if (!out.ok())
    co_return out;
  adopt_introduction(out.get<msg::join_grant>()->cluster, enrol.state);
  enrol.by_token.replaces.clear();
  out = co_await enrols_.enrol_in_turn(enrol, "--force");
  if (!out.ok())
    out.messages.push_back("Member " + call.replace + " has been removed; it is safe to repeat the command");
  co_return out;
}

awaitable<msg::cluster_answer> node_setup::progress(msg::get_join_progress call) {
  const auto token = parse_join_token(call.token);
  const auto view = co_await node_.view(msg::consistency::local);
  if (!token || !(net::same_secret(secret_hash_, net::sha256_hex(token->secret)) ||
                  (view && find_join_token(*view, token->id, token->secret))))
    co_return refused(outcome::forbidden, "This node does not know that join token: run holdfast ha join");
  co_return co_await report_join(call.node, call.replace, *token);
}

awaitable<msg::cluster_answer> node_setup::report_join(const msg::node_options& options,
                                                       const std::string& replace, const join_token& token) {
  const auto status = co_await node_.status();
  const auto files = co_await config_.ask->ask(config_.files, 1s, msg::status_atom::value);
  const auto log_bytes = co_await directory_bytes(files_, config_.wal);
  if (known_.commands.runs(command_kind::enrolment) || !known_.has_members())
    co_return report_setup(known_, config_, "preparing the log");
  if (!is_member()) {
    const msg::setup_report outside{"standalone"};
    co_return msg::cluster_answer::of(outside);
  }
  if (to_string(known_.members().cluster) != token.cluster_id)
    co_return refused(outcome::conflict, config_.name + " is a member of another cluster, " +
                                             known_.state->ha_id +
                                             ": run holdfast ha leave or holdfast ha dissolve on it first");
  if (auto compared = compare(options); !compared.ok())
    co_return compared;
  const auto copied = files && *files.value ? **files.value : msg::files_status();
  std::string progress;
  if (copied.own.missing > copied.lost.size())
    progress = fmt::format("copying files: {} left, {} MiB; {} MiB received {}", copied.own.missing,
                           copied.own.missing_bytes >> 20U, copied.pulled >> 20U, copied.trouble);
  else if (known_.join.has_value())
    progress =
        fmt::format("catching up: log entry {}, {} MiB on disk", status.applied_index, log_bytes >> 20U);
  else if (status.active_id.empty())
    progress = "waiting for an active member";
  else if (!files)
    progress = "waiting for the transfer actor, which copies the files";
  if (const auto old = find_named_member(known_.records(), replace);
      progress.empty() && !replace.empty() && old && old->consensus_id != known_.state->consensus_id)
    co_return refused(outcome::conflict,
                      config_.name + " is already a member, so it replaced nobody: run holdfast ha remove " +
                          old->consensus_id);
  co_return report_setup(known_, config_, progress);
}

awaitable<void> node_setup::join_unattended() {
  // A member that was removed keeps consensus_enabled, so it does not come back by itself.
  for (auto pause = 100ms; !known_.state->consensus_enabled || known_.is_enrolling();
       pause = std::min(2 * pause, 3000ms)) {
    co_await runtime::sleep_for(pause);
    msg::join_cluster call;
    msg::cluster_answer out;
    auto read = [&call, &path = config_.join_token_file]() -> io_error {
      call.token = util::decode_text(util::read_file(path, max_join_token_bytes), path);
      return {};
    };
    try {
      co_await files_.run(std::move(read));
      known_.has_cluster_to_join = !call.token.empty();
      out = co_await join_with_token(call);
    } catch (const std::exception& error) {
      runtime::rethrow_cancellation(error);
      out = refused(outcome::failed, error.what());
      known_.has_cluster_to_join = !call.token.empty();
    }
    msg::log_line("join_waiting")
        .with("file", config_.join_token_file)
        .track(fmt::format("{}", fmt::join(out.messages, "; ")));
  }
  known_.has_cluster_to_join = false;
  msg::resolve_error("join_waiting");
}

} // namespace holdfast::cluster
