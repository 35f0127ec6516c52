// The work of the room of files: follows the names in the store, and has its parts copy, keep, draw and give out what
// they refer to.
//
//   blobs/   content on this disk: blob_area, blob_care
//   tree/    the names as ordinary files: tree_keeper
//   links/   other members: transfer_links, puller, upload_book
//   unpack/  archives: unpacker
//   root/    failures of the file root; file_service uses it to replace this object
//
// Names come from a view of the store alone. Changes that are told only make it look sooner: twice a second the last
// change of each naming prefix is compared with that of the view the table was made from. Until what was known to be
// committed at the start is applied, nothing is pulled or swept; it would ask for what was deleted since.
// Loop thread only; never blocks. Nothing is begun after close().
#pragma once

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/watched_value.hpp"
#include "actors/transfer/root/readable_copies.hpp"
#include "actors/transfer/root/root_opening.hpp"
#include "actors/transfer/transfer_part.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::transfer {

class transfer : public std::enable_shared_from_this<transfer> {
public:
  explicit transfer(transfer_config config);
  ~transfer();

  /// Looks at everything soon; calls while it looks are taken together.
  void poke();
  void close();
  /// Hands over the open root, once. Until then, uploads and downloads wait a moment and other requests are refused.
  /// `user` is file_worker::user.
  void attach(opened_root disk, std::shared_ptr<void> user);
  /// Continues the counters of a closed one, and what it knew of the other members. Before anything else.
  void succeed(const transfer& before);
  /// With a reason, this object only reports it and relays downloads; attach an empty_root(). `hung`: even reads may block.
  void set_root_trouble(const std::string& reason, bool hung);
  void set_root_stalled(bool stalled) { facts_.root_stalled = stalled; }
  /// Whether frames::check_root has arrived since the last call.
  [[nodiscard]] bool take_root_check() { return std::exchange(facts_.root_check_requested, false); }
  void describe_state(runtime::actor_state& out) const;
  [[nodiscard]] msg::file_refusal not_ready() const;

  // As msg::following_files_actor has them. Coroutines never throw.
  void on_changes(const msg::changes_ptr& batch);
  void on_setup(msg::files_setup_ptr setup);
  void on_holder(msg::content_holder_ptr holder);
  void on_frame(const std::string& member, const msg::frame_ptr& frame);
  boost::asio::awaitable<msg::landing_result> receive(msg::upload_wish_ptr wish);
  boost::asio::awaitable<msg::upload_state> state_of(std::string upload);
  boost::asio::awaitable<msg::source_result> open_upload(std::string upload);
  boost::asio::awaitable<std::uint64_t> may_send(std::string member, std::uint64_t wanted);
  boost::asio::awaitable<msg::file_refusal> abandon(std::string upload);
  boost::asio::awaitable<msg::source_result> open(msg::blob what, bool here);
  boost::asio::awaitable<msg::file_refusal> fetch(msg::blob what);
  boost::asio::awaitable<msg::unpacked_ptr> unpack(msg::unpack_wish_ptr wish);
  boost::asio::awaitable<bool> drawn(std::uint64_t index);
  boost::asio::awaitable<std::uint64_t> handled(std::uint64_t applied);
  boost::asio::awaitable<msg::files_status_ptr> status();
  boost::asio::awaitable<std::string> control(msg::file_operation verb, std::string path);

private:
  struct parts;

  // transfer_look.cpp
  boost::asio::awaitable<void> look_until_quiet();
  boost::asio::awaitable<void> look();
  void take_disk();
  void find_lost();
  boost::asio::awaitable<void> find_start();
  boost::asio::awaitable<void> follow_names();
  void forget_log();
  boost::asio::awaitable<void> read_names(msg::view_ptr view);
  boost::asio::awaitable<void> take_changes(msg::view_ptr view);
  boost::asio::awaitable<void> keep_small_bodies(msg::view_ptr view, std::vector<msg::blob_id> ids);
  void draw_soon();
  boost::asio::awaitable<void> draw();
  void care_soon();
  boost::asio::awaitable<void> care();

  void use_setup();
  [[nodiscard]] bool uses_disk() const { return parts_ && !facts_.closed && !facts_.status.own.root_failed; }
  boost::asio::awaitable<msg::source_result> open_without_root(msg::blob what, bool here);
  /// Waits a moment for the disk, as after a start. False: there is none.
  boost::asio::awaitable<bool> has_disk();
  void look_at_doubted(const msg::blob_id& id);
  boost::asio::awaitable<std::string> is_held_by_majority(const std::string& digest);
  boost::asio::awaitable<std::string> verify(const std::string& path);
  boost::asio::awaitable<std::string> verify_tree(std::string path);
  /// Until no change waits to be drawn. False: not before `until`.
  boost::asio::awaitable<bool> await_drawing(std::chrono::steady_clock::time_point until);
  boost::asio::awaitable<std::string> adopt(std::string path, std::chrono::steady_clock::time_point until);

  transfer_config config_;
  transfer_facts facts_;
  file_table table_;
  msg::files_setup_ptr told_ = facts_.setup;   ///< by the cluster, which knows of no node that is followed
  runtime::watched_value<std::uint64_t> seen_; ///< log index of the facts' view
  bool looking_ = false;
  bool again_ = false; ///< somebody poked while it looked
  bool anew_ = true;   ///< all names are to be read again
  std::string log_of_; ///< raft id of this node, which gets another one with each log; empty: not known yet
  bool caring_ = false;
  bool drawing_ = false;
  bool draw_all_ = true;
  std::vector<file_table::name> changed_; ///< not drawn yet
  std::set<msg::blob_id> doubted_;        ///< by other members; being hashed
  std::uint64_t drawn_wanted_ = 0;        ///< log index that somebody waits for
  std::uint64_t drawn_to_ = 0;
  runtime::watched_value<bool> adopting_;
  std::uint64_t adoptions_ = 0;         ///< begun
  std::string adopted_;                 ///< path of the last one
  std::string adoption_trouble_;        ///< what it answered
  runtime::watched_value<bool> opened_; ///< set once there are parts
  std::optional<std::uint64_t> start_;  ///< what was known to be committed when the active was first heard of
  std::chrono::steady_clock::time_point cared_;
  bool root_hung_ = false;
  readable_copies readable_;
  std::unique_ptr<parts> attached_; ///< until no look is under way, because its table ignores this disk
  std::unique_ptr<parts> parts_; ///< null until the disk is open
};

} // namespace holdfast::transfer
