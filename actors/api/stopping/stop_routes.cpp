#include "actors/api/stopping/stop_routes.hpp"

#include "actors/api/stopping/pair_rules.hpp"
#include "actors/runtime/tasks.hpp"
#include "net/http/http_client.hpp"
#include "util/ip_text.hpp"
#include "util/json_fields.hpp"
#include "util/shell_word.hpp"

#include <algorithm>
#include <map>

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

using reason_list = std::vector<std::string>;

const char* probe_path(bool destroy) {
  return destroy ? "/health/ok-to-destroy" : "/health/ok-to-stop";
}

constexpr const char* diverged_probe = "/health/no-diverged-writes";

/// Asks a probe of another node of the pair. `refusal` is the reason if it responds with anything but 200.
awaitable<reason_list> ask_node(boost::asio::any_io_executor loop, msg::member_row node, std::string target,
                                std::string refusal) {
  const auto who = (node.observer  ? "The observer "
                    : node.passive ? "The standby "
                                   : "The active node ") +
                   node.name;
  std::string why;
  const auto url = net::parse_url(node.api_url, 0, why);
  if (!url || node.api_fingerprint.empty())
    co_return reason_list(1, who + " cannot be asked from here: see holdfast status");
  net::http_client_options pinned;
  pinned.verify = net::verify_mode::fingerprint;
  pinned.fingerprint = node.api_fingerprint;
  net::http_client client(loop, std::move(pinned));
  net::client_request request;
  request.target = std::move(target);
  request.headers.emplace_back("connection", "close");
  const auto response = co_await client.send(*url, request, std::chrono::seconds(3), 4096);
  if (response.failure)
    co_return reason_list(1, who + " does not respond: " + response.failure.message);
  if (response.status == http_status::unauthorized ||
      response.status == http_status::not_found) // it has no such probe
    co_return reason_list(1, who + " runs a release before 0.6.0, which cannot tell: upgrade it first");
  co_return response.status == http_status::ok ? reason_list() : reason_list(1, who + refusal);
}

awaitable<reason_list> judge_in_pair(request_context& ctx, system_services& with,
                                     msg::consensus_status status, msg::check_stop call) {
  const auto pair = co_await pair_status(with);
  if (!pair)
    co_return reason_list(1, "The state of the pair is not known: see holdfast status");
  const auto self = with.node.ha_state()->consensus_id;
  if (pair->role == msg::standby_role::active) {
    const auto files = co_await with.shared.files.status();
    const active_node_facts own{self, with.node.facts().id, with.shared.node.status(status).accepts_writes(),
                                files && files->own.missing == 0 && files->root_trouble.empty(),
                                with.node.facts().strict_sync};
    auto reasons = reasons_in_pair(own, pair->streams, call.member, call.destroy);
    if (!reasons.empty() || !call.destroy)
      co_return reasons;
    // Only the standby knows of its diverged writes.
    const auto standby = std::ranges::find(status.rows, call.member, &msg::member_row::consensus_id);
    if (standby == status.rows.end())
      co_return reason_list(1, "The active node does not know it: see holdfast status");
    co_return co_await ask_node(
        ctx.exchange->executor(), *standby, diverged_probe,
        " may hold writes that the pair has discarded: run holdfast ha diverged on its host");
  }
  if (call.destroy && call.member == self && pair->diverged_files > 0)
    co_return reason_list(1, "It holds writes that the pair has discarded: see holdfast ha diverged");
  const auto active = std::ranges::find(status.rows, false, &msg::member_row::passive);
  if (active == status.rows.end() || active->consensus_id == self)
    co_return reason_list(1, "The pair has no active node that this standby knows: see holdfast status");
  if (active->consensus_id == call.member)
    co_return reasons_in_pair({.id = call.member}, {}, call.member, call.destroy);
  // Only the active node knows its own files and its setting for writes without a standby.
  auto target = std::string(probe_path(call.destroy)) + "?node=" + call.member;
  auto refusal = " does not confirm it: give --endpoint " + util::shell_word(active->api_url) + " to see why";
  co_return co_await ask_node(ctx.exchange->executor(), *active, std::move(target), std::move(refusal));
}

awaitable<reason_list> judge_stop(request_context& ctx, system_services& with, msg::check_stop call) {
  const auto status = co_await with.node.status();
  const auto role = with.shared.node.role();
  const auto state = with.node.ha_state();
  if (role == msg::node_role::removed && call.member == state->consensus_id)
    co_return reason_list();
  if (role == msg::node_role::forming)
    co_return reason_list(
        1, "It has not joined its cluster, or that cluster does not serve: see holdfast status");
  if (state->consensus_enabled) {
    const auto answer = co_await with.node.cluster(std::move(call));
    const auto* verdict = answer.get<msg::stop_verdict>();
    if (verdict != nullptr)
      co_return verdict->reasons;
    co_return answer.messages.empty() ? reason_list(1, "The cluster does not respond") : answer.messages;
  }
  if (with.shared.node.is_paired() && status)
    co_return co_await judge_in_pair(ctx, with, *status, std::move(call));
  co_return reason_list(1, "It is not a member of a cluster, so no other node is known to serve its data");
}

/// `?node=` takes a ConsensusID, or a name that only one member has. By default, this node is meant.
awaitable<std::optional<msg::stop_verdict>> find_subject(request_context& ctx, system_services& with) {
  const auto self = with.node.ha_state()->consensus_id;
  const std::string wanted(ctx.head().query_value("node").value_or(self));
  const auto status = co_await with.node.status();
  std::vector<msg::stop_verdict> found;
  for (const auto& row : status ? status->rows : std::vector<msg::member_row>()) {
    if (row.consensus_id == wanted || (row.name == wanted && !wanted.empty()))
      found.push_back({row.consensus_id, row.name});
  }
  if (found.empty() && (wanted == self || wanted == with.node.facts().id))
    found.push_back({self, with.node.facts().id});
  co_return found.size() == 1 ? std::optional(found.front()) : std::nullopt;
}

awaitable<net::http_response> get_verdict(request_context& ctx, system_services& with, bool destroy) {
  auto out = co_await find_subject(ctx, with);
  if (!out)
    throw api_error(
        {"system",
         "consensus",
         ctx.head().method_name,
         {"No single member has the name or ConsensusID " +
          std::string(ctx.head().query_value("node").value_or("")) + ": holdfast ha peers lists them"},
         http_status::not_found});
  msg::check_stop call{out->consensus_id, destroy};
  out->reasons = co_await judge_stop(ctx, with, std::move(call));
  out->ok = out->reasons.empty();
  co_return json_response(json::encode(*out));
}

/// Anybody may probe, so one question is open at a time for each member and kind, and its answer serves all who were waiting.
struct shared_probe {
  std::uint64_t started = 0;
  std::uint64_t finished = 0;
  bool ok = false;
};
using probe_table = std::map<std::pair<std::string, bool>, shared_probe>;

awaitable<bool> await_probe(request_context& ctx, system_services& with, shared_probe& probe,
                            msg::check_stop call) {
  // An answer that was begun before this request could miss what its caller has just done.
  for (const auto needed = probe.started + 1; probe.finished < needed;) {
    if (probe.started != probe.finished) {
      co_await runtime::sleep_for(std::chrono::milliseconds(20));
      continue;
    }
    ++probe.started;
    bool ok = false;
    const std::shared_ptr<void> finish(nullptr, [&probe, &ok](void*) {
      probe.ok = ok;
      ++probe.finished;
    });
    const auto reasons = co_await judge_stop(ctx, with, call);
    ok = reasons.empty();
  }
  co_return probe.ok;
}

net::http_response probe_response(bool ok) {
  return json_response(ok ? R"({"ok":true})" : R"({"ok":false})",
                       ok ? http_status::ok : http_status::service_unavailable);
}

awaitable<net::http_response> get_no_diverged_writes(system_services& with) {
  const auto pair = co_await with.node.standby_status();
  co_return probe_response(pair && pair->diverged_files == 0);
}

/// An unknown member gets the same response as a refusal.
awaitable<net::http_response> get_probe(request_context& ctx, system_services& with,
                                        std::shared_ptr<probe_table> probes, bool destroy) {
  bool ok = false;
  if (const auto subject = co_await find_subject(ctx, with)) {
    msg::check_stop call{subject->consensus_id, destroy};
    auto& probe = (*probes)[std::pair(call.member, destroy)];
    ok = co_await await_probe(ctx, with, probe, std::move(call));
  }
  co_return probe_response(ok);
}

} // namespace

void add_stop_routes(router& into, system_services& with) {
  into.add(net::http_method::get, diverged_probe, admit::anybody(),
           [&with](request_context&) { return get_no_diverged_writes(with); });
  const auto probes = std::make_shared<probe_table>();
  for (const bool destroy : {false, true}) {
    into.add(
        net::http_method::get, probe_path(destroy), admit::anybody(),
        [&with, probes, destroy](request_context& ctx) { return get_probe(ctx, with, probes, destroy); });
    into.add(net::http_method::get, destroy ? "system/consensus/okToDestroy" : "system/consensus/okToStop",
             admit::every_account(),
             [&with, destroy](request_context& ctx) { return get_verdict(ctx, with, destroy); });
  }
}

} // namespace holdfast::api
