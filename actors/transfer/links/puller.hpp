// Copies what is missing from other members: one streamed GET each, from the byte where the last one ended. Loop thread
// only. The bytes come over the API of the holder, with the cluster's certificates:
//
//   GET /api/v3/system/consensus/files/<64 hex>        Range: bytes=N-
//   GET /api/v3/system/consensus/files/in/<upload id>  Range: bytes=N-   ends when the upload does
//       If the upload has finished, the response may name its digest in X-Holdfast-Finished-As.
#pragma once

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/watched_value.hpp"
#include "actors/transfer/links/link_pace.hpp"
#include "actors/transfer/links/pull_plan.hpp"
#include "actors/transfer/links/transfer_links.hpp"
#include "net/http/http_client.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace holdfast::transfer {

class puller : transfer_part {
public:
  puller(const transfer_tools& with, transfer_links& links)
      : transfer_part(with), links_(links), pace_(with, links) {}

  /// Begins what is due; called at every look.
  void look();
  /// `held`, `whole` and `echo` of a member.
  void take(const std::string& member, const files_frame& frame);
  [[nodiscard]] link_pace& pace() { return pace_; }
  /// Copies an upload that another member receives, while it arrives: from that one, or from one that copies it too.
  void follow(const std::string& member, const frames::offer& offer);
  [[nodiscard]] bool is_following(const std::string& upload) const { return follows_.contains(upload); }
  /// Its bytes as they arrive, for the next member that copies them.
  boost::asio::awaitable<msg::source_result> open_followed(std::string upload);
  /// Ends such a copy. On return nobody writes to its part any more.
  boost::asio::awaitable<void> leave(std::string upload);
  /// A reader waits for this content: a source that gives it out while it is copied here.
  boost::asio::awaitable<msg::source_result> read_through(msg::blob what);
  /// A source that reads the content from other members and stores nothing here.
  [[nodiscard]] msg::source_result relay(const msg::blob& what);
  /// Whether the other node of the pair has the content, or has not said that it lacks it.
  [[nodiscard]] bool source_may_have(const msg::blob_id& id) const {
    return facts_.source && !source_lacks_.contains(id);
  }
  /// Content that has no name yet: 0 once it is synced here and kept for a while (blob_store::pinned_ms).
  boost::asio::awaitable<msg::file_refusal> bring(msg::blob what);
  void describe_state(runtime::actor_state& out) const;
  void close();

private:
  using instant = std::chrono::steady_clock::time_point;

  /// How far content is that somebody reads while it comes. Outlives a change of the holder.
  struct arrival {
    std::uint64_t bytes = 0;
    bool all_came = false; ///< of an upload: its stream ended as it should
    bool is_whole = false;
    bool is_wrong = false; ///< what came had another digest
    runtime::watched_value<bool> news;
  };
  /// One copy under way.
  struct copy {
    std::string part;     ///< its name on the disk: the digest, or the id of the upload
    std::string from;     ///< raft id
    std::string receiver; ///< of an upload: the member that its client sends it to
    std::optional<std::pair<std::string, frames::offer>> next; ///< where it goes on after this one
    std::optional<msg::blob> what;                             ///< of an upload: none
    std::optional<msg::blob> ends_as; ///< of an upload that is whole where it is received
    msg::upload_wish wish;
    std::shared_ptr<arrival> to = std::make_shared<arrival>();
    std::shared_ptr<net::client_cancel> cancel = std::make_shared<net::client_cancel>();
    std::shared_ptr<part_writer> writer;
    std::uint64_t told = 0; ///< to the member that receives the upload
    instant told_at;
    bool shared = false;   ///< another member writes it into the same directory
    bool unwanted = false; ///< its last name is gone: nothing is kept
    runtime::watched_value<bool> over;
  };
  using copy_ptr = std::shared_ptr<copy>;
  class copied_source;
  class followed_source;
  /// Reads content from a holder where the copy is far from being.
  struct far_reader {
    msg::blob what;
    std::uint64_t at = 0;
    std::shared_ptr<net::client_cancel> cancel = std::make_shared<net::client_cancel>();
    std::unique_ptr<net::client_stream> stream;
  };
  /// For content of a member.
  struct question {
    std::string member; ///< raft id
    std::string target; ///< below system/consensus/files/
    std::uint64_t from = 0;
    std::shared_ptr<net::client_cancel> cancel;
  };
  struct awaited {
    msg::blob what;
    instant until;
  };

  // puller.cpp
  void plan_all(instant now);
  void begin_due(instant now);
  [[nodiscard]] std::vector<pull_wish> wishes(instant now);
  void stop_unwanted(const std::vector<pull_wish>& all);
  void ask_for_holders(instant now);
  void count_lost();
  void count_rate(instant now);
  void tell_complete();
  void begin_copy(const pull_order& order);
  void on_whole(const std::string& member, const frames::whole& end);

  // followed_upload.cpp
  boost::asio::awaitable<msg::file_piece> read_followed(copy_ptr of, std::shared_ptr<blob_reader> from,
                                                        std::uint64_t at, std::size_t most);

  // read_through.cpp
  boost::asio::awaitable<msg::file_piece> read_copied(std::shared_ptr<arrival> of,
                                                      std::shared_ptr<far_reader> far,
                                                      std::shared_ptr<blob_reader> from, std::uint64_t at,
                                                      std::size_t most);
  [[nodiscard]] std::vector<std::string> possible_holders(const msg::blob_id& id) const;
  boost::asio::awaitable<msg::file_piece> read_far(std::shared_ptr<far_reader> far, std::uint64_t at,
                                                   std::size_t most);

  // pulled_blob.cpp
  void renew_client();
  boost::asio::awaitable<pull_end> run(copy_ptr one);
  boost::asio::awaitable<pull_end> fetch(copy_ptr one);
  boost::asio::awaitable<bool> is_there(std::optional<msg::blob_id> id);
  boost::asio::awaitable<std::string> open_part(copy_ptr one);
  pull_end keep(copy& one, const msg::blob_id& id);
  [[nodiscard]] std::optional<msg::content_holder> find_holder(const std::string& member) const;
  boost::asio::awaitable<std::unique_ptr<net::client_stream>> ask(question what);
  boost::asio::awaitable<bool> take_bytes(copy_ptr one, net::client_stream& from);
  boost::asio::awaitable<pull_end> finish(copy_ptr one);
  boost::asio::awaitable<void> put_away(copy_ptr one);
  void tell_progress(copy& one);

  transfer_links& links_;
  link_pace pace_;
  pull_plan plan_;
  std::unique_ptr<net::http_client> client_;
  std::shared_ptr<const net::peer_credentials> shown_; ///< what the client was made with
  std::string own_ip_;
  std::unordered_map<msg::blob_id, copy_ptr> copies_;
  std::map<std::string, copy_ptr> follows_; ///< by upload
  std::map<std::string, frames::offer> offers_;
  std::map<std::string, std::string> useless_; ///< by upload: a member that copies it and could not give it
  std::unordered_map<msg::blob_id, awaited> awaited_;
  std::unordered_map<msg::blob_id, std::weak_ptr<arrival>> arrivals_;
  std::unordered_map<msg::blob_id, instant> without_holder_; ///< since when nobody said that he has it
  std::set<msg::blob_id> source_lacks_;                      ///< by its last response
  runtime::watched_value<bool> news_;                        ///< some copy began or ended
  instant planned_;
  bool plan_anew_ = false; ///< somebody waits for something new
  instant asked_;
  instant all_heard_since_; ///< every other member has reported on its files since then
  instant counted_at_;
  std::uint64_t counted_ = 0;
  bool lacked_ = false;
};

} // namespace holdfast::transfer
