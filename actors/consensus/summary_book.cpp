#include "actors/consensus/summary_book.hpp"

namespace holdfast::consensus {

void summary_book::take(std::vector<msg::member_summary> summaries, const raft::config& members,
                        raft::node_id self, raft::instant now) {
  std::erase_if(pages_, [&members](const auto& row) { return members.find(row.first) == nullptr; });
  for (auto& one : summaries) {
    const auto id = raft::parse_node_id(one.id);
    if (!id || *id == self || members.find(*id) == nullptr)
      continue;
    const raft::instant made{now.us - std::int64_t{one.age_ms} * 1000};
    if (const auto* known = last_of(*id); known == nullptr || known->made <= made)
      pages_[*id] = {std::move(one), made};
  }
}

const summary_book::page* summary_book::last_of(raft::node_id member) const {
  const auto found = pages_.find(member);
  return found == pages_.end() ? nullptr : &found->second;
}

std::optional<msg::member_summary> summary_book::fresh(raft::node_id member, raft::instant now) const {
  const auto* known = last_of(member);
  if (known == nullptr || now - known->made >= fresh_for)
    return std::nullopt;
  auto out = known->summary;
  out.age_ms = static_cast<std::uint32_t>((now - known->made) / std::chrono::milliseconds(1));
  return out;
}

std::optional<msg::member_summary> summary_from_digest(raft::node_id member, const msg::member_digest& digest,
                                                       const raft::config& members) {
  if (digest.fit_alone || digest.version.starts_with("0.2."))
    return std::nullopt;
  msg::member_summary out{.id = to_string(member), .digest = digest};
  for (std::size_t at = 0; at < members.members.size(); ++at) {
    const bool unheard = (digest.unheard >> at & 1U) != 0;
    if (const auto peer = members.members[at].id; peer != member)
      out.links.push_back({to_string(peer), {unheard ? msg::link_condition::down : msg::link_condition::up}});
  }
  return out;
}

std::vector<msg::member_summary> summaries_for(const std::string& receiver, const cluster_view& view) {
  const auto its = std::ranges::find(view, receiver, &msg::member_summary::id);
  std::vector<msg::member_summary> out;
  for (const auto& one : view) {
    const bool arrives = its != view.end() && its->link_to(one.id).condition == msg::link_condition::up &&
                         one.link_to(receiver).condition == msg::link_condition::up;
    if (&one == &view.front() || (one.id != receiver && !arrives))
      out.push_back(one);
  }
  return out;
}

} // namespace holdfast::consensus
