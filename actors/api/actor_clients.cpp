#include "actors/api/actor_clients.hpp"

#include "actors/api/api_listener.hpp"
#include "net/tls/api_certificate.hpp"
#include "net/tls/signature.hpp"
#include "util/http_status.hpp"
#include "util/log_line.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto read_limit = 5s;
constexpr auto enrol_limit = 120s;
constexpr auto standby_limit = std::chrono::seconds(45); ///< a change of role waits for the other node
constexpr auto digest_limit = 5s;
constexpr auto status_limit = 800ms; ///< STA-10: within 1 s
constexpr auto rotation_limit = 20s; ///< the actor answers after 15 s at most
constexpr auto part_limit = 150ms;   ///< of a status call that asks others as well

/// Replaces raft ids by ConsensusIDs, and adds a row for each member.
msg::consensus_status with_members(msg::consensus_status status, const msg::cluster_snapshot& cluster,
                                   const std::string& own_id) {
  for (auto [raft_id, row] : cluster.rows) {
    if (!raft_id.empty())
      row.passive = raft_id != status.active_id;
    if (const auto progress = std::ranges::find(status.progress, raft_id, &msg::member_progress::id);
        progress != status.progress.end()) {
      row.logged = progress->match;
      row.handled = std::min(row.handled, progress->match);
      row.offline = row.offline || progress->silent_ms > 2000;
    }
    status.rows.push_back(std::move(row));
  }
  const auto translate = [&](std::string& id) {
    if (!id.empty() && id == status.node_id)
      id = own_id;
    else if (const auto found = cluster.consensus_ids.find(id); found != cluster.consensus_ids.end())
      id = found->second;
  };
  translate(status.leader_id);
  translate(status.active_id);
  std::ranges::for_each(status.members, translate);
  status.node_id = own_id;
  if (cluster.removed)
    status.set_role(raft::role::removed);
  status.backup_bytes = cluster.backup_bytes;
  status.catching_up = cluster.catching_up;
  return status;
}

} // namespace

actor_node_client::actor_node_client(runtime::asker& ask, api_listener& listener, parts from)
    : ask_(ask), listener_(listener), parts_(std::move(from)) {}

awaitable<std::optional<msg::consensus_status>> actor_node_client::status() {
  auto asked = co_await ask_.ask(parts_.replay, status_limit, msg::status_atom::value);
  if (asked)
    co_return with_members(std::move(*asked.value), *parts_.snapshot->get(), ha_state()->consensus_id);
  co_return std::move(asked.value);
}

awaitable<msg::cluster_answer> actor_node_client::cluster(msg::cluster_call call) {
  const msg::cluster_call_ptr sent = std::make_shared<const msg::cluster_call>(std::move(call));
  auto asked = co_await ask_.ask(parts_.cluster, enrol_limit, msg::call_atom::value, sent);
  if (asked && *asked.value)
    co_return **asked.value;
  msg::cluster_answer out;
  out.status = asked.status == runtime::ask_status::dead ? msg::outcome::unavailable : msg::outcome::unknown;
  out.messages.push_back("the cluster actor of this node does not respond: " + asked.error);
  co_return out;
}

awaitable<msg::member_health_ptr> actor_node_client::member_health() {
  return parts_.member_health();
}

awaitable<runtime::asked<msg::vip_report>> actor_node_client::vip_report() {
  return parts_.vip_report();
}

awaitable<std::optional<msg::license_facts>> actor_node_client::license(msg::view_ptr view) {
  if (!view || !parts_.needs_license)
    co_return std::nullopt;
  const auto asked = co_await ask_.ask(parts_.cluster, status_limit, msg::license_atom::value, view);
  msg::license_facts unknown;
  unknown.reason = "the cluster actor does not respond: " + asked.error;
  co_return asked.value.value_or(unknown);
}

awaitable<msg::standby_answer> actor_node_client::standby(msg::standby_call call) {
  const msg::standby_call_ptr sent = std::make_shared<const msg::standby_call>(std::move(call));
  auto asked = co_await ask_.ask(parts_.standby, standby_limit, msg::call_atom::value, sent);
  if (asked && *asked.value)
    co_return **asked.value;
  msg::standby_answer out;
  out.status = asked.status == runtime::ask_status::dead ? msg::outcome::unavailable : msg::outcome::unknown;
  const bool changes = std::holds_alternative<msg::change_standby_role>(*sent);
  if (changes && asked.status == runtime::ask_status::timed_out)
    out.messages.emplace_back("The role change is taking longer than " +
                              std::to_string(standby_limit.count()) +
                              " s and may still succeed: check `holdfast system standby` and this node's log "
                              "before you repeat the command");
  else
    out.messages.push_back("the standby actor of this node does not respond: " + asked.error);
  co_return out;
}

awaitable<msg::standby_status_ptr> actor_node_client::standby_status() {
  const auto asked = co_await ask_.ask(parts_.standby, std::chrono::seconds(1), msg::status_atom::value);
  co_return asked ? *asked.value : nullptr;
}

awaitable<msg::content_copies> actor_node_client::spread(msg::blob what) {
  constexpr auto answer_margin = std::chrono::seconds(5);
  const auto limit = msg::content_limit(what.size) + answer_margin;
  const auto asked = co_await ask_.ask(parts_.standby, limit, msg::spread_atom::value, what);
  co_return asked ? *asked.value : msg::content_copies::refused;
}

awaitable<bool> actor_node_client::clean_log() {
  const auto asked = co_await ask_.ask(parts_.replay, std::chrono::seconds(1), msg::clean_atom::value);
  const bool clean = asked && *asked.value;
  co_return clean;
}

void actor_node_client::offer_stream(msg::stream_offer offer) {
  caf::anon_send(parts_.standby, msg::stream_atom::value,
                 msg::stream_offer_ptr(std::make_shared<const msg::stream_offer>(std::move(offer))));
}

awaitable<msg::log_piece_ptr> actor_node_client::entries(std::uint64_t from, std::uint64_t bytes) {
  const auto asked = co_await ask_.ask(parts_.log_writer, digest_limit, msg::stream_atom::value, from, bytes);
  co_return asked ? *asked.value : nullptr;
}

awaitable<std::optional<msg::log_digest>> actor_node_client::digest(std::uint64_t index) {
  // The log's writer may be in the middle of a sync.
  auto asked = co_await ask_.ask(parts_.log_writer, digest_limit, msg::digests_atom::value, index);
  co_return std::move(asked.value);
}

awaitable<std::vector<msg::actor_row>> actor_node_client::actors() {
  auto asked = co_await ask_.ask(parts_.node, status_limit, msg::actors_atom::value);
  if (asked)
    co_return parts_.named ? parts_.named(std::move(*asked.value)) : std::move(*asked.value);
  co_return std::vector<msg::actor_row>{};
}

awaitable<msg::health_answer_ptr> actor_node_client::health(msg::health_query query) {
  return parts_.health(query);
}

awaitable<std::optional<msg::vip_status>> actor_node_client::vip() {
  auto asked = co_await ask_.ask(parts_.vip, part_limit, msg::status_atom::value);
  co_return std::move(asked.value);
}

namespace {

msg::trust_status trust_answer(const runtime::asked<msg::trust_status_ptr>& asked) {
  if (asked)
    return **asked.value;
  msg::trust_status out;
  out.trouble = "the rotation actor does not respond: " + asked.error;
  return out;
}

} // namespace

awaitable<msg::trust_status> actor_node_client::trust() {
  co_return trust_answer(co_await ask_.ask(parts_.rotation, read_limit, msg::status_atom::value));
}

awaitable<msg::trust_status> actor_node_client::rotate(msg::rotation_order order) {
  const msg::rotation_order_ptr sent = std::make_shared<const msg::rotation_order>(std::move(order));
  co_return trust_answer(co_await ask_.ask(parts_.rotation, rotation_limit, msg::rotate_atom::value, sent));
}

awaitable<std::string> actor_node_client::control(msg::actor_command verb, std::string name) {
  auto asked = co_await ask_.ask(parts_.node, read_limit, msg::control_atom::value, verb, std::move(name));
  if (asked)
    co_return std::move(*asked.value);
  co_return "the supervisor does not respond: " + asked.error;
}

awaitable<std::string> actor_node_client::drain(std::uint32_t seconds, bool until_restart) {
  // Saved first, because the response must not wait for the disk while the virtual IP moves. A member whose disk fails is
  // drained all the same.
  const auto unsaved = co_await parts_.save_drain(until_restart ? 0 : seconds);
  auto asked = co_await ask_.ask(parts_.consensus, read_limit, msg::drain_atom::value, seconds);
  if (asked && !unsaved.empty())
    co_return "the change applies, but a restart may undo it (" + unsaved + ")";
  if (asked)
    co_return std::move(asked.value->reason);
  co_return "the consensus actor does not respond: " + asked.error;
}

net::http_server_stats actor_node_client::http() const {
  return listener_.stats();
}

net::tls_context_ptr actor_node_client::check_certificate(const net::pem_pair& pem) const {
  return parts_.certificates->make_context(pem);
}

void actor_node_client::store_certificate(const net::pem_pair& pem) const {
  net::write_api_certificate(parts_.files.cert, parts_.files.key, pem);
}

void actor_node_client::swap_certificate(const net::pem_pair& pem, net::tls_context_ptr context) {
  parts_.certificates->replace_own(pem, std::move(context));
}

} // namespace holdfast::api
