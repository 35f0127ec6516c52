// Leaves the marks of consensus (actors/runtime/mark_ring.hpp): one for each batch of entries that takes a step. Its time is that at which
// the actor began with the present message, so a mark reads no clock. The actor's thread.
#pragma once

#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/mark_ring.hpp"

#include <raft/message.hpp>
#include <raft/output.hpp>

#include <deque>
#include <unordered_map>

namespace holdfast::consensus {

class write_marker {
public:
  /// `card` outlives this.
  explicit write_marker(const runtime::actor_card& card) : card_(card) {}

  /// Before anything of that output is sent.
  void appended(const raft::persist_request& request, bool leader);
  void persisted(std::uint64_t sequence);
  void sent(const raft::message& message);
  void received(const raft::message& message);
  void committed(const std::vector<raft::entry>& entries);

private:
  struct batch {
    std::uint64_t sequence = 0;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  void mark(runtime::write_step step, std::uint64_t first, std::uint64_t last, raft::node_id peer = {});
  void mark_answer(runtime::write_step step, const raft::message& message, raft::node_id peer);

  const runtime::actor_card& card_;
  std::deque<batch> on_disk_; ///< not durable yet
  raft::term_t term_;
  std::unordered_map<raft::node_id, std::uint64_t>
      matched_; ///< the last index told to, or heard of, each member in this term
};

} // namespace holdfast::consensus
