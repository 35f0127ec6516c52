// The node's own facts in `raft/`: identity, term, vote, and how far its log was synced. Every change is
// durable when the call returns; an error is final. Calls block; the log's writer owns one object.
//
// The host bytes of wal::meta, as this room uses them, integers little-endian; a file of an older version
// ends early:
//
//   offset size
//        0    1  bit 0  founder: this node began its cluster with a configuration of one member, entry 1
//                bit 1  recovering (raft::hard_state)
//                bit 2  copied: the node recovers because the disk is a copy, maybe an old one, and not
//                       because something is missing
//        1    8  index of an entry that is committed
//        9    8  term of that entry
//       17    8  raft::hard_state::lease in microseconds
//
// What the log holds up to the committed entry is committed too (log matching, thesis §3.5), so the next
// start may apply it.
// Requirements: CON-05, CON-15.
#pragma once

#include "actors/replay/log/disk_refusal.hpp"

#include <raft/types.hpp>
#include <wal/meta_pair.hpp>

#include <optional>
#include <string>

namespace holdfast::replay {

/// Who this node is, used when the disk does not know yet.
struct first_identity {
  raft::node_id self;
  raft::cluster_id cluster;
  bool founder = true; ///< false: wait to be told a configuration (a node that will join)
  /// The log was set aside: come back as a recovering member (raft::hard_state), which neither votes nor
  /// counts until it holds again what the others hold.
  bool from_others = false;
  /// Ends the recovery of a copied disk without a leader: all members agreed on whose copies vote again.
  bool votes_again = false;
  /// The disk turned out to be older than what this node acknowledged: as after mark_copied().
  bool copied = false;
};

/// What the last start on these directories was; main asks before the settings are read.
struct stored_identity {
  std::string node_id; ///< empty: nothing stored yet
  std::string error;   ///< not empty: the metadata is there but damaged
  /// The disk was a copy, nothing else is wrong with it, and no leader has found its log equal since.
  bool copied = false;
};
[[nodiscard]] stored_identity read_identity(wal::file_system& fs, const std::string& raft_directory);
/// The disk is a copy: what this node acknowledged since the copy was made is not on it, so it neither votes
/// nor counts until a leader found its log equal. Durable. Returns an empty string or what failed.
[[nodiscard]] std::string mark_copied(wal::file_system& fs, const std::string& raft_directory);

/// The log goes on as that of another raft id: a standby becomes a member of the cluster whose log it has. Votes are forgotten
/// with the old id. Durable; nothing happens when it was done before. Returns an empty string or what failed.
[[nodiscard]] std::string rename_node(wal::file_system& fs, const std::string& raft_directory,
                                      const std::string& node_id, const std::string& cluster_id);

class node_meta {
public:
  node_meta(wal::file_system& fs, std::string directory)
      : pair_(fs, directory), where_(std::move(directory)) {}

  /// Reads the disk. Where nothing is stored the facts are made of `first`, and stay off the disk until
  /// save_fresh().
  [[nodiscard]] std::optional<disk_refusal> load(const first_identity& first);
  [[nodiscard]] bool fresh() const { return fresh_; }
  [[nodiscard]] wal::status save_fresh();

  [[nodiscard]] const std::string& directory() const { return where_; }
  [[nodiscard]] raft::node_id self() const { return *raft::parse_node_id(meta_.node_id); }
  [[nodiscard]] raft::cluster_id cluster() const { return *raft::parse_cluster_id(meta_.cluster_id); }
  [[nodiscard]] wal::synced_hint hint() const { return meta_.hint; }
  [[nodiscard]] wal::synced_hint commit() const;
  [[nodiscard]] bool founder() const;
  /// One of the two copies on disk could not be read: the other may have forgotten a vote.
  [[nodiscard]] bool suspect() const { return suspect_; }
  /// Of a log that ends in `last`: a term can never be behind it.
  [[nodiscard]] raft::hard_state state(wal::log_term last) const;

  /// The first entry is there.
  [[nodiscard]] wal::status note_founded(const wal::synced_hint& synced);
  /// The log lost entries that other members hold; what is committed is for a leader to say.
  [[nodiscard]] wal::status begin_recovering();
  /// Before the log is lost: whatever this node acknowledged, it does not hold it any more.
  [[nodiscard]] wal::status forget_acknowledged();
  /// The log is given up whole, and a base comes from another node. Forgets also that this node began its cluster: else the
  /// next start would begin the log anew.
  [[nodiscard]] wal::status forget_log();
  /// Either may be missing; `lowered` is a new, smaller hint.
  [[nodiscard]] wal::status note(const std::optional<raft::hard_state>& state,
                                 const std::optional<wal::synced_hint>& lowered);
  [[nodiscard]] wal::status note_synced(const wal::synced_hint& synced,
                                        const std::optional<wal::synced_hint>& commit);

private:
  [[nodiscard]] wal::status save(wal::meta changed);

  wal::meta_pair pair_;
  std::string where_;
  wal::meta meta_;
  bool suspect_ = false;
  bool fresh_ = false;
};

} // namespace holdfast::replay
