// How consensus, the log's writer, replay and the peers talk to one another. All payloads are shared and
// never change after they were sent. Messages between two actors keep their order, and the protocol relies on
// that:
//
//   replay  --propose, read-->  consensus  --persist-->  log_writer
//   replay  <--apply, outcomes, reads, role--  consensus  <--persisted, recovered, entries--  log_writer
//
// The three live and die together, so an answer from an earlier life reaches nobody of the next one.
#pragma once

#include "messages/actors.hpp"
#include "messages/log_digest.hpp"
#include "store/entry_kinds.hpp"
#include "store/state_image.hpp"

#include <raft/codec.hpp>
#include <raft/core.hpp>

#include <caf/all.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::msg {

using attach_atom = caf::atom_constant<caf::atom("attach")>;
using recovered_atom = caf::atom_constant<caf::atom("recovered")>;
using persist_atom = caf::atom_constant<caf::atom("persist")>;
using judged_atom = caf::atom_constant<caf::atom("judged")>;
using gate_atom = caf::atom_constant<caf::atom("gate")>;
using clean_atom = caf::atom_constant<caf::atom("clean")>;
using commit_atom = caf::atom_constant<caf::atom("commit")>;
using save_atom = caf::atom_constant<caf::atom("save")>;
using persisted_atom = caf::atom_constant<caf::atom("persisted")>;
using full_atom = caf::atom_constant<caf::atom("full")>;
using propose_atom = caf::atom_constant<caf::atom("propose")>;
using outcome_atom = caf::atom_constant<caf::atom("outcome")>;
using apply_atom = caf::atom_constant<caf::atom("apply")>;
using applied_atom = caf::atom_constant<caf::atom("applied")>;
using role_atom = caf::atom_constant<caf::atom("role")>;
using readlog_atom = caf::atom_constant<caf::atom("readlog")>;
using entries_atom = caf::atom_constant<caf::atom("entries")>;
using snapshot_atom = caf::atom_constant<caf::atom("snapshot")>;
using health_atom = caf::atom_constant<caf::atom("health")>;
using members_atom = caf::atom_constant<caf::atom("members")>;
using transfer_atom = caf::atom_constant<caf::atom("transfer")>;
using peer_atom = caf::atom_constant<caf::atom("peer")>;
using frame_atom = caf::atom_constant<caf::atom("frame")>;
using link_atom = caf::atom_constant<caf::atom("link")>;
using chunk_atom = caf::atom_constant<caf::atom("chunk")>;
using install_atom = caf::atom_constant<caf::atom("install")>;
using digests_atom = caf::atom_constant<caf::atom("digests")>;

/// What the log's writer found on disk: everything the core starts from, but time, seed and limits.
struct recovered_log {
  raft::node_id self;
  raft::cluster_id cluster;
  raft::hard_state state;
  raft::snapshot_meta snapshot;
  raft::index_t log_base;
  raft::term_t log_base_term;
  std::vector<raft::entry> log; ///< without payloads, except of configurations
  raft::index_t applied;        ///< what the loaded state holds already; the snapshot may be an older one
  raft::index_t commit;         ///< known to be committed in an earlier life; zero: nothing is known
};
using recovered_ptr = std::shared_ptr<const recovered_log>;

using persist_ptr = std::shared_ptr<const raft::persist_request>;
using entries_ptr = std::shared_ptr<const raft::ev::log_entries>;
using outcomes_ptr = std::shared_ptr<const std::vector<raft::proposal_outcome>>;
using reads_ptr = std::shared_ptr<const std::vector<raft::read_outcome>>;

/// Committed entries in log order. A compact entry comes with the configuration in effect at its index, which
/// goes into the snapshot made there.
struct apply_batch {
  std::vector<raft::entry> entries;
  std::vector<std::pair<raft::index_t, std::string>> cut_configs; ///< raft::encode_config form
};
using apply_ptr = std::shared_ptr<const apply_batch>;

/// This node's place in its cluster. Replay and the supervisor hear of every change.
/// How the previous member stopped being active, as this member observed it.
struct role_loss {
  raft::node_id member; ///< nil: this member has seen none since its start
  std::string cause{};  ///< see active_change
  departure detail{};   ///< its `stopped_ms` lasts until the next activation, and is 0 before that
};

struct role_info {
  raft::role role = raft::role::follower;
  raft::term_t term;
  raft::node_id self;
  raft::node_id leader;       ///< nil: none known
  raft::node_id active;       ///< nil: nobody is active in this term
  bool leader_silent = false; ///< a follower heard nothing of its leader for as long as the leader's lease
  bool disk_full = false;
  /// Leader only, refreshed about every second: lowest durable index of the members that answer, and whether
  /// one of them is being fed a snapshot. What compaction looks at.
  bool has_followers = false;
  std::uint64_t slowest_match = 0;
  bool snapshot_being_sent = false;
  bool deletions_only = false; ///< this leader or a majority is low on disk space
  role_loss previous{};        ///< before `active`, or the last one while there is none
  std::uint64_t wanted_snapshot = 0; ///< the highest member_digest::wants_snapshot_after

  /// Unlike consensus_status::holds_activation(), it does not depend on the lease.
  [[nodiscard]] bool holds_activation() const { return !active.is_nil() && active == self; }
};

inline constexpr std::string_view low_space_refusal =
    "no space left on the disk or in the memory of the active node or of a majority: only deletions are accepted";

/// Answer to a membership change or a hand-over.
struct admin_result {
  bool done = false;
  std::string reason;   ///< for people, when not done
  bool unknown = false; ///< when not done: it may have been, or still be, done all the same
};

struct group_wiring;
using group_wiring_ptr = std::shared_ptr<const group_wiring>;
struct members_info;
using members_ptr = std::shared_ptr<const members_info>;

enum class link_state : std::uint8_t { up, down, refused };

/// Bytes of a base file on their way to a member, over the bulk connection.
struct snapshot_bytes {
  raft::snapshot_meta meta;
  std::uint64_t offset = 0;
  std::string bytes;
};
using snapshot_bytes_ptr = std::shared_ptr<const snapshot_bytes>;
using frame_ptr = std::shared_ptr<const std::string>; ///< one encoded raft::message
using frame_parts = std::vector<frame_ptr>;           ///< the same in pieces (raft::encode_in_parts)

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::recovered_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::persist_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::entries_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::outcomes_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::reads_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::apply_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::role_info)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::group_wiring_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::members_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::admin_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::log_digest)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::link_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::snapshot_bytes_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::frame_ptr) // and raft::payload_ptr, the same type
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::state_image_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::view_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::activation)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::raft::snapshot_meta)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::raft::log_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::frame_parts)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::raft::node_id)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::raft::membership_change)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::raft::ev::snapshot_available)

namespace holdfast::msg {

/// The local face of a remote member, as consensus sees it. It owns its queues and drops what is too much:
/// consensus never waits for a peer.
using peer_actor =
    caf::typed_actor<caf::reacts_to<frame_atom, frame_ptr>, caf::reacts_to<frame_atom, frame_parts>,
                     caf::reacts_to<chunk_atom, snapshot_bytes_ptr>>;

/// consensus: owns the raft core.
using consensus_actor = caf::typed_actor<
    /// The first message.
    caf::reacts_to<attach_atom, group_wiring_ptr>,
    // From log_writer.
    caf::reacts_to<recovered_atom, recovered_ptr>, caf::reacts_to<persisted_atom, std::uint64_t>,
    /// Whether the disk is full now, with the reason. A reason alone: space is low, and only deletions fit.
    caf::reacts_to<full_atom, bool, std::string>, caf::reacts_to<entries_atom, entries_ptr>,
    /// A snapshot stands on disk (also after an install); the log may start later now.
    caf::reacts_to<snapshot_atom, raft::ev::snapshot_available>,
    /// Receiving: bytes stored so far; installed or thrown away.
    caf::reacts_to<chunk_atom, std::uint64_t, std::uint64_t>,
    caf::reacts_to<install_atom, std::uint64_t, bool>,
    // From replay. Contexts are chosen by the sender; outcomes go to replay under the same context.
    caf::reacts_to<propose_atom, std::uint64_t, std::uint8_t, raft::payload_ptr>,
    /// A command. Consensus encodes it, once it has put indexes in place of its provisional revisions.
    caf::reacts_to<propose_atom, std::uint64_t, transaction_ptr>, caf::reacts_to<read_atom, std::uint64_t>,
    /// Applied up to this index, and who is active there.
    caf::reacts_to<applied_atom, std::uint64_t, activation>,
    // From links and peers: the peer actor of a member (null: it is gone), with the newest version of raft
    // messages that the member reads; the state of the member's link; a raft message; snapshot bytes.
    caf::reacts_to<peer_atom, raft::node_id, peer_actor, std::uint8_t>,
    caf::reacts_to<link_atom, raft::node_id, link_state>, caf::reacts_to<frame_atom, frame_ptr>,
    caf::reacts_to<chunk_atom, snapshot_bytes_ptr>,
    /// From replay: why its state cannot be trusted; empty: it can (again).
    caf::reacts_to<judged_atom, std::string>,
    /// Saves the current commit index. True if a start without a leader now applies at least that much.
    caf::replies_to<save_atom>::with<bool>,
    // From the API.
    caf::reacts_to<caf::tick_atom>, caf::replies_to<status_atom>::with<consensus_status>,
    caf::replies_to<members_atom, raft::membership_change>::with<admin_result>,
    /// Hand-over: target (nil: the best candidate), milliseconds until it is given up.
    caf::replies_to<transfer_atom, raft::node_id, std::uint64_t>::with<admin_result>,
    /// The same, with the user and the reason.
    caf::replies_to<transfer_atom, raft::node_id, std::uint64_t, std::string, std::string>::with<admin_result>>;

/// log_writer: the one thread that touches `wal/` and `raft/`.
using log_writer_actor = caf::typed_actor<
    /// Opens the log, then tells consensus and replay what was found. First message.
    caf::reacts_to<attach_atom, group_wiring_ptr>, caf::reacts_to<persist_atom, persist_ptr>,
    caf::reacts_to<readlog_atom, raft::log_read>,
    /// What is committed: index and term. The writer keeps it for the next start, and may wait a moment to
    /// write it.
    caf::reacts_to<commit_atom, std::uint64_t, std::uint64_t>,
    /// Writes it without that wait. False if the committed entry itself is not on disk yet.
    caf::replies_to<save_atom>::with<bool>,
    /// From replay: the state at a cut, for base.<n>: index, encoded configuration, view.
    caf::reacts_to<snapshot_atom, std::uint64_t, frame_ptr, view_ptr>,
    /// Sending a base to a member, receiving one from a member, putting a received one in place.
    caf::reacts_to<chunk_atom, raft::snapshot_meta, std::uint64_t, std::uint64_t, peer_actor>,
    caf::reacts_to<chunk_atom, snapshot_bytes_ptr>, caf::reacts_to<install_atom, raft::snapshot_meta, bool>,
    caf::replies_to<digests_atom, std::uint64_t>::with<log_digest>>;

/// replay as the group sees it; everybody else holds it as replay_actor.
using replay_group_actor = replay_actor::extend<
    /// The first message.
    caf::reacts_to<attach_atom, group_wiring_ptr>,
    /// From log_writer at start, before the state: the commit index that it had saved.
    caf::reacts_to<recovered_atom, std::uint64_t>,
    /// From a standby's sink: the log has reached the end of the active node's at this index.
    caf::reacts_to<commit_atom, std::uint64_t>,
    /// The state of the newest snapshot on disk (null: empty), at start and after an install; the snapshot's
    /// size in bytes and the last index on disk.
    caf::reacts_to<snapshot_atom, state_image_ptr, std::uint64_t, std::uint64_t>,
    caf::reacts_to<apply_atom, apply_ptr>, caf::reacts_to<outcome_atom, outcomes_ptr>,
    caf::reacts_to<read_atom, reads_ptr>, caf::reacts_to<role_atom, role_info>,
    /// base.<n> for the cut at this index stands on disk: its size in bytes.
    caf::reacts_to<snapshot_atom, std::uint64_t, std::uint64_t>, caf::reacts_to<caf::tick_atom>,
    /// The members have compared their states at that index: this node's is right (it serves again), or
    /// wrong.
    caf::reacts_to<judged_atom, std::uint64_t, bool>,
    /// Moves the log to that format (version_gate). Answered as a write is.
    caf::replies_to<gate_atom, std::uint32_t>::with<write_result>,
    /// True when no file of the log has secrets in the clear that are sealed by now. Otherwise the active cuts them off at
    /// once: somebody wants a copy.
    caf::replies_to<clean_atom>::with<bool>>;

/// Gets the role and the members at the start and at every change.
using role_observer_actor =
    caf::typed_actor<caf::reacts_to<role_atom, role_info>, caf::reacts_to<members_atom, members_ptr>>;

struct group_wiring {
  consensus_actor consensus;
  replay_group_actor replay;
  log_writer_actor log_writer;
  role_observer_actor observer{}; ///< may be null
};

} // namespace holdfast::msg
