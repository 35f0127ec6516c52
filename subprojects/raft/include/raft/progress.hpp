// What a leader knows about one peer's log, and how fast it may send. Three states: `probe` finds where the
// logs agree, one message at a time; `replicate` streams ahead of the answers within a count and a byte
// limit; `snapshot` waits until the peer holds a snapshot, because the entries it needs are gone.
#pragma once

#include <raft/bulk_window.hpp>
#include <raft/message.hpp>

#include <map>

namespace holdfast::raft {

/// Appends sent and not yet answered, oldest first; a ring of fixed size.
class inflight_window {
public:
  void reset(std::uint32_t max_messages);
  [[nodiscard]] bool empty() const { return count_ == 0; }
  [[nodiscard]] bool full(byte_count max_bytes) const {
    return count_ == ring_.size() || bytes_ >= max_bytes;
  }
  void add(index_t last, byte_count bytes, instant sent = {});
  /// The newest message was made longer before it left.
  void extend_newest(index_t last, byte_count more);
  void answered(index_t match);
  [[nodiscard]] byte_count newest_bytes() const;
  [[nodiscard]] byte_count oldest_bytes() const;
  [[nodiscard]] instant oldest_sent() const { return ring_[head_].sent; }
  [[nodiscard]] byte_count bytes() const { return bytes_; }
  void clear();

private:
  struct record {
    index_t last;
    byte_count bytes;
    instant sent;
  };
  std::vector<record> ring_;
  std::size_t head_ = 0;
  std::size_t count_ = 0;
  byte_count bytes_;
};

enum class progress_state : std::uint8_t { probe, replicate, snapshot };
[[nodiscard]] const char* to_string(progress_state s);

struct snapshot_progress {
  snapshot_meta meta;
  byte_count stored; ///< as last reported by the peer
  byte_count sent;   ///< where the next chunk begins
  instant last_activity;
  /// Where each unconfirmed chunk ends, and when it was first sent. A repeated chunk crosses none of these offsets: the peer
  /// takes only a chunk that begins where its bytes end, and the first copies may still arrive.
  std::map<std::uint64_t, instant> ends{};
};

/// Times one entry after another from its append on the leader to the peer's acknowledgement.
class latency_meter {
public:
  /// Call whenever `match` or `last`, the end of the leader's log, may have changed.
  void observe(index_t match, index_t last, instant now, duration memory);
  /// Drops the running measurement.
  void cancel() { awaited_ = {}; }
  /// The longest of the running measurement and of the kept ones that ended within `memory`.
  [[nodiscard]] duration recent(instant now, duration memory) const;

private:
  struct sample {
    duration took{0};
    instant ended;
  };
  index_t awaited_; ///< 0: no measurement is running
  instant since_;
  instant period_began_; ///< a period lasts half of `memory`
  sample current_;       ///< the longest of this period, and when its last one ended
  sample previous_;      ///< and of the one before
};

struct progress {
  node_id id;
  progress_state state = progress_state::probe;
  index_t match;       ///< durable at the peer, as far as known
  index_t next;        ///< the next entry to send
  index_t told_commit; ///< the commit index it was last told
  bool recovering = false;
  std::uint64_t recovery_mark = 0; ///< as last heard; goes back with the next heartbeat
  bool probe_pending = false;      ///< probe: a message is out
  byte_count probe_bytes;          ///< of the entries in that message
  bool disk_read_pending = false;
  instant last_sent;  ///< append
  instant last_ack;   ///< append answer that moved something
  instant last_heard; ///< anything
  // Catch-up in rounds (dissertation §4.2.1): one ends when the peer holds what the leader's log held at its
  // beginning. Entries alone do not tell how far behind a peer is; a few may be many megabytes.
  index_t round_end;
  instant round_began;
  bool round_was_short = false; ///< the last one took less than an election timeout
  std::uint64_t answered_round = 0;
  inflight_window inflight;
  std::optional<snapshot_progress> snapshot;
  latency_meter latency;
  bulk_window window;
  std::uint64_t timed_round = 0; ///< the heartbeat round that measures the round trip
  instant timed_round_sent;

  void become_probe();
  void become_replicate();
};

} // namespace holdfast::raft
