#include "actors/consensus/write_marker.hpp"

#include <utility>

namespace holdfast::consensus {

using runtime::write_step;

void write_marker::mark(write_step step, std::uint64_t first, std::uint64_t last, raft::node_id peer) {
  card_.marks().add({first, last, card_.began_ns(), static_cast<std::uint32_t>(peer.low), step});
}

void write_marker::appended(const raft::persist_request& request, bool leader) {
  if (request.entries.empty())
    return;
  on_disk_.push_back(
      {request.sequence, request.entries.front().index.value, request.entries.back().index.value});
  mark(leader ? write_step::proposed : write_step::received, on_disk_.back().first, on_disk_.back().last);
}

void write_marker::persisted(std::uint64_t sequence) {
  for (; !on_disk_.empty() && on_disk_.front().sequence <= sequence; on_disk_.pop_front())
    mark(write_step::synced, on_disk_.front().first, on_disk_.front().last);
}

/// The first answer of a term says nothing of when the entries before its last one were taken.
void write_marker::mark_answer(write_step step, const raft::message& message, raft::node_id peer) {
  const auto* answer = std::get_if<raft::append_response>(&message.body);
  if (answer == nullptr || answer->rejected || answer->match.value == 0)
    return;
  if (std::exchange(term_, message.term) != message.term)
    matched_.clear();
  const auto last = answer->match.value;
  auto& before = matched_.try_emplace(peer, last - 1).first->second;
  if (last > before)
    mark(step, std::exchange(before, last) + 1, last, peer);
}

void write_marker::sent(const raft::message& message) {
  const auto* request = std::get_if<raft::append_request>(&message.body);
  if (request != nullptr && !request->entries.empty())
    mark(write_step::sent, request->entries.front().index.value, request->entries.back().index.value,
         message.to);
  mark_answer(write_step::told, message, message.to);
}

void write_marker::received(const raft::message& message) {
  mark_answer(write_step::heard, message, message.from);
}

void write_marker::committed(const std::vector<raft::entry>& entries) {
  if (!entries.empty())
    mark(write_step::committed, entries.front().index.value, entries.back().index.value);
}

} // namespace holdfast::consensus
