// What a node that follows does with each frame of the stream. Pure: no clock, no CAF, no Asio. Requirements: SYN-05, SYN-06.
#pragma once

#include "messages/consensus.hpp"
#include "messages/log_digest.hpp"
#include "messages/standby.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::standby {

/// The log up to `index` must have this chain value, or it is not the source's.
struct chain_check {
  std::uint64_t index = 0;
  std::uint32_t chain = 0;
};

/// What is to be done next, in this order.
struct sink_steps {
  std::optional<std::uint64_t> cut_from;     ///< drop this entry and all after it first: they are of no pair
  std::vector<raft::entry> persist;          ///< append these to the log
  msg::apply_batch apply;                    ///< they are on the disk: replay may apply them
  std::optional<raft::snapshot_meta> expect; ///< a base begins: its file comes in pieces
  std::optional<msg::stream::piece> store;   ///< a piece of it
  bool install = false;                      ///< the file is whole: put it in place of the log
  std::optional<chain_check> compare;        ///< look whether the log is still equal; see on_chain()
  std::optional<msg::blob> fetch;            ///< hold this content, then say so
  std::optional<msg::stream_frame> answer;   ///< to the source
  bool realtime = false;                     ///< the answer says for the first time that the end was reached
  bool wait = false;                         ///< the next frame waits until the disk has taken this one
  std::string close;                         ///< why the stream must end; for people
};

/// For people: why this node does not follow `node`, whose log is not of this pair (msg::of_one_pair).
[[nodiscard]] std::string other_pair_text(const std::string& node);

class sink_plan {
public:
  struct own_log {
    std::uint64_t last = 0; ///< on the disk
    std::uint64_t term = 0;
    std::uint32_t chain = 0;
    std::uint64_t applied = 0;
    std::string members; ///< configuration in effect at `applied`, as in a config entry
    /// The log holds nothing but the entry with which a lone node begins. It is given up for the source's first one.
    bool only_founded = false;
  };
  explicit sink_plan(own_log log);

  void follow(const msg::sink_orders& orders);
  /// The epochs in the store once the whole log has been applied. Call it before the first hello().
  void on_replayed(const msg::fence_record& history);
  /// The first frame of a connection. Nothing while entries of the last one are on their way to the disk.
  [[nodiscard]] std::optional<msg::stream::hello> hello();
  [[nodiscard]] sink_steps on_frame(const msg::stream_frame& frame);
  /// Everything up to here is synced.
  [[nodiscard]] sink_steps on_disk(std::uint64_t index);
  /// Applied up to `index`; all content that entries up to `files` name is held. The next ack tells.
  void on_applied(std::uint64_t index, std::uint64_t files);
  /// What the log has where `wanted` was to be compared.
  [[nodiscard]] sink_steps on_chain(const chain_check& wanted, std::uint32_t found);
  /// The state that came of the log is not the source's.
  [[nodiscard]] sink_steps distrust(const std::string& why);
  /// So many bytes of the base's file are stored. Also the answer to `expect`: a part may be there from before.
  [[nodiscard]] sink_steps on_stored(std::uint64_t generation, std::uint64_t bytes);
  /// The base stands in place of the log, or was thrown away.
  [[nodiscard]] sink_steps on_installed(bool good);
  /// The disk has dropped the entries that it had no room for. `end` is what it has.
  void on_dropped(const msg::log_digest& end);
  /// The connection is gone: what was on its way is forgotten.
  void on_lost(const std::string& why);
  /// An entry that was on the disk before this life began: replay has to apply it too.
  void hand(raft::entry entry, msg::apply_batch& to);
  /// This connection has reached the end of the source's log.
  [[nodiscard]] bool is_live() const { return live_at_ && realtime_; }
  /// How far this node is, for the source.
  [[nodiscard]] msg::stream::ack ack() const;
  [[nodiscard]] bool awaits_disk() const { return !unsynced_.empty(); }
  [[nodiscard]] const msg::sink_news& news() const { return news_; }

private:
  struct coming_base {
    msg::stream::base what;
    std::uint64_t stored = 0;
    std::uint32_t chain = 0;
    std::string members;
    bool announced = false;  ///< the disk has said how much of it is there already
    bool installing = false; ///< the disk puts it in place, whatever becomes of the connection
  };

  sink_steps take(const msg::stream::welcome& frame);
  sink_steps take(const msg::stream::base& frame);
  sink_steps take(const msg::stream::piece& frame);
  sink_steps take(const msg::stream::entries& frame);
  sink_steps take(const msg::stream::live& frame);
  sink_steps take(const msg::stream::beat& frame);
  sink_steps take(const msg::stream::yield& frame);
  sink_steps take(const msg::stream::bye& frame);
  sink_steps take(const msg::stream::fetch& frame);
  /// Frames that only a sink sends.
  template <class Other>
  sink_steps take(const Other&) {
    return end("the peer sent a frame that only a standby may send");
  }
  [[nodiscard]] static sink_steps end(std::string why);
  /// Refuses a source that a newer epoch has overtaken, and begins anew where this one begins an epoch.
  [[nodiscard]] std::optional<sink_steps> judge_epoch(const msg::epoch& now);
  void consider_live(sink_steps& out);
  void consider_in_sync();
  /// What the source sends goes on from this log's end: its history is that of this log.
  void on_one_line();

  own_log log_; ///< `last` and `chain`: of what the disk was given
  std::uint64_t on_disk_ = 0;
  std::uint64_t handed_ = 0; ///< replay was given everything up to here
  std::uint64_t files_ = 0;
  std::deque<raft::entry> unsynced_;
  std::deque<chain_check> unchecked_;
  msg::sink_orders orders_;
  msg::fence_record history_;               ///< of the log's own line
  std::optional<msg::fence_record> theirs_; ///< the source's, until it is known to be the same line
  msg::epoch seen_;
  msg::epoch now_; ///< of this connection's source
  std::optional<coming_base> base_;
  std::optional<std::uint64_t> live_at_;
  bool realtime_ = false;   ///< the source was told that live_at_ is on the disk
  bool counted_ = false;    ///< the source is the active node of this pair
  bool wants_base_ = false; ///< the log turned out to be another one
  std::uint64_t generation_ = 1;
  msg::sink_news news_;
};

/// The end of what was found, and the configuration that is in effect where replay stands.
[[nodiscard]] sink_plan::own_log found_log(const msg::recovered_log& found, const msg::log_digest& end);

} // namespace holdfast::standby
