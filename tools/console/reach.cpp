#include "tools/console/reach.hpp"

#include <algorithm>

namespace holdfast::cli::console {

namespace {

const line* own_link(const model& seen, const member& from, const std::string& to) {
  const auto found =
      std::ranges::find_if(from.links, [&to](const line_ptr& link) { return link->text("Peer") == to; });
  return seen.answers(from) && found != from.links.end() ? found->get() : nullptr;
}

} // namespace

const line* link_between(const model& seen, const member& from, const member& to) {
  if (seen.answers(from))
    return own_link(seen, from, to.id);
  for (const auto& witness : seen.members()) {
    const auto* link = own_link(seen, witness, from.id);
    if (link == nullptr)
      continue;
    for (const auto& row : link->list("PeerLinks")) {
      if (row.text("ConsensusID") == to.id)
        return &row;
    }
  }
  return nullptr;
}

msg::link_condition condition_of(const line* link) {
  if (link == nullptr)
    return msg::link_condition::unknown;
  const auto named = msg::link_condition_named(link->text("State"));
  return named == msg::link_condition::unknown && !link->flag("Up") ? msg::link_condition::down : named;
}

const member* heard_by(const model& seen, const member& one) {
  std::vector<const member*> reached;
  for (const auto& other : seen.members()) {
    if (&other != &one && seen.answers(other))
      reached.push_back(&other);
  }
  for (std::size_t at = 0; at < reached.size(); ++at) {
    for (const auto& next : seen.members()) {
      if (std::ranges::count(reached, &next) > 0 ||
          !works(condition_of(link_between(seen, *reached[at], next))))
        continue;
      if (&next == &one)
        return reached[at];
      reached.push_back(&next);
    }
  }
  return nullptr;
}

} // namespace holdfast::cli::console
