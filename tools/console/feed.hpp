// The lines of the whole cluster, whatever becomes of single members. One member relays; when it goes or falls silent, the
// next one does. A member that the relay calls away is dialled directly. One thread.
//
// The feed adds lines of its own, `relay` and `direct` of docs/console.schema.json, so that a recording has them too.
#pragma once

#include "tools/client/socket_set.hpp"
#include "tools/console/recording.hpp"

#include <deque>
#include <set>

namespace holdfast::cli::console {

struct member_address {
  std::string id; ///< empty: not known, as for a virtual address
  std::string name;
  std::string url;
  std::string fingerprint; ///< as the cluster told it
  std::string silence;     ///< why it did not answer a moment ago
};

/// A command without its Id.
struct command {
  std::string verb;
  std::string fields; ///< JSON: members of an object, without the braces
};

struct feed_options {
  std::vector<member_address> addresses; ///< the first is asked first; not empty
  /// Sent to each member that relays or is dialled. The first is the watch; they have the Ids 1, 2, …
  std::vector<command> standing;
  std::chrono::milliseconds every{1000}; ///< of the watch
  std::function<socket_target(const member_address&, bool itself_alone)> target;
  /// Gets another token when the members refuse this one. False: there is none.
  std::function<bool()> log_in_again;
  /// Gets a token from a member that takes this one for expired, although the relay accepts it. May be null.
  std::function<bool(const member_address&)> log_in_at{};
};

class feed {
public:
  /// `sockets` outlives the feed.
  feed(socket_set& sockets, feed_options options);

  /// Nothing when `limit` has passed. Throws failure when no member gives a first stream, or when they refuse the
  /// user. Later it tries for ever.
  std::optional<received> next(std::chrono::milliseconds limit);
  /// Sends a command to all members, and returns its Id.
  std::int64_t ask(const command& what);
  /// next() has given out all that the members answer to the commands so far.
  [[nodiscard]] bool settled() const;
  [[nodiscard]] const std::string& relay_url() const { return relay_.to.url; }
  [[nodiscard]] std::chrono::milliseconds now() const { return sockets_.now(); }

private:
  struct connection {
    member_address to;
    int socket = 0; ///< 0: none, until `due`
    bool greeted = false;
    std::chrono::milliseconds due{0}; ///< with a socket: when it counts as silent
    std::set<std::int64_t> awaited;   ///< commands
    bool logged_in = false;           ///< log_in_at has been tried for this member
  };

  void dial(connection& one, bool itself_alone);
  void send(connection& one, std::int64_t id, const command& what);
  void keep_time();
  void take(const socket_event& event);
  void take_relayed(const received& one);
  void take_direct(connection& from, const received& one);
  void learn_addresses(const line& hello);
  void follow_away(const line& told);
  void lose_relay(const std::string& why, bool refuses_user);
  void lose_direct(connection& one, const std::string& why);
  void tell(const char* kind, const member_address& of, bool direct, const std::string& why);

  socket_set& sockets_;
  feed_options options_;
  connection relay_;
  std::map<std::string, connection> direct_; ///< by ConsensusID
  std::deque<received> ready_;
  std::int64_t last_id_;
  std::size_t turn_ = 0;
  std::vector<std::string> failures_; ///< of this round over all addresses
  bool user_refused_ = false;         ///< in this round
  bool logged_in_again_ = false;      ///< since the last hello
  bool ever_greeted_ = false;
};

} // namespace holdfast::cli::console
