// system/consensus/*: what a member knows of its cluster, and the calls that change the cluster.
// Requirements: STA-01, STA-02, STA-03, STA-04, STA-05, STA-06, STA-11, STA-12, STA-13, B-01.
#include "actors/api/system/actor_calls.hpp"
#include "actors/api/system/cluster_requests.hpp"
#include "actors/api/system/deferred_switchover.hpp"
#include "actors/api/system/given_reason.hpp"
#include "actors/api/system/system_json.hpp"
#include "actors/api/system/system_services.hpp"
#include "actors/protocol/member_protocol.hpp"
#include "actors/runtime/clock.hpp"
#include "crypto/certificate_memory.hpp"
#include "net/tls/api_certificate.hpp"
#include "net/tls/signature.hpp"
#include "objects/bootstrap.hpp"
#include "objects/model/model.hpp"
#include "objects/text/time_span.hpp"
#include "store/enrolment_state.hpp"
#include "store/space/policy.hpp"
#include "util/http_status.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"
#include "util/json_value.hpp"
#include "util/limit_values.hpp"
#include "util/log_line.hpp"
#include <algorithm>
#include <boost/asio/use_awaitable.hpp>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

awaitable<msg::consensus_status> status_of(system_services& with) {
  auto status = co_await with.node.status();
  if (!status) {
    // Also without consensus a node knows its own name (STA-10).
    msg::consensus_status bare;
    bare.node_id = with.node.ha_state()->consensus_id;
    co_return bare;
  }
  const auto pair = co_await pair_status(with);
  if (pair && !with.node.ha_state()->consensus_enabled) {
    const auto active = std::ranges::find(status->rows, false, &msg::member_row::passive);
    status->active_id = status->leader_id =
        active != status->rows.end() ? active->consensus_id : std::string();
    for (auto& row : status->rows) {
      if (const auto stream = std::ranges::find(pair->streams, row.consensus_id, &msg::stream_row::node);
          stream != pair->streams.end())
        row.handled = stream->files;
      else if (!row.passive && row.consensus_id != status->node_id) // it has at least what it sent here
        row.handled = status->applied_index;
    }
  }
  co_return std::move(*status);
}

/// Whether a standby that was heard within a second has the active node's whole log. An in-sync standby receives the content
/// of a file before its name.
awaitable<bool> pair_is_safe(system_services& with) {
  const auto status = co_await status_of(with);
  const auto pair = co_await pair_status(with);
  const auto use = with.node.figures().space_use;
  if (!pair || use.standby_too_small)
    co_return false;
  if (pair->role == msg::standby_role::active)
    co_return std::ranges::any_of(pair->streams, [&status](const msg::stream_row& row) {
      return row.electable && row.silent_ms < 1000 && row.on_disk >= status.last_index;
    });
  const bool lacks_files =
      status.own.faults.has(msg::part::file_root) || status.own.unstable.has(msg::part::file_root);
  if (pair->state != msg::sync_state::in_sync || lacks_files || with.node.ha_state()->observer ||
      use.data > space::with_reserve(use.own_limit))
    co_return false;
  msg::standby_call call = msg::confirm_position{};
  const auto confirmed = co_await with.node.standby(std::move(call));
  const auto later = co_await status_of(with);
  const auto* position = confirmed.get<msg::log_position>();
  co_return position != nullptr&& later.applied_index >= position->index;
}

awaitable<bool> wait_for_safe_pair(request_context& ctx, system_services& with,
                                   std::chrono::milliseconds limit) {
  const auto until = runtime::clock::now() + limit;
  runtime::timer pause(ctx.exchange->executor());
  for (;;) {
    const bool safe = co_await pair_is_safe(with);
    if (safe || !msg::synchronous(*with.node.ha_state()) || runtime::clock::now() >= until)
      co_return safe;
    pause.expires_after(std::chrono::milliseconds(50));
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

awaitable<net::http_response> get_id(request_context&, system_services& with) {
  co_return json_response(json::quoted(with.node.ha_state()->consensus_id));
}

awaitable<net::http_response> get_leader(request_context&, system_services& with) {
  const auto status = co_await status_of(with);
  co_return json_response(json::quoted(status.leader_id));
}

awaitable<net::http_response> get_consensus_active(request_context&, system_services& with) {
  const auto status = co_await status_of(with);
  co_return json_response(json::quoted(status.active_id));
}

awaitable<net::http_response> get_peers(request_context&, system_services& with) {
  auto status = co_await status_of(with);
  // While consensus does not respond here, clients need the other members most. Their state is unknown.
  const auto view = with.shared.routing();
  if (status.members.empty() && status.rows.empty() && view && view->clustered) {
    for (const auto& member : view->known) {
      auto& row = status.rows.emplace_back();
      row.consensus_id = member.consensus_id;
      row.name = member.name;
      row.api_url = member.api_url;
      row.api_fingerprint = member.api_fingerprint;
      row.observer = member.observer;
      row.learner = !member.votes;
      row.offline = member.consensus_id != status.node_id;
      if (row.offline)
        continue;
      const auto state = with.node.ha_state();
      row.virt_interface = state->virt_interface;
      row.virt_interface_script = state->virt_interface_script;
      row.consensus_addr = state->consensus_addr;
    }
  }
  auto response = json_response(peers_json(*with.node.ha_state(), status));
  if (const auto ca = with.certificates().ca; !ca.empty())
    response.headers.emplace_back("X-Holdfast-CA", net::read_once(ca, net::read_certificate).info().fingerprint);
  co_return response;
}

awaitable<net::http_response> get_state(request_context& ctx, system_services& with) {
  auto state = *with.node.ha_state();
  // Only on request, because clients may compare the response with ha-state.json (STA-05).
  if (const auto name = with.node.life_cycle(); !name.empty() && ctx.query_flag("lifecycle"))
    state.unknown.emplace_back("LifeCycle", json::quoted(name));
  co_return json_response(state_json(with.node.facts(), std::move(state)));
}

awaitable<net::http_response> get_fullstate(request_context&, system_services& with) {
  const auto status = co_await status_of(with);
  co_return json_response(fullstate_json(with.node.facts(), *with.node.ha_state(), status));
}

constexpr std::size_t operator_body = std::size_t{1} << 20;
constexpr std::size_t short_wish_body = 1024;
/// For the open routes: a member, or a node that is to become one, proves itself with what it sends.
const std::size_t member_body = msg::limit_of::member_call_bytes;

msg::enrol_node parse_enrolment(const request_context& ctx, std::string_view body) {
  auto parsed = msg::parse_ha_state(body);
  if (const auto* why = std::get_if<std::string>(&parsed))
    throw api_error({"system",
                     "enroll",
                     ctx.head().method_name,
                     {"The posted HA state cannot be read: " + *why},
                     http_status::bad_request});
  msg::enrol_node call{std::move(std::get<msg::parsed_ha_state>(parsed).state)};
  // Only init, join and renumber set these, after their checks.
  call.state.bind_addr.clear();
  call.state.option_overrides.clear();
  for (const auto& [key, text] : std::exchange(call.state.unknown, {})) {
    if (key == "Ticket")
      call.ticket = json::decode<msg::join_ticket>(text).value_or(msg::join_ticket{});
    else if (key == "Force")
      call.force = text == "true";
  }
  return call;
}

awaitable<net::http_response> get_introduction(request_context& ctx, system_services& with) {
  return ask_cluster(ctx, with, msg::get_introduction{});
}
awaitable<net::http_response> get_vip(request_context& ctx, system_services& with) {
  const auto asked = co_await with.node.vip_report();
  if (!asked.value)
    throw api_error({"system",
                     "vip",
                     ctx.head().method_name,
                     {"the vip actor does not respond: " + asked.error},
                     http_status::service_unavailable});
  co_return json_response(json::encode(*asked.value));
}
awaitable<net::http_response> post_enroll(request_context& ctx, system_services& with) {
  const bool open_to_all = co_await everybody_knows_password(with);
  const auto body = co_await ctx.json_body(operator_body);
  msg::cluster_call call = parse_enrolment(ctx, body);
  auto answer = co_await with.node.cluster(std::move(call));
  const bool founded = !with.node.ha_state()->passive; // a node that joined has the users of its cluster
  if (auto* settings = std::get_if<msg::node_settings>(&answer.body); settings && founded && open_to_all)
    settings->state.unknown.emplace_back(
        "Warnings", R"(["The default password is still set for rocketskates, a superuser of this )"
                    R"(cluster: change it now with `holdfast users password rocketskates`"])");
  co_return render(ctx, "enroll", answer);
}
struct health_response {
  msg::member_health health;
  msg::shared_settings settings;
  static void fields(auto& self, auto&& map) {
    msg::member_health::fields(self.health, map);
    msg::shared_settings::fields(self.settings, map);
  }
};

awaitable<net::http_response> get_health(request_context&, system_services& with) {
  const auto gathered = co_await with.node.member_health();
  health_response body{*gathered, with.node.facts().settings};
  body.health.api = co_await health_of_api(with);
  co_return json_response(json::encode(body));
}
awaitable<net::http_response> post_prove(request_context& ctx, system_services& with) {
  auto call = parse_call<msg::prove_cluster>(ctx, co_await ctx.json_body(member_body));
  co_return co_await ask_cluster(ctx, with, std::move(call));
}
awaitable<net::http_response> post_trust(request_context& ctx, system_services& with) {
  auto call = parse_call<msg::exchange_trust>(ctx, co_await ctx.json_body(member_body));
  const auto& peer = ctx.head().peer;
  call.from = peer.substr(0, peer.rfind(':'));
  co_return co_await ask_cluster(ctx, with, std::move(call));
}
awaitable<net::http_response> post_members(request_context& ctx, system_services& with) {
  auto call = protocol::decode_admission(co_await ctx.json_body(member_body));
  const std::string_view authorization = ctx.head().header("authorization");
  if (constexpr std::string_view scheme = "Bearer "; authorization.starts_with(scheme))
    call.token = authorization.substr(scheme.size());
  co_return co_await ask_cluster(ctx, with, std::move(call));
}
awaitable<net::http_response> post_member(request_context& ctx, system_services& with) {
  msg::member_call call;
  call.request = protocol::decode_request(co_await ctx.json_body(member_body));
  call.raft_id = ctx.head().peer_node;
  co_return co_await ask_cluster(ctx, with, std::move(call));
}
awaitable<net::http_response> post_ticket(request_context& ctx, system_services& with) {
  const auto body = co_await ctx.json_body(operator_body);
  auto call = json::decode<msg::make_ticket>(body).value_or(msg::make_ticket{});
  call.principal = caller_of(ctx);
  co_return co_await ask_cluster(ctx, with, std::move(call));
}
awaitable<net::http_response> post_transfer(request_context& ctx, system_services& with) {
  co_await ctx.json_body(operator_body); // nothing in it is asked for
  const msg::hand_over_role call{std::string(ctx.param("id")), arrived_at_virtual_ip(ctx, with), caller_of(ctx),
                                 given_reason(ctx)};
  msg::cluster_call wrapped = call;
  auto response = co_await ask_cluster(ctx, with, std::move(wrapped));
  if (call.dry_run)
    start_switchover(ctx, with, call, response);
  co_return response;
}

/// The answer does not wait for the hand-over: there may be nobody to take the role.
awaitable<net::http_response> post_drain(request_context& ctx, system_services& with) {
  constexpr std::uint32_t longest = 24 * 3600;
  const auto refuse = [&ctx](std::string why, unsigned status) {
    return api_error({"system", "drain", ctx.head().method_name, {std::move(why)}, status});
  };
  const auto body = co_await ctx.json_body(1024);
  const auto wish = json::parse(body);
  const auto* given = wish ? json::member(*wish, "Seconds") : nullptr;
  if (given == nullptr || !given->IsUint() || given->GetUint() > longest)
    throw refuse("Seconds must be an integer up to " + std::to_string(longest) + "; 0 ends the drain",
                 http_status::unprocessable_content);
  const std::uint32_t seconds = given->GetUint();
  if (const auto* flag = json::member(*wish, "UntilRestart"); flag && !flag->IsBool())
    throw refuse("UntilRestart must be true or false", http_status::unprocessable_content);
  const bool until_restart = json::flag_at(*wish, "UntilRestart");
  const auto state = with.node.ha_state();
  if (with.node.life_cycle() == "removed")
    throw refuse("This node was removed from the cluster and has no role: run this command on a member",
                 http_status::conflict);
  if (!state->consensus_enabled)
    throw refuse("This node is not in a cluster: no other node can take its role", http_status::conflict);
  const auto why = co_await with.node.drain(seconds, until_restart);
  if (!why.empty())
    throw refuse("Member " + state->consensus_id + " did not confirm it: " + why + ": try again in a moment",
                 http_status::service_unavailable);
  msg::log_line("drain")
      .with("seconds", seconds)
      .with("principal", caller_of(ctx))
      .journal(seconds == 0
                   ? "This member is eligible for the active role again."
                   : "This member is not eligible for the active role for " + std::to_string(seconds) + " s.")
      .info();
  msg::json_object out;
  out.text("ConsensusID", state->consensus_id).number("Seconds", seconds);
  if (until_restart)
    out.flag("UntilRestart", true);
  co_return json_response(out.take());
}

/// STA-07, STA-08, B-04. Without a cluster or pair the answer is false at once: no other member can catch up.
awaitable<net::http_response> post_fail_over_safe(request_context& ctx, system_services& with) {
  using namespace std::chrono_literals;
  std::chrono::milliseconds limit{0};
  if (const auto wait = ctx.head().query_value("waitFor"); wait && !wait->empty()) {
    const auto span = parse_span(*wait, 1s);
    if (!span || *span < 50ms || *span > 5s)
      throw api_error({"system",
                       "consensus",
                       ctx.head().method_name,
                       {"waitFor must be between 50ms and 5s, not " + std::string(*wait)},
                       http_status::not_acceptable});
    limit = std::chrono::duration_cast<std::chrono::milliseconds>(*span);
  }
  if (!with.node.ha_state()->consensus_enabled) {
    const bool safe = co_await wait_for_safe_pair(ctx, with, limit);
    co_return json_response(safe ? "true" : "false");
  }
  co_await ctx.json_body(operator_body);
  const msg::is_fail_over_safe call{limit};
  co_return co_await ask_cluster(ctx, with, call);
}

awaitable<net::http_response> post_finish_upgrade(request_context& ctx, system_services& with) {
  co_await ctx.json_body(operator_body); // nothing in it is asked for
  msg::finish_upgrade call{caller_of(ctx)};
  auto response = co_await ask_cluster(ctx, with, std::move(call));
  if (msg::synchronous(*with.node.ha_state()))
    add_warning(response, "a pair has nothing to finish: it is upgraded once both nodes run the new version");
  co_return response;
}

awaitable<net::http_response> post_restart(request_context& ctx, system_services& with) {
  co_await ctx.json_body(operator_body); // nothing in it is asked for
  msg::restart_node call{ctx.force(), caller_of(ctx)};
  co_return co_await ask_cluster(ctx, with, std::move(call));
}

awaitable<net::http_response> post_leave(request_context& ctx, system_services& with) {
  co_await ctx.json_body(operator_body); // nothing in it is asked for
  if (arrived_at_virtual_ip(ctx,
                            with)) // the response would be lost, and a retry would remove the next member
    throw api_error({"system",
                     "leave",
                     ctx.head().method_name,
                     {"Send this request to the member's own address, " + with.node.ha_state()->api_url},
                     http_status::conflict});
  msg::leave_cluster call{ctx.force(), caller_of(ctx)};
  co_return co_await ask_cluster(ctx, with, std::move(call));
}

awaitable<net::http_response> post_dissolve(request_context& ctx, system_services& with) {
  co_await ctx.json_body(operator_body); // nothing in it is asked for
  msg::dissolve_cluster call{caller_of(ctx)};
  co_return co_await ask_cluster(ctx, with, std::move(call));
}

awaitable<net::http_response> post_backup_turn(request_context& ctx, system_services& with) {
  const auto body = co_await ctx.json_body(short_wish_body);
  const auto wish = json::parse(body);
  if (!wish)
    throw api_error(undecodable(ctx.head().method_name, wish.error()));
  const msg::take_backup_turn call{json::flag_at(*wish, "Made")};
  co_return co_await ask_cluster(ctx, with, call);
}

awaitable<net::http_response> delete_node(request_context& ctx, system_services& with) {
  msg::remove_member call{std::string(ctx.param("id")), ctx.force(), caller_of(ctx)};
  return ask_cluster(ctx, with, std::move(call));
}

/// In a synchronous pair (SYN-07). With `?force=true` also when writes may be missing.
awaitable<net::http_response> switch_pair(request_context& ctx, system_services& with, bool active) {
  co_await ctx.json_body(operator_body); // nothing in it is asked for
  msg::change_standby_role wish;
  wish.active = active;
  wish.force = ctx.force();
  wish.principal = caller_of(ctx);
  wish.dry_run = !active && arrived_at_virtual_ip(ctx, with);
  msg::standby_call call = wish;
  auto answer = co_await with.node.standby(std::move(call));
  auto response = render(ctx, active ? "active" : "passive", answer);
  if (wish.dry_run)
    start_demotion(ctx, with, wish, response);
  co_return response;
}

awaitable<net::http_response> switch_role(request_context& ctx, system_services& with) {
  const bool consensus = with.node.ha_state()->consensus_enabled;
  const bool to_passive = ctx.path.ends_with("passive");
  if (consensus) {
    const auto status = co_await status_of(with);
    const bool active = status.holds_activation();
    if (to_passive && active)
      co_return co_await post_transfer(ctx, with);
    if (!to_passive) {
      co_await ctx.json_body(operator_body);
      msg::cluster_call call = msg::take_role{caller_of(ctx)};
      co_return co_await ask_cluster(ctx, with, std::move(call));
    }
    throw api_error({"system",
                     "passive",
                     ctx.head().method_name,
                     {"This node is already passive; the active node is " +
                      (status.active_id.empty() ? std::string("none now") : status.active_id)},
                     http_status::conflict});
  }
  if (with.shared.node.is_paired())
    co_return co_await switch_pair(ctx, with, !to_passive);
  throw api_error({"system",
                   std::string(ctx.path.substr(ctx.path.rfind('/') + 1)),
                   ctx.head().method_name,
                   {"Synchronous replication is not set up on this node"},
                   http_status::conflict});
  co_return net::http_response{};
}

} // namespace

awaitable<msg::api_health> health_of_api(system_services& with) {
  msg::api_health out{with.default_password};
  // Reading a certificate takes a third of a millisecond, and this is asked every second.
  if (auto shown = with.node.certificate(); shown.cert != with.certificate_read) {
    with.certificate_ends_s = certificate_end(shown);
    with.operator_certificate = net::is_operator_certificate(shown.cert);
    with.certificate_read = std::move(shown.cert);
  }
  out.certificate_ends_s = with.certificate_ends_s;
  const auto seconds = [](std::chrono::system_clock::time_point time) {
    return std::chrono::duration_cast<std::chrono::seconds>(time.time_since_epoch()).count();
  };
  if (out.certificate_ends_s != 0)
    out.certificate_starts_s = seconds(net::read_once(with.certificate_read, net::read_certificate).info().not_before);
  // Behind a load balancer, clients see only the cluster's certificate.
  if (const auto shown = with.certificates(); !shown.cluster.empty() && shown.cluster != shown.node &&
                                              !with.node.ha_state()->load_balanced &&
                                              std::ranges::count(shown.generated, shown.node) == 0) {
    const auto own = net::read_once(shown.node, net::read_certificate);
    out.node_certificate_starts_s = seconds(own.info().not_before);
    out.node_certificate_ends_s = seconds(own.info().not_after);
  }
  const auto read = co_await with.shared.store.read(msg::consistency::local);
  if (read.view) {
    out.log_bytes = installed_model().log_bytes(*read.view);
    out.log_limit_bytes = installed_model().log_limit_bytes;
  }
  if (const auto lost = read.view ? unprotected_secrets(*read.view, with) : ""; !lost.empty())
    out.not_in_backups = lost;
  co_return out;
}

void add_consensus_routes(router& into, system_services& with) {
  const auto add = std::bind_front(add_cluster_route, std::ref(into), std::ref(with));
  add_setup_routes(into, with);
  const auto anybody = admit::anybody();
  const auto account = admit::every_account();
  const auto look = admit::right("system", "list");
  const auto control = admit::superuser();
  using net::http_method;
  add(http_method::get, "system/consensus/id", account, get_id);
  add(http_method::get, "system/consensus/leader", account, get_leader);
  add(http_method::get, "system/consensus/active", account, get_consensus_active);
  add(http_method::get, "system/consensus/peers", account, get_peers);
  add(http_method::get, "system/consensus/state", account, get_state);
  add(http_method::get, "system/consensus/fullstate", look, get_fullstate);
  add(http_method::get, "system/consensus/health", look, get_health);
  add(http_method::post, "system/consensus/failOverSafe", account, post_fail_over_safe);
  add(http_method::get, "system/vip", account, get_vip);
  add(http_method::get, "system/consensus/introduction", control, get_introduction);
  add(http_method::post, "system/consensus/enroll", control, post_enroll);
  add(http_method::post, "system/consensus/prove", anybody, post_prove);
  add(http_method::post, "system/consensus/trust", anybody, post_trust);
  add(http_method::post, "system/consensus/members", anybody, post_members);
  add(http_method::post, "system/consensus/member", anybody, post_member);
  add(http_method::post, "system/consensus/ticket", control, post_ticket);
  add(http_method::post, "system/consensus/transfer", control, post_transfer);
  add(http_method::post, "system/consensus/transfer/{id}", control, post_transfer);
  add(http_method::del, "system/consensus/node/{id}", control, delete_node);
  add(http_method::post, "system/consensus/finishUpgrade", control, post_finish_upgrade);
  add(http_method::post, "system/consensus/leave", control, post_leave);
  add(http_method::post, "system/consensus/dissolve", control, post_dissolve);
  add(http_method::post, "system/consensus/backup", admit::right("system", "backup"), post_backup_turn);
  add(http_method::post, "system/restart", control, post_restart);
  add(http_method::post, "system/drain", control, post_drain);
  add(http_method::post, "system/active", admit::right("system", "active"), switch_role);
  add(http_method::post, "system/passive", admit::right("system", "passive"), switch_role);
}

} // namespace holdfast::api
