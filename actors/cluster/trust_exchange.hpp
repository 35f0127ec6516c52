// How a member that was away while roots were replaced gets the present ones: from any other member, without an
// active node or a majority. Both prove themselves by their own keys, which each has in the other's record:
//
//   POST system/consensus/trust   on the API's port, under whatever certificate it shows
//   1 → {"RaftID":r,"Nonce":m}                 ← {"Challenge":c,"RaftID":s}
//                 or, when r was removed:      ← {"Removed":true,"Signature":…}
//                                              of "holdfast trust 0|cluster|r|s|m|f" by s's key
//   2 → {"RaftID":r,"Challenge":c,"Nonce":n,"Signature":…}     of "holdfast trust 1|cluster|r|s|c|n|f" by r's key
//   ← {"Roots":[…],"Signature":…}             of "holdfast trust 2|cluster|r|s|n|f|" and SHA-256 of Roots, by s's key
//
// f is the fingerprint of the node's own certificate, which is shown on this connection: nobody can stand in its path.
// A challenge is good once, for 30 s, and nothing is kept of it until it was answered: whoever asks for many keeps
// nobody out.
//
// The leader sends step 1 to members that distrust it. One that has missed new addresses too learns from that where to ask.
// Loop thread only.
// Requirements: TLS-07, TLS-08.
#pragma once

#include "actors/cluster/cluster_part.hpp"
#include "net/log_limiter.hpp"

#include <map>

namespace holdfast::cluster {

class trust_exchange : cluster_part {
public:
  explicit trust_exchange(const cluster_tools& with);

  answer_t answer(msg::exchange_trust call);
  /// Others may have newer roots, and nobody is being asked about them.
  [[nodiscard]] bool is_due() const {
    const bool calls = known_.role.role == raft::role::leader && !known_.untrusted.empty();
    return !asking_ && !known_.closed && (calls || !whom_to_ask().empty());
  }
  /// Asks them, each at most every 5 s. True: this node goes by newer roots now.
  boost::asio::awaitable<bool> renew();

private:
  /// Members whose links fail for want of a root in common. Of a node whose state is wrong all members, for it follows
  /// no log and hears of new roots in no other way.
  [[nodiscard]] std::vector<std::string> whom_to_ask() const;
  [[nodiscard]] bool follows_leader() const {
    return !known_.role.leader.is_nil() && !known_.role.leader_silent;
  }
  using time_point = std::chrono::steady_clock::time_point;
  struct caller {
    time_point second_began;
    int in_this_second = 0;
  };
  [[nodiscard]] std::string make_challenge(const std::string& raft_id, std::int64_t ends_ms) const;
  /// Whether this node gave it to that member, and it was not answered yet.
  [[nodiscard]] bool is_open(const std::string& challenge, const std::string& raft_id);
  answer_t tell_removed(const std::string& raft_id, const std::string& nonce);
  /// Signatures cost something, and anybody may ask.
  [[nodiscard]] bool asks_too_often(const std::string& address);
  [[nodiscard]] bool was_removed(const std::string& raft_id) const;
  /// The member's public key; nothing when it is no member or has none.
  [[nodiscard]] std::optional<net::public_key> key_of(const std::string& raft_id) const;
  /// Empty: the present list was taken, or was no newer one. `only_calls` ends after step 1.
  boost::asio::awaitable<std::string> ask(std::string raft_id, bool only_calls, bool& renewed);
  boost::asio::awaitable<std::string> take(const std::string& roots, bool& renewed);

  const std::string secret_;                   ///< behind the challenges of this life
  std::map<std::string, time_point> answered_; ///< challenges, until they end by themselves
  std::map<std::string, caller> callers_;      ///< by IP address
  /// The IP address from which a member last called, by raft id. Unproven: it only says where to try once.
  std::map<std::string, std::string> callers_at_;
  bool asking_ = false;
  net::log_limiter lines_{std::chrono::minutes(10)};
  std::map<std::string, std::chrono::steady_clock::time_point> asked_; ///< by raft id
};

} // namespace holdfast::cluster
