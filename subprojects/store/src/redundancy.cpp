#include "store/redundancy.hpp"

#include <algorithm>
#include <cassert>
#include <functional>
#include <utility>

namespace holdfast::msg {

namespace {

using replica_test = bool (*)(const replica&);

bool is_voter(const replica& one) {
  return one.votes;
}
bool is_responding_voter(const replica& one) {
  return one.votes && one.responds;
}
bool is_storing(const replica& one) {
  return one.stores;
}
bool serves_files(const replica& one) {
  return one.responds && one.has_files;
}
bool is_complete_voter(const replica& one) {
  return one.votes && serves_files(one);
}
bool stores_uploads(const replica& one) {
  return one.stores && one.takes_files;
}

std::size_t count_of(const std::vector<replica>& members, replica_test test) {
  return static_cast<std::size_t>(std::ranges::count_if(members, test));
}

/// False for a cluster at its limit for files. A member that is late or down must not make it look like one.
bool has_room_for_uploads(const std::vector<replica>& members, std::size_t majority) {
  return count_of(members, [](const replica& one) { return one.votes && one.takes_files; }) >= majority;
}

/// The storing members that are linked with that one in both directions, itself included. 0 if it cannot become active.
std::size_t reach_of(const std::vector<replica>& members, std::size_t one) {
  assert(members.size() <= 64);
  if (!members[one].stores || !members[one].eligible)
    return 0;
  const auto hears = [&members](std::size_t from, std::size_t to) {
    return (members[from].unheard >> to & 1U) == 0;
  };
  std::size_t count = 0;
  for (std::size_t other = 0; other < members.size(); ++other)
    count += members[other].stores && hears(one, other) && hears(other, one) ? 1 : 0;
  return count;
}

/// Marks that member as down and returns it as it was. It keeps its position, to which `unheard` refers.
replica take_down(std::vector<replica>& members, std::string_view id) {
  const auto found = std::ranges::find(members, id, &replica::id);
  if (found == members.end())
    return {.votes = false, .responds = false};
  auto before = *found;
  found->responds = found->stores = false;
  return before;
}

std::string describe_lack(const replica& one, obstacle::kind what) {
  using kind = obstacle::kind;
  if (!one.responds)
    return "does not respond";
  if (what == kind::files)
    return "does not hold all files";
  if (!one.votes)
    return "has no vote yet";
  if (what == kind::quorum)
    return {};
  if (what == kind::copies)
    return one.has_files ? "" : "does not hold all files";
  if (!one.stores)
    return one.lacks_space ? "lacks disk space or memory for the data" : "does not keep up with the log";
  if (what == kind::uploads)
    return one.takes_files ? "" : "cannot store new files";
  if (what == kind::storage)
    return {};
  if (one.eligible)
    return "has no link to enough of the others";
  if (one.observer)
    return "is an observer";
  return one.holds_address ? "cannot serve requests" : "cannot hold the virtual IP";
}

std::vector<obstacle> obstacles_without(std::vector<replica> members, std::string_view id, std::size_t voters,
                                        bool for_good) {
  using kind = obstacle::kind;
  const auto majority = voters / 2 + 1;
  const bool took_uploads = has_room_for_uploads(members, majority);
  take_down(members, id);
  std::vector<obstacle> out;
  const auto add = [&](kind what, std::string text) {
    std::string separator = ": ";
    for (const auto& one : members) {
      if (const auto lack = describe_lack(one, what); one.id != id && !lack.empty())
        text += std::exchange(separator, "; ") + one.name + " " + lack;
    }
    out.push_back({what, std::move(text)});
  };
  const auto shortfall = [&](replica_test test, const char* doing) {
    return std::to_string(count_of(members, test)) + " of " + std::to_string(voters) +
           " voting members would " + doing + ", and " + std::to_string(majority) + " must";
  };
  std::size_t best_reach = 0;
  for (std::size_t one = 0; one < members.size(); ++one)
    best_reach = std::max(best_reach, reach_of(members, one));

  if (count_of(members, is_responding_voter) < majority) {
    add(kind::quorum, "Writes would stop, because " + shortfall(is_responding_voter, "respond"));
    for_good = for_good && !std::ranges::all_of(members, &replica::has_files);
  } else if (count_of(members, is_storing) < majority) {
    add(kind::storage, "Writes would stop, because " + shortfall(is_storing, "store them"));
  } else if (best_reach < majority) {
    add(kind::role, "No member could be active");
  } else if (took_uploads && count_of(members, stores_uploads) < majority) {
    add(kind::uploads, "Uploads would stop, because " + shortfall(stores_uploads, "store them"));
  }
  if (count_of(members, serves_files) == 0 && members.size() > 1)
    add(kind::files, "No other member would serve all files");
  else if (for_good && count_of(members, is_complete_voter) < majority)
    add(kind::copies, "Files could be lost, because " + shortfall(is_complete_voter, "hold them all"));
  return out;
}

} // namespace

std::vector<obstacle> obstacles_to_stop(std::vector<replica> members, std::string_view id) {
  const auto voters = count_of(members, is_voter);
  return obstacles_without(std::move(members), id, voters, false);
}

std::vector<obstacle> obstacles_to_destroy(std::vector<replica> members, std::string_view id) {
  const auto voters = count_of(members, is_voter);
  return obstacles_without(std::move(members), id, voters, true);
}

std::vector<obstacle> obstacles_to_remove(std::vector<replica> members, std::string_view id) {
  auto others = members;
  const auto leaving = take_down(others, id);
  const auto voters = count_of(members, is_voter) - (leaving.votes ? 1 : 0);
  auto out = obstacles_without(std::move(members), id, voters, true);
  std::erase_if(out, [&leaving](const obstacle& one) {
    switch (one.what) {
    case obstacle::kind::storage:
    case obstacle::kind::uploads:
      return !leaving.stores;
    case obstacle::kind::role:
      return !leaving.stores || !leaving.eligible;
    case obstacle::kind::files:
    case obstacle::kind::copies:
      return !leaving.votes;
    default:
      return false;
    }
  });
  return out;
}

std::vector<std::string> safe_successors(std::vector<replica> members, std::string_view active) {
  const auto majority = count_of(members, is_voter) / 2 + 1;
  take_down(members, active);
  const bool looks_redundant = count_of(members, is_responding_voter) >= majority;
  std::vector<std::string> out;
  for (std::size_t one = 0; one < members.size(); ++one) {
    if (serves_files(members[one]) && reach_of(members, one) >= (looks_redundant ? majority : 1))
      out.push_back(members[one].id);
  }
  return out;
}

std::size_t failure_tolerance(const std::vector<replica>& members, std::size_t voters) {
  const auto majority = voters / 2 + 1;
  std::vector<std::size_t> reach;
  reach.reserve(members.size());
  for (std::size_t one = 0; one < members.size(); ++one)
    reach.push_back(reach_of(members, one));
  std::ranges::sort(reach, std::greater{});
  const auto holders = count_of(members, serves_files);
  const auto uploading = count_of(members, stores_uploads);
  // At worst, n failures take the n best connected members, and the next best loses n of its peers.
  const auto survives = [&](std::size_t failures) {
    return failures < reach.size() && reach[failures] >= majority + failures && holders > failures &&
           (!has_room_for_uploads(members, majority) || uploading >= majority + failures);
  };
  std::size_t failures = 0;
  while (survives(failures + 1))
    ++failures;
  return failures;
}

} // namespace holdfast::msg
