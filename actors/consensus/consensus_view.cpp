// The part of the consensus actor that keeps the view of all members and their links, and passes it on.
#include "actors/consensus/consensus_actor.hpp"

namespace holdfast::consensus {

/// The measurements are up to half a second old, so the connection and the messages decide whether the link works.
msg::link_summary consensus_impl::link_to(raft::node_id member, bool heard) const {
  using enum msg::link_condition;
  msg::link_summary out{to_string(member)};
  const auto row = std::ranges::find(measured_links_, out.peer, &msg::link_row::peer);
  if (row != measured_links_.end())
    out.quality = row->quality;
  auto& condition = out.quality.condition;
  // Loss delays digests by seconds. But the kernel of a member that hangs goes on losing packets too.
  const bool is_delayed =
      condition == lossy && digests_.of(member, now(), std::chrono::seconds(7)) != nullptr;
  if (!peers_.contains(member))
    out.quality = {condition == blocked ? blocked : down};
  else if (!heard && !is_delayed)
    condition = silent;
  else if (!works(condition))
    condition = up;
  if (row != measured_links_.end() && (is_broken(condition) || condition == one_way))
    out.trouble = row->trouble;
  return out;
}

msg::member_summary consensus_impl::own_summary() const {
  const auto active = active_node();
  msg::member_summary out{.id = to_string(core_->self()),
                          .active_id = active.is_nil() ? "" : to_string(active),
                          .durable_index = core_->status().durable.value,
                          .digest = own_};
  if (!own_.leaves_for.empty())
    out.leaving = {leaving_user_, leaving_figures_,
                   static_cast<std::uint32_t>((now() - leaving_since_) / std::chrono::milliseconds(1))};
  else if (const auto since = config_.memory->changes.vacant_since())
    out.leaving.stopped_ms = static_cast<std::uint32_t>(
        std::min<std::int64_t>((now() - *since) / std::chrono::milliseconds(1), UINT32_MAX));
  const auto& members = core_->members().members;
  const auto followers = core_->peers();
  for (std::size_t at = 0; at < members.size(); ++at) {
    const auto id = members[at].id;
    // Entries still pass while the actor `links` of that member is down, but digests do not.
    const bool replicates = std::ranges::any_of(followers, [&](const raft::peer_status& one) {
      return one.id == id && one.match.value > 0 && now() - one.last_heard < std::chrono::seconds(1);
    });
    const bool leads = id == core_->status().leader && !follows_silence();
    if (id != core_->self())
      out.links.push_back(link_to(id, replicates || leads || (own_.unheard >> at & 1U) == 0));
  }
  return out;
}

cluster_view consensus_impl::view() const {
  cluster_view out{own_summary()};
  for (const auto& member : core_->members().members) {
    auto summary = summaries_.fresh(member.id, now());
    if (const auto* digest = digests_.of(member.id, now()); !summary && digest != nullptr)
      summary = summary_from_digest(member.id, *digest, core_->members());
    if (summary)
      out.push_back(std::move(*summary));
  }
  return out;
}

void consensus_impl::spread_view() {
  const auto known = view();
  judge_links(known);
  if (known.front().links.empty())
    return;
  for (const auto& [id, peer] : peers_) {
    const auto receiver = to_string(id);
    send(config_.digests, msg::summary_atom::value, receiver,
         msg::encode_summaries(summaries_for(receiver, known)));
  }
  send(config_.digests, msg::measure_atom::value);
}

/// The loss at a member of an earlier release is unknown, and that member would not pass the role on.
void consensus_impl::judge_links(const cluster_view& known) {
  std::set<std::string> voters;
  std::set<std::string> candidates;
  for (const auto& member : core_->members().members) {
    if (!member.voter)
      continue;
    voters.insert(to_string(member.id));
    const auto summary = summaries_.fresh(member.id, now());
    if (summary && !member.observer && standing_of(summary->digest, vip_.managed) <= standing::ill &&
        !summary->digest.shows(sign_of_failed_add))
      candidates.insert(summary->id);
  }
  link_verdict_ = core_->members().is_voter(core_->self())
                      ? compare_links(known, voters, candidates, lapses_.is_repeated())
                      : link_verdict{};
}

void consensus_impl::take_summaries(const std::string& bytes) {
  if (auto summaries = msg::decode_summaries(bytes); summaries && core_)
    summaries_.take(std::move(*summaries), core_->members(), core_->self(), now());
}

std::optional<announcement> consensus_impl::announcement_of(raft::node_id member) const {
  if (member == core_->self() && !own_.leaves_for.empty())
    return announcement{own_.leaves_for, {leaving_user_, leaving_figures_}, leaving_since_};
  const auto* known = summaries_.last_of(member);
  if (known != nullptr && now() - known->made < cause_counts_for && !known->summary.digest.leaves_for.empty())
    return announcement{known->summary.digest.leaves_for, known->summary.leaving, known->made};
  // The digest comes first, and releases before 0.6.0 send nothing else.
  if (const auto* digest = digests_.of(member, now(), cause_counts_for);
      digest != nullptr && !digest->leaves_for.empty())
    return announcement{digest->leaves_for, {}, now()};
  return std::nullopt;
}

void consensus_impl::track_changes() {
  auto& changes = config_.memory->changes;
  const auto active = active_node();
  const auto contact = active != core_->self() ? core_->last_leader_contact()
                       : holds_lease()         ? std::optional(now())
                                               : std::nullopt;
  std::optional<raft::instant> vacant_since;
  for (const auto& member : core_->members().members) {
    const auto* known = changes.last_active().is_nil() ? summaries_.last_of(member.id) : nullptr;
    if (known == nullptr || !known->summary.active_id.empty() || known->summary.leaving.stopped_ms == 0)
      continue;
    const auto since = known->made - std::chrono::milliseconds(known->summary.leaving.stopped_ms);
    vacant_since = std::min(since, vacant_since.value_or(since));
  }
  changes.observe({now(), core_->cluster(), active, core_->term(), core_->status().commit, contact,
                   announcement_of(changes.last_active()), vacant_since});
}

/// A leader knows nothing of a follower's log until it has acknowledged an entry of this term.
std::uint64_t consensus_impl::lag_of(const raft::peer_status& follower) const {
  const auto* known = follower.match.value == 0 ? summaries_.last_of(follower.id) : nullptr;
  if (known == nullptr || follower.behind == 0)
    return follower.behind;
  return follower.behind - std::min(follower.behind - 1, known->summary.durable_index);
}

} // namespace holdfast::consensus
