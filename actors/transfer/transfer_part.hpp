// What every part of the room works with. `transfer` owns all of it and the parts, and outlives their work.
#pragma once

#include "actors/transfer/blobs/blob_store.hpp"
#include "actors/transfer/file_table.hpp"
#include "actors/transfer/file_worker.hpp"
#include "actors/transfer/transfer_config.hpp"
#include "messages/standby.hpp"
#include "store/object_view.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace holdfast::transfer {

/// The one thing that the parts share. Whoever sets a member is named beside it; the others read. Loop thread only.
struct transfer_facts {
  msg::files_setup_ptr setup = std::make_shared<const msg::files_setup>(); ///< never null (transfer)
  /// Of a node that follows an active one: it holds all content that the log names. Null: there is none (transfer).
  msg::content_holder_ptr source;
  msg::view_ptr view; ///< that `table` was made from; null: none yet (transfer)
  bool caught_up =
      false; ///< what was known to be committed at the start is applied: pulling and sweeping begin (transfer)
  /// `own` (blob_care and file_table), `bad` (blob_care), `strangers`, `aside`, `aside_directory`, `names_clash`,
  /// `shares_tree_with` (tree_keeper), all others (transfer, transfer_links, puller, upload_book).
  msg::files_status status;
  bool root_stalled = false; ///< see hang_detector::is_stalled() (transfer)
  bool root_check_requested = false; ///< see frames::check_root (set by transfer_links, cleared by transfer)
  std::map<std::string, msg::files_state> heard; ///< by raft id, as each member said (transfer_links)
  std::map<std::string, std::chrono::steady_clock::time_point> heard_at; ///< the same (transfer_links)
  std::map<std::string, std::chrono::microseconds> round_trips; ///< of idle links, by raft id (link_pace)
  std::set<msg::blob_id> damaged;    ///< counted in `status.bad` and not replaced yet (blob_care)
  std::set<msg::blob_id> unreadable; ///< here, but not held after an I/O error (blob_care)
  /// Content that came or went since the tree was drawn: its names are drawn anew (transfer_part::note).
  std::vector<msg::blob_id> moved;
  bool closed = false; ///< nothing more begins (transfer)

  void note_good_copy(const msg::blob_id& id) {
    status.repaired += damaged.erase(id);
    unreadable.erase(id);
  }
};

struct transfer_tools {
  const transfer_config& config;
  transfer_facts& facts;
  file_table& table;
  file_worker& worker;
  blob_store& blobs;
  file_disk& disk;            ///< below file_root
  std::function<void()> poke; ///< something changed: transfer looks at everything again soon
  /// The room itself: whoever works on after an await holds it.
  std::weak_ptr<void> life = {};
};

/// ConsensusID of this node, under which people know it; its raft id while there is none.
[[nodiscard]] std::string own_name(const msg::files_setup& setup);

class transfer_part {
protected:
  explicit transfer_part(const transfer_tools& with)
      : config_(with.config), facts_(with.facts), table_(with.table), worker_(with.worker),
        blobs_(with.blobs), disk_(with.disk), poke_(with.poke), life_(with.life) {}

  /// Runs `work` on the loop. The room lives until it ends; what it throws is logged under `what`.
  void begin(const char* what, std::function<boost::asio::awaitable<void>()> work) const;
  /// The same, but the actor's exit does not cancel it.
  void clean_up(const char* what, std::function<boost::asio::awaitable<void>()> work) const;
  /// Waits until bulk of that size may move, and counts it. Before each piece that is read or written.
  boost::asio::awaitable<void> take_turn(std::uint64_t bytes) const;
  /// This content came to this disk, or went: `table` knows it, and its names are drawn anew.
  void note(const msg::blob_id& id, bool held);

  const transfer_config& config_;
  transfer_facts& facts_;
  file_table& table_;
  file_worker& worker_;
  blob_store& blobs_;
  file_disk& disk_;
  std::function<void()> poke_;
  std::weak_ptr<void> life_;
};

} // namespace holdfast::transfer
