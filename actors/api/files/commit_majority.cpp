// Whether enough voters hold content that is to get a name. holdfastd-unsafe has this file once more, with a planted fault.
#include "actors/api/files/commit_rules.hpp"

#ifdef HOLDFAST_UNSAFE_FAULTS
#include "util/unsafe_fault.hpp"
#endif

#include <algorithm>

namespace holdfast::api {

void require_majority(const file_commit& commit, const msg::routing_view& members) {
  if (!members.clustered || commit.body || !commit.from.empty() ||
      (commit.names.size() == 1 && commit.names.front().path.ends_with('/')))
    return;
#ifdef HOLDFAST_UNSAFE_FAULTS
  if (msg::unsafe_fault("skip-spread"))
    return;
#endif
  const auto own = std::count_if(members.voters.begin(), members.voters.end(), [&](const std::string& voter) {
    return std::find(commit.holders.begin(), commit.holders.end(), voter) != commit.holders.end();
  });
  if (!members.joint && static_cast<std::size_t>(own) * 2 > members.voters.size())
    return;
  auto refusal = unavailable("POST", members.joint ? "The voters of this cluster are changing"
                                                   : std::to_string(own) + " of " +
                                                         std::to_string(members.voters.size()) +
                                                         " voters hold the content, which is not a majority");
  refusal.not_done = true;
  throw api_error(std::move(refusal));
}

} // namespace holdfast::api
