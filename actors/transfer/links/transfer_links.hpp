// What this member tells the others about files, and what it knows from them. Loop thread only.
#pragma once

#include "actors/runtime/watched_value.hpp"
#include "actors/transfer/links/files_frame.hpp"
#include "actors/transfer/transfer_part.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace holdfast::transfer {

class transfer_links : transfer_part {
public:
  explicit transfer_links(const transfer_tools& with) : transfer_part(with) {}

  /// To one member (raft id), or to every one ("").
  void send(const files_frame& frame, const std::string& member = {});
  /// Notes what a member said; answers `who` and `probe`. What concerns uploads and pulls is theirs (transfer).
  void take(const std::string& member, const files_frame& frame);
  /// Tells a member that waits for it that this content is here, once it is synced and pinned.
  void promise(const std::string& member, const msg::blob_id& id);
  /// Twice a second: own state, to consensus too (files_fitness).
  void tell();
  /// Raft ids of the members that hold all of these, once they are a majority. Asks every second. Empty: no majority
  /// until `until`. `own`: this node must be among them.
  boost::asio::awaitable<std::vector<std::string>>
  majority_of(std::vector<msg::blob_id> ids, std::chrono::steady_clock::time_point until, bool own = true);
  /// Has others copy what is whole here and has no name yet, as at the end of an upload, until a majority holds it.
  /// Empty, or why it does not.
  boost::asio::awaitable<std::string> spread(std::vector<msg::blob> what);
  /// Why no upload is taken now: a member is too old (it is named), or no majority is linked.
  [[nodiscard]] msg::file_refusal why_not() const;
  /// Members in reach that said lately that they hold it.
  [[nodiscard]] std::vector<std::string> holders_of(const msg::blob_id& id) const;
  /// Its copy was wrong: it is believed again once it says anew that it holds it.
  void forget_holder(const msg::blob_id& id, const std::string& member);
  /// By that member's last report.
  [[nodiscard]] bool has_failed_root(const std::string& member) const;
  /// What the other members said last.
  [[nodiscard]] std::vector<msg::member_files> others() const;

private:
  using instant = std::chrono::steady_clock::time_point;

  void take_state(const std::string& member, const msg::files_state& state);
  void answer(const std::string& member, const frames::who& question);
  boost::asio::awaitable<void> forget_deleted(std::vector<msg::blob_id> ids);
  void tell_consensus(instant now);
  void forget_old(instant now);
  /// How much of some content is known to be held, from its first on. An archive brings 200,000, which cannot all be
  /// looked up at each news.
  struct counted {
    struct row {
      std::size_t held = 0;
      std::size_t asked = 0; ///< up to there, at `at`
      instant at;
    };
    std::map<std::string, row> by; ///< by raft id
    bool here = false;             ///< all of it is synced here, and pinned
    instant since;
    std::uint64_t doubts = 0; ///< as doubts_ was
  };
  /// Goes on counting. False: others get their turn on the loop first.
  bool count_held(const std::vector<msg::blob_id>& ids, counted& known, instant now) const;
  [[nodiscard]] std::vector<std::string> holders_of_all(std::size_t all, const counted& known) const;
  void ask_for_rest(const std::vector<msg::blob_id>& ids, counted& known, instant now);

  std::unordered_map<msg::blob_id, std::map<std::string, instant>>
      held_by_;                       ///< as members said, within their pins
  std::uint64_t doubts_ = 0;          ///< grows when somebody is believed no more
  runtime::watched_value<bool> news_; ///< set whenever held_by_ grows
  msg::files_fitness fitness_;
  instant told_;
  instant judged_;
  instant forgot_;
};

} // namespace holdfast::transfer
