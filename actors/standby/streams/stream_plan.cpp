#include "actors/standby/streams/stream_plan.hpp"

#include <algorithm>

namespace holdfast::standby {

namespace {

/// Whether the entry lies on this log's own line, as the epochs tell. For an entry that is not here any more.
bool on_own_line(const msg::fence_record& fence, const msg::epoch& written_in, std::uint64_t index) {
  if (fence.now.which == written_in)
    return true;
  const auto& before = fence.before;
  const auto found = std::find_if(before.begin(), before.end(),
                                  [&](const msg::begun_epoch& one) { return one.which == written_in; });
  if (found == before.end())
    return false;
  const auto& next = found + 1 == before.end() ? fence.now : *(found + 1);
  return index < next.index;
}

} // namespace

stream_start plan_stream(const msg::stream::hello& from, const source_facts& here) {
  using kind = stream_start::kind;
  if (from.version != msg::stream_version)
    return {kind::refuse, "this node speaks version " + std::to_string(msg::stream_version) +
                              " of the log's stream, the other one version " + std::to_string(from.version)};
  if (from.purpose != msg::stream_purpose::backup && from.ha_id != here.ha_id)
    return {kind::refuse, "the HaID of this node is '" + here.ha_id + "', that of the other one '" +
                              from.ha_id + "': they must match"};
  if (from.seen > here.fence.now.which)
    return {kind::fenced,
            "epoch " + std::to_string(from.seen.number) + " of node " + from.seen.node + " is newer"};
  if (from.generation != 0)
    return {kind::base, ""};
  if (from.last == 0)
    return {here.first <= 1 ? kind::go_on : kind::base, ""};
  if (here.chain)
    return {*here.chain != from.chain     ? kind::fork
            : from.last + 1 >= here.first ? kind::go_on
                                          : kind::base,
            ""};
  // Nobody gets an entry that its source does not have on its disk: one from the future is of another line.
  if (from.last > here.last || !on_own_line(here.fence, from.own, from.last))
    return {kind::fork, ""};
  return {kind::base, ""};
}

} // namespace holdfast::standby
