// The uploads that this member receives, by id, and the objects through which their bytes come. Loop thread only. At most
// 64 at once, 48 of them of one user. A second request for the same upload ends the first.
// Requirements: PRE-06.
#pragma once

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/watched_value.hpp"
#include "actors/transfer/links/transfer_links.hpp"
#include "actors/transfer/links/upload_chain.hpp"
#include "actors/transfer/links/upload_rules.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::transfer {

class upload_book : transfer_part {
public:
  static constexpr std::size_t most = 64;
  static constexpr std::size_t most_of_a_user = 48; ///< whoever opens all he can leaves places for others

  /// `stop_copying`: ends a copy of that upload which this member makes of another one's, and returns when nobody writes
  /// any more.
  upload_book(const transfer_tools& with, transfer_links& links,
              std::function<boost::asio::awaitable<void>(std::string id)> stop_copying)
      : transfer_part(with), links_(links), stop_copying_(std::move(stop_copying)) {}

  boost::asio::awaitable<msg::landing_result> receive(msg::upload_wish_ptr wish);
  boost::asio::awaitable<msg::upload_state> state_of(std::string id);
  /// Of those that clients send at this moment. Unlike state_of() it disturbs none.
  [[nodiscard]] std::vector<msg::upload_copies> copies() const;
  /// Its bytes as they arrive, for a member that copies them.
  boost::asio::awaitable<msg::source_result> open(std::string id);
  /// Deletes it here and everywhere.
  boost::asio::awaitable<msg::file_refusal> abandon(std::string id);
  /// `offer`, `whole`, `drop` and `progress` of a member.
  void take(const std::string& member, const files_frame& frame);
  /// True when bytes of it came from a client lately: no member can be the one that receives it.
  [[nodiscard]] bool is_receiving(const std::string& id) const;
  /// Ends what a client sent here: it goes on elsewhere.
  boost::asio::awaitable<void> leave(std::string id);
  /// At every look: parts that nobody goes on with are deleted after their time.
  void look();
  void describe_state(runtime::actor_state& out) const;
  void close();

private:
  struct upload;
  class client_landing;
  class growing_source;
  using upload_ptr = std::shared_ptr<upload>;
  using instant = std::chrono::steady_clock::time_point;

  struct finished {
    msg::upload_wish wish;
    msg::blob what;
    instant at;
  };

  // upload_book.cpp
  [[nodiscard]] msg::file_refusal no_place(const msg::upload_wish& wish) const;
  static msg::file_refusal go_on_with(upload& one, const finished& known);
  static msg::file_refusal wrong_offset(const upload& one);
  boost::asio::awaitable<msg::file_refusal> begin_part(upload_ptr one);
  boost::asio::awaitable<msg::file_refusal> hash_arrived(upload_ptr one);
  boost::asio::awaitable<void> end(upload_ptr one);
  [[nodiscard]] msg::file_refusal no_room(std::uint64_t needed) const;
  [[nodiscard]] bool fits_majority(std::uint64_t needed) const;
  boost::asio::awaitable<void> drop_old();
  boost::asio::awaitable<void> prefer_part(std::string id);

  // upload_landing.cpp
  [[nodiscard]] msg::landing_ptr make_landing(upload_ptr one);
  [[nodiscard]] msg::file_refusal end_of(const upload& one) const;
  [[nodiscard]] msg::file_refusal refusal_of(const wal::error& error, const upload& one) const;
  void offer(upload& one);
  boost::asio::awaitable<msg::file_refusal> let_others_follow(upload_ptr one, std::uint64_t reach);
  boost::asio::awaitable<msg::file_refusal> write(upload_ptr one, std::string piece);
  boost::asio::awaitable<msg::file_refusal> pause(upload_ptr one);
  boost::asio::awaitable<msg::landed> finish(upload_ptr one);
  boost::asio::awaitable<msg::file_refusal> close_part(upload_ptr one);
  boost::asio::awaitable<msg::file_piece> read_growing(upload_ptr one, std::shared_ptr<blob_reader> from,
                                                       std::uint64_t at, std::size_t room);

  transfer_links& links_;
  std::function<boost::asio::awaitable<void>(std::string)> stop_copying_;
  std::map<std::string, upload_ptr> uploads_;
  std::map<std::string, msg::upload_wish> told_; ///< by other members: they receive these
  std::map<std::string, finished> finished_;     ///< lately, for whoever asks what became of them
  instant cleaned_;
};

/// One upload. Its writer is used by one piece of work at a time.
struct upload_book::upload {
  upload(const msg::upload_wish& begun, std::string self, instant now)
      : wish(begun), window(std::move(self), now), touched(now) {}

  msg::upload_wish wish;
  std::shared_ptr<part_writer> writer;
  std::uint64_t arrived = 0;
  upload_window window;
  upload_chain chain;
  runtime::watched_value<bool> busy; ///< set too whenever something else changed
  bool ended = false;                ///< another request goes on with it, or its client left
  std::optional<msg::blob> what;     ///< once it is whole
  instant touched;
  instant offered; ///< to other members, last
};

} // namespace holdfast::transfer
