#include "actors/cluster/upkeep/file_calls.hpp"

#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "net/peer/peer_hello.hpp"
#include "util/ip_text.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

constexpr auto handled_limit = std::chrono::milliseconds(400);
constexpr auto time_to_spread = std::chrono::seconds(2);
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
  if (const auto now = runtime::clock::now(); now - spreading_since_ >= time_to_spread) {
    spread_ = std::exchange(spreading_, named_);
    spreading_since_ = now;
  }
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
std::string file_calls::vote_defect() const {
  std::vector<member_holding> members;
  for (const auto& member : known_.members().members)
    members.push_back({to_string(member.id), member.votes, handled_by(to_string(member.id))});
  return named_ == 0 ? std::string() : vote_change_defect(members, floor_.index());
}

boost::asio::awaitable<std::uint64_t> file_calls::last_name() {
  const auto read =
      co_await config_.ask->ask(config_.replay, view_limit, msg::read_atom::value, msg::consistency::local);
  if (read && read.value->view)
    named_ = last_name_in(*read.value->view);
  co_return named_;
}

/// A member tells what it holds twice a second.
std::uint64_t file_calls::handled_by(const std::string& raft_id) const {
  if (raft_id == known_.own_raft_id())
    return known_.own_handled;
  const auto said = known_.handled.find(raft_id);
  return said != known_.handled.end() ? said->second : 0;
}

std::vector<msg::replica> file_calls::replicas(const msg::consensus_status& seen, std::uint64_t named) const {
  auto out = seen.replicas;
  for (auto& one : out) {
    one.name = name_of_member(known_.to_consensus_id(one.id), known_, config_);
    one.has_files = named == 0 || (one.has_files && handled_by(one.id) >= named);
  }
  return out;
}

std::vector<raft::node_id> file_calls::without_files() const {
  std::vector<raft::node_id> out;
  for (const auto& member : known_.members().members) {
    if (handled_by(to_string(member.id)) < std::min(spread_, named_)) // a join replaces the log
      out.push_back(member.id);
  }
  return out;
}

} // namespace holdfast::cluster
