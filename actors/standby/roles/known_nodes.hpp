// The other nodes of the pair, as the store names them, and what each said of its epoch last. Event loop only.
// Requirements: SYN-09, SYN-11.
#pragma once

#include "actors/standby/roles/epoch_answer.hpp"
#include "net/http/http_client.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::standby {

class known_nodes : public std::enable_shared_from_this<known_nodes> {
public:
  using instant = std::chrono::steady_clock::time_point;

  /// `on_news`: an answer named another role or epoch than the last one. May be empty.
  explicit known_nodes(boost::asio::any_io_executor executor, std::function<void()> on_news = {});

  /// Whom to ask from now on, by ConsensusID; without this node.
  void set(std::map<std::string, msg::standby_record> nodes);
  /// What this node says of itself in its questions; signed anew when it has changed.
  void claim(epoch_claim own, const net::private_key& key);
  /// Another node said this in its question. It counts when that node is known and has signed it.
  void take(const epoch_claim& asker);
  /// The highest epoch that any of them named lately, in an answer, or ever, in a question.
  [[nodiscard]] msg::epoch newest() const;
  /// Asks everybody who was not asked within `pause`.
  void ask(std::chrono::milliseconds pause);
  /// Asks everybody now. True once each has answered; false after `limit`.
  boost::asio::awaitable<bool> ask_all(std::chrono::milliseconds limit);
  /// What those said who answered within the last seconds, and since then.
  [[nodiscard]] std::vector<heard_epoch> heard(std::chrono::steady_clock::time_point since = {}) const;
  /// Those that may have been promoted and did not answer lately; for people.
  [[nodiscard]] std::string silent() const;
  /// All of them; reachable if they responded lately and since then.
  [[nodiscard]] std::vector<msg::pair_node> list(instant since = {}) const;
  /// Adds a row for each that has none.
  void add_missing(std::vector<msg::stream_row>& rows) const;
  /// Empty: not known.
  [[nodiscard]] std::string url_of(const std::string& node) const;
  [[nodiscard]] bool empty() const { return nodes_.empty(); }
  /// No more questions.
  void close() { closed_ = true; }

private:
  struct entry {
    msg::standby_record record;
    std::string moved_to; ///< where it says that it is, in place of the record's address; empty: there
    heard_epoch said;
    instant asked{};
    instant answered{}; ///< when the question was asked that `said` answers
    bool asking = false;
  };

  void begin_question(const std::string& node);
  boost::asio::awaitable<void> question(std::string node, msg::standby_record record);

  boost::asio::any_io_executor executor_;
  std::function<void()> on_news_;
  std::optional<net::http_client> client_; ///< made at the first question: most nodes are in no pair
  std::map<std::string, entry> nodes_;
  epoch_claim own_;
  msg::epoch claimed_;
  bool closed_ = false;
};

} // namespace holdfast::standby
