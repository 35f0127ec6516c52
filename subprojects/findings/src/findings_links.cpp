// Broken, one-way and lossy links. Every member in reach derives the same findings, because the member that a finding is
// filed under depends only on the view.
#include "findings/findings_parts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

namespace holdfast::findings {

namespace {

constexpr const char* broken_link_remedy =
    "check the firewalls, routes and MTU between these hosts, in both directions; both members are running";
constexpr const char* lossy_link_remedy = "check the cables, interfaces, switch ports and MTU on that path "
                                          "(`ip -s link` counts errors); `holdfast console "
                                          "links` shows all links";

/// A pair of members, with the link in each direction.
struct member_pair {
  const examined_member* from;
  const examined_member* to;
  msg::link_health there;
  msg::link_health back;

  void reverse() {
    std::swap(from, to);
    std::swap(there, back);
  }
};

bool fails_one_way(const msg::link_health& link) {
  return link.quality.condition == msg::link_condition::blocked ||
         link.quality.condition == msg::link_condition::one_way;
}

bool is_faulty(const msg::link_health& link) {
  return is_broken(link.quality.condition) || fails_one_way(link);
}

bool is_lossy(const msg::link_health& link) {
  return link.quality.condition == msg::link_condition::lossy;
}

/// The pairs for which `test` holds in either direction. Each begins at the member with more such links, or else at one that
/// is not `spared`.
std::vector<member_pair> pairs_where(const std::vector<examined_member>& members,
                                     bool (*test)(const msg::link_health&), const std::string& spared) {
  std::vector<member_pair> out;
  std::map<std::string, int> counts;
  for (const auto& from : members) {
    for (const auto& to : members) {
      if (from.id >= to.id || !is_in_reach(from) || !is_in_reach(to))
        continue;
      member_pair pair{&from, &to, link_of(from, to.id), link_of(to, from.id)};
      if (!test(pair.there) && !test(pair.back))
        continue;
      ++counts[from.id];
      ++counts[to.id];
      out.push_back(std::move(pair));
    }
  }
  const auto rank = [&](const examined_member* one) {
    return std::tuple(counts[one->id], one->id != spared, one->name);
  };
  for (auto& pair : out) {
    if (rank(pair.from) < rank(pair.to))
      pair.reverse();
  }
  return out;
}

/// By the ConsensusID of `from`, and within that by the name of `to`.
std::map<std::string, std::vector<member_pair>> by_first_member(std::vector<member_pair> pairs) {
  std::ranges::sort(pairs, {}, [](const member_pair& one) { return one.to->name; });
  std::map<std::string, std::vector<member_pair>> out;
  for (auto& pair : pairs)
    out[pair.from->id].push_back(std::move(pair));
  return out;
}

std::string listed(const std::vector<std::string>& items, const char* last_separator) {
  if (items.size() == 1)
    return items.front();
  return fmt::format("{} {} {}", fmt::join(items.begin(), items.end() - 1, ", "), last_separator,
                     items.back());
}

/// A clause on the members that reach all of `ends`, which shows that none of these is down.
std::string witnesses_of(const std::vector<examined_member>& members, const std::vector<std::string>& ends) {
  std::vector<std::string> witnesses;
  for (const auto& one : members) {
    const auto reaches = [&one](const std::string& end) {
      return works(link_of(one, end).quality.condition);
    };
    if (is_in_reach(one) && std::ranges::count(ends, one.id) == 0 && std::ranges::all_of(ends, reaches))
      witnesses.push_back(one.id);
  }
  if (witnesses.empty())
    return {};
  std::ranges::sort(witnesses, {}, [&members](const std::string& id) { return name_of(members, id); });
  return fmt::format("; {} {} {}", listed(witnesses, "and"), witnesses.size() == 1 ? "reaches" : "reach",
                     ends.size() == 2 ? "both" : "all of them");
}

void look_at_broken_links(const std::vector<examined_member>& members, std::vector<finding>& out) {
  auto pairs = pairs_where(members, is_faulty, "");
  for (auto& pair : pairs) {
    if (fails_one_way(pair.back) && !fails_one_way(pair.there))
      pair.reverse();
  }
  for (const auto& [id, links] : by_first_member(std::move(pairs))) {
    std::vector<std::string> peers;
    for (const auto& pair : links)
      peers.push_back(pair.to->id);
    auto ends = peers;
    ends.push_back(id);
    const auto& first = links.front();
    const bool one_way =
        std::ranges::all_of(links, fails_one_way, &member_pair::there) && !fails_one_way(first.back);
    const auto& trouble = first.there.trouble.empty() ? first.back.trouble : first.there.trouble;
    const auto detail = one_way           ? " (one way: the other direction works)"
                        : trouble.empty() ? ""
                                          : " (" + trouble + ")";
    out.push_back(
        {"link-down", severity::warning, id,
         fmt::format("{} cannot reach {}{}{}", id, listed(peers, "or"), witnesses_of(members, ends), detail),
         broken_link_remedy, peers});
  }
}

/// The leader's links carry the most packets, so that loss shows there first, whichever end causes it.
void look_at_lossy_links(const std::vector<examined_member>& members, const std::string& leader,
                         std::vector<finding>& out) {
  for (const auto& [id, links] : by_first_member(pairs_where(members, is_lossy, leader))) {
    std::vector<std::string> peers;
    std::vector<std::string> figures;
    for (const auto& pair : links) {
      const bool outbound = pair.there.quality.loss_percent > pair.back.quality.loss_percent;
      peers.push_back(pair.to->id);
      figures.push_back(fmt::format("{} % {} {}", (outbound ? pair.there : pair.back).quality.loss_percent,
                                    outbound ? "to" : "from", pair.to->id));
    }
    out.push_back({"link-lossy", severity::warning, id,
                   fmt::format("{} loses packets on its {}: {}", id, links.size() == 1 ? "link" : "links",
                               listed(figures, "and")),
                   lossy_link_remedy, peers});
  }
}

} // namespace

void examine_links(const std::vector<examined_member>& members, const std::string& leader,
                   std::vector<finding>& out) {
  look_at_lossy_links(members, leader, out);
  look_at_broken_links(members, out);
}

} // namespace holdfast::findings
