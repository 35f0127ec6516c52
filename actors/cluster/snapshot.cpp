#include "actors/cluster/routing.hpp"

#include "actors/cluster/own_record.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::cluster {

msg::member_row routing::row_of(const msg::member_info& member) const {
  const auto raft_id = to_string(member.id);
  const bool own = raft_id == known_.own_raft_id();
  msg::member_row row;
  row.consensus_id = known_.to_consensus_id(raft_id);
  row.name = name_of_member(row.consensus_id, known_, config_);
  if (const auto found = known_.records().members.find(row.consensus_id);
      found != known_.records().members.end()) {
    const auto& record = found->second;
    row.virt_interface = record.virt_interface;
    row.virt_interface_script = record.virt_interface_script;
    row.consensus_addr = record.consensus_addr;
    row.api_url = record.api_url;
    row.api_fingerprint = record.api_fingerprint;
    row.observer = record.observer;
  } else if (row.consensus_id == known_.state->consensus_id) {
    row.virt_interface = known_.state->virt_interface;
    row.virt_interface_script = known_.state->virt_interface_script;
    row.consensus_addr = known_.state->consensus_addr;
    row.api_url = without_inferred_url(*known_.state, config_).api_url;
    row.api_fingerprint = config_.api_fingerprint();
    row.observer = known_.state->observer;
  }
  if (known_.records().global)
    row.cluster_fingerprint = known_.records().global->api_fingerprint;
  row.learner = !member.votes;
  if (own) {
    row.handled = known_.own_handled;
  } else if (const auto link = known_.link_up.find(raft_id);
             known_.link_up.empty() || link == known_.link_up.end()) {
    row.offline = true;
  } else {
    row.offline = !link->second;
  }
  if (const auto said = known_.handled.find(raft_id); said != known_.handled.end() && !own)
    row.handled = said->second;
  return row;
}

msg::member_health routing::health_facts() const {
  msg::member_health out;
  out.name = name_of_member(known_.state->consensus_id, known_, config_);
  out.joining = known_.join.has_value();
  out.copied = known_.copied;
  out.key_unknown = has_foreign_key(known_, config_);
  out.format = known_.records().format();
  out.upgraded_s = known_.records().global ? known_.records().global->upgraded_ms / 1000 : 0;
  out.backup_bytes = backups_.bytes();
  const auto now_ms = static_cast<std::uint64_t>(msg::wall_ms());
  if (known_.backup_made_ms != 0)
    out.backup_age_s = (now_ms - std::min(now_ms, known_.backup_made_ms)) / 1000;
  out.vote_waits = known_.vote_waits;
  trust_.write_health(out);
  for (const auto& member : shown_members()) {
    msg::peer_health row{member.consensus_id, member.name, member.api_url, member.observer, member.votes};
    row.raft_id = member.raft_id;
    const auto link = known_.protocols.find(member.raft_id);
    const bool went_back = link != known_.protocols.end() && link->second == 1;
    if (went_back)
      row.without_console = true;
    if (const auto* record = known_.records().by_raft_id(member.raft_id)) {
      row.version = record->version;
      row.silent = false;
      // Members with a name send digests, unless they went back to 0.1.0 and left their record as it was.
      row.sends_digests = !record->name.empty() && !went_back;
    }
    out.members.push_back(std::move(row));
  }
  return out;
}

void routing::publish() const {
  if (known_.closed)
    return;
  life_.observe();
  const auto previous = config_.snapshot->get();
  auto next = std::make_shared<msg::cluster_snapshot>();
  for (const auto& node : pair_nodes(known_, config_)) {
    auto& row = next->rows.emplace_back().second;
    row.consensus_id = node.id;
    row.name = node.name;
    row.api_url = node.api_url;
    row.api_fingerprint = node.api_fingerprint;
    row.observer = node.observer;
    row.offline = !node.reachable;
    row.passive = !node.active;
    if (node.id != known_.state->consensus_id)
      continue;
    row.virt_interface = known_.state->virt_interface;
    row.virt_interface_script = known_.state->virt_interface_script;
    row.handled = known_.own_handled;
  }
  const auto add_id = [&](const std::string& raft_id) {
    next->consensus_ids[raft_id] = known_.to_consensus_id(raft_id);
  };
  next->removed = life_.is_removed();
  const bool unattended = !config_.join_token_file.empty() || !config_.formation.peers.empty();
  next->catching_up =
      known_.join || (known_.state->consensus_enabled ? known_.catching_up
                                                      : known_.has_cluster_to_join.value_or(unattended));
  if (known_.has_members())
    add_id(known_.own_raft_id());
  if (known_.has_members() && next->removed) {
    auto own = row_of({known_.members().self, known_.state->consensus_addr, false, known_.state->observer});
    own.api_fingerprint = config_.api_fingerprint(); // the record may name the former cluster's certificate
    next->rows.emplace_back(known_.own_raft_id(), std::move(own));
  } else if (known_.has_members() && next->rows.empty()) {
    for (const auto& member : known_.members().members)
      next->rows.emplace_back(to_string(member.id), row_of(member));
  }
  for (const auto& [id, record] : known_.records().members)
    add_id(record.raft_id);
  for (const auto& member : known_.noted_members())
    add_id(member.raft_id);
  next->health = health_facts();
  next->trust = trust_.status();
  next->backup_bytes = backups_.bytes();
  next->format = known_.records().format();
  next->counted_term = known_.role.leader.is_nil() ? previous->counted_term : known_.role.term.value;
  next->elections = previous->elections + (next->counted_term != previous->counted_term ? 1 : 0);
  config_.snapshot->set(std::move(next));
}

} // namespace holdfast::cluster
