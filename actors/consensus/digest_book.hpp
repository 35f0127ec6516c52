// The newest digest of each other member, and how its clock stands to this one's. Each digest carries an exchange of times; of the
// last 64 the one with the shortest way gives the offset, and half of that way is its error. Pure: times are handed in.
#pragma once

#include "store/member_digest.hpp"

#include <raft/core.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace holdfast::consensus {

class digest_book {
public:
  /// Of a digest that is older nothing is known.
  static constexpr raft::duration fresh_for = std::chrono::seconds(2);

  void take(raft::node_id from, const msg::digest_frame& frame, raft::instant now);
  /// Null: there is none that is younger than `age`. Valid until the next call that changes the book.
  [[nodiscard]] const msg::member_digest* of(raft::node_id member, raft::instant now,
                                             raft::duration age = fresh_for) const;
  /// What goes to that member with a digest now. `wall_us`: the time of day.
  [[nodiscard]] msg::clock_exchange clocks_for(raft::node_id member, raft::instant now,
                                               std::int64_t wall_us) const;
  /// Whether no member still acts on a digest that this one sent before `sent`: each that is heard has echoed a later one, or
  /// the earlier ones have expired.
  [[nodiscard]] bool has_propagated(raft::instant sent, raft::instant now) const;
  /// That member's time of day minus `wall_us`. Nothing without a fresh digest and a completed exchange.
  [[nodiscard]] std::optional<std::chrono::milliseconds> clock_offset(raft::node_id member, raft::instant now,
                                                                      std::int64_t wall_us) const;
  /// The fresh ones.
  [[nodiscard]] std::vector<msg::heard_digest> rows(raft::instant now, std::int64_t wall_us) const;
  /// Drops members that have been silent for a minute.
  void forget_silent(raft::instant now);

private:
  struct exchange {
    std::int64_t ahead_us = 0; ///< its time of day less the steady clock here, which never jumps
    std::int64_t error_us = 0;
  };
  struct page {
    msg::member_digest digest;
    raft::instant heard;
    std::uint64_t stamp_us = 0;
    std::uint64_t echo_us = 0; ///< when this member sent the newest digest that the other has received
    std::deque<exchange> exchanges;
  };

  static void note_exchange(page& into, const msg::clock_exchange& clocks, raft::instant now);

  std::map<raft::node_id, page> pages_;
};

} // namespace holdfast::consensus
