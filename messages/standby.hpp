// The room `standby`: synchronous replication between an active node and its standbys, and the stream of the log for whoever
// may have it. Also what stands in the place of consensus on a node that follows, and how the log's writer hands out its log.
#pragma once

#include "messages/cluster.hpp"
#include "messages/consensus.hpp"
#include "messages/files.hpp"
#include "messages/pair_calls.hpp"
#include "messages/restart_plan.hpp"
#include "messages/supervision.hpp"
#include "messages/vip.hpp"
#include "messages/write_bar.hpp"
#include "store/standby_records.hpp"
#include "store/stream_frame.hpp"

#include <caf/all.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace holdfast::net {
class stream_socket;
} // namespace holdfast::net

namespace holdfast::msg {

using standby_call_ptr = std::shared_ptr<const standby_call>;
using standby_answer_ptr = std::shared_ptr<const standby_answer>;

/// Somebody wants the log. The API has authenticated him and upgraded the connection.
struct stream_offer {
  std::shared_ptr<net::stream_socket> socket;
  std::string principal;
  std::string
      public_key; ///< base64, of the certificate that he showed; empty: none. A registered standby is known by it
  /// Called once, on the event loop, when the stream has ended. The request lives until then.
  std::function<void()> ended;
  bool reports_capacity = false; ///< as nodes do since release 0.5.0
};
using stream_offer_ptr = std::shared_ptr<const stream_offer>;

// ---- What the node shows of its pair.

enum class sync_state : std::uint8_t {
  connecting, ///< no stream
  syncing,    ///< receives a base or old entries, or files are missing
  in_sync,    ///< every write waits for its disk
};
[[nodiscard]] constexpr std::string_view to_string(sync_state state) {
  return state == sync_state::in_sync ? "In-Sync" : state == sync_state::syncing ? "Syncing" : "Connecting";
}

/// One consumer of the log, as its source knows it.
struct stream_row {
  std::string node; ///< ConsensusID; of a backup: a name for this stream
  std::string name; ///< host name or principal, for people
  std::string address;
  stream_purpose purpose = stream_purpose::standby;
  sync_state state = sync_state::connecting;
  bool electable = false; ///< it may be promoted
  std::uint64_t on_disk = 0;
  std::uint64_t applied = 0;
  std::uint64_t files = 0;
  std::uint64_t lag_bytes = 0;
  std::int64_t lag_ms = 0;    ///< age of the oldest entry that it does not have
  std::int64_t silent_ms = 0; ///< since it was last heard
  std::int64_t ended_ms = 0;  ///< wall time at which its last stream ended; 0: it has one, or never had
  bool operator==(const stream_row&) const = default;
};

/// Upper ends, in milliseconds, of the classes in which the times until an ack are counted; the last class has none.
inline constexpr std::array<std::uint32_t, 9> ack_classes_ms = {1, 2, 5, 10, 25, 50, 100, 500, 2000};

struct standby_status {
  bool paired = false; ///< this node is in synchronous mode
  standby_role role = standby_role::active;
  fence_record fence; ///< epoch 0: there was never a pair
  epoch seen;
  sync_state state = sync_state::connecting; ///< of this node, when it follows
  std::string active_id;                     ///< empty: not known
  std::string active_url;
  std::uint64_t first_copy_bytes = 0; ///< received of the base that is on its way
  std::uint64_t first_copy_of = 0;    ///< its size; 0: none is
  bool alone = false;                 ///< writes rest on this node's disk alone
  std::vector<stream_row> streams;
  std::array<std::uint64_t, ack_classes_ms.size() + 1> acks{};
  std::uint64_t acks_us = 0;        ///< sum of the times until an ack
  std::uint64_t diverged_files = 0; ///< in `diverged/`, not looked at by anybody yet
  std::string trouble;              ///< for people; empty: nothing is in the way
};
using standby_status_ptr = std::shared_ptr<const standby_status>;

// ---- Between the room and the sink.

/// Whom the sink follows. A null pointer: nobody.
struct sink_orders {
  std::string active_url;
  std::string expected_node; ///< ConsensusID; empty: whoever answers there
  std::string own_node;
  std::string ha_id;
  stream_purpose purpose = stream_purpose::standby;
  epoch seen;
  epoch own;               ///< of this node's last whole copy; number 0: it never had one
  fence_record history;    ///< of this node's own log
  bool promotable = false; ///< its role on the disk is that of a passive with a whole copy
};
using sink_orders_ptr = std::shared_ptr<const sink_orders>;

/// How far the sink is. Told on every change of `state` and `forked`, otherwise four times a second.
struct sink_news {
  sync_state state = sync_state::connecting;
  epoch now; ///< of the source; number 0: it was not reached
  std::string source;
  std::chrono::steady_clock::time_point
      heard{}; ///< when the source's last frame came; it sends one four times a second
  std::uint64_t source_last = 0;
  std::uint64_t on_disk = 0;
  std::uint64_t applied = 0;
  std::uint64_t base_bytes = 0; ///< received of base_of
  std::uint64_t base_of = 0;
  bool yielded = false; ///< the source said that nothing follows source_last
  /// The source's history, when this node's log holds entries that are not on the source's line.
  std::optional<fence_record> forked;
  /// This node's log is of no pair: it holds data from before, which goes to `backup/` before a first copy.
  bool foreign = false;
  std::optional<epoch> fenced; ///< the source refused this node's epoch and named that one
  std::string trouble;
  bool differs = false; ///< with `forked`: the logs differ at an unknown index within the current epoch
  epoch replayed{};     ///< the newest in this node's log when the sink started
};
using sink_news_ptr = std::shared_ptr<const sink_news>;

/// How long a standby may take to fetch content that its source waits for.
[[nodiscard]] constexpr std::chrono::seconds content_limit(std::uint64_t bytes) {
  constexpr std::uint64_t slowest = std::uint64_t{4} << 20; // a second
  return std::chrono::seconds(30 + bytes / slowest);
}

/// A source of the log is also a holder of all content that the log names.
struct content_holder {
  std::string node; ///< ConsensusID
  std::string api_url;
  std::shared_ptr<const net::peer_credentials> credentials{}; ///< that it is shown; holds a key: never logged
  bool is_standby = false; ///< it follows this node, and is asked only for content that is missing here
};
using content_holder_ptr = std::shared_ptr<const content_holder>;

// ---- The log's writer as a source.

/// Synced entries in log order.
struct log_piece {
  std::uint64_t first = 0; ///< index of the first one
  std::vector<raft::entry> entries;
  std::uint32_t chain = 0; ///< of the log after the last one
  bool gone = false;       ///< these entries are not here any more: a base is needed
};
using log_piece_ptr = std::shared_ptr<const log_piece>;

/// A part of a base file, verbatim. No bytes: there is no such base (any more).
struct base_piece {
  std::uint64_t generation = 0;
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::uint64_t file_bytes = 0;
  std::uint64_t offset = 0;
  std::string bytes;
};
using base_piece_ptr = std::shared_ptr<const base_piece>;

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::standby_call_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::standby_answer_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::stream_offer_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::standby_status_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::sink_orders_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::sink_news_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::content_holder_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::log_piece_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::base_piece_ptr)

namespace holdfast::msg {

using stream_atom = caf::atom_constant<caf::atom("stream")>;
using synced_atom = caf::atom_constant<caf::atom("synced")>;
using basefile_atom = caf::atom_constant<caf::atom("basefile")>;
using ceiling_atom = caf::atom_constant<caf::atom("ceiling")>;
using orders_atom = caf::atom_constant<caf::atom("orders")>;
using sink_atom = caf::atom_constant<caf::atom("sink")>;
using spread_atom = caf::atom_constant<caf::atom("spread")>;
using holder_atom = caf::atom_constant<caf::atom("holder")>;
using fetch_atom = caf::atom_constant<caf::atom("fetch")>;

/// standby. Restarts alone: streams end then, and come back by themselves.
using standby_actor = caf::typed_actor<
    /// From replay's feed. Null: changes were missed.
    caf::reacts_to<changes_atom, changes_ptr>, caf::reacts_to<caf::tick_atom>,
    /// From the API. A change of role may take 40 s.
    caf::replies_to<call_atom, standby_call_ptr>::with<standby_answer_ptr>,
    caf::reacts_to<stream_atom, stream_offer_ptr>, caf::replies_to<status_atom>::with<standby_status_ptr>,
    /// Has every standby that is in sync hold this content, before a name is committed for it. One that does not is
    /// in sync no more.
    caf::replies_to<spread_atom, blob>::with<content_copies>,
    /// From the log's writer: everything up to this index is on the disk here. The piece holds what this sync added, and
    /// ends at that index; null: it is to be had by reading alone.
    caf::reacts_to<synced_atom, std::uint64_t, log_piece_ptr>,
    /// From the sink.
    caf::reacts_to<sink_atom, sink_news_ptr>>;

/// What stands in the place of consensus in its group: consensus itself, or the sink of a node that follows.
using group_head_actor = supervised_actor::extend<caf::reacts_to<files_atom, files_fitness>,
                                                  /// The ceiling of the apply_gate rose.
                                                  caf::reacts_to<ceiling_atom>>;

/// The sink as the room `standby` sees it. What consensus takes as a member's message (frame_atom) is here an encoded frame for
/// the source; it is lost while there is none.
using sink_actor = group_head_actor::extend<caf::reacts_to<orders_atom, sink_orders_ptr>>;

/// transfer on a node that follows.
using following_files_actor = files_actor::extend<
    caf::reacts_to<holder_atom, content_holder_ptr>, ///< null: there is none
    /// Fetches content that has no name yet, and pins it. Answered when it is synced here.
    caf::replies_to<fetch_atom, blob>::with<file_refusal>>;

/// log_writer as a source of streams.
using log_source_actor = log_writer_actor::extend<
    /// Synced entries from this index on, about so many bytes of payload, at least one entry; none when there is no newer one.
    caf::replies_to<stream_atom, std::uint64_t, std::uint64_t>::with<log_piece_ptr>,
    /// A base file (0: the one that a newcomer is sent), from this offset, at most so many bytes.
    caf::replies_to<basefile_atom, std::uint64_t, std::uint64_t, std::uint64_t>::with<base_piece_ptr>,
    /// That actor gets (synced_atom, index, piece) now and after every sync. Asked again it changes nothing, but a new life of
    /// the writer knows nobody: repeat it.
    caf::reacts_to<synced_atom, caf::actor>>;

} // namespace holdfast::msg
