#include "actors/standby/gate/sync_gate.hpp"

#include <raft/config.hpp>

#include <algorithm>

namespace holdfast::standby {

namespace {

/// Entries that were written within this time share a row: some hundred rows cover any wait.
constexpr auto written_together = std::chrono::milliseconds(10);

} // namespace

bool is_id_of(const std::string& raft_id, const std::string& node) {
  const auto id = raft::parse_node_id(raft_id);
  const auto own = raft::parse_node_id(node);
  return id && own && (*id == *own || raft::numbered_id(raft::id_number(*id), *own) == *id);
}

sync_gate::sync_gate(rules with, std::uint64_t applied, const std::vector<std::string>& expected, instant now)
    : rules_(with), copied_(applied) {
  for (const auto& node : expected)
    followers_[node] = {applied, msg::sync_state::in_sync, false, now};
}

void sync_gate::on_written(std::uint64_t index, instant now) {
  if (!written_.empty() && index <= written_.back().last)
    return;
  if (!written_.empty() && now - written_.back().since < written_together)
    written_.back().last = index;
  else
    written_.push_back({index, now});
  // Of rows that are too old for everybody the newest says enough.
  while (written_.size() > 1 && now - written_[1].since >= rules_.wait)
    written_.pop_front();
}

void sync_gate::on_ack(const std::string& node, std::uint64_t on_disk, bool live, bool whole, instant now) {
  auto& one = followers_[node];
  if (!one.linked && on_disk < one.on_disk)
    one.state = msg::sync_state::syncing; // it came back without what it had
  one.linked = true;
  one.on_disk = on_disk;
  if (one.state == msg::sync_state::in_sync)
    return;
  const auto since = waiting_since(on_disk);
  const bool near = !since || now - *since < rules_.wait;
  one.state = live && whole && near ? msg::sync_state::in_sync : msg::sync_state::syncing;
}

void sync_gate::on_lost(const std::string& node, instant now) {
  const auto found = followers_.find(node);
  if (found == followers_.end() || !found->second.linked)
    return;
  found->second.linked = false;
  found->second.lost = now;
  if (found->second.state != msg::sync_state::in_sync)
    found->second.state = msg::sync_state::connecting;
}

void sync_gate::on_lacking(const std::string& node) {
  if (const auto found = followers_.find(node); found != followers_.end())
    found->second.state = found->second.linked ? msg::sync_state::syncing : msg::sync_state::connecting;
}

void sync_gate::forget(const std::string& node) {
  followers_.erase(node);
}

std::optional<sync_gate::instant> sync_gate::waiting_since(std::uint64_t index) const {
  const auto first = std::find_if(written_.begin(), written_.end(),
                                  [index](const written& row) { return row.last > index; });
  return first == written_.end() ? std::nullopt : std::optional{first->since};
}

std::optional<sync_gate::instant> sync_gate::silent_since(const follower& one) const {
  return one.linked ? waiting_since(one.on_disk) : std::optional{one.lost};
}

gate_verdict sync_gate::judge(instant now) {
  std::optional<std::uint64_t> everywhere;
  for (auto& [node, one] : followers_) {
    if (one.state != msg::sync_state::in_sync)
      continue;
    const auto since = silent_since(one);
    if (since && now - *since >= rules_.wait)
      one.state = one.linked ? msg::sync_state::syncing : msg::sync_state::connecting;
    else
      everywhere = std::min(everywhere.value_or(one.on_disk), one.on_disk);
  }
  gate_verdict out;
  if (everywhere)
    copied_ = std::max(copied_, *everywhere);
  out.copied = copied_;
  out.alone = !everywhere;
  if (everywhere || rules_.strict)
    out.ceiling = copied_;
  if (out.alone && rules_.strict)
    out.bar = msg::write_bar::alone;
  return out;
}

sync_gate::instant sync_gate::next_look() const {
  auto out = instant::max();
  for (const auto& [node, one] : followers_) {
    const auto since = one.state == msg::sync_state::in_sync ? silent_since(one) : std::nullopt;
    if (since)
      out = std::min(out, *since + rules_.wait);
  }
  return out;
}

msg::sync_state sync_gate::state_of(const std::string& node) const {
  const auto found = followers_.find(node);
  return found == followers_.end() ? msg::sync_state::connecting : found->second.state;
}

} // namespace holdfast::standby
