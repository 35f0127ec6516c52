#include "actors/cluster/member_links.hpp"

#include "actors/cluster/trust_view.hpp"
#include "crypto/trust_roots.hpp"
#include "util/address_map.hpp"
#include "util/ip_text.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto links_limit = 800ms;

/// Shown with more than half of its life left, and not by a clock that ran ahead when it was made; signed by the
/// root that signs now, and the roots and keys are still those to believe.
bool is_fresh(const net::peer_credentials& shown, const std::vector<net::certificate>& roots,
              const msg::trust_facts& trust, std::chrono::system_clock::time_point now) {
  const auto print = [](const net::certificate& root) { return root.info().fingerprint; };
  const auto& own = shown.own.cert.info();
  return own.not_before <= now && own.not_after - now > (own.not_after - own.made()) / 2 &&
         std::ranges::equal(shown.roots, roots, {}, print, print) && shown.trust && *shown.trust == trust;
}

} // namespace

net::peer_credentials make_credentials(const std::vector<msg::trust_root>& roots, const std::string& node_id,
                                       const std::string& address, const cluster_config& config) {
  const auto at = net::parse_endpoint(address);
  if (!at)
    throw net::identity_error("ConsensusAddr '" + address + "' is not ip:port");
  const auto now = std::chrono::system_clock::now();
  return {.own = net::make_node_certificate(net::to_credential(roots.front()), {node_id, at->address},
                                            config.member_key, now, config.certificate_life),
          .roots = net::believed_roots(net::to_certificates(roots), now),
          .trust = nullptr};
}

net::peer_credentials credentials_for(const msg::ha_state& state, const std::string& node_id,
                                      const cluster_config& config) {
  const bool advertised = !state.bind_addr.empty();
  auto out = make_credentials(state.roots, node_id, advertised ? "0.0.0.0:1" : state.consensus_addr, config);
  out.any_address = advertised;
  return out;
}

awaitable<std::string> member_links::set_up() {
  const bool removed = known_.members().removed;
  const auto state = known_.state;
  const bool wanted = known_.has_members() && !removed && !known_.links_off && state->consensus_enabled &&
                      !state->consensus_addr.empty() && !state->roots.empty();
  if (!wanted) {
    if (removed || !state->consensus_enabled)
      co_await drop();
    co_return std::string{};
  }
  const auto cluster = to_string(known_.members().cluster);
  const bool same_place = setup_ && setup_->settings->cluster_id == cluster &&
                          setup_->settings->node_id == known_.own_raft_id() &&
                          net::same_address(setup_->settings->own.text(), state->local_addr()) &&
                          setup_->credentials->any_address != state->bind_addr.empty();
  const auto now = std::chrono::system_clock::now();
  const auto trust = trust_from(known_.records());
  const bool fresh = known_.credentials &&
                     is_fresh(*known_.credentials,
                              net::believed_roots(net::to_certificates(state->roots), now), *trust, now);
  const bool standbys = known_.records().has_standbys; // they may be behind NAT
  if (same_place && fresh && !stale_ && meets_standbys_ == standbys) {
    note_rank();
    co_return std::string{};
  }

  auto setup = std::make_shared<msg::links_setup>();
  if (same_place) {
    setup->settings = setup_->settings;
  } else {
    std::string why;
    const auto own = net::parse_address(state->local_addr(), why);
    if (!own)
      co_return why;
    auto settings = std::make_shared<net::peer_settings>();
    settings->cluster_id = cluster;
    settings->node_id = known_.own_raft_id();
    settings->own = *own;
    settings->limits = config_.link_limits;
    setup->settings = std::move(settings);
  }
  known_.credentials = credentials_for(*state, known_.own_raft_id(), config_);
  known_.credentials->trust = trust;
  known_.credentials->refusals = known_.refusals;
  setup->credentials = std::make_shared<const net::peer_credentials>(*known_.credentials);
  auto of_api = *known_.credentials;
  meets_standbys_ = standbys;
  of_api.any_address = of_api.any_address || standbys;
  config_.cluster_tls->set(net::make_peer_context(of_api));
  stale_ = false;
  const msg::links_setup_ptr sent = setup;
  may_listen_ = true;
  const auto request = last_set_up_ = ++requests_;
  const auto answer = co_await config_.ask->ask(config_.links, 2s, msg::setup_atom::value, sent);
  if (!answer || !answer.value->empty()) {
    setup_.reset();
    stale_ = true;
    co_return answer ? *answer.value : answer.error;
  }
  if (last_drop_ > request)
    co_return std::string{};
  setup_ = sent;
  note_rank();
  tell_members();
  co_return std::string{};
}

/// The active lets a new root sign once all members have said this. So it is said only of roots that a start
/// after a power cut finds again.
void member_links::note_rank() {
  if (!files_.unsaved())
    known_.trust_rank = to_string(net::rank_of(net::to_certificates(known_.state->roots)));
}

awaitable<bool> member_links::drop() {
  if (!setup_ && !may_listen_)
    co_return true;
  const auto request = last_drop_ = ++requests_;
  const bool was_set_up = std::exchange(setup_, nullptr) != nullptr;
  if (known_.credentials || was_set_up) // otherwise the context may be that of a pair
    config_.cluster_tls->set(nullptr);
  known_.credentials.reset();
  const auto none = msg::links_setup_ptr{};
  const auto answer = co_await config_.ask->ask(config_.links, links_limit, msg::setup_atom::value, none);
  if (answer && last_set_up_ < request)
    may_listen_ = false;
  co_return !may_listen_;
}

std::shared_ptr<const net::peer_credentials> member_links::shown() const {
  return setup_ ? setup_->credentials : nullptr;
}

awaitable<void> member_links::exchange(std::uint64_t handled) {
  caf::anon_send(config_.links, msg::handled_atom::value, handled);
  const auto rows = co_await config_.ask->ask(config_.links, links_limit, msg::status_atom::value);
  if (rows)
    take_rows(*rows.value);
}

/// A node that was removed while it was down hears it from nobody but by being turned away.
void member_links::take_rows(const std::vector<msg::link_row>& rows) {
  known_.link_up.clear();
  known_.handled.clear();
  known_.protocols.clear();
  known_.untrusted.clear();
  known_.clocks_ahead.clear();
  bool linked = false;
  bool refused = false;
  for (const auto& row : rows) {
    known_.link_up[row.peer] = row.up;
    known_.handled[row.peer] = row.handled;
    known_.protocols[row.peer] = row.protocol;
    linked = linked || row.up;
    if (row.up && row.clock_ahead_ms)
      known_.clocks_ahead[row.peer] = *row.clock_ahead_ms;
    if (row.untrusted && !row.up)
      known_.untrusted.push_back(row.peer);
    refused = refused || row.refused;
  }
  if (linked && known_.is_inside()) // whoever said so was none of those that count
    known_.removed_id.clear();
  known_.told_out = known_.was_told_removed() || (refused && !linked);
}

/// A node whose log does not reach to the configuration that has it as a member (it is joining, or lost that
/// part) also dials those it was told of, or knew: a leader's messages need an answer before they can carry
/// the configuration.
void member_links::tell_members() {
  if (!known_.has_members())
    return;
  auto told = std::make_shared<msg::members_info>(known_.members());
  if (!told->removed && !known_.is_inside()) {
    for (const auto& seed : known_.noted_members()) {
      const auto id = raft::parse_node_id(seed.raft_id);
      if (!id)
        continue;
      const auto known = std::ranges::find(told->members, *id, &msg::member_info::id);
      if (known == told->members.end())
        told->members.push_back({*id, seed.consensus_addr, true, false});
      else if (known->address.empty())
        known->address = seed.consensus_addr;
    }
  }
  if (!known_.state->renumbering.empty()) {
    for (auto& member : told->members)
      member.address = net::map_address(known_.state->renumbering, member.address);
  }
  caf::anon_send(config_.links, msg::members_atom::value, msg::members_ptr(std::move(told)));
}

} // namespace holdfast::cluster
