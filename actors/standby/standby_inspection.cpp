// What `holdfast actors inspect` shows of this folder's actors.
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/standby/sink/sink_impl.hpp"
#include "actors/standby/standby.hpp"

namespace holdfast::standby {

void standby::describe_state(runtime::actor_state& out) const {
  out.add("pair", "{}", facts_.paired ? to_string(facts_.role.role) : "none");
  out.add("problem", "{}", facts_.conflict.empty() ? facts_.trouble : facts_.conflict);
  for (const auto& [id, row] : facts_.streams) {
    out.add("stream to " + row.name, "{}, synced {}, {} bytes behind", to_string(row.state), row.on_disk,
            row.lag_bytes);
    if (row.purpose == msg::stream_purpose::standby && row.on_disk < facts_.synced)
      out.waits_for(
          {"the acknowledgement", "consensus", row.node, fmt::format("of entry {}", row.on_disk + 1)},
          std::chrono::milliseconds(row.lag_ms));
  }
}

void sink_impl::describe_state(runtime::actor_state& out) const {
  out.add("role", "follows the active node of a pair");
  if (!plan_)
    return out.waits_for({"the log to be opened", "log_writer"});
  const auto& news = plan_->news();
  out.add("stream", "{}", to_string(news.state));
  out.add("log", "last {} on the active node; synced {}, applied {}", news.source_last, news.on_disk,
          news.applied);
  if (news.base_of > 0)
    out.add("snapshot", "{} of {} bytes received", news.base_bytes, news.base_of);
  if (plan_->awaits_disk())
    out.waits_for({"a sync of the log", "log_writer"}, runtime::actor_state::routine);
  if (waits_for_replay_)
    out.waits_for({"entries to be applied", "replay"}, runtime::actor_state::routine);
  if (news.state == msg::sync_state::connecting)
    out.waits_for({"a connection to the active node",
                   nullptr,
                   {},
                   news.trouble.empty() ? "" : "(" + news.trouble + ")"});
}

} // namespace holdfast::standby
