#include "actors/cluster/upkeep/change_history.hpp"

#include "actors/cluster/own_record.hpp"
#include "util/ip_text.hpp"
#include "util/journal_sink.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::cluster {

namespace {

/// A successor of a release before 0.6.0 writes no record, and neither does one whose disk is full.
constexpr auto record_patience = std::chrono::seconds(2);

std::int64_t ms_since(runtime::clock::time_point then) {
  return (runtime::clock::now() - then) / std::chrono::milliseconds(1);
}

void log_change(const msg::active_change& change, const std::string& text) {
  msg::log_line("active_changed")
      .with("member", change.to_id)
      .with("name", change.to_name)
      .with("term", change.term)
      .with("text", text)
      .info();
}

} // namespace

void change_history::note_role() {
  const auto& role = known_.role;
  if (!known_.state->consensus_enabled || known_.members().removed) {
    present_.reset();
    follows_ = false;
    return;
  }
  const bool same = present_ && present_->member == role.active && present_->term == role.term;
  if (std::exchange(follows_, !role.active.is_nil() && !role.holds_activation()) && !same &&
      !role.previous.member.is_nil())
    log_interruption(role.previous);
  if (same || role.active.is_nil())
    return;
  if (present_ && !present_->logged)
    log_without_record();
  // Without an earlier observation, the last change may be long past: `cluster` has restarted, or the node has just joined.
  auto previous = present_ || role.previous.member.is_nil() ? role.previous : msg::role_loss{};
  present_ = activation{role.active, role.term, std::move(previous), runtime::clock::now()};
}

msg::active_change change_history::change_of(const activation& seen) const {
  const auto identify = [this](raft::node_id member) {
    const auto id = known_.to_consensus_id(to_string(member));
    return names_.contains(member) ? names_.at(member) : std::pair(id, name_of_member(id, known_, config_));
  };
  const auto& loss = seen.previous;
  msg::active_change out{.term = seen.term.value,
                         .at_ms = msg::wall_ms() - ms_since(seen.at),
                         .cause = loss.cause,
                         .user = loss.detail.user,
                         .reason = loss.detail.reason,
                         .outage_ms = loss.detail.stopped_ms};
  std::tie(out.to_id, out.to_name) = identify(seen.member);
  if (!loss.member.is_nil())
    std::tie(out.from_id, out.from_name) = identify(loss.member);
  else if (!stored_.empty())
    std::tie(out.from_id, out.from_name) =
        std::pair(stored_.back().change.to_id, stored_.back().change.to_name);
  return out;
}

/// The only member of a cluster becomes active at each start, which its journal shows anyway.
bool change_history::needs_record(const activation& seen) const {
  const auto& loss = seen.previous;
  const bool has_predecessor = !loss.member.is_nil() && loss.member != seen.member;
  return !seen.recorded && !loss.cause.empty() && known_.role.holds_activation() &&
         known_.role.term == seen.term && (has_predecessor || known_.members().members.size() > 1);
}

void change_history::copy_records() {
  const auto last = std::ranges::find(stored_, copied_, [](const msg::stored_change& one) {
    return std::pair(one.change.term, one.change.at_ms);
  });
  for (auto at = last == stored_.end() ? stored_.begin() : last + 1; at != stored_.end(); ++at) {
    const auto& change = at->change;
    const bool is_present = present_ && at + 1 == stored_.end() && change.term == present_->term.value;
    const bool witnessed = is_present && !present_->logged &&
                           (!present_->previous.member.is_nil() || known_.role.holds_activation());
    if (witnessed) {
      log_change(change, describe(change));
      present_->logged = true;
    }
    msg::add_to_journal({"active_changed", describe(change), change.user, change.term, at->index,
                         change.at_ms, 0, !witnessed});
    copied_ = {change.term, change.at_ms};
  }
}

void change_history::log_without_record() {
  present_->logged = true;
  const auto change = change_of(*present_);
  const auto text = present_->previous.member.is_nil() ? change.to_name + " is active" : describe(change);
  log_change(change, text);
  msg::add_to_journal({"active_changed", text, change.user, change.term, 0, 0, ms_since(present_->at)});
}

boost::asio::awaitable<void> change_history::look(msg::view_ptr view) {
  note_role(); // the settings may have followed the role
  if (!view || !present_)
    co_return;
  std::erase_if(names_, [this](const auto& row) {
    return row.first != present_->member && row.first != present_->previous.member;
  });
  if (const auto* record = known_.records().by_raft_id(to_string(present_->member)))
    names_[present_->member] = {record->consensus_id, name_of_member(record->consensus_id, known_, config_)};
  if (const auto revision = view->last_change(msg::cluster_prefix);
      std::exchange(read_at_, revision) != revision)
    stored_ = msg::read_active_changes(*view);
  const auto& seen = *present_;
  present_->recorded = !stored_.empty() && stored_.back().change.term == seen.term.value &&
                       stored_.back().change.to_id == change_of(seen).to_id;
  copy_records();
  // A newcomer hears who is active before its store has that member's name.
  const bool is_named = names_.contains(seen.member) || known_.role.holds_activation();
  const bool awaits_record = (needs_record(seen) || !seen.previous.member.is_nil()) &&
                             runtime::clock::now() - seen.at < record_patience;
  if (!seen.logged && is_named && !awaits_record)
    log_without_record();
  if (!needs_record(seen))
    co_return;
  auto tx = msg::append_active_change(stored_, change_of(seen));
  tx.principal = "system";
  tx.time = {msg::wall_ms()};
  // Not through own_node, whose count of changes tells a command whether it has had an effect.
  const msg::transaction_ptr sent = std::make_shared<const msg::transaction>(std::move(tx));
  co_await config_.ask->ask(config_.replay, std::chrono::seconds(1), msg::write_atom::value, sent);
}

/// LOG-01: runbooks for Digital Rebar look for these words, and for the timeout when the active member has died.
void change_history::log_interruption(const msg::role_loss& loss) {
  const auto change = change_of({loss.member, {}, loss, runtime::clock::now()});
  if (!interruption_lines_.allow(change.from_id, runtime::clock::now()))
    return;
  const auto virtual_ip = net::url_host(net::without_prefix(known_.state->virt_addr));
  const auto timeout = "read tcp " + known_.state->consensus_addr + "->" + virtual_ip + ":" +
                       std::to_string(config_.api_port) + ": i/o timeout: the active member ";
  msg::log_line("replication_interrupted")
      .with("text", "Error during replication: " +
                        (loss.cause == msg::cause_lost ? timeout : "the active role is moving: ") +
                        describe_cause(change))
      .warn();
  msg::log_line("replication_interrupted_expected")
      .with("member", change.from_id)
      .with("term", known_.role.term.value)
      .with("text", "expected during a failover or switchover: this node follows the next active node "
                    "automatically; no action is needed")
      .warn();
}

} // namespace holdfast::cluster
