// The part of a console's session that looks inside: the steps of a write, the slowest writes, and the messages of an actor.
#include "actors/api/console/console_session.hpp"

#include "actors/protocol/inspection/actor_names.hpp"
#include "actors/runtime/inspection/message_trace.hpp"
#include "util/json_fields.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

constexpr auto trace_step = std::chrono::milliseconds(100);
constexpr std::size_t most_traces = 4;

/// Turns times of the steady clock into microseconds of the wall clock, all by one reading, so that their differences stay exact.
class wall_times {
public:
  [[nodiscard]] std::int64_t us(std::int64_t steady_time_ns) const {
    return (steady_time_ns + ahead_ns_) / 1000;
  }

private:
  std::int64_t ahead_ns_ =
      std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count() - steady_ns();
};

std::string noted_write_json(std::uint64_t id, const noted_write& write, const wall_times& wall) {
  return json::encode_object("Id", id, "Index", write.times.index, "Method", write.method, "Path", write.path,
                             "Principal", write.principal, "AtUs", wall.us(write.times.received_ns), "TookUs",
                             write.times.took_ns() / 1000, "Forwarded", write.times.forwarded);
}

std::string marked_peer(const std::vector<msg::routed_member>& members, std::uint32_t peer) {
  const auto digits = fmt::format("{:08x}", peer);
  const auto found =
      std::ranges::find_if(members, [&](const auto& one) { return one.raft_id.ends_with(digits); });
  return peer == 0 ? std::string() : found != members.end() ? found->consensus_id : digits;
}

} // namespace

awaitable<void> console_session::trace_write(const console_command& command) {
  const msg::health_query nothing;
  const auto clock = co_await with_.system.node.health(nothing);
  const wall_times wall;
  if (const auto* write = with_.writes.find(command.write))
    out_.send("write", noted_write_json(command.id, *write, wall));
  for (const auto& mark : with_.writes.marks_of(command.write))
    out_.send("mark",
              json::encode_object("Id", command.id, "Index", command.write, "Step", to_string(mark.step),
                                  "Peer", marked_peer(members_, mark.peer), "AtUs", wall.us(mark.at_ns),
                                  "ClockOffsetUs", clock ? clock->clock_offset_us : 0, "ClockErrorUs",
                                  clock ? clock->clock_error_us : -1));
}

void console_session::trace_slowest(const console_command& command) {
  const wall_times wall;
  for (const auto* write : with_.writes.slowest(steady_ns()))
    out_.send("write", noted_write_json(command.id, *write, wall));
  for (const auto* request : with_.system.shared.node.other_requests->slowest(steady_ns()))
    out_.send("request", noted_write_json(command.id, *request, wall));
}

/// Empty, or why not.
std::string console_session::begin_trace(const console_command& command) {
  const auto cards = protocol::find_actors(*with_.directory, members_, command.actor);
  if (cards.empty())
    return protocol::no_such_actor(command.actor);
  if (traces_.size() >= most_traces || !traces_.emplace(command.id, true).second)
    return "a stream allows at most four traces, each with a unique Id: stop one";
  start(trace_actor(command, cards.front()));
  return {};
}

awaitable<void> console_session::trace_actor(console_command command, runtime::card_ptr card) {
  const auto trace = std::make_shared<runtime::message_trace>(command.filter);
  card->recorder().subscribe(trace);
  const auto began = steady::now();
  std::uint64_t matched = 0;
  std::uint64_t shown = 0;
  while (!ended_ && traces_[command.id] && who_->superuser()) {
    const auto lasted = std::chrono::duration_cast<std::chrono::milliseconds>(steady::now() - began);
    const auto allowed =
        std::min(command.count, runtime::message_recorder::kept +
                                    command.per_second * static_cast<std::uint64_t>(lasted.count()) / 1000);
    const wall_times wall;
    const auto batch = trace->take();
    matched += batch.entries.size() + batch.dropped;
    const bool congested = out_.congested();
    for (const auto& [message, from] : batch.entries) {
      if (shown >= allowed || congested)
        continue;
      ++shown;
      const auto sender = protocol::with_member_names(from, members_);
      const bool from_actor = with_.directory->find(runtime::label_text(message.sender)) != nullptr;
      out_.send("message",
                json::encode_object("Id", command.id, "Actor", command.actor, "Word",
                                    runtime::word_text(message.word), "From", from_actor ? sender : "",
                                    "Sender", sender, "AtUs", wall.us(message.began_ns), "WaitedUs",
                                    message.waited_ns < 0 ? -1 : message.waited_ns / 1000, "TookUs",
                                    message.took_ns / 1000, "Task", runtime::label_text(message.task),
                                    "Awaited", runtime::label_text(message.awaited), "AwaitedUs",
                                    message.awaited == nullptr ? 0 : message.awaited_ns / 1000));
    }
    if (shown >= command.count || lasted >= command.span)
      break;
    co_await rest(trace_step);
  }
  traces_.erase(command.id);
  out_.send("traced", json::encode_object("Id", command.id, "Actor", command.actor, "Shown", shown, "LeftOut",
                                          matched - shown));
}

} // namespace holdfast::api
