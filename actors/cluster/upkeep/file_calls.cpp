#include "actors/cluster/upkeep/file_calls.hpp"

#include "actors/runtime/clock.hpp"
#include "net/peer/peer_hello.hpp"
#include "util/ip_text.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

constexpr auto handled_limit = std::chrono::milliseconds(400);
constexpr auto view_limit = std::chrono::milliseconds(400);

std::uint64_t last_name_in(const msg::object_view& view) {
  std::uint64_t out = 0;
  for (const auto prefix : msg::naming_prefixes)
    out = std::max(out, view.last_change(prefix).value);
  return out;
}

} // namespace

void file_calls::tell() {
  if (known_.closed || !config_.files)
    return;
  auto out = std::make_shared<msg::files_setup>();
  out->self = known_.own_raft_id();
  out->alone = !known_.state->consensus_enabled;
  out->credentials = links_.shown();
  if (const auto own = net::parse_endpoint(known_.state->local_addr()))
    out->own_ip = own->address;
  if (!known_.role.active.is_nil()) {
    out->active_raft = to_string(known_.role.active);
    out->active = known_.role.holds_activation() && known_.role.role == raft::role::leader;
  }
  if (known_.has_members()) {
    out->joint = known_.members().joint;
    for (const auto& member : known_.members().members) {
      const auto id = to_string(member.id);
      const bool own = id == out->self;
      const auto protocol = known_.protocols.find(id);
      out->members.push_back({.raft_id = id,
                              .consensus_id = known_.to_consensus_id(id),
                              .api_url = known_.api_url_of(id),
                              .votes = member.votes,
                              .linked = own || known_.is_linked(id),
                              .able = own || (protocol != known_.protocols.end() &&
                                              protocol->second >= net::protocol_that_skips)});
    }
  }
  if (told_ && *told_ == *out)
    return;
  told_ = std::move(out);
  caf::anon_send(config_.files, msg::setup_atom::value, told_);
}

void file_calls::repeat() {
  if (told_)
    caf::anon_send(config_.files, msg::setup_atom::value, told_);
}

boost::asio::awaitable<std::uint64_t> file_calls::handled(std::uint64_t applied) {
  if (!config_.files) {
    known_.own_handled = applied;
    co_return applied;
  }
  const auto answer =
      co_await config_.ask->ask(config_.files, handled_limit, msg::handled_atom::value, applied);
  if (answer)
    known_.own_handled = *answer.value;
  co_return known_.own_handled;
}

void file_calls::watch(const msg::object_view* view, const msg::consensus_status& seen) {
  if (view != nullptr)
    named_ = last_name_in(*view);
  if (!known_.has_members() || !seen.holds_activation()) {
    floor_ = {}; // another one may acknowledge files meanwhile
    return;
  }
  auto change = std::to_string(seen.term) + (known_.members().joint ? " joint" : "");
  for (const auto& member : known_.members().members) {
    if (member.votes)
      change += " " + to_string(member.id);
  }
  floor_.look(change, seen.last_index, runtime::clock::now());
}

/// Where no content was ever named none can be lost, and nothing is waited for.
std::string file_calls::vote_defect(const msg::consensus_status& seen) const {
  return named_ == 0 ? std::string() : vote_change_defect(holdings(seen), floor_.index());
}

boost::asio::awaitable<std::uint64_t> file_calls::last_name() {
  const auto read =
      co_await config_.ask->ask(config_.replay, view_limit, msg::read_atom::value, msg::consistency::local);
  if (read && read.value->view)
    named_ = last_name_in(*read.value->view);
  co_return named_;
}

/// A member tells what it holds twice a second. When nothing was named since, it holds all that its log has.
bool file_calls::fail_over_safe(const msg::consensus_status& seen, std::uint64_t named) const {
  // A member that looks connected but stores nothing, or soon will not, must not be what the successor's majority depends on.
  const auto is_unreliable = [](const msg::member_progress& one) { return one.reconnects || one.lacks_space; };
  if (seen.failure_tolerance == 0 && std::ranges::any_of(seen.progress, is_unreliable))
    return false;
  auto others = holdings(seen);
  std::erase_if(others, [&seen](const member_holding& member) { return member.raft_id == seen.node_id; });
  for (auto& member : others) {
    if (member.handled >= named)
      member.handled = std::max(member.handled, member.match);
  }
  return is_fail_over_safe(others, seen.last_index);
}

std::vector<member_holding> file_calls::holdings(const msg::consensus_status& seen) const {
  std::vector<member_holding> out;
  for (const auto& member : known_.members().members) {
    member_holding row;
    row.raft_id = to_string(member.id);
    row.votes = member.votes;
    const auto* record = known_.records().by_raft_id(row.raft_id);
    row.observer = record == nullptr || record->observer; // unless it is known to be an ordinary one
    if (row.raft_id == seen.node_id) {
      row.match = seen.last_index;
      row.handled = known_.own_handled;
    } else {
      const auto said = known_.handled.find(row.raft_id);
      row.handled = said != known_.handled.end() ? said->second : 0;
      row.silent = std::chrono::hours(1);
    }
    for (const auto& progress : seen.progress) {
      if (progress.id == row.raft_id) {
        row.match = progress.match;
        row.silent = std::chrono::milliseconds(progress.silent_ms);
      }
    }
    out.push_back(std::move(row));
  }
  return out;
}

} // namespace holdfast::cluster
