// Looks after the content that is here: settles small bodies, sweeps what has no name, hashes all of it in turn, and
// watches the room on the disk. Loop thread only; the disk is touched on file workers.
// Requirements: PRE-07, C-09.
#pragma once

#include "actors/transfer/blobs/sweep_rules.hpp"
#include "actors/transfer/transfer_part.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::transfer {

/// How far the look at all content is; kept in .holdfast/scrub, so that restarts do not begin it anew.
struct scrub_mark {
  std::int64_t since_ms = 0; ///< end of the last whole look, or the first start
  std::int64_t whole_ms = 0; ///< end of the last whole look; 0: none yet
  /// The look that is under way has seen everything up to here.
  std::optional<msg::blob_id> after;
};
[[nodiscard]] std::string to_json(const scrub_mark& mark);
[[nodiscard]] std::optional<scrub_mark> parse_scrub_mark(std::string_view json);

class blob_care : transfer_part {
public:
  /// `tell_members`: that this member's copy of some content was damaged; may be null.
  explicit blob_care(const transfer_tools& with, std::function<void(const msg::blob_id&)> tell_members = {})
      : transfer_part(with), tell_members_(std::move(tell_members)) {}

  /// About every second, one call at a time. Fills free_bytes, full and settled of the facts' own state, and the store's
  /// small bodies go once a majority has settled them (on the active).
  boost::asio::awaitable<void> look();
  /// Hashes these now. Answers with how many were bad.
  boost::asio::awaitable<std::size_t> verify(std::vector<msg::blob_id> ids);
  /// That content was found wrong: it is looked at once more, set aside, counted, told to watchers, and wanted again.
  boost::asio::awaitable<void> doubt(msg::blob_id id);

private:
  using instant = std::chrono::steady_clock::time_point;

  boost::asio::awaitable<void> watch_room();
  boost::asio::awaitable<void> settle(std::uint64_t young_bytes);
  boost::asio::awaitable<void> find_settled(msg::view_ptr view);
  boost::asio::awaitable<void> drop_bodies();
  boost::asio::awaitable<void> sweep();
  boost::asio::awaitable<std::vector<msg::blob_id>> unnamed();
  [[nodiscard]] bool is_full(const disk_room& room) const;

  boost::asio::awaitable<void> scrub();
  boost::asio::awaitable<void> look_at_all(std::vector<msg::blob_id> ids);
  boost::asio::awaitable<void> save_mark();
  boost::asio::awaitable<blob_health> hash(msg::blob_id id, bool slowly);
  void show_scrub_age();

  std::function<void(const msg::blob_id&)> tell_members_;
  std::uint64_t young_bytes_ = 0;
  instant unsettled_since_{};  ///< small bodies came that are not known to be synced; zero: none
  std::uint64_t settled_ = 0;  ///< log index
  std::string settled_as_;     ///< raft id of this node then: it gets another one with each log
  std::uint64_t dropped_ = 0;  ///< small bodies up to here left the store
  std::uint64_t dropping_ = 0; ///< index of the last deletion: the view has to reach it first
  sweep_book unnamed_;
  instant swept_{};
  bool scrubbing_ = false;
  instant scrubbed_{}; ///< when scrub() began last
  std::optional<scrub_mark> mark_;
};

} // namespace holdfast::transfer
